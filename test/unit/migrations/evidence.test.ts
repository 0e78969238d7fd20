/** Nodes that execute commands as a release without intent does, and are upgraded then. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runSteps } from '../../../src/base/steps.ts';
import { type Command, type CommandEnvelope, isRejection } from '../../../src/commands/command.ts';
import { decide } from '../../../src/commands/decide.ts';
import type { Configured } from '../../../src/commands/intent/intent-values.ts';
import type { Event } from '../../../src/events/event.ts';
import type { IntentChange } from '../../../src/events/intent/intent.ts';
import { keyedChanges } from '../../../src/migrations/commands-as-changes.ts';
import { addEvidence, changesFrom, commandsIn, type Evidence, type Execution } from '../../../src/migrations/evidence.ts';
import { unsharedChanges } from '../../../src/migrations/unshared-state.ts';
import { advance, evolve } from '../../../src/projections/evolve.ts';
import { allEntries, changesOf, subjectKey, timeOfVersion } from '../../../src/projections/intent/intent.ts';
import { allServers } from '../../../src/projections/servers/registry.ts';
import {
  a,
  agent1,
  app,
  applying,
  at,
  b,
  c,
  changing,
  clearingOverride,
  configured,
  oneDomain,
  pinned,
  settingOverride,
  someone,
  stateOf,
  unchecked,
} from '../../support/given.ts';

const day = 86_400_000;
const www = 'www.example.com';
const file = (domain = {}) => oneDomain([a, b], domain, unchecked);
const server = { service: app, address: c, port: 80, force: true };
const adding: Command = { kind: 'registerServer', ...server, region: 'eu', weight: 100 };
const down = (reason: string) => settingOverride(a, 'down', { reason, force: true });

function nodeOf(name: string) {
  const state = stateOf(at(day, ...configured(file()), pinned(agent1))) as Configured;
  const origin = { node: name, id: Buffer.from(name).toString('hex').padEnd(12, '0') };
  const batches: Event[][] = [];
  function execute(envelope: Omit<CommandEnvelope, 'actor'>): readonly Event[] {
    const decision = decide({ actor: someone, ...envelope }, state);
    assert(!isRejection(decision), JSON.stringify(decision));
    const facts = 'facts' in decision ? decision.facts : [];
    const batch = facts.map((event, index) => ({ ...event, position: state.position + 1 + index, at: state.at, node: name }) as Event);
    for (const event of batch) evolve(state, event);
    batches.push(batch);
    return batch;
  }
  const merge = (changes: readonly IntentChange[]) => execute({ command: { kind: 'mergeIntent', from: 'peer', changes } }).slice(0, -1);
  const executeAt = (second: number, command: Command, more: Partial<CommandEnvelope>) => {
    advance(state, day + second * 1_000);
    return execute({ command, ...more });
  };
  return {
    state,
    merge,
    old: (second: number, command: Command, key?: string) => executeAt(second, command, key === undefined ? {} : { idempotencyKey: key }),
    run: (second: number, command: Command, more: Partial<CommandEnvelope> = {}) => executeAt(second, command, { origin, ...more }),
    /** Returns the effects. */
    upgrade(executions: readonly Execution[] = []) {
      const evidence: Evidence = new Map();
      for (const batch of batches) addEvidence(evidence, batch, state);
      return merge(runSteps(changesFrom(commandsIn(evidence, name, state), executions, state)));
    },
    changes: () => changesOf(allEntries(state.intent)),
    held: () => keyedChanges(state).map(({ key, change }) => ({ key, at: change.at, time: timeOfVersion(change.version) })),
    reasons: () => [...(state.overrides.get(app)?.values() ?? [])].map(({ reason }) => reason),
    subjects: () => [...new Set([...allEntries(state.intent)].map(subjectKey))].sort(),
    /** What operators have changed. */
    view: () => ({
      overrides: [...(state.overrides.get(app)?.values() ?? [])].map(({ address, action, until }) => [address, action, until]),
      servers: allServers(state.registry).map(({ address, weight }) => `${address} ${weight}`),
      domains: [...state.configuration.domains.values()].map(({ name, ttl }) => `${name} ${ttl}`).sort(),
      countries: state.configuration.regions.get('eu')?.countries,
      networks: state.geoMappings.map(({ cidr }) => cidr),
      cordons: [...state.cordons.keys()],
    }),
  };
}

const ofEachKind: readonly Command[] = [
  settingOverride(b, 'drain', { expiresInMs: 3_600_000 }),
  down('repaired later'),
  clearingOverride(a),
  adding,
  { kind: 'updateServer', ...server, weight: 7 },
  { kind: 'updateServer', ...server, address: a, weight: 9 },
  changing('domain', www, { action: 'add', settings: { regions: ['eu'] } }),
  changing('domain', app, { ttl: 5 }),
  changing('region', 'eu', { countries: ['DE'] }),
  { kind: 'setGeoMapping', cidr: '10.0.0.0/8', region: 'eu', comment: null },
  { kind: 'cordonAgent', agent: agent1, reason: 'new disk', force: true },
];
const removals: readonly Command[] = [
  clearingOverride(b),
  { kind: 'deregisterServer', ...server },
  changing('domain', www, 'remove', true),
  changing('domain', app, 'reset'),
  changing('region', 'eu', 'reset'),
  { kind: 'removeGeoMapping', cidr: '10.0.0.0/8' },
  { kind: 'uncordonAgent', agent: agent1, reason: 'done', force: true },
];

