/** The two hosts of the README, each with a log reader. The pages fail while the checks pass, or errors occur that must move nothing. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { isCritical } from '../../src/simulation/judge/lights.ts';
import { readScenario } from '../../src/simulation/read-scenario.ts';
import { assertLeaves, movesIn, type StatusWatch, secondsBetween, watchStatus } from './observations.ts';
import { optionsOf, primary, spread, standby } from './shared-hosts.ts';
import { simulateWithoutLeaks } from './visitor-leaks.ts';

const logs = [{ address: primary, format: 'combined' }, { address: standby }];
const trialOf = (duration: string, steps: readonly object[], domain?: object) =>
  optionsOf({ scenario: { duration, access_logs: logs, delegation: undefined, steps }, domain });
const pagesFail = (server: string, share: string, length?: string) => ({ at: '70s', for: length, pages_fail: { server, share } });
const firstMovesIn = (report) => movesIn(report).filter(({ overwatch }) => overwatch === 'ow-1');
const answersIn = (report) => firstMovesIn(report).map(({ to }) => to);

async function judged(trial, status?: StatusWatch, onText?) {
  const report = await simulateWithoutLeaks({ ...trial, onSecond: status?.onSecond }, onText);
  assert.deepEqual(report.violations, []);
  return report;
}

function assertShowsErrors(status: StatusWatch): void {
  for (const overwatch of ['ow-1', 'ow-2']) {
    const codes = status.problems(overwatch).map(({ code }) => code);
    assert.match(codes.join(), /errors/);
  }
}

/** No answer changes, and `status` has no critical problem at these seconds. */
async function assertHarmless(trial, seconds: readonly number[]) {
  const status = watchStatus(seconds);
  const report = await judged(trial, status);
  assert.deepEqual([movesIn(report), status.problems().filter(isCritical)], [[], []]);
  return report;
}

test('clients leave a primary whose pages fail within 30 s, return after the hold, and leave again, and no visitor shows anywhere', async () => {
  const places = new Set<string>();
  // These words show that the search has seen the counts in an event, and the report of a log in a message.
  const onText = (place: string, text: string) => (place === 'log' || /failingNetworks|access\.log/.test(text)) && places.add(place);
  const status = watchStatus([70 + 30]);
  const report = await judged(trialOf('6m', [pagesFail(primary, '100%')]), status, onText);
  assert.deepEqual(answersIn(report), [standby, primary, standby]);
  assertLeaves(report, primary, 70 + 30);
  assertShowsErrors(status);
  const [, returned, left] = firstMovesIn(report);
  assert(left.seconds - returned.seconds <= 30, JSON.stringify([returned, left]));
  assert.deepEqual([...places].sort(), ['event', 'log', 'message']);
});

test('clients leave one of two servers within a minute if a fifth of its pages fail', async () => {
  const report = await judged(trialOf('150s', [pagesFail(primary, '20%')], spread));
  assert.deepEqual(answersIn(report), [standby]);
  assertLeaves(report, primary, 70 + 60);
});

test('clients leave a primary whose pages hang within a minute', async () => {
  const steps = [{ at: '70s', pages_fail: { server: primary, share: '100%', as: 'hang' } }];
  const report = await judged(
    optionsOf({ scenario: { duration: '140s', access_logs: [{ address: primary }], delegation: undefined, steps } }),
  );
  assert.deepEqual(answersIn(report), [standby]);
  assertLeaves(report, primary, 70 + 60);
});

describe('nothing moves', () => {
  const at = (time: string, length: string, action: object) => ({ at: time, for: length, ...action });
  const cases = {
    'for a scanner, and a restart of 3 s meanwhile': [at('50s', '90s', { scanner: primary }), at('90s', '3s', { restart: primary })],
    'for a restart of 3 s that no check meets': [pagesFail(primary, '100%', '3s')],
    'for logs that are rotated or lost, and readers that stop or hang': [
      { at: '50s', access_log_rotated: { address: primary } },
      { at: '55s', access_log_rotated: { address: primary, truncate: true } },
      at('60s', '10s', { access_log_lost: primary }),
      at('50s', '70s', { reader_stopped: { address: standby, hangs: true } }),
      at('75s', '60s', { reader_stopped: { address: primary } }),
    ],
  };
  for (const [title, steps] of Object.entries(cases))
    test(title, () => assertHarmless(trialOf('150s', steps), secondsBetween(55, 150, 10)));

  test('in the first hour of a day with 1 % of errors everywhere', async () => {
    const { scenario, configuration } = readScenario('test/simulation/a-day-with-errors.yaml');
    const report = await assertHarmless(
      { scenario: { ...scenario, duration: 3_600_000 }, configuration, seed: 1 },
      secondsBetween(60, 3_600, 60),
    );
    assert(report.clients[0].failed > 200);
  });
});

describe('if a database fails for both servers, status shows the errors within 30 s', () => {
  async function answersDuring(trial): Promise<readonly string[]> {
    const status = watchStatus([70 + 30]);
    const report = await judged(trial, status);
    assertShowsErrors(status);
    return answersIn(report);
  }

  test('and the clients of a failover name move at most once and back', async () => {
    assert.deepEqual(await answersDuring(trialOf('13m', [pagesFail('all', '100%', '10m')])), [standby, primary]);
  });

  test('and the clients of a shared name stay', async () => {
    assert.deepEqual(await answersDuring(trialOf('5m', [pagesFail('all', '100%', '3m')], spread)), []);
  });
});

for (const [what, limit] of [
  ['responds with 503', { every: '2s' }],
  ['drops connections', { every: '2s', drops: true }],
  ['makes room just after a rejection', { every: '1002ms', burst: 0 }],
] as const)
  test(`closer looks do not keep a rate limit tripped that ${what}`, async () => {
    const steps = [
      { at: '50s', rate_limit: { server: 'all', ...limit } },
      { at: '60s', for: '3s', restart: primary },
    ];
    // With this interval, a check certainly meets the restart.
    const domain = { health_check: { interval: '3s' } };
    const trial = optionsOf({ scenario: { duration: '5m', delegation: undefined, steps }, domain });
    // The closer looks after the restart may trip the limit for 150 s.
    await assertHarmless(trial, secondsBetween(63 + 150, 300, 20));
  });
