/** Moves in a model of a parent, two providers and all possible caches, and the rows of `next-step.ts` that no orderly move reaches. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { destinationOf } from '../../../../../src/dns/delegation/destination.ts';
import { judgeZone } from '../../../../../src/dns/delegation/move.ts';
import { dsRequestsIn } from '../../../../../src/dns/delegation/served-keys.ts';
import { sidesOf } from '../../../../../src/dns/delegation/sides.ts';
import { sightingsAfter } from '../../../../../src/dns/delegation/sightings.ts';
import { dsData, dsRecordOf } from '../../../../../src/dns/dnssec/keys/key-records.ts';
import { algorithmAdvice } from '../../../../../src/projections/keys/foreign-keys.ts';
import {
  active,
  answering,
  dsOf,
  keyOf,
  ns1,
  ns2,
  observed,
  servedKey,
  silent,
  view,
  zone,
} from '../../../../unit/dns/delegation/delegated-zone.ts';

const old = { name: 'old.example.com', addresses: ['192.0.2.9'] };
const [ksk, zsk] = [keyOf(8, 'active'), keyOf(9, 'active')];
const [ours, theirs] = [dsRecordOf(active, 2), dsRecordOf(ksk, 2)];
const nameservers = { here: [ns1, ns2], there: [old] };
const signers = { here: { keys: active, data: active }, there: { keys: ksk, data: zsk } };
const ttls = { ds: 30, parent: 20, child: 20, keys: 20, records: 10 };
const live = { side: 'there', ds: [theirs], here: [active], there: [ksk, zsk] };
const ownLive = { ...live, side: 'here', ds: [ours] };

/** Returns a function that checks the zone as one node does, at a time in seconds. */
function node(
  ttl = ttls,
  { isLeaving = false, isUnsigned = false, isEmpty = false, hasOnlyDomains = false, to = old, domains = [], wasHere = false } = {},
) {
  let sightings: ReturnType<typeof sightingsAfter>;
  return (world, second: number, changes = {}) => {
    const served = (side: string) => ({
      nameservers: nameservers[side],
      keys: world[side].map((key) => servedKey(key, key.keyTag === signers[side].keys.keyTag)),
      nsTtlSeconds: ttl.child,
      dsRequests: side === 'there' ? world.dsRequests : undefined,
      keyTtlSeconds: ttl.keys,
    });
    const ds = { ...dsOf(...world.ds), ttlSeconds: world.ds.length > 0 ? ttl.ds : 0 };
    const views = [view({ nameservers: nameservers[world.side], ttlSeconds: ttl.parent, ds })];
    const observation = observed({
      views,
      udp: served('here'),
      others: { '192.0.2.53': served('here'), '192.0.2.9': served('there') },
      ...changes,
    });
    const [at, sides] = [second * 1_000, sidesOf(zone, observation, { former: sightings?.former ?? [], wasHere: () => wasHere })];
    sightings = sightingsAfter(sightings, observation, sides, { startedAt: at, at }, () => ttl.records);
    const situation = {
      zone,
      at,
      observation,
      sides,
      sightings,
      contents: () => ({
        isEmpty,
        hasOnlyDomains,
        ttlSeconds: ttl.records,
        cachedUntil: 0,
        domains,
        isOfFile: false,
        dependents: [],
        destination: [],
      }),
    };
    return judgeZone(situation, { isUnsigned, destination: isLeaving ? destinationOf([to], observation) : undefined });
  };
}

/** Does what the records and commands of a step say. */
function follow(world, { add = [], remove = [], commands = [] }) {
  const has = (lines: readonly string[], text: string) => lines.some((line) => line.endsWith(text));
  const changed = (present, all, text) =>
    all.filter((each) => has(add, text(each)) || (present.includes(each) && !has(remove, text(each))));
  const set = commands.find((command) => /^opengslb records \S+ \S+ DNSKEY/.test(command));
  return {
    side: Object.keys(nameservers).find((side) => nameservers[side].every(({ name }) => has(add, `NS ${name}.`))) ?? world.side,
    ds: changed(world.ds, [ours, theirs], dsData),
    here: set === undefined ? world.here : [active, ...[ksk, zsk].filter(({ publicKey }) => set.includes(`3 13 ${publicKey}'`))],
    there: changed(world.there, [ksk, zsk, active], ({ publicKey }) => publicKey),
  };
}

