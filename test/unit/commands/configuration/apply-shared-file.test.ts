/** Applied files and static records, on states that exchange their entries by hand. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runSteps } from '../../../../src/base/steps.ts';
import { statusesOf } from '../../../../src/cluster/peers/change-status.ts';
import { isRejection } from '../../../../src/commands/command.ts';
import { planOf } from '../../../../src/commands/configuration/apply-shared-file.ts';
import { beyondLimits } from '../../../../src/commands/configuration/runtime-changes.ts';
import { decide } from '../../../../src/commands/decide.ts';
import { zoneSet } from '../../../../src/dns/zones/zones.ts';
import { createRedactor } from '../../../../src/engine/log/redact.ts';
import { recordSettings } from '../../../../src/events/configuration/runtime-changes.ts';
import { catalogue, isAbout } from '../../../../src/events/event.ts';
import { eventToLine, readLine } from '../../../../src/events/ndjson.ts';
import { exportedConfiguration } from '../../../../src/inputs/configuration/exported-configuration.ts';
import { replacedIn } from '../../../../src/inputs/configuration/reload/reload.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { answerOf } from '../../../../src/projections/answers/answers.ts';
import { recordSetsIn } from '../../../../src/projections/configuration/record-sets.ts';
import { evolve } from '../../../../src/projections/evolve.ts';
import { allEntries, changesOf } from '../../../../src/projections/intent/intent.ts';
import { serverOf } from '../../../../src/projections/servers/registry.ts';
import { initialState } from '../../../../src/projections/state.ts';
import {
  a,
  app,
  applying,
  b,
  believing,
  c,
  changing,
  configurationOf,
  joined,
  oneDomain,
  restated,
  settingOverride,
  someone,
  unchecked,
} from '../../../support/given.ts';

const www = 'www.example.com';
const zonesWith = (...records) => ({ zones: [{ name: 'example.com', records }] });
const file = (servers = [a, b], domain = {}, ...records) => oneDomain(servers, domain, { ...unchecked, dns: zonesWith(...records) });
const text = (name, value) => ({ name, type: 'TXT', text: value });

function applied({ regions, domains, dns }, words = {}) {
  return { kind: 'applyFile', file: { regions, domains, zones: dns?.zones }, prune: false, force: false, ...words };
}

function setting(owner, type, ...fields) {
  const records = fields.length === 0 ? null : recordSettings.parse({ records: fields.map((each) => ({ type, ...each })) }).records;
  return { kind: 'setRecords', owner, type, records, force: false };
}

function nodeOf(name, configuration = file()) {
  const state = initialState();
  const origin = { node: name, id: Buffer.from(name).toString('hex').padEnd(12, '0') };
  const log = [];
  const record = (facts) => {
    for (const fact of facts) {
      // As it is stored, so that an invalid event fails.
      const event = readLine(eventToLine({ ...fact, position: state.position + 1, at: 1_000, node: name, v: versionOf(fact) }));
      assert.ok(!('problem' in event), event.problem);
      log.push(event.event);
      evolve(state, event.event);
    }
  };
  const node = {
    state,
    log,
    record,
    /** Returns the rejection, the change, or undefined. */
    run(command, recentQueries) {
      const decision = decide({ command, actor: someone, origin }, state, recentQueries);
      if (isRejection(decision)) return decision;
      record(decision.facts);
      return decision.facts.at(-1)?.data.change;
    },
    receive: (other, changes = changesOf(allEntries(other.state.intent))) => node.run({ kind: 'mergeIntent', from: 'peer', changes }),
    reload: (next, force = true) => node.run(applying(next, { force })) ?? node.run({ kind: 'resumeIntent' }),
    undo: ({ id }) => node.run({ kind: 'undoChange', id, authority: 'human', force: true }),
    differences: (command) =>
      runSteps(planOf(command, state)).differences.map(({ action, section, name }) => `${action} ${section} ${name}`),
    ttl: (service = app) => state.configuration.domains.get(service)?.ttl,
    order: (service = app) => answerOf(state, service)?.candidates.map(({ address }) => address),
    records: () => recordsOf(state),
  };
  node.reload(configuration);
  return node;
}

