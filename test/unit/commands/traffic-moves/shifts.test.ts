/** The truth tables of `shifts.ts` and `projections/traffic-moves/shift-targets.ts`, and that an abort is final. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Command } from '../../../../src/commands/command.ts';
import type { NewEvent } from '../../../../src/events/event.ts';
import { overviewOf } from '../../../../src/history/overview.ts';
import { answerOf, type ServiceAnswer } from '../../../../src/projections/answers/answers.ts';
import type { Candidate } from '../../../../src/projections/answers/candidate-tiers.ts';
import { explainCandidate } from '../../../../src/projections/explain/candidates.ts';
import { targetFailure } from '../../../../src/projections/explain/shift-reasons.ts';
import { decodeState, encodeState } from '../../../../src/projections/snapshot.ts';
import type { State } from '../../../../src/projections/state.ts';
import { shiftOf, type TrafficShift } from '../../../../src/projections/traffic-moves/traffic-moves.ts';
import {
  a,
  agent1,
  app,
  at,
  b,
  b6,
  c,
  checked,
  cleared,
  failing,
  joined,
  oneDomain,
  overridden,
  registered,
  restated,
  stateOf,
  unchecked,
} from '../../../support/given.ts';
import { drain, overwatchState, shift, shifted, threeRegions } from '../../../support/traffic-moves.ts';

const stepwise = { steps: [0.5, 10, 100], everyMs: 60_000 };
const end = { kind: 'endShift', service: app, force: false } as const;
const abortOf = ({ shifts }: State): Command => {
  return { kind: 'abortShift', service: app, id: shifts.get(app)?.id ?? '', node: 'fra', reason: 'timeout', force: true };
};

describe('the target', () => {
  const canary = '192.0.2.9';
  const table: readonly (readonly [string, readonly NewEvent[], string, unknown])[] = [
    ['a region', [], 'us', { region: 'us' }],
    ['an address', [], b, { addresses: [b] }],
    ['an address with its port', [registered(canary, { port: 81 })], `${canary}:81`, { addresses: [canary] }],
    ['an IPv6 address with its port', [registered(b6, { port: 81 })], `[${b6}]:81`, { addresses: [b6] }],
    [
      'a DNS name with its port',
      [registered(canary, { dns_name: 'lb.example.net', port: 81 })],
      'lb.example.net:81',
      { addresses: [canary] },
    ],
    ['an address with another port', [registered(canary, { port: 81 })], `${canary}:82`, 'unknown-server'],
    ['a server with weight 0', [registered(canary, { weight: 0 })], canary, { addresses: [canary] }],
    ['a DNS name', [registered(canary, { dns_name: 'lb.example.net' })], 'LB.example.net.', { addresses: [canary] }],
    ['an agent', joined(agent1, canary), agent1, { addresses: [canary] }],
    ['an unknown one', [], 'mars', 'unknown-server'],
    ['a server that is down', [overridden(b, 'down')], b, 'target-unavailable'],
    ['a region whose servers drain', [overridden(b, 'drain')], 'us', 'target-unavailable'],
  ];
  for (const [name, facts, to, expected] of table) {
    it(name, () => {
      const { state, record, execute } = overwatchState(threeRegions());
      record(...facts);
      const outcome = execute(shift(to));
      assert.deepEqual(typeof outcome === 'string' ? outcome : shiftOf(state, app)?.to, expected);
    });
  }

  it('a region that is being drained', () => {
    const { execute } = overwatchState(threeRegions());
    execute(drain('us', { overMs: 60_000 }));
    assert.equal(execute(shift('us')), 'target-unavailable');
  });
});

it('takes each step by a timer, keeps the last, and expires', () => {
  const { state, execute, wait } = overwatchState(threeRegions());
  execute(shift('us', { ...stepwise, expiresInMs: 600_000 }));
  const seen = [59_999, 1, 60_000, 479_999, 1].map((ms) => [wait(ms).length, shiftOf(state, app)?.share]);
  assert.deepEqual(seen, [
    [0, 0.005],
    [1, 0.1],
    [1, 1],
    [0, 1],
    [1, undefined],
  ]);
});

it('does not start again when it is repeated, and resumes at its step after an undo of its end', () => {
  const { state, execute, wait, undo } = overwatchState(threeRegions());
  execute(shift('us', stepwise));
  wait(60_000);
  assert.deepEqual([execute(shift('us', stepwise)), execute(end), shiftOf(state, app)], [[], ['shift.ended'], undefined]);
  assert.deepEqual([undo(), shiftOf(state, app)?.share], [['shift.started'], 0.1]);
});

it('judges the largest step by max_shift', () => {
  const { execute } = overwatchState(oneDomain([a, { address: b, weight: 0 }], {}, { ...unchecked, guards: { max_shift: 0.3 } }));
  const recent = { seconds: 60, queries: 100, names: new Map([[app, [{ address: a, region: null, queries: 100 }]]]) };
  assert.equal(execute(shift(b, stepwise), recent), 'shift-too-large');
  assert.deepEqual(execute(shift(b, { ...stepwise, steps: [25, 50, 75, 100] }), recent), ['shift.started']);
});

it('explains a target with weight 0 as active', () => {
  const { state, execute } = overwatchState(oneDomain([a, { address: b, weight: 0 }], {}, unchecked));
  execute(shift(b));
  const answer = answerOf(state, app) as ServiceAnswer;
  assert.match(explainCandidate(state, answer.candidates[1] as Candidate, answer), /^active: .*the target of a shift$/);
});

describe('an abort', () => {
  function aborted() {
    const [fra, ams] = [overwatchState(threeRegions()), overwatchState(threeRegions(), 'ams', 5_000_000)];
    fra.execute(shift('us', stepwise));
    ams.mergeFrom(fra.state);
    assert.deepEqual(fra.execute(abortOf(fra.state)), ['shift.aborted']);
    return { fra, ams };
  }

  it('stops the steps, is recorded once, and is a problem of the service', () => {
    const { state, execute, wait } = aborted().fra;
    assert.deepEqual([wait(600_000), execute(abortOf(state)), execute({ kind: 'resumeIntent' })], [[], [], []]);
    for (const each of [state, decodeState(encodeState(state)), stateOf(at(state.at, restated(state)))]) {
      const [problem] = overviewOf(each, { service: app }).services[0]?.problems ?? [];
      assert.deepEqual(
        [shiftOf(each, app)?.share, problem?.text],
        [0, 'shift of 0.5 % to region us was aborted by overwatch fra: timeout'],
      );
    }
  });

  it('wins over a later version from a peer that had not seen it', () => {
    const { fra, ams } = aborted();
    ams.execute(shift('us', { steps: [50] }));
    assert.deepEqual([ams.mergeFrom(fra.state), fra.mergeFrom(ams.state)], [['shift.aborted'], ['shift.started']]);
    assert.deepEqual([shiftOf(fra.state, app)?.share, shiftOf(ams.state, app)?.share], [0, 0]);
  });

  it('never applies the shift on a peer that receives both', () => {
    const late = overwatchState(threeRegions(), 'lon');
    assert.deepEqual([late.mergeFrom(aborted().fra.state), shiftOf(late.state, app)?.share], [['shift.started'], 0]);
  });

  it('rejects the undo to an earlier share, which would not apply', () => {
    const { state, execute, undo } = overwatchState(threeRegions());
    for (const percent of [100, 10]) execute(shift('us', { steps: [percent] }));
    execute(abortOf(state));
    assert.equal(undo(2), 'final-change');
  });

  it('survives an undo', () => {
    const { state, execute, undo } = aborted().fra;
    assert.deepEqual([undo(), execute(end), undo(), shiftOf(state, app)?.share], ['final-change', ['shift.ended'], ['shift.started'], 0]);
  });

  it('does not apply to a new shift to the same target', () => {
    const { state, execute } = aborted().fra;
    execute(shift('us', stepwise));
    assert.equal(shiftOf(state, app)?.share, 0.005);
  });
});

describe('the failure of a target', () => {
  const refused = (address: string) => failing(address, { error: 'status 500' });
  const up = [checked(a, 'ok'), checked(b, 'ok')];
  const table: readonly (readonly [string, before: readonly NewEvent[], since: readonly NewEvent[], boolean])[] = [
    ['it is healthy', up, [], false],
    ['it is not checked yet', [checked(a, 'ok')], [], false],
    ['one check failed', up, refused(b).slice(0, 1), false],
    ['it is unhealthy', up, refused(b), true],
    ['the source is unhealthy too', up, [...refused(a), ...refused(b)], false],
    ['another of its servers is healthy', [...up, registered(c, { region: 'us' }), checked(c, 'ok')], refused(b), false],
    ['another of its servers is not checked yet', [...up, registered(c, { region: 'us' })], refused(b), false],
    ['only its IPv6 is healthy', [...up, registered(b6, { region: 'us' }), checked(b6, 'ok')], refused(b), true],
    ['only its IPv6 fails', [...up, registered(b6, { region: 'us' }), checked(b6, 'ok')], refused(b6), false],
    ['it is set down', up, [overridden(b, 'down')], false],
    ['it was drained, and still boots', up, [overridden(b, 'drain'), ...refused(b), cleared(b), ...refused(b)], false],
    ['it was stopped just before its drain ended', up, [overridden(b, 'drain'), cleared(b), ...refused(b)], false],
    ['its agent has left in order', [...up, ...joined(agent1, b)], [{ type: 'agent.left', data: { agent: agent1 } }, ...refused(b)], false],
    ['this overwatch has no route to it', up, failing(b, { error: 'network unreachable' }), false],
    ['its checks failed before the shift only', [...up, ...refused(b)], [], false],
    ['its checks fail before and after the start', [...up, ...refused(b)], refused(b).slice(0, 1), true],
  ];
  for (const [name, before, since, isFailed] of table) {
    it(`${name}: ${isFailed ? 'abort' : 'no abort'}`, () => {
      const { state, record, wait } = overwatchState(oneDomain([a, { address: b, region: 'us' }]));
      record(...before);
      wait(1_000);
      record(shifted('us', { startedAt: state.at }), ...since);
      assert.equal(targetFailure(state, state.shifts.get(app) as TrafficShift) !== undefined, isFailed);
    });
  }

  it('it fails after it has passed a check since its drain: abort, also after a checkpoint', () => {
    const { state, record, wait } = overwatchState(oneDomain([a, { address: b, region: 'us' }]));
    record(...up, shifted('us', { startedAt: state.at }), overridden(b, 'drain'), cleared(b), ...refused(b));
    const restored = stateOf(at(state.at, restated(state)));
    assert.equal(targetFailure(restored, restored.shifts.get(app) as TrafficShift), undefined);
    wait(1_000);
    record(checked(b, 'ok'), ...refused(b));
    assert.match(targetFailure(state, state.shifts.get(app) as TrafficShift) ?? '', /is unhealthy/);
  });

  it('it is below min_healthy_share: abort', () => {
    const servers = [a, ...[b, c].map((address) => ({ address, region: 'us' }))];
    const { state, record } = overwatchState(oneDomain(servers, { routing_algorithm: 'failover', min_healthy_share: 0.6 }));
    record(...up, checked(c, 'ok'), shifted('us', { startedAt: state.at }), ...refused(b));
    assert.match(targetFailure(state, state.shifts.get(app) as TrafficShift) ?? '', /is unhealthy/);
  });
});