/** Whether any resolver can hold records that do not validate together. `past` has the world of each second. */
function canFail(past, ttl): boolean {
  const now = past.length - 1;
  const during = (end: number, seconds: number) => past.slice(Math.max(0, end - seconds), end + 1);
  const fetched = (seconds: number) =>
    during(now, seconds).flatMap((world, index, all) => {
      const at = now - (all.length - 1 - index);
      const asked = new Set(during(at, ttl.parent + ttl.child).map(({ side }) => side));
      return [...asked].map((side) => ({ side, keys: world[side], at }));
    });
  const dataSides = [...new Set(fetched(ttl.records).map(({ side }) => side))];
  const keySets = fetched(ttl.keys);
  const isValid = (ds, { side, keys }) =>
    ds.includes(side === 'here' ? ours : theirs) && dataSides.every((from) => keys.includes(signers[from].data));
  const isStopped =
    dataSides.includes(past[now].stopped) && during(now, ttl.parent + ttl.child).some(({ side }) => side === past[now].stopped);
  // unbound keeps the keys that it has validated, also after the DS records have expired.
  const isOutlasted = fetched(ttl.keys).some(
    ({ side, keys, at }) =>
      during(at, ttl.ds).some(({ ds }) => ds.includes(side === 'here' ? ours : theirs)) &&
      dataSides.some((from) => !keys.includes(signers[from].data)),
  );
  return isStopped || isOutlasted || during(now, ttl.ds).some(({ ds }) => ds.length > 0 && !keySets.every((keySet) => isValid(ds, keySet)));
}

/** `hurried`: the kind of step that the operator takes without waiting. */
function move(ttl, options, hurried = '') {
  const check = node(ttl, options);
  const past = [options.isLeaving ? ownLive : live];
  const taken: string[] = [];
  let hasFailed = false;
  while (past.length < 600 && past.at(-1).stopped === undefined) {
    const world = past.at(-1);
    const { findings, move } = check(world, past.length);
    assert(hurried !== '' || findings.every(({ kind }) => !/broken|mismatch/.test(kind)), JSON.stringify(findings));
    const isTaken = move.isDue || move.step.kind === hurried;
    if (isTaken) taken.push(move.step.kind);
    const stopped = isTaken && move.step.kind === 'stop-old-nameservers' ? past[0].side : undefined;
    past.push(isTaken ? { ...follow(world, move.step), stopped } : world);
    hasFailed ||= canFail(past, ttl);
  }
  return { taken: taken.join(' '), hasFailed, last: past.at(-1) };
}

describe('an operator who does what the check prints', () => {
  const signed = 'publish-key-there publish-key-here add-ds change-ns remove-old-ds remove-old-key stop-old-nameservers';
  const unsigned = 'remove-ds change-ns add-ds stop-old-nameservers';
  for (const isLeaving of [false, true]) {
    for (const isUnsigned of [false, true]) {
      const way = `${isLeaving ? 'out' : 'in'} by the ${isUnsigned ? 'unsigned' : 'signed'} way`;
      it(`moves the zone ${way} without a failed lookup, whichever TTL is the longest`, () => {
        for (const longest of Object.keys(ttls)) {
          const { taken, hasFailed, last } = move({ ...ttls, [longest]: 90 }, { isLeaving, isUnsigned });
          assert.deepEqual([taken, hasFailed, last.ds], [isUnsigned ? unsigned : signed, false, [isLeaving ? theirs : ours]], longest);
        }
      });

      it(`needs each wait to move the zone ${way}`, () => {
        for (const hurried of ['change-ns', isUnsigned ? 'add-ds' : 'remove-old-ds'])
          assert(move(ttls, { isLeaving, isUnsigned }, hurried).hasFailed, hurried);
      });
    }
  }
});