const versionOf = ({ type }) => catalogue.find((entry) => entry.type === type).older.length + 1;
const recordsOf = ({ configuration }) =>
  Array.from(
    recordSetsIn(configuration.configuration.dns.zones),
    ([name, { records }]) => `${name} ${records.map((each) => each.text ?? each.target)}`,
  ).sort();

describe('an applied file', () => {
  it('is served by a peer whose own file differs, also where it equals the file of its origin', () => {
    const own = file([a, b], { ttl: 5 }, text('x', 'one'));
    const [one, two] = [nodeOf('one', own), nodeOf('two', file([{ address: b, weight: 7 }], { ttl: 9 }, text('x', 'two')))];
    assert.deepEqual(new Set(one.differences(applied(own)).map((line) => line.split(' ')[0])), new Set(['shared']));
    one.run(applied(own));
    two.receive(one);
    assert.deepEqual([two.ttl(), two.order(), two.records()], [5, [a, b], ['x.example.com TXT one']]);
    assert.equal(serverOf(two.state.registry, app, b, 80).weight, 100);
    for (const node of [one, two]) assert.deepEqual([node.differences(applied(own)), node.run(applied(own))], [[], undefined]);
  });

  it('is the base of later changes and of their undo, whatever the files of peers say', () => {
    const [one, two] = [nodeOf('one', file([a], { ttl: 5 })), nodeOf('two', file([a], { ttl: 9 }))];
    one.run(applied(file([a], { ttl: 5 })));
    one.undo(one.run(applied(file([a], { ttl: 60 }))));
    two.receive(one);
    assert.deepEqual([one.ttl(), two.ttl()], [5, 5]);
    one.run(changing('domain', app, { ttl: 7 }));
    two.receive(one);
    assert.equal(two.ttl(), 7);
    assert.deepEqual(two.differences(applied(file([a], { ttl: 5 }))), [`changed domain ${app}`]);
  });

  it('gives failover the same primary everywhere, in whatever order its entries arrive', () => {
    const [one, two] = [nodeOf('one'), nodeOf('two')];
    const servers = [c, a, b].map((address) => ({ address, service: www }));
    const change = one.run(applied(oneDomain(servers, { name: www, routing_algorithm: 'failover', failback: 'manual' })));
    two.receive(one, [{ ...change, entries: change.entries.toReversed() }]);
    for (const node of [one, two]) assert.deepEqual([node.order(www), node.state.failoverStates.get(www).primary.A], [[c, a, b], c]);
  });

  it('reorders servers of the configuration, unless that moves too many clients', () => {
    const failover = (servers) => oneDomain(servers, { routing_algorithm: 'failover' }, { ...unchecked, guards: { max_shift: 0.5 } });
    const node = nodeOf('one', failover([a, b]));
    const { before, after } = runSteps(planOf(applied(failover([b, a])), node.state)).differences.find(
      ({ action }) => action === 'changed',
    );
    assert.deepEqual([before.preference, after.preference], [2, 1]);
    assert.equal(
      node.run(applied(failover([b, a])), () => ({
        seconds: 60,
        queries: 100,
        names: new Map([[app, [{ address: a, region: undefined, queries: 100 }]]]),
      })).rejected,
      'shift-too-large',
    );
    node.run(applied(failover([b, a])));
    assert.deepEqual(node.order(), [b, a]);
    assert.deepEqual(
      runSteps(exportedConfiguration(node.state, false)).regions[0].servers.map(({ address }) => address),
      [b, a],
    );
  });

  it('changes nothing if a part of it is invalid, and names that part', () => {
    const node = nodeOf('one');
    const { position } = node.state;
    const domains = configurationOf({
      domains: [
        { name: app, regions: ['eu'], ttl: 1 },
        { name: www, regions: ['moon'] },
      ],
    }).domains;
    assert.match(node.run(applied({ domains })).error, /^name www.example.com, regions.0: there is no region named moon/);
    assert.match(node.run(applied(file([a, '10.0.0.1'], { ttl: 1 }))).remedy, /overwatch.server_networks/);
    assert.equal(node.state.position, position);
  });

  it('keeps the secrets of a server in the configuration', () => {
    const secret = { headers: { Authorization: `hmac-sha256:${'0'.repeat(64)}` } };
    const node = nodeOf('one', file([{ address: a, health_check: secret }]));
    const change = node.run(applied(file([{ address: a, weight: 3, health_check: secret }])));
    const { weight, healthCheck } = serverOf(node.state.registry, app, a, 80);
    assert.deepEqual([weight, healthCheck, JSON.stringify(change).includes('hmac')], [3, secret, false]);
    assert.match(node.run(applied(file([{ address: a, health_check: { ...secret, path: '/other' } }]))).error, /contain secrets/);
  });

  it('is limited like single changes', () => {
    const [domain] = file().domains;
    const domains = Array.from({ length: 10_001 }, (_, number) => ({ ...domain, name: `d${number}.example.com` }));
    assert.equal(nodeOf('one').run(applied({ domains })).rejected, 'too-many-changes');
    const registered = { type: 'server.registered', data: { source: 'api' } };
    assert.equal(beyondLimits(Array(19_999).fill(registered), nodeOf('one').state).rejected, 'too-many-servers');
    assert.equal(beyondLimits(Array(19_998).fill(registered), nodeOf('one').state), undefined);
  });

  it('ends in one event when the configuration changes many of its domains', () => {
    const node = nodeOf('one');
    const many = (ttl) => {
      const { domains, ...rest } = file();
      return {
        ...rest,
        domains: [...domains, ...Array.from({ length: 20 }, (_, number) => ({ ...domains[0], name: `d${number}.example.com`, ttl }))],
      };
    };
    node.run(applied(many(1)));
    const from = node.log.length;
    node.reload(many(2));
    assert.deepEqual(
      node.log.slice(from).map(({ type }) => type),
      ['configuration.changed', 'configuration.applied'],
    );
    assert.deepEqual([node.ttl('d7.example.com'), replacedIn(node.log.slice(from)).length], [2, 20]);
  });
});

