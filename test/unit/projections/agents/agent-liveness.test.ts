/** Stale agents: one row for each row of the truth table of `agent-status.ts`, and restarts that change no answer. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Heartbeat } from '../../../../src/events/agents/heartbeats.ts';
import type { NewEvent } from '../../../../src/events/event.ts';
import { limitMsOf } from '../../../../src/projections/agents/agent-status.ts';
import { answersDigest } from '../../../../src/projections/answers/answer-text.ts';
import { dueAt } from '../../../../src/projections/deadlines.ts';
import { advance } from '../../../../src/projections/evolve.ts';
import type { State } from '../../../../src/projections/state.ts';
import {
  a,
  agent1,
  at,
  b,
  c,
  claims,
  configured,
  heartbeat,
  joined,
  type Moment,
  oneDomain,
  pinned,
  received,
  started,
  stateOf,
  unchecked,
} from '../../../support/given.ts';

/** Two agents with the same events, so that a rule that applies to the first one only is detected. */
const agents = [agent1, 'web-2'] as const;
/** Both send a heartbeat at 1,000 and become stale at 31,000. The node has started once before, as in production. */
const heardOnce = at(1_000, ...configured(oneDomain([b], {}, unchecked)), started(), ...joined(agents[0], a), ...joined(agents[1], c));
const heartbeats = (sequence: number, words: Partial<Heartbeat> = {}) =>
  received(...agents.map((agent) => heartbeat(sequence, { agent, ...words })));
const left = agents.map((agent): NewEvent => ({ type: 'agent.left', data: { agent, boot: 1, sequence: 9 } }));
const stalled = (forMs: number): NewEvent => ({ type: 'node.stalled', data: { forMs } });
const attested: NewEvent = { type: 'node.attested', data: { answers: '0'.repeat(64) } };

const bySystem = (fact: NewEvent): NewEvent => ({ ...fact, actor: { kind: 'system', name: 'overwatch' } });

interface Row {
  readonly name: string;
  readonly moments: readonly Moment[];
  /** The deadline at the last time. */
  readonly until: number | null;
  readonly staleSince: number | null;
}

const table: readonly Row[] = [
  { name: 'heartbeat: stale after the configured number of intervals', moments: [heardOnce], until: 31_000, staleSince: null },
  { name: 'another heartbeat: later deadline', moments: [heardOnce, at(5_000, heartbeats(2))], until: 35_000, staleSince: null },
  {
    name: 'heartbeat with another interval: new deadline',
    moments: [heardOnce, at(5_000, heartbeats(2, { intervalMs: 1_000, claims: { ...claims(a), missedThreshold: 5 } }))],
    until: 10_000,
    staleSince: null,
  },
  { name: 'heartbeat, then the deadline: stale', moments: [heardOnce, at(31_000, attested)], until: null, staleSince: 31_000 },
  {
    name: 'heartbeat, one millisecond before the deadline: not stale',
    moments: [heardOnce, at(30_999, attested)],
    until: 31_000,
    staleSince: null,
  },
  { name: 'heartbeat, then a leave: stale', moments: [heardOnce, at(2_000, ...left)], until: null, staleSince: 2_000 },
  {
    name: 'stale, then a leave: still stale since the deadline',
    moments: [heardOnce, at(40_000, ...left)],
    until: null,
    staleSince: 31_000,
  },
  { name: 'heartbeat, then a node start: later deadline', moments: [heardOnce, at(9_000, started())], until: 39_000, staleSince: null },
  {
    name: 'heartbeat, then two node starts: later deadline once',
    moments: [heardOnce, at(9_000, started()), at(20_000, started())],
    until: 39_000,
    staleSince: null,
  },
  {
    name: 'heartbeat after a node start: later deadline after the next start',
    moments: [heardOnce, at(9_000, started()), at(10_000, heartbeats(2)), at(20_000, started())],
    until: 50_000,
    staleSince: null,
  },
  {
    name: 'heartbeat, then a stall of the node: deadline later by the stall',
    moments: [heardOnce, at(9_000, stalled(5_000))],
    until: 36_000,
    staleSince: null,
  },
  {
    name: 'stale, then a heartbeat: not stale',
    moments: [heardOnce, at(40_000, attested), at(50_000, heartbeats(2))],
    until: 80_000,
    staleSince: null,
  },
  {
    name: 'stale while the node was stopped, then a node start: not stale',
    moments: [heardOnce, at(20_000, attested), at(3_600_000, started())],
    until: 3_630_000,
    staleSince: null,
  },
  {
    name: 'stale while the node was stopped for the second time: stale',
    moments: [heardOnce, at(20_000, started()), at(3_600_000, started())],
    until: null,
    staleSince: 50_000,
  },
  {
    name: 'heartbeat, a long stall, then a node start: no earlier deadline',
    moments: [heardOnce, at(9_000, stalled(100_000)), at(10_000, started())],
    until: 131_000,
    staleSince: null,
  },
  {
    name: 'left, then time passes: stale since the leave',
    moments: [heardOnce, at(2_000, ...left), at(90_000, attested)],
    until: null,
    staleSince: 2_000,
  },
  ...[attested, { type: 'node.stopped', data: { reason: 'asked' } } as const].map((last) => ({
    name: `stale before the node itself recorded ${last.type}: stale`,
    moments: [heardOnce, at(40_000, bySystem(last)), at(3_600_000, bySystem(started()))],
    until: null,
    staleSince: 31_000,
  })),
  { name: 'stale before a stall: stale', moments: [heardOnce, at(50_000, stalled(10_000))], until: null, staleSince: 31_000 },
  {
    name: 'stale before the node stopped: stale',
    moments: [heardOnce, at(31_000, attested), at(3_600_000, started())],
    until: null,
    staleSince: 31_000,
  },
  {
    name: 'left, then a node start: stale',
    moments: [heardOnce, at(2_000, ...left), at(3_000, started())],
    until: null,
    staleSince: 2_000,
  },
  {
    name: 'left, then a stall: stale',
    moments: [heardOnce, at(2_000, ...left), at(3_000, stalled(2_000))],
    until: null,
    staleSince: 2_000,
  },
];