describe('the next step', () => {
  const shared = { ...live, here: [active, ksk, zsk], there: [ksk, zsk, active] };
  const ready = { ...shared, ds: [ours, theirs] };
  const delegating = (...each) => ({ views: each.map((changes) => view({ nameservers: [old], ...changes })) });
  for (const [what, world, changes, options, expected] of [
    ['a silent server of the parent', ready, { failures: ['timeout'] }, {}, 'check-again'],
    ['servers of the parent that differ', ready, delegating({ ds: dsOf(theirs) }, { ds: dsOf(ours, theirs) }), {}, 'check-again'],
    ['a lame server of the parent', ready, { lame: ['REFUSED'] }, {}, 'change-ns'],
    ['an empty zone', live, {}, { isEmpty: true }, 'prepare'],
    ['a silent overwatch', ready, { udp: silent }, {}, 'prepare'],
    ['a lame destination', ownLive, { others: { '192.0.2.9': { lame: 'REFUSED' } } }, { isLeaving: true }, 'prepare'],
    ['a silent old nameserver', live, { others: { '192.0.2.9': silent } }, {}, 'check-again'],
    ['an unsigned destination', { ...ownLive, there: [] }, {}, { isLeaving: true }, 'remove-ds'],
    ['a DS record for an unsigned zone', { ...live, there: [] }, {}, {}, 'remove-ds'],
    ['another algorithm', { ...live, there: [{ ...ksk, algorithm: 8 }] }, {}, {}, 'remove-ds'],
    ['a DS record that was replaced too early', { ...live, ds: [ours] }, {}, {}, 'add-ds'],
    ['NS records that were changed too early', { ...shared, side: 'here' }, {}, {}, 'add-ds'],
    ['only some of the old keys here', { ...ready, here: [active, ksk] }, {}, {}, 'publish-key-here'],
  ] as const) {
    it(`with ${what}: ${expected}`, () => assert.equal(node(ttls, options)(world, 0, changes).move.step.kind, expected));
  }

  it('begins with an import if the zone has only load-balanced names, or is empty and still a part of its parent', () => {
    for (const isBare of [true, false]) {
      assert.equal(/First import/.test(node(ttls, { hasOnlyDomains: isBare })(ready, 0).move.step.text), isBare);
      assert.equal(
        /first import/.test(node(ttls, { isEmpty: isBare })(live, 0, delegating({ nameservers: [] })).findings[0].remedy),
        isBare,
      );
    }
  });

  it('adds DS records of a digest that resolvers use beside the present one', () => {
    const added = (type) =>
      node()({ ...shared, ds: [dsRecordOf(ksk, type)] }, 0).move.step.add.map((line) => line.split(' ').slice(4, 7).join(' '));
    assert.deepEqual([added(4), added(1)], [['1 13 4'], ['8 13 2', '1 13 2']]);
  });

  it('gives the advice about algorithms that a change of the keys gives', () => {
    const { text } = node()({ ...live, there: [{ ...ksk, algorithm: 7 }] }, 0).move.step;
    const { message, remedy } = algorithmAdvice([7], 13);
    assert(text.includes(message) && text.includes(remedy), text);
  });

  it('announces the way out of a zone that has no DS record', () => {
    const { kind, commands } = node(ttls, { isLeaving: true })({ ...ownLive, ds: [] }, 0).move.step;
    assert.match(`${kind} ${commands[0]}`, /^change-ns opengslb records set _moving-to\.example\.com TXT 192\.0\.2\.9 /);
  });

  it('warns of a pending DS record only while the parent has none', () => {
    const texts = [node(ttls, { isLeaving: true })({ ...ownLive, ds: [] }, 0), node()(ready, 0)].map(({ move }) => move.step.text);
    assert.deepEqual(
      texts.map((text) => text.includes('If you have requested a DS record')),
      [true, false],
    );
  });

  it('removes nothing after the zone has reached other nameservers than the given ones', () => {
    const { kind, text } = node(ttls, { isLeaving: true, to: { name: 'typo.example.net', addresses: [] } })(live, 0).move.step;
    assert.match(`${kind} ${text}`, /^prepare .*delegates to old\.example\.com, .*typo\.example\.net has no address/);
  });

  it('keeps the names of other zones when it removes a zone', () => {
    const stepWith = (...domains) => node(ttls, { isLeaving: true, domains })(live, 0).move.step;
    const { commands } = stepWith({ name: 'a.example.com', otherNames: [] }, { name: 'b.test', otherNames: ['b.test', 'c.test'] });
    assert.match(commands.join('\n'), /^opengslb names remove a\.example\.com .*\nopengslb names set b\.test aliases=c\.test /);
    const kept = stepWith({ name: 'a.example.com', otherNames: ['b.test'] });
    assert.deepEqual([kept.commands, /keep the zone here: .* b\.test/.test(kept.text)], [undefined, true]);
  });

  it('names a lagging overwatch as the reason for a repeated step', () => {
    const udp = { nameservers: [ns1, ns2], keys: [servedKey(active)], nsTtlSeconds: 60, keyTtlSeconds: 60 };
    const texts = [node()(shared, 0, { udp }), node()({ ...shared, here: [active] }, 0)].map(({ move }) => move.step.text);
    assert.deepEqual(
      texts.map((text) => text.includes('Only some nameservers')),
      [true, false],
    );
  });

  it('changes only the glue if both sides have the same names', () => {
    const views = [view({ nameservers: [{ ...ns1, addresses: old.addresses }, ns2], ds: dsOf() })];
    const { add, remove } = node()(live, 0, { views }).move.step;
    assert.deepEqual([add, remove], [['ns1.example.com. 3600 IN A 192.0.2.53'], ['ns1.example.com. IN A 192.0.2.9']]);
  });

  it('waits for the TTLs of com where it has seen none, but not for a zone that is not signed', () => {
    const safeAt = (world) => Math.floor(node()(world, 0).move.step.safeAt / 3_600_000);
    assert.deepEqual(
      [
        { ...live, ds: [] },
        { ...ready, side: 'here' },
        { ...live, ds: [], there: [] },
      ].map(safeAt),
      [24, 48, 0],
    );
  });

  it('waits for a TTL that has been lowered since', () => {
    const check = node({ ...ttls, ds: 1_000 });
    check(live, 0);
    check(live, 10, delegating({ ds: dsOf(theirs) }));
    assert.equal(check({ ...live, ds: [] }, 20).move.step.safeAt, 1_032_000);
  });

  it('waits for the DS records and then for the keys, with the TTL that these had', () => {
    const ttl = { ...ttls, keys: 500 };
    const safeAt = (ttlAfter: number, world = { ...ownLive, there: [] }) => {
      const check = node(Object.assign(ttl, { keys: 500 }), { isLeaving: true });
      check(world, 0);
      ttl.keys = ttlAfter;
      return check({ ...world, ds: [] }, 10).move.step.safeAt;
    };
    assert.deepEqual([safeAt(500), safeAt(5)], [542_000, 512_000]);
  });

  it('assumes an hour for the keys of a silent provider, and waits for no keys below an unsigned parent', () => {
    assert.equal(node()({ ...live, ds: [] }, 0, { others: { '192.0.2.9': silent } }).move.step.safeAt, 90_002_000);
    assert(node()(live, 0, delegating({ ds: { ...dsOf(), ttlSeconds: 0, isParentSigned: false } })).move.isDue);
  });

  it('names the old address of a nameserver whose name now leads to an overwatch', () => {
    const check = node();
    check(live, 0, delegating({ nameservers: [{ ...ns1, addresses: old.addresses }], ds: dsOf(theirs) }));
    assert.match(check(ownLive, 1).move.step.text, /Delete the zone at 192\.0\.2\.9, unless an overwatch answers there$/);
  });

  it('warns of the registrar of Cloudflare until the delegation has changed', () => {
    const hasNotice = ({ findings }) => findings.some(({ kind }) => kind === 'registrar-limit');
    const atCloudflare = delegating({ nameservers: [{ ...old, name: 'kim.ns.cloudflare.com' }], ds: dsOf(theirs) });
    const check = node(ttls, { isEmpty: true });
    const judged = [
      check(live, 0, atCloudflare),
      check(ownLive, 1),
      node()(live, 0),
      node(ttls, { isLeaving: true })(live, 0, atCloudflare),
    ];
    assert.deepEqual(judged.map(hasNotice), [true, false, false, false]);
  });

  it('waits again for a key that was taken back', () => {
    const check = node();
    check(ready, 0);
    assert(check(ready, 100).move.isDue);
    check({ ...ready, there: live.there }, 110);
    assert.equal(check(ready, 120).move.step.safeAt, 142_000);
  });
});