describe('pruning', () => {
  const own = file([a, b], {}, text('x', 'one'));

  it('removes what the file lacks, on peers too, until it is undone', () => {
    const [one, two] = [nodeOf('one', own), nodeOf('two', own)];
    one.run(changing('domain', www, { action: 'add', settings: { regions: ['eu'] } }));
    const lacking = [`domain ${www}`, `server ${app} ${b}:80`, 'record x.example.com TXT'];
    assert.deepEqual(
      one.differences(applied(file([a]))).slice(-3),
      lacking.map((subject) => `left ${subject}`),
    );
    const change = one.run(applied(file([a]), { prune: true, force: true }));
    two.receive(one);
    for (const node of [one, two]) assert.deepEqual([node.order(), node.order(www), node.records()], [[a], undefined, []]);
    assert.equal(two.run(applied(file([a]), { prune: true })), undefined);
    two.undo(change);
    assert.deepEqual([two.order(), two.order(www), two.records()], [[a, b], [], ['x.example.com TXT one']]);
  });

  it('leaves servers of agents, and sections that the file lacks', () => {
    const node = nodeOf('one', oneDomain([a, b], {}, { ...believing, dns: zonesWith(text('x', 'one')) }));
    node.record(joined('web-1', c));
    node.run(applied({ domains: own.domains }, { prune: true }));
    assert.deepEqual([node.order(), node.records().length], [[a, b, c], 1]);
    node.run(applied({ regions: file([a]).regions }, { prune: true }));
    assert.deepEqual(node.order(), [a, c]);
  });

  it('is guarded', () => {
    const node = nodeOf('one');
    assert.equal(node.run(applied(file([]), { prune: true })).rejected, 'would-empty-service');
    assert.equal(node.run(applied(oneDomain([], { name: www }), { prune: true })).rejected, 'would-empty-service');
  });
});

