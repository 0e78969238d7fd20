/** When a breach of a rule at rest becomes a violation. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configuration } from '../../../src/events/settings/configuration.ts';
import { createFindings } from '../../../src/simulation/judge/laws.ts';
import { createRest } from '../../../src/simulation/judge/rest.ts';

const minute = 60_000;

function given({ region = {}, domain = {}, overwatch = {} } = {}) {
  const clock = { now: 0 };
  const now = () => clock.now;
  const findings = createFindings(now);
  const settings = { overwatch, regions: [{ name: 'eu', ...region }], domains: [{ name: 'app.example.com', regions: ['eu'], ...domain }] };
  const rest = createRest({ now, configuration: configuration.parse(settings) }, findings);
  /** Returns the number of violations after the check. */
  function checkAt(ms: number, kind: 'held' | 'healed', breach: string | false = 'it is wrong'): number {
    clock.now = ms;
    rest[kind].resultsOf('ow-1', null).check('failed-server-leaves', breach);
    return findings.violations().length;
  }
  return { clock, rest, findings, checkAt };
}

for (const [situation, settings, held, healed] of [
  ['the defaults', {}, 10, 60],
  ['a check every two minutes', { region: { health_check: { interval: '2m' } } }, 20, 60],
  ['such a check of a name', { domain: { health_check: { interval: '2m' } } }, 20, 60],
  ['such a check of the overwatch', { overwatch: { validation: { check_interval: '2m' } } }, 20, 60],
  ['a high threshold', { region: { health_check: { interval: '2m', failure_threshold: 20 } }, domain: { failback_delay: '0s' } }, 80, 80],
  ['a long wait for recoveries', { overwatch: { notifications: { resolve_wait: '3m' } } }, 30, 60],
  ['a late failback with a slow start', { domain: { routing_algorithm: 'failover', failback_delay: '1h', slow_start: '5m' } }, 10, 75],
] as const)
  test(`with ${situation}, the bounds are ${held} and ${healed} minutes`, () => {
    for (const [kind, minutes] of Object.entries({ held, healed })) {
      const { checkAt } = given(settings);
      assert.deepEqual([checkAt(minutes * minute - 1, kind), checkAt(minutes * minute, kind)], [0, 1], kind);
    }
    assert.equal(given(settings).rest.boundMs, held * minute);
  });

test('a violation states how long the rest has lasted', () => {
  const { checkAt, findings } = given();
  checkAt(11.5 * minute, 'held');
  assert.equal(findings.violations()[0].reason, 'it is wrong, 11 minutes after the last change of the world');
});

test('a change of the world starts the bound again, and an earlier one does not set it back', () => {
  const { rest, checkAt } = given();
  rest.interrupt(5 * minute);
  rest.interrupt(minute);
  assert.deepEqual([checkAt(14 * minute, 'held'), checkAt(15 * minute, 'held')], [0, 1]);
});

test('an early breach is no violation, and the time of being right counts from it', () => {
  const { clock, rest, checkAt } = given();
  assert.deepEqual([checkAt(9 * minute, 'held'), rest.rightMs(false)], [0, -1]);
  assert.deepEqual([checkAt(11 * minute, 'held', false), rest.rightMs(false)], [0, 2 * minute]);
  rest.interrupt(12 * minute);
  clock.now = 13 * minute;
  assert.equal(rest.rightMs(false), minute);
});

test('a breach of a rule about the return keeps only a run with a repair going', () => {
  const { rest, checkAt } = given();
  checkAt(minute, 'healed');
  assert.deepEqual([rest.rightMs(true), rest.rightMs(false)], [-1, minute]);
});

test('a rule that is violated already keeps no run going', () => {
  const { rest, checkAt } = given();
  checkAt(10 * minute, 'held');
  rest.interrupt(10 * minute);
  assert.deepEqual([checkAt(11 * minute, 'held'), rest.rightMs(true)], [1, minute]);
});