describe('a delegation with what an overwatch had before', () => {
  const [v4, v6] = ['198.51.100.9', '2001:db8::9'];
  const parking = { nameservers: [{ name: 'ns.parking.test', addresses: [] }], keys: [], nsTtlSeconds: 60, keyTtlSeconds: 60 };
  const responses = {
    'is dead': silent,
    'refuses the zone': { lame: 'REFUSED' },
    'answers for a stranger': parking,
    'signs for a stranger': { ...parking, keys: [servedKey(keyOf(7, 'active'))] },
    'still leads to the overwatch': answering,
  };
  const newGlue = (name: string, address: string) => [`+${name}. 3600 IN A ${address}`, `-${name}. IN A ${v4}`];
  const delegations = {
    'an old address': [[ns1, { ...ns2, addresses: [v4] }], newGlue(ns2.name, '198.51.100.53')],
    'an old IPv6 address': [[ns1, { ...ns2, addresses: [...ns2.addresses, v6] }], [`-${ns2.name}. IN AAAA ${v6}`]],
    'only old addresses': [
      [ns1, ns2].map((each) => ({ ...each, addresses: [v4] })),
      [...newGlue(ns1.name, '192.0.2.53'), ...newGlue(ns2.name, '198.51.100.53')],
    ],
    'a replaced nameserver': [
      [ns1, { name: 'ns3.example.com', addresses: [v4] }],
      [
        `+example.com. 3600 IN NS ${ns2.name}.`,
        '-example.com. IN NS ns3.example.com.',
        ...newGlue(ns2.name, '198.51.100.53').slice(0, 1),
        `-ns3.example.com. IN A ${v4}`,
      ],
    ],
  };
  function printed({ findings, move }) {
    const parts = [...findings, ...(move?.isDue ? [move.step] : [])];
    return [
      ...new Set(parts.flatMap(({ add = [], remove = [] }) => [...add.map((line) => `+${line}`), ...remove.map((line) => `-${line}`)])),
    ].sort();
  }
  const stale = (named, response, ds = [ours]) => ({
    views: [view({ nameservers: named, ds: dsOf(...ds) })],
    others: { '192.0.2.9': { ...parking, nameservers: [old] }, [v4]: response, [v6]: response },
  });

  for (const [what, [named, expected]] of Object.entries(delegations)) {
    for (const [how, response] of Object.entries(responses)) {
      it(`gets the records for ${what}, also soon after a move, if that server ${how}`, () => {
        for (const hasMoved of [false, true]) {
          const check = node(ttls, { wasHere: true });
          if (hasMoved) check(live, 0);
          const judged = check(ownLive, 1, stale(named, response));
          assert.deepEqual(printed(judged), expected.toSorted());
          assert.doesNotMatch(judged.move?.step.text ?? '', /--unsigned/);
          const after = check(ownLive, 1_000, stale([ns1, ns2], response)).move?.step.text;
          assert.equal(after, hasMoved ? 'the move is complete. Delete the zone at old.example.com' : undefined);
        }
      });
    }
  }

  const [renumbered, glue] = delegations['an old address'];
  it('keeps the DS record of the old provider in the middle of a move, and then waits again', () => {
    const check = node();
    const moving = { side: 'here', ds: [ours, theirs], here: [active, ksk, zsk], there: [ksk, zsk, active] };
    check({ ...moving, side: 'there' }, 0);
    for (const response of [silent, parking]) {
      const judged = check(moving, 1_000, stale(renumbered, response, moving.ds));
      assert.deepEqual([printed(judged), judged.move.isPlanned], [glue, false]);
    }
    const { move } = check(moving, 5_000);
    assert.deepEqual([move.step.kind, move.isDue], ['remove-old-ds', false]);
  });

  it('is no move for a node that has seen nothing, if only this node has a DS record', () => {
    assert.equal(node()(ownLive, 0, stale(delegations['only old addresses'][0], silent)).move, undefined);
  });

  it('is no move of an unsigned zone if the old address serves the new one', () => {
    const observation = observed(stale(renumbered, { ...answering, keys: [] }, []));
    const sides = sidesOf({ ...zone, isSigned: false, keys: [] }, observation, { former: [], wasHere: () => false });
    assert.deepEqual([sides.place, sides.other.nameservers], ['here', []]);
  });

  it('is a move if the provider with the same names has become silent, or is the destination', () => {
    const same = [{ ...ns1, addresses: old.addresses }];
    const check = node(ttls, { wasHere: true });
    const { views } = stale(same, silent, [ours, theirs]);
    check(live, 0, { views });
    assert.equal(check(live, 1, { views, others: { '192.0.2.9': silent } }).move.step.kind, 'check-again');
    const leaving = node(ttls, { isLeaving: true, wasHere: true, to: same[0] });
    assert.equal(leaving(ownLive, 0, stale(same, silent)).move.step.kind, 'remove-ds');
  });
});

