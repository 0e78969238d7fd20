/** Two or three states that exchange their entries by hand, so that each test decides what is concurrent. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { statusesOf } from '../../../../src/cluster/peers/change-status.ts';
import { createIntentDigests } from '../../../../src/cluster/peers/intent-digests.ts';
import { fromWire, toWire } from '../../../../src/cluster/peers/intent-protocol.ts';
import { isRejection } from '../../../../src/commands/command.ts';
import { decide } from '../../../../src/commands/decide.ts';
import { answerOf } from '../../../../src/projections/answers/answers.ts';
import { advance, evolve } from '../../../../src/projections/evolve.ts';
import { explainCandidate } from '../../../../src/projections/explain/candidates.ts';
import { allEntries, changesOf } from '../../../../src/projections/intent/intent.ts';
import { serialOf } from '../../../../src/projections/intent/serials.ts';
import { serverOf } from '../../../../src/projections/servers/registry.ts';
import {
  a,
  app,
  applying,
  at,
  b,
  c,
  changing,
  clearingOverride,
  configured,
  oneDomain,
  settingOverride,
  someone,
  stateOf,
  unchecked,
} from '../../../support/given.ts';

const day = 86_400_000;
const peers = [{ url: 'https://127.0.0.1:1', fingerprint: 'f'.repeat(64) }];
const file = (domain = {}, overwatch = {}) => oneDomain([a, b], domain, { overwatch: { ...unchecked.overwatch, peers, ...overwatch } });
const www = 'www.example.com';
const adding = (address, service = app) => ({
  kind: 'registerServer',
  service,
  address,
  port: 80,
  region: 'eu',
  weight: 100,
  force: false,
});

function nodeOf(name, configuration = file(), time = day) {
  const state = stateOf(at(time, ...configured(configuration)));
  const origin = { node: name, id: Buffer.from(name).toString('hex').padEnd(12, '0') };
  const node = {
    state,
    /** Returns the rejection, or the change. */
    run(command, envelope = {}) {
      const decision = decide({ command, actor: someone, origin, ...envelope }, state);
      if (isRejection(decision) || !('facts' in decision)) return decision;
      for (const event of decision.facts) evolve(state, { ...event, position: state.position + 1, at: state.at, node: name, v: 1 });
      return decision.facts.at(-1)?.data.change;
    },
    receive(other) {
      const changes = fromWire(toWire(changesOf(allEntries(other.state.intent)), other.state.at), state.at);
      node.run({ kind: 'mergeIntent', from: 'peer', changes });
    },
    reload(next) {
      node.run(applying(next, { force: true }));
      node.run({ kind: 'resumeIntent' });
    },
    undo: ({ id }, words = {}) => node.run({ kind: 'undoChange', id, authority: 'human', force: false, ...words }),
    status: (change) => statusesOf(state, [change])[0],
    overrides: () => [...(state.overrides.get(app)?.values() ?? [])].map(({ address, action }) => `${address} ${action}`),
    domain: (service = app) => state.configuration.domains.get(service),
    order: () => answerOf(state, app).candidates.map(({ address }) => address),
  };
  return node;
}

function exchange(one, other) {
  one.receive(other);
  other.receive(one);
}