describe('static records at run time', () => {
  it('replace the set of the file, until a new file changes that set', () => {
    const node = nodeOf('one', file([a], {}, text('x', 'one'), text('x', 'two')));
    node.run(setting('x.example.com', 'TXT', { text: 'set' }));
    assert.equal(node.run(setting('x.example.com', 'TXT', { text: 'set' })), undefined);
    node.reload(file([a], {}, text('x.example.com.', 'two'), text('x', 'one'), text('y', 'other')));
    assert.deepEqual(node.records(), ['x.example.com TXT set', 'y.example.com TXT other']);
    node.reload(file([a], {}, text('x', 'three')));
    assert.deepEqual(node.records(), ['x.example.com TXT three']);
    assert.deepEqual(replacedIn(node.log), ['record x.example.com TXT: the configuration file changed it']);
  });

  it('need the zone in their name', () => {
    const remedyOf = (owner, ...fields) => nodeOf('one').run(setting(owner, 'TXT', ...fields)).remedy;
    for (const fields of [[{ name: 'www', text: 'x' }], []])
      assert.equal(remedyOf('www', ...fields), 'write the name with its zone, such as www.example.com');
    assert.match(remedyOf('www.example.org', { name: 'www', text: 'x' }), /such as example.com, at the end; or add its zone/);
  });

  it('are suspended while their zone is missing', () => {
    const node = nodeOf('one');
    node.run(setting('x.example.com', 'TXT', { text: 'set' }));
    assert.match(node.reload(oneDomain([a, b], {}, unchecked), false).error, /record x.example.com TXT: x.example.com is not in any zone/);
    node.reload(oneDomain([a, b], {}, unchecked));
    assert.deepEqual(node.records(), []);
    node.reload(file());
    assert.deepEqual(node.records(), ['x.example.com TXT set']);
  });

  it('survive a checkpoint, and are exported', () => {
    const node = nodeOf('one', file([a], {}, text('x', 'one'), text('y', 'two')));
    node.run(setting('x.example.com', 'TXT'));
    node.run(setting(www, 'CNAME', { target: app }));
    node.record([restated(node.state)]);
    const restored = initialState();
    evolve(restored, node.log.at(-1));
    assert.deepEqual(recordsOf(restored), [`${www} CNAME ${app}`, 'y.example.com TXT two']);
    assert.deepEqual(runSteps(exportedConfiguration(restored, true)).dns, zonesWith({ name: `${www}.`, type: 'CNAME', target: app }));
  });

  const long = Array.from({ length: 188 }, () => 'x'.repeat(255));
  const hints = Array.from({ length: 3_001 }, () => '::1');
  for (const [what, owner, type, ...fields] of [
    ['a CNAME at a domain', app, 'CNAME', { target: www }],
    ['a CNAME beside a record of the file', 'x.y.example.com', 'CNAME', { target: www }],
    ['two CNAMEs', www, 'CNAME', { target: app }, { target: 'a.example.org' }],
    ['a CNAME at the default nameserver', 'ns1.example.com', 'CNAME', { target: app }],
    ['a delegation above a record of the file', 'y.example.com', 'NS', { target: 'ns.example.org' }],
    ['a DS without a delegation', www, 'DS', { key_tag: 1, algorithm: 13, digest_type: 2, digest: 'ab'.repeat(32) }],
    ['too much text', www, 'TXT', { text: long }],
    ['too long a value', www, 'CAA', { tag: 'issue', value: 'x'.repeat(48_000) }],
    ['too many hints', www, 'HTTPS', { params: { ipv6hint: hints } }],
  ]) {
    it(`reject ${what} from a client, and suspend it from a peer`, () => {
      const command = setting(owner, type, ...fields);
      const records = command.records.map((record) => ({ ...record, name: `${owner}.` }));
      const own = text('x.y', 'one');
      assert.notDeepEqual(zoneSet(file([a], {}, own, ...records), '127.0.0.1:53').problems, [], 'DNS cannot serve it');
      const node = nodeOf('one', file([a], {}, own));
      assert.equal(node.run(command).rejected, 'configuration-inconsistent');
      const change = fromPeer(`${owner} ${type}`, { settings: { records } });
      node.receive(undefined, [change]);
      assert.deepEqual([statusesOf(node.state, [change])[0].status, node.records().length], ['suspended', 1]);
    });
  }

  const fromPeer = (name, value) => ({
    id: 'a'.repeat(12),
    version: `${'1'.repeat(15)}-${'a'.repeat(12)}`,
    node: 'two',
    at: 0,
    entries: [{ section: 'record', name, value }],
  });

  it('get no single value while their set is suspended, because peers may serve it', () => {
    const node = nodeOf('one');
    node.receive(undefined, [fromPeer(`${www} TXT`, { settings: { records: [{ ...text(`${www}.`, 'x'), of_later_release: 1 }] } })]);
    assert.match(node.run({ ...setting(www, 'TXT', { text: 'y' }), only: 'add' }).error, /last change is suspended/);
  });

  it('suspend what is no set of that name and type', () => {
    for (const [name, records] of [
      [`${www} A`, [text('@', 'x')]],
      [`${www} TXT`, []],
      [`${www} TXT`, 7],
      ['a..b TXT', [text('@', 'x')]],
      [www, [text('@', 'x')]],
    ]) {
      const node = nodeOf('one');
      const change = fromPeer(name, { settings: { records } });
      node.receive(undefined, [change]);
      assert.deepEqual([statusesOf(node.state, [change])[0].status, node.records()], ['suspended', []]);
    }
  });

  it('and a concurrent domain of the same name suspend each other until one is removed', () => {
    const [one, two] = [nodeOf('one'), nodeOf('two')];
    const alias = one.run(setting(www, 'CNAME', { target: app }));
    const domain = two.run(changing('domain', www, { action: 'add', settings: { regions: ['eu'], ttl: 3 } }));
    one.receive(two);
    two.receive(one);
    assert.deepEqual([statusesOf(one.state, [domain])[0].status, statusesOf(two.state, [alias])[0].status], ['suspended', 'suspended']);
    two.run(setting(www, 'CNAME'));
    one.receive(two);
    assert.deepEqual([one.ttl(www), one.records()], [3, []]);
  });
});