describe('a zone at another provider', () => {
  const kinds = ({ findings }) => findings.map(({ kind, add = [], remove = [] }) => [kind, ...add, ...remove].join(' '));

  it('is not broken while it validates there, and no finding lists its DS record', () => {
    const judged = node()(live, 0);
    assert.deepEqual(
      [kinds(judged), judged.move.resolvers],
      [['signed-elsewhere'], 'resolvers ask old.example.com, and validate the zone'],
    );
  });

  it('is broken if the parent has only the DS record of a key that is merely published there', () => {
    assert.equal(kinds(node()({ ...live, ds: [ours], there: [ksk, zsk, active] }, 0))[0], 'broken-elsewhere');
  });

  it('does not move while one of its own nameservers signs with another key', () => {
    const udp = { nameservers: [ns1, ns2], keys: [servedKey(active, false), servedKey(ksk)], nsTtlSeconds: 60, keyTtlSeconds: 60 };
    const judged = node()({ ...ownLive, here: [active, ksk], ds: [ours, theirs] }, 0, { udp });
    assert.deepEqual([judged.move, kinds(judged)], [undefined, ['ds-extra']]);
  });
});

it('warns of a deleted old zone for the TTLs after the last check that saw the old delegation', () => {
  function isWarnedAt(second: number) {
    const check = node();
    check(live, 0);
    check(live, 100);
    const { findings } = check(ownLive, second, { others: { '192.0.2.9': { lame: 'REFUSED' } } });
    return findings.some(({ kind }) => kind === 'former-nameserver-lame');
  }
  assert.deepEqual([101, 139, 140].map(isWarnedAt), [true, true, false]);
});