describe('an override of a peer', () => {
  it('applies with its actor, and its explanation names the origin', () => {
    const [fra, ams] = [nodeOf('fra'), nodeOf('ams')];
    const { id } = fra.run(settingOverride(a, 'drain', { reason: 'new kernel' }));
    ams.receive(fra);
    const answer = answerOf(ams.state, app);
    assert.match(explainCandidate(ams.state, answer.candidates[0], answer), new RegExp(`new kernel, set with change ${id} by kim on fra`));
  });

  it('loses to a change that was made after it was seen, whatever the clocks show', () => {
    const [ahead, behind] = [nodeOf('fra', file(), 2 * day), nodeOf('ams')];
    const first = ahead.run(settingOverride(a, 'down'));
    behind.receive(ahead);
    const second = behind.run(clearingOverride(a));
    exchange(ahead, behind);
    assert.deepEqual([ahead.overrides(), behind.overrides()], [[], []]);
    assert.deepEqual(ahead.status(first), { status: 'replaced', reason: `by change ${second.id} on ams` });
  });

  it('says that it has lost to a change that is dated in the future', () => {
    const [ahead, right] = [nodeOf('fra', file(), 2 * day), nodeOf('ams')];
    const first = ahead.run(settingOverride(a, 'down'));
    const second = right.run(settingOverride(a, 'drain'));
    exchange(ahead, right);
    assert.match(right.status(second).reason, new RegExp(`^by change ${first.id} on fra, which is dated in the future: repeat`));
  });

  it('keeps its remaining time on a node with another clock', () => {
    const [fra, ams] = [nodeOf('fra', file(), 2 * day), nodeOf('ams')];
    fra.run(settingOverride(a, 'drain', { expiresInMs: 60_000 }));
    advance(fra.state, 2 * day + 20_000);
    ams.receive(fra);
    assert.equal([...ams.state.overrides.get(app).values()][0].until, day + 40_000);
  });

  it('passes no guard, so two changes that were each safe both hold', () => {
    const [fra, ams] = [nodeOf('fra'), nodeOf('ams')];
    fra.run(settingOverride(a, 'drain'));
    ams.run(settingOverride(b, 'drain'));
    exchange(fra, ams);
    assert.deepEqual([fra.overrides().sort(), ams.overrides().sort()], Array(2).fill([`${a} drain`, `${b} drain`]));
  });

  it('counts as executed for the idempotency key of the same token only', () => {
    const [fra, ams] = [nodeOf('fra'), nodeOf('ams')];
    fra.run(settingOverride(a, 'drain'), { idempotencyKey: 'k', token: 'deploy' });
    ams.receive(fra);
    assert('executed' in ams.run(settingOverride(a, 'drain'), { idempotencyKey: 'k', token: 'deploy' }));
    ams.run(clearingOverride(a), { idempotencyKey: 'k', token: 'another' });
    assert.deepEqual(ams.overrides(), []);
  });

  it('raises the serial of its zone on both', () => {
    const [fra, ams] = [nodeOf('fra'), nodeOf('ams')];
    fra.run(settingOverride(a, 'drain'));
    fra.run(clearingOverride(a));
    ams.receive(fra);
    assert.deepEqual([serialOf(fra.state.intent, app), serialOf(ams.state.intent, app)], [86_401, 86_401]);
  });
});

describe('an override for one node', () => {
  it('is listed as replaced after a newer shared one', () => {
    const fra = nodeOf('fra');
    const local = fra.run(settingOverride(a, 'down'), { onlyThisNode: true });
    assert.equal(fra.status(local).status, 'applied');
    const { id } = fra.run(settingOverride(a, 'drain'));
    assert.deepEqual(fra.status(local), { status: 'replaced', reason: `by change ${id} on fra` });
  });

  it('gives way to a shared up when it expires', () => {
    const fra = nodeOf('fra');
    fra.run(settingOverride(a, 'up'));
    fra.run(settingOverride(a, 'drain', { expiresInMs: 1_000 }), { onlyThisNode: true });
    advance(fra.state, day + 1_000);
    fra.run({ kind: 'resumeIntent' });
    assert.deepEqual(fra.overrides(), [`${a} up`]);
  });

  it('reaches no peer, and the shared one applies again after it', () => {
    const [fra, ams] = [nodeOf('fra'), nodeOf('ams')];
    const shared = fra.run(settingOverride(a, 'drain'));
    fra.run(settingOverride(a, 'up'), { onlyThisNode: true });
    exchange(ams, fra);
    assert.deepEqual([fra.overrides(), ams.overrides(), fra.status(shared).status], [[`${a} up`], [`${a} drain`], 'suspended']);
    fra.run(clearingOverride(a), { onlyThisNode: true });
    assert.deepEqual(fra.overrides(), [`${a} drain`]);
    assert.equal(fra.run(clearingOverride(a), { onlyThisNode: true }).rejected, 'unknown-override');
  });
});