const livenessIn = (state: State, agent: string = agent1) => state.liveness.get(agent);

describe('agent liveness', () => {
  for (const { name, moments, until, staleSince } of table) {
    it(name, () => {
      const state = stateOf(...moments);
      const all = (expected: number | null) =>
        assert.deepEqual(
          agents.map((agent) => livenessIn(state, agent)?.staleSince),
          agents.map(() => expected),
        );
      for (const agent of agents) {
        assert.equal(livenessIn(state, agent)?.until, until);
        assert.equal(dueAt(state.deadlines, 'agent-stale', agent), until ?? undefined);
      }
      all(staleSince);
      // The stored deadline is the one that fires.
      if (until !== null) {
        advance(state, until - 1);
        all(null);
        advance(state, until);
        all(until);
      }
    });
  }

  it('of an unauthenticated agent uses overwatch.stale.threshold, and at least 75 s', () => {
    const of = (threshold: string) =>
      stateOf(at(0, ...configured(oneDomain([], {}, { overwatch: { stale: { threshold } } })))).configuration;
    const legacy = { legacy: true, intervalMs: 1_000, missedThreshold: 3 };
    assert.equal(limitMsOf(of('30s'), legacy), 75_000);
    assert.equal(limitMsOf(of('2m'), legacy), 120_000);
    assert.equal(limitMsOf(undefined, legacy), 75_000);
    assert.equal(limitMsOf(of('2m'), { ...legacy, legacy: false }), 3_000);
    const heard = stateOf(at(1_000, pinned(agent1, { legacy: true }), received(heartbeat(1))));
    assert.equal(livenessIn(heard)?.until, 76_000);
  });
});

describe('node restart', () => {
  const system = { kind: 'system', name: 'overwatch' } as const;
  const stopped: NewEvent = { type: 'node.stopped', data: { reason: 'asked' }, actor: system };
  /** Events that a node records before it has started do not prove that it was running. */
  const again = configured(oneDomain([b], {}, unchecked)).map((fact) => ({ ...fact, actor: system }));

  for (const [name, last] of [
    ['killed', attested],
    ['stopped', stopped],
  ] as const) {
    it(`changes no answer, however long the node was stopped: ${name}`, () => {
      const before = stateOf(heardOnce, at(20_000, last));
      const after = stateOf(heardOnce, at(20_000, last), at(86_400_000, again[0] as NewEvent, { ...started(), actor: system }));
      assert.equal(answersDigest(after), answersDigest(before));
      assert.equal(livenessIn(after)?.staleSince, null);
    });
  }
});
