/**
 * The demos with one overwatch as a new user runs them: the built program, real processes, real sockets. They leave no process and no
 * folder. `demo-interrupted.test.ts` ends them by signals.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';
import type { getClientAdvice } from '../../src/api/operations/client-advice.ts';
import type { ResponseOf } from '../../src/api/operations/operation.ts';
import type { AgentSummary } from '../../src/demo/agents/summary.ts';
import type { LatencySummary } from '../../src/demo/latency/demo.ts';
import type { DemoSummary } from '../../src/demo/summary.ts';
import { assertNothingLeft, linuxOnly, processesOf, program, startDemo } from './running-demo.ts';

test('completes all steps and prints the measurements as JSON', linuxOnly, async () => {
  const demo = startDemo('--json');
  const [code] = await demo.ended;
  assert.equal(demo.errors(), '');
  const summary = JSON.parse(demo.output()) as DemoSummary;
  assert.equal(code, 0, demo.output());
  assertNothingLeft(demo.temporary);

  assert.equal(summary.ok, true);
  assert.deepEqual(
    summary.steps.map(({ name, ok }) => [name, ok]),
    ['warm-up', 'kill', 'return', 'override', 'direct', 'clear'].map((name) => [name, true]),
  );
  const [one, two, three] = ['127.0.0.21', '127.0.0.22', '127.0.0.23'] as const;
  const all = [one, two, three];
  // On a busy machine a health check may time out, which adds an answer set; the expected ones are still included.
  let next = 0;
  const done = [all, [one, three], all, [one, two], all];
  for (const set of summary.seen) if (set.join() === done[next]?.join()) next += 1;
  assert.equal(next, done.length, JSON.stringify(summary.seen));
  assert.equal(summary.replay?.agrees, true);

  const { total, failed, byServer } = summary.requests;
  const served = Object.values(byServer).reduce((sum, count) => sum + count, 0);
  assert.equal(served + failed, total);
  assert.deepEqual(Object.keys(byServer).sort(), ['web1', 'web2', 'web3']);
  assert.equal(summary.dns.failed, 0);

  const kill = summary.steps.find(({ name }) => name === 'kill');
  assert.ok(kill?.toAnswerMs != null && kill.toLastFailedRequestMs != null);
  assert.ok(kill.failedRequests > 0, 'requests fail until the client receives a new answer');
  assert.ok(kill.toAnswerMs < 10_000);
  const others = summary.steps.filter(({ name }) => name !== 'kill');
  assert.deepEqual(
    others.map(({ failedRequests }) => failedRequests),
    others.map(() => 0),
    'no request fails in other steps',
  );
});

test('reports a crashed overwatch', linuxOnly, async () => {
  const demo = startDemo();
  await demo.until(/step kill/);
  const [pid] = [...processesOf(demo.temporary)].find(([, words]) => words.includes('overwatch --config')) ?? [];
  assert.ok(pid !== undefined);
  process.kill(pid, 'SIGKILL');
  const [code] = await demo.ended;
  assert.equal(code, 1);
  assert.match(demo.output(), /step kill: failed: .*the overwatch ended with SIGKILL/);
  assertNothingLeft(demo.temporary);
});

test('keeps the environment with --keep and prints working commands', linuxOnly, async () => {
  const demo = startDemo('--keep');
  await demo.until(/Press Ctrl-C to stop/);
  const lines = demo
    .output()
    .split('\n')
    .map((line) => line.trim());
  const run = async (line: RegExp) => {
    const command = lines.find((text) => line.test(text));
    assert.ok(command !== undefined, `a line like ${line}`);
    return (await promisify(execFile)('bash', ['-c', command])).stdout;
  };
  const [, dashboard = ''] = /Dashboard: (\S+)/.exec(demo.output()) ?? [];
  assert.match(await (await fetch(dashboard)).text(), /^<!doctype html>/);
  assert.match(await run(/^curl .*answers$/), /"address":"127\.0\.0\.21"/);
  if (await hasDig()) assert.deepEqual((await run(/^dig /)).trim().split('\n').sort(), ['127.0.0.21', '127.0.0.22', '127.0.0.23']);
  assert.match(await run(/^curl -sX PUT /), /"action":"down"/);
  await demo.until(/DNS answers 127\.0\.0\.21 127\.0\.0\.22$/m);
  assert.equal(await run(/^curl -sX DELETE /), '');
  assert.match(await run(/^copy=.*replay/), /override on 127\.0\.0\.23 cleared/);
  demo.child.kill('SIGINT');
  assert.deepEqual(await demo.ended, [0, null]);
  assertNothingLeft(demo.temporary);
});

async function hasDig(): Promise<boolean> {
  return promisify(execFile)('dig', ['-v']).then(
    () => true,
    () => false,
  );
}

test('rejects --json together with --keep', async () => {
  const demo = startDemo('--json', '--keep');
  assert.deepEqual(await demo.ended, [2, null]);
  assert.match(demo.errors(), /use only one of them/);
});

test('shows failed requests after a crash and none after a drain', linuxOnly, async () => {
  const demo = startDemo('agents', '--json');
  const [code] = await demo.ended;
  assert.equal(demo.errors(), '');
  const { ok, reactive, proactive, dns, steps } = JSON.parse(demo.output()) as AgentSummary;
  assert.deepEqual([code, ok], [0, true], demo.output());
  assertNothingLeft(demo.temporary);
  assert.deepEqual(
    steps.map((step) => [step.name, step.ok]),
    ['warm-up', 'die', 'return', 'drain', 'direct', 'stop', 'end'].map((name) => [name, true]),
  );
  assert.ok(reactive !== null && proactive !== null);
  assert.ok(reactive.failedRequests > 0, 'requests fail until the client receives a new answer');
  assert.equal(proactive.failedRequests, 0);
  assert.ok(proactive.requests > 80, 'the client sent requests all the time');
  assert.ok(reactive.toDnsMs !== null && proactive.toDnsMs !== null);
  assert.equal(dns.failed, 0);
});

test('assigns clients to the nearest region by latency, and keeps the map until Ctrl-C', linuxOnly, async (context) => {
  const demo = startDemo('latency', '--keep');
  const [, missing, url = ''] = await demo.until(/(This machine lacks .*)|Map of the clients: (\S+)\n/);
  if (missing !== undefined) return context.skip(missing);
  assertLatencyStory(demo.output());
  assert.equal(new URL(url).hash, '#/clients');
  assert.match(await (await fetch(url)).text(), /<html/);
  const advice = (await (await fetch(new URL('/api/v1/geo/advice', url))).json()) as ResponseOf<typeof getClientAdvice>;
  assert.deepEqual(advice.countries.map(({ country, region }) => `${country} ${region}`).sort(), ['GB us', 'JP eu', 'US ap']);
  assert.deepEqual(advice.missing, []);
  demo.child.kill('SIGINT');
  assert.deepEqual(await demo.ended, [0, null]);
  assert.equal(demo.errors(), '');
  assertNothingLeft(demo.temporary);
});

/** The country decides, then the provider, and the provider again after the swap. */
function assertLatencyStory(output: string): void {
  assert.match(
    output,
    /client region ap: country GB.*AS64501 in GB: [^\n]* nearer to eu .*swap their delays.*in GB: [^\n]* nearer to us /s,
  );
  assert.match(output, /^london +AS64501 in GB +192\.0\.2\.53 .* ap, \d+ ms +eu, \d+ ms$/m);
  assert.match(output, /^all clients get their nearest region$/m);
  assert.match(output, /^AS64501 in GB .* us \(learned\) /m);
}

test('shows a recorded run of the latency demo where a command is missing', async () => {
  const env = { ...process.env, PATH: '/nonexistent' };
  const run = async (...flags: readonly string[]) =>
    (await promisify(execFile)(process.execPath, [program, 'demo', 'latency', ...flags], { env })).stdout;
  const output = await run();
  assert.match(output, /^This machine lacks .*, so this is a recorded run:$/m);
  assertLatencyStory(output);
  const { ok, isLive, places, missing } = JSON.parse(await run('--json')) as LatencySummary;
  assert.deepEqual([ok, isLive, missing], [true, false, []]);
  assert.deepEqual(
    places.map(({ place, assigned }) => [place.name, assigned[0], assigned.at(-1)]),
    [
      ['london', 'ap', 'eu'],
      ['denver', 'eu', 'us'],
      ['tokyo', 'us', 'ap'],
    ],
  );
});