describe('a registry', () => {
  for (const isLeaving of [false, true]) {
    const start = isLeaving ? ownLive : live;
    it(`may follow CDS records against a move ${isLeaving ? 'out' : 'in'}`, () => {
      const conflicts = (isUnsigned: boolean) =>
        [undefined, null, [], [8], [1, 8]].map((tags) => {
          const { findings } = node(ttls, { isLeaving, isUnsigned })(
            { ...start, dsRequests: tags === undefined ? [] : [{ type: 'CDS', tags }] },
            1,
          );
          return findings.some(({ kind }) => kind === 'cds-conflict');
        });
      assert.deepEqual(conflicts(false), [false, true, true, true, false]);
      assert.deepEqual(conflicts(true), [false, true, false, true, true]);
    });

    it(`gets the key of the new side in a move ${isLeaving ? 'out' : 'in'}`, () => {
      const { step } = node(ttls, { isLeaving })({ ...start, here: [active, ksk, zsk], there: [ksk, zsk, active] }, 1).move;
      assert(step.text.endsWith(`enter "DNSKEY 257 3 13 ${(isLeaving ? ksk : active).publicKey}"`), step.text);
    });
  }

  it('may follow the new provider once no resolver uses the old one', () => {
    const check = node(ttls, { isLeaving: true });
    const conflicts = (side: string, second: number) =>
      check({ ...live, ds: [], side, dsRequests: [{ type: 'CDNSKEY', tags: [8] }] }, second).findings.some(
        ({ kind }) => kind === 'cds-conflict',
      );
    assert.deepEqual([conflicts('here', 1), conflicts('there', 2), conflicts('there', 500)], [true, true, false]);
  });

  it('reads keys and the request for removal from both types', () => {
    const tags = (type, hex: string) =>
      dsRequestsIn({ rcode: 'NOERROR', answers: [{ type, data: Buffer.from(hex, 'hex') }] }, type)[0]?.tags;
    assert.deepEqual([tags('CDS', '00080d02ff'), tags('CDS', '0000000000'), tags('CDS', '00')], [[8], [], undefined]);
    assert.deepEqual([tags('CDNSKEY', '0101030d0001'), tags('CDNSKEY', '0000030000')], [[0x40f], []]);
  });
});