describe('domains and servers of a peer', () => {
  it('keep concurrent changes of different settings', () => {
    const [fra, ams] = [nodeOf('fra'), nodeOf('ams')];
    fra.run(changing('domain', app, { ttl: 7 }));
    ams.run(changing('domain', app, { answers: 'all' }));
    exchange(fra, ams);
    assert.deepEqual([fra.domain().ttl, fra.domain().answers], [7, 'all']);
    assert.deepEqual(ams.domain(), fra.domain());
  });

  it('arrive together after an absence', () => {
    const [fra, ams] = [nodeOf('fra'), nodeOf('ams')];
    fra.run(changing('region', 'us', { action: 'add', settings: {} }));
    fra.run(changing('domain', www, { action: 'add', settings: { regions: ['eu', 'us'] } }));
    fra.run(adding(c, www));
    fra.run(changing('domain', www, { ttl: 10 }));
    ams.receive(fra);
    assert.deepEqual([ams.domain(www).ttl, serverOf(ams.state.registry, www, c, 80)?.source], [10, 'api']);
  });

  it('are in the same order on both after concurrent additions', () => {
    const [fra, ams] = [nodeOf('fra'), nodeOf('ams', file(), day + 1)];
    fra.run(adding('192.0.2.9'));
    ams.run(adding(c));
    exchange(fra, ams);
    assert.deepEqual([fra.order(), ams.order()], Array(2).fill([a, b, '192.0.2.9', c]));
  });

  it('are suspended where server_networks forbid them, until a reload', () => {
    const [fra, ams] = [nodeOf('fra'), nodeOf('ams', file({}, { server_networks: ['10.0.0.0/8'] }))];
    const change = fra.run(adding(c));
    ams.receive(fra);
    assert.match(ams.status(change).reason, /outside overwatch.server_networks/);
    assert.deepEqual(ams.order(), [a, b]);
    ams.reload(file());
    assert.deepEqual([ams.order(), ams.status(change)], [[a, b, c], { status: 'applied' }]);
  });

  it('wait for the file that they were made for', () => {
    const [fra, ams] = [nodeOf('fra', file({ ttl: 20 })), nodeOf('ams')];
    const change = fra.run(changing('domain', app, { answers: 'all' }));
    ams.receive(fra);
    assert.deepEqual([ams.status(change).status, ams.domain().answers], ['suspended', 'single']);
    ams.reload(file({ ttl: 20 }));
    assert.deepEqual(ams.domain(), fra.domain());
  });

  it('do not return after they were moved to the file and removed there, also on a new node', () => {
    const [fra, ams] = [nodeOf('fra'), nodeOf('ams')];
    fra.run(changing('domain', www, { action: 'add', settings: { regions: ['eu'] } }));
    fra.reload({ ...file(), domains: [fra.domain(), fra.domain(www)] });
    fra.reload(file());
    ams.receive(fra);
    assert.deepEqual([fra.domain(www), ams.domain(www)], [undefined, undefined]);
  });

  it('end on a node that never had the file that ended them', () => {
    const [fra, ams] = [nodeOf('fra'), nodeOf('ams')];
    fra.run(changing('domain', www, { action: 'add', settings: { regions: ['eu'] } }));
    fra.run(adding(c));
    ams.receive(fra);
    fra.reload({ ...oneDomain([a, b, c], {}, { overwatch: file().overwatch }), domains: [fra.domain(), fra.domain(www)] });
    fra.reload(file());
    const digestOf = ({ state }) => createIntentDigests(state.intent).root();
    assert.notEqual(digestOf(ams), digestOf(fra));
    ams.receive(fra);
    assert.deepEqual([ams.domain(www), ams.order(), digestOf(ams)], [undefined, [a, b], digestOf(fra)]);
  });

  it('are not suspended for ever when they arrive after the file that ends them', () => {
    const [fra, ams] = [nodeOf('fra'), nodeOf('ams', file({ ttl: 20 }))];
    const change = fra.run(changing('domain', app, { answers: 'all' }));
    ams.receive(fra);
    fra.reload(file({ ttl: 20 }));
    ams.receive(fra);
    assert.deepEqual(ams.status(change), { status: 'replaced', reason: 'by the configuration file' });
  });

  it('of an applied file stay when a node reloads the file that their origin had', () => {
    const [fra, ams] = [nodeOf('fra', file({ ttl: 20 })), nodeOf('ams')];
    fra.run({ kind: 'applyFile', file: { domains: file({ ttl: 40 }).domains }, prune: false, force: false });
    ams.receive(fra);
    ams.reload(file({ ttl: 20 }));
    exchange(fra, ams);
    assert.deepEqual([fra.domain().ttl, ams.domain().ttl], [40, 40]);
  });

  it('apply while the removal of their region is suspended', () => {
    const [fra, ams] = [nodeOf('fra'), nodeOf('ams')];
    fra.run(changing('region', 'us', { action: 'add', settings: {} }));
    ams.receive(fra);
    fra.run(changing('region', 'us', 'remove'));
    const change = ams.run(changing('domain', app, { regions: ['eu', 'us'] }));
    const lon = nodeOf('lon');
    lon.receive(ams);
    ams.run(changing('domain', app, { ttl: 7 }));
    ams.receive(fra);
    lon.receive(ams);
    assert.deepEqual([lon.status(change).status, lon.domain().ttl], ['applied', 7]);
  });

  it('apply while the removal of the last domain is suspended', () => {
    const [fra, ams] = [nodeOf('fra', { ...file(), domains: [...file().domains, { ...file().domains[0], name: www }] }), nodeOf('ams')];
    const changes = [fra.run(changing('domain', app, 'remove', true)), fra.run(changing('region', 'us', { action: 'add', settings: {} }))];
    ams.receive(fra);
    assert.deepEqual([ams.status(changes[0]).status, ams.status(changes[1]).status], ['suspended', 'applied']);
  });

  it('keep one order when a server of the file moves to another region', () => {
    const withServers = (...servers) =>
      oneDomain([{ address: '192.0.2.9', region: 'us' }, ...servers], {}, { overwatch: file().overwatch });
    const [fra, ams] = [nodeOf('fra', withServers(a, b)), nodeOf('ams', withServers(b))];
    ams.run({ ...adding(c), region: 'us' });
    ams.reload(withServers(a, b));
    fra.run({ kind: 'updateServer', service: app, address: a, port: 80, region: 'us', force: false });
    exchange(fra, ams);
    assert.deepEqual([fra.order(), ams.order()], Array(2).fill(['192.0.2.9', a, c, b]));
  });

  it('are updated by setting beside an entry for another file', () => {
    const [fra, ams] = [nodeOf('fra'), nodeOf('ams', file({ ttl: 20 }))];
    fra.run(changing('domain', app, { ttl: 20 }));
    ams.receive(fra);
    assert.equal(ams.run(changing('domain', app, { answers: 'all' })).entries[0].setting, 'answers');
  });

  it('of a later release are kept, and suspended', () => {
    const fra = nodeOf('fra');
    const change = {
      id: 'a'.repeat(12),
      version: `${'1'.repeat(15)}-${'a'.repeat(12)}`,
      node: 'ams',
      at: 0,
      entries: [{ section: 'future', name: 'x', value: 1 }],
    };
    fra.run({ kind: 'mergeIntent', from: 'ams', changes: [change] });
    assert.deepEqual([changesOf(allEntries(fra.state.intent)), fra.status(change).status], [[change], 'suspended']);
  });
});

