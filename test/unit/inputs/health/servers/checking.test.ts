import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LogError } from '../../../../../src/engine/log/log.ts';
import { afterServersChanged, createHealthReadiness } from '../../../../../src/inputs/health/servers/checking.ts';
import { validationTargets } from '../../../../../src/inputs/health/servers/scheduled-checks.ts';
import { virtualClock } from '../../../../../src/platform/clock.ts';
import { editEvent } from '../../../../../src/projections/configuration/runtime-changes.ts';
import { evolve } from '../../../../../src/projections/evolve.ts';
import {
  a,
  at,
  b,
  checked,
  configured,
  failing,
  type Moment,
  oneDomain,
  registered,
  stateOf,
  unchecked,
} from '../../../../support/given.ts';

const minuteMs = 60_000;

/** Readiness at each of the times, in order; the state contains the events up to then. Checks repeat every 30 s. */
function readyAt(times: readonly number[], { moments, logError }: { moments: readonly Moment[]; logError?: LogError }) {
  let now = 0;
  const stateAt = () => stateOf(...moments.filter((moment) => moment.at <= now));
  const engine = {
    get state() {
      return stateAt();
    },
    logError,
  };
  const targets = () => validationTargets(engine.state, () => new Map())();
  const isReady = createHealthReadiness({ engine, clock: { now: () => now }, targets });
  return times.map((time) => {
    now = time;
    return isReady();
  });
}

describe('health readiness', () => {
  const start = at(0, ...configured(oneDomain([a, b])));
  const complete = at(10, checked(a, 'ok'), checked(b, 'ok'));

  it('begins when the status of every server is known', () => {
    const failed = [at(10, checked(a, 'ok'), checked(b, 'failed')), at(20, ...failing(b))];
    assert.deepEqual(readyAt([0, 10, 20], { moments: [start, ...failed] }), [false, false, true]);
  });

  it('is immediate without health checks', () => {
    assert.deepEqual(readyAt([0], { moments: [at(0, ...configured(oneDomain([a], {}, unchecked)))] }), [true]);
  });

  it('does not accept results from before a long downtime', () => {
    const again = at(10 * minuteMs, checked(a, 'ok'), checked(b, 'ok'));
    assert.deepEqual(readyAt([9 * minuteMs, 10 * minuteMs], { moments: [start, complete, again] }), [false, true]);
  });

  it('ends when the checks stop, but not when a server is added', () => {
    const added = at(20, registered('192.0.2.9'));
    assert.deepEqual(readyAt([10, 20, 5 * minuteMs], { moments: [start, complete, added] }), [true, true, false]);
  });

  it('ignores the age of results while the log cannot be written', () => {
    assert.deepEqual(
      readyAt([5 * minuteMs], {
        moments: [start, complete],
        logError: new LogError('log-unavailable', 'no space left', 'free some space'),
      }),
      [true],
    );
  });
});

it('assigns the checks again when a domain with servers goes or returns, but not when its settings change', async () => {
  const state = stateOf(at(0, ...configured(oneDomain([a]))));
  const [{ name, ...settings }] = state.configuration.configuration.domains;
  let assignments = 0;
  const listener = afterServersChanged(() => (assignments += 1), { state }, virtualClock(0));
  const counts = [];
  for (const changed of [{ ...settings, ttl: 7 }, null, settings]) {
    const event = { type: 'domain.changed', data: { name, settings: changed }, position: state.position + 1, at: state.at } as never;
    listener({ cause: { event }, at: state.at, services: evolve(state, event) }, state);
    await Promise.resolve();
    counts.push(assignments);
  }
  assert.deepEqual(counts, [0, 1, 2]);
});

it('does not assign the checks again when a record changes', async () => {
  const state = stateOf(at(0, ...configured(oneDomain([a]))));
  let assignments = 0;
  const event = editEvent([{ section: 'record', name: 'text.example.com TXT', action: 'reset', reason: null }]) as never;
  afterServersChanged(() => (assignments += 1), { state }, virtualClock(0))({ cause: { event }, at: state.at, services: [] }, state);
  await Promise.resolve();
  assert.equal(assignments, 0);
});
