import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LogError } from '../../../../../src/engine/log/log.ts';
import type { NewEvent } from '../../../../../src/events/event.ts';
import { singleTargetsOf } from '../../../../../src/inputs/health/checks/combined-check.ts';
import { createHealthReadiness, followCheckInputs } from '../../../../../src/inputs/health/servers/checking.ts';
import { validationTargets } from '../../../../../src/inputs/health/servers/scheduled-checks.ts';
import { virtualClock } from '../../../../../src/platform/clock.ts';
import { evolve } from '../../../../../src/projections/evolve.ts';
import {
  a,
  app,
  at,
  b,
  checked,
  configured,
  domainChanged,
  events,
  failing,
  type Moment,
  oneDomain,
  registered,
  reset,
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

  it('does not depend on an earlier probe, if the results of one server pause', () => {
    const later = at(5 * minuteMs, checked(a, 'ok'));
    assert.deepEqual(readyAt([5 * minuteMs], { moments: [start, complete, later] }), [true]);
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

describe('the assigned checks', () => {
  /** Their paths after each of the events. */
  async function pathsAfter(start: Moment, ...facts: readonly NewEvent[]) {
    const [state, clock] = [stateOf(start), virtualClock(0)];
    const targets = validationTargets(state, () => new Map());
    let assigned = targets();
    const listener = followCheckInputs(() => (assigned = targets()), { state }, clock);
    const paths = [];
    for (const fact of events(at(0, ...facts))) {
      const event = { ...fact, position: state.position + 1 };
      listener({ cause: { event }, at: state.at, services: evolve(state, event) }, state);
      await clock.moveTo(0);
      paths.push([...new Set(assigned.flatMap(({ check }) => singleTargetsOf(check).map(({ path }) => path)))].join(' '));
    }
    return paths;
  }
  const withPath = (path: string) => domainChanged(app, { regions: ['eu'], health_check: { path } });

  for (const count of [1, 20]) {
    it(`follow the check of a name with ${count} servers, also when the name goes and returns`, async () => {
      const addresses = Array.from({ length: count }, (_, index) => `192.0.2.${index + 1}`);
      const changes = [withPath('/shop'), domainChanged(app, null), reset('domain', app)];
      assert.deepEqual(await pathsAfter(at(0, ...configured(oneDomain(addresses))), ...changes), ['/shop', '', '/health']);
    });
  }

  it('include the old check until the new one is forced', async () => {
    const start = at(0, ...configured(oneDomain([a])), checked(a, 'ok'));
    const forced: NewEvent = { type: 'check.forced', data: { services: [app], region: 'eu' } };
    assert.deepEqual(await pathsAfter(start, withPath('/shop'), forced), ['/shop /health', '/shop']);
  });
});