describe('an undo', () => {
  it('restores the drain that an up replaced, from any node', () => {
    const [fra, ams] = [nodeOf('fra'), nodeOf('ams')];
    fra.run(settingOverride(a, 'drain'));
    const up = fra.run(settingOverride(a, 'up'));
    ams.receive(fra);
    assert.equal(ams.undo(up).undoes, up.id);
    fra.receive(ams);
    assert.deepEqual([fra.overrides(), ams.overrides()], [[`${a} drain`], [`${a} drain`]]);
  });

  it('restores one setting and keeps later changes of others', () => {
    const fra = nodeOf('fra');
    const ttl = fra.run(changing('domain', app, { ttl: 7 }));
    fra.run(changing('domain', app, { answers: 'all' }));
    fra.undo(ttl);
    assert.deepEqual([fra.domain().ttl, fra.domain().answers], [undefined, 'all']);
  });

  it('of an undo restores the settings that were changed in between', () => {
    const fra = nodeOf('fra');
    const added = fra.run(changing('domain', www, { action: 'add', settings: { regions: ['eu'] } }));
    fra.run(changing('domain', www, { ttl: 7 }));
    fra.undo(fra.undo(added));
    assert.equal(fra.domain(www).ttl, 7);
  });

  it('restores a removed domain with its servers', () => {
    const fra = nodeOf('fra');
    fra.run(adding(c));
    fra.run(changing('domain', www, { action: 'add', settings: { regions: ['eu'] } }));
    fra.undo(fra.run(changing('domain', app, 'remove', true)));
    assert.deepEqual(fra.order(), [a, b, c]);
  });

  it('is rejected by the guard, for a tool, and after a later change', () => {
    const fra = nodeOf('fra');
    const first = fra.run(settingOverride(a, 'down'));
    const clear = fra.run(clearingOverride(a));
    fra.run(settingOverride(b, 'down'));
    const rejections = [fra.undo(clear), fra.undo(clear, { authority: 'tool' }), fra.undo(first)];
    assert.deepEqual(
      rejections.map(({ rejected }) => rejected),
      ['would-empty-service', 'outranked', 'unknown-change'],
    );
  });
});
