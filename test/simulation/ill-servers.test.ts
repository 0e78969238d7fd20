/** Servers that are slow, flap or fail some requests. No answer is certainly right then, so the judge requires none. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runCommandLine } from '../../src/cli/command-line.ts';
import { configuration as configurationSchema } from '../../src/events/settings/configuration.ts';
import { scenario as schema } from '../../src/simulation/scenario.ts';
import { simulate } from '../../src/simulation/simulation.ts';
import { assertLeaves, movesIn, watchStatus } from './observations.ts';
import { lostRequests } from './shared-hosts.ts';

const service = 'app.example.com';
const [ill, second, third] = ['10.0.0.1', '10.0.0.2', '10.0.0.3'];

async function play(duration: string, steps: readonly object[], { addresses = [ill, second], region = {}, domain = {}, ...options } = {}) {
  const configuration = configurationSchema.parse({
    overwatch: { validation: { check_interval: '3s', check_timeout: '1s', outlier_detection: true } },
    regions: [{ name: 'eu', servers: addresses.map((address) => ({ service, address })), ...region }],
    domains: [{ name: service, regions: ['eu'], ttl: 5, ...domain }],
  });
  const scenario = schema.parse({ overwatches: 1, duration, steps });
  const report = await simulate({ scenario, configuration, seed: 1, commandLine: runCommandLine, ...options });
  assert.deepEqual(report.violations, []);
  return report;
}

const slow = (server: string, by: string) => ({ at: '40s', slow: { server, by } });
const failing = (server: string, share: string) => ({ at: '40s', failing: { server, share } });
const codesIn = (status): readonly string[] => status.problems().map(({ code }) => code);
const strict = { when_all_unhealthy: 'servfail' };
/** The next check shows an illness that begins at 40 s, and the server may stay for a minute after that check. */
const dueSeconds = 40 + 3 + 60;

test('a slow server leaves, and status shows it', async () => {
  const status = watchStatus([dueSeconds]);
  assertLeaves(await play('110s', [slow(ill, '900ms')], { onSecond: status.onSecond }), ill, dueSeconds, ['ow-1']);
  assert(codesIn(status).includes('server-outlier'), codesIn(status).join());
});

for (const [situation, steps, settings] of [
  ['a slow server beside enough capacity', [slow(ill, '900ms')], { addresses: [ill, second, third], region: { capacity: '150%' } }],
  ['a server with rare errors', [failing(ill, '20%')], {}],
  ['a server with frequent errors', [failing(ill, '90%')], {}],
  ['the worse of two servers with errors', [failing(ill, '70%'), failing(second, '30%')], { addresses: [ill, second, third] }],
] as const)
  test(`${situation} leaves`, async () => assertLeaves(await play('110s', steps, settings), ill, dueSeconds, ['ow-1']));

test('servers that are all late are answered, and status shows an overload', async () => {
  const status = watchStatus([dueSeconds]);
  const moves = movesIn(await play('110s', [slow('all', '3s')], { domain: strict, onSecond: status.onSecond }));
  const { to, seconds } = moves.at(-1) ?? { to: `${ill} ${second}`, seconds: 0 };
  assert(to === `${ill} ${second}` && seconds <= dueSeconds, JSON.stringify(moves));
  assert(codesIn(status).includes('service-overloaded'), codesIn(status).join());
});

test('late servers that die leave after six checks', async () => {
  const report = await play('110s', [slow('all', '3s'), { at: '70s', down: 'all' }], { domain: strict });
  const last = movesIn(report).at(-1);
  assert(last.to.includes('SERVFAIL') && last.seconds <= 70 + 6 * 3 + 1, JSON.stringify(movesIn(report)));
});

test('a held primary returns if its standby dies', async () => {
  const outages = ['20s', '55s'].map((at) => ({ at, for: '15s', down: ill }));
  const report = await play('170s', [...outages, { at: '90s', down: second }], { domain: { routing_algorithm: 'failover' } });
  const [held, returned] = movesIn(report).slice(-2);
  assert.deepEqual([held.to, held.seconds < 70, returned.to], [second, true, ill]);
  // Three checks and a timeout find the standby dead, and one TTL follows.
  assert(report.clients[0].lastFailure - report.from <= 1_000 * (90 + 10 + 5), `${lostRequests(report)} requests are lost`);
});

test('a server returns at most 35 minutes after the end of its illness', async () => {
  const moves = movesIn(await play('2170s', [{ ...slow(ill, '900ms'), for: '30s' }], { isJudged: false }));
  assert.deepEqual(
    moves.map(({ to }) => to),
    [second, `${ill} ${second}`],
  );
});