describe('the first merge', () => {
  it('changes nothing on the node, and gives a peer every kind of change', () => {
    const [one, two] = [nodeOf('one'), nodeOf('two')];
    for (const [second, command] of ofEachKind.entries()) one.old(second, command);
    assert.deepEqual(one.upgrade(), []);
    two.merge(one.changes());
    assert.deepEqual(two.view(), one.view());
    assert.deepEqual(unsharedChanges(one.state, 'one'), []);
  });

  it('revives nothing that one node removed, also in the same millisecond', () => {
    const [one, two] = [nodeOf('one'), nodeOf('two')];
    for (const node of [one, two]) for (const command of ofEachKind) node.old(1, command);
    for (const command of removals) one.old(2, command);
    const expected = one.view();
    assert.deepEqual([one.upgrade(), two.upgrade(), one.merge(two.changes())], [[], [], []]);
    two.merge(one.changes());
    assert.deepEqual(two.view(), expected);
  });

  it('shares a revocation', () => {
    const [one, two] = [nodeOf('one'), nodeOf('two')];
    one.old(1, { kind: 'revokeAgent', agent: agent1, reason: 'stolen', force: true });
    one.upgrade();
    two.merge(one.changes());
    assert.equal(two.state.trust.get(agent1)?.revokedBecause, 'stolen');
  });

  it('has no entry for what a reload did or ended', () => {
    const one = nodeOf('one');
    one.old(1, changing('domain', app, { ttl: 5 }));
    one.old(2, { kind: 'updateServer', ...server, address: b, weight: 9 });
    one.old(3, applying(oneDomain([a, c], { ttl: 6 }, unchecked), { force: true }));
    assert.deepEqual([one.upgrade(), one.subjects()], [[], []]);
  });

  for (const first of [0, 1]) {
    it(`restores an override over which node 1 repeated an older clear, if node ${first} is upgraded first`, () => {
      const [one, two] = [nodeOf('one'), nodeOf('two')];
      one.old(1, down('first'));
      one.old(2, clearingOverride(a), 'clear');
      for (const node of [one, two]) node.old(3, down('disk is corrupt'));
      two.old(4, clearingOverride(a), 'clear');
      const [earlier, later] = first === 0 ? [one, two] : [two, one];
      earlier.upgrade();
      later.upgrade(earlier.held());
      one.merge(two.changes());
      two.merge(one.changes());
      assert.deepEqual([one.reasons(), two.reasons()], [['disk is corrupt'], ['disk is corrupt']]);
    });
  }

  it('gives a repeated command the time at which an outdated peer executed it', () => {
    const [one, two] = [nodeOf('one'), nodeOf('two')];
    two.run(3, down('newer'));
    one.old(4, down('older'), 'key');
    one.upgrade([{ key: 'key', at: day + 2_000 }]);
    one.merge(two.changes());
    assert.deepEqual(one.reasons(), ['newer']);
  });
});

describe('state without evidence', () => {
  it('is described by changes with its own times', () => {
    const [one, two] = [nodeOf('one'), nodeOf('two')];
    for (const [second, command] of ofEachKind.entries()) one.old(second, command);
    const changes = unsharedChanges(one.state, 'one');
    two.merge(changes);
    assert.deepEqual([two.view(), one.merge(changes), changes[0]?.at], [one.view(), [], day]);
  });

  it('excludes an override for this node only', () => {
    const one = nodeOf('one');
    one.run(1, down('local'), { onlyThisNode: true });
    assert.deepEqual(unsharedChanges(one.state, 'one'), []);
  });
});

it('a command with one key is one change on three nodes, whether its merge or its request arrives first', () => {
  const [one, two, three] = [nodeOf('one'), nodeOf('two'), nodeOf('three')];
  const commands: readonly Command[] = [...ofEachKind, ...removals, { kind: 'revokeAgent', agent: agent1, reason: 'stolen', force: true }];
  for (const [second, command] of commands.entries()) {
    const sender = { idempotencyKey: `key ${second}`, token: 'kim' };
    for (const node of [one, two]) node.run(second, command, sender);
    three.merge(one.changes());
    assert.deepEqual(three.run(second, command, sender), [], command.kind);
    for (const [node, other] of [
      [two, three],
      [one, two],
      [three, one],
    ] as const)
      node.merge(other.changes());
    for (const node of [one, two, three]) assert.deepEqual([node.state.history.changes.length, node.view()], [second + 1, one.view()]);
  }
});