describe('the events of an applied file', () => {
  const node = nodeOf('one');
  const generic = { name: 'private', type: 'TYPE65280', data: '\\# 4 0a000001' };
  node.run(applied(file([b, c, a], { routing_algorithm: 'failover' }, text('private', 'private words'), generic)));
  const facts = node.log.slice(-3);
  node.run(changing('domain', app, { answers: 'all' }));
  node.run(settingOverride(c, 'drain', { reason: 'private reason' }));
  node.record([restated(node.state)]);

  it('are found by the name of a service', () => {
    assert.deepEqual(
      facts.map((event) => [event.type, isAbout(event, app), isAbout(event, www)]),
      [
        ['configuration.changed', true, false],
        ['server.registered', true, false],
        ['intent.changed', true, false],
      ],
    );
  });

  it('replay to the same order and records after redaction, without a name, address or reason', () => {
    const lines = node.log.map(createRedactor(machine.randomness)).map(eventToLine);
    assert.doesNotMatch(lines.join(''), /example|192\.0\.2|private|kim|0a000001/);
    const events = lines.map((line) => readLine(line).event ?? assert.fail(readLine(line).problem));
    for (const part of [events.slice(0, -1), events.slice(-1)]) {
      const state = initialState();
      for (const event of part) evolve(state, event);
      const [service] = state.configuration.domains.keys();
      const [first, second, third] = events.filter(({ type }) => type === 'server.registered').map(({ data }) => data.address);
      assert.deepEqual(
        answerOf(state, service).candidates.map(({ address }) => address),
        [second, third, first],
      );
      assert.equal(recordsOf(state).length, 2);
      // Its entries still describe its state.
      assert.deepEqual(decide({ command: { kind: 'resumeIntent' }, actor: someone }, state).facts, []);
    }
  });
});
