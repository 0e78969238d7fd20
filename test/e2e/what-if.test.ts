/**
 * A what-if predicts what clients see. The same failure happens twice, with real processes, under two policies; each recording, replayed
 * under the other policy, predicts what the clients of the other run saw.
 */
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { until } from '../support/until.ts';
import { api, freePort, makeFolder, resolve, runProgram, startOverwatchProcess, startWebServer } from './overwatch-process.ts';

const addresses = ['127.0.0.41', '127.0.0.42'] as const;
const [, failing] = addresses;
const intervalMs = 500;

interface Policy {
  readonly failure_threshold: number;
  readonly success_threshold: number;
}
const quick: Policy = { failure_threshold: 2, success_threshold: 2 };
const patient: Policy = { failure_threshold: 6, success_threshold: 5 };
/** Failed, and then successful checks that each run needs, so that both policies can decide. */
const checksEach = 8;

interface Seen {
  /** From the failure of the server until its last appearance in an answer. */
  readonly wrongMs: number;
  /** From the recovery of the server until it is in an answer again. */
  readonly backMs: number;
}

interface Run extends Seen {
  readonly policy: Policy;
  readonly dataFolder: string;
}

const undo: (() => Promise<unknown>)[] = [];
after(async () => {
  for (const step of undo.reverse()) await step();
});

/** A server fails and recovers, while a client queries DNS without a pause. */
async function play(policy: Policy): Promise<Run> {
  const port = await freePort(failing);
  const made = await makeFolder({ addresses, port });
  undo.push(made.remove);
  const settings = `interval: ${intervalMs}ms, timeout: ${intervalMs}ms, ${Object.entries(policy)
    .map(([name, value]) => `${name}: ${value}`)
    .join(', ')}`;
  const text = await readFile(made.configFile, 'utf8');
  await writeFile(made.configFile, text.replace(/interval: 200ms.* }/, `${settings} }`));
  const servers = await Promise.all(addresses.map((address) => startWebServer(address, port)));
  undo.push(() => Promise.all(servers.map((server) => server.close())));
  const overwatch = await startOverwatchProcess(made.configFile);
  undo.push(() => overwatch.end('SIGKILL'));

  const answers: { readonly at: number; readonly contains: boolean }[] = [];
  let isQuerying = true;
  const client = (async () => {
    while (isQuerying) answers.push({ contains: (await resolve(overwatch.dnsPort)).split(' ').includes(failing), at: Date.now() });
  })();
  /** Checks of the server since a time, with this result. */
  const checksSince = async (since: number, ok: boolean) => {
    interface Checks {
      readonly events: readonly { at: number; data: { address: string; ok: boolean } }[];
    }
    const { body } = await api<Checks>(`${overwatch.apiUrl}/events?type=validation.recorded&from=1&limit=1000`);
    return body.events.filter(({ at, data }) => at >= since && data.address === failing && data.ok === ok).length;
  };
  const reached = (since: number, ok: boolean) =>
    until(`${checksEach} checks with the result ${ok}`, async () => (await checksSince(since, ok)) >= checksEach);

  await reached(0, true);
  const failedAt = Date.now();
  await servers[1]?.close();
  await reached(failedAt, false);
  servers[1] = await startWebServer(failing, port);
  const worksAt = Date.now();
  await reached(worksAt, true);
  isQuerying = false;
  await client;
  await overwatch.end('SIGTERM');
  const lastWrong = answers.findLast(({ at, contains }) => contains && at < worksAt);
  const firstAgain = answers.find(({ at, contains }) => contains && at >= worksAt);
  assert.ok(lastWrong !== undefined && firstAgain !== undefined && answers.length > 100);
  return { policy, dataFolder: join(made.folder, 'data'), wrongMs: lastWrong.at - failedAt, backMs: firstAgain.at - worksAt };
}

interface WhatIf {
  readonly policies: readonly { services: readonly { wrong_ms: number; failures: readonly { recovery_ms: number }[] }[] }[];
}

async function predict({ dataFolder }: Run, policy: Policy): Promise<Seen> {
  const settings = Object.entries(policy).flatMap(([name, value]) => ['--set', `${name}=${value}`]);
  const { code, stdout, stderr } = await runProgram('replay', dataFolder, '--json', ...settings);
  assert.equal(code, 0, stderr);
  const [service] = (JSON.parse(stdout) as WhatIf).policies[1]?.services ?? [];
  assert.equal(service?.failures.length, 1);
  return { wrongMs: service.wrong_ms, backMs: service.failures[0]?.recovery_ms ?? Number.NaN };
}

/** A busy machine delays processes. */
const delayMs = 400;

test('a recording predicts what clients see under another policy', async (t) => {
  const runs = [await play(quick), await play(patient)] as const;
  for (const [recorded, other] of [runs, [runs[1], runs[0]]] as const) {
    const predicted = await predict(recorded, other.policy);
    for (const [what, threshold] of [
      ['wrongMs', other.policy.failure_threshold],
      ['backMs', other.policy.success_threshold],
    ] as const) {
      const name = `${what === 'wrongMs' ? 'wrong answers' : 'back after'} with ${JSON.stringify(other.policy)}`;
      t.diagnostic(`${name}: predicted ${predicted[what]} ms, clients saw ${other[what]} ms (recorded policy: ${recorded[what]} ms)`);
      // Clients also see the time before the first check. Timers are late on a busy machine, in both runs.
      const jitterMs = 0.2 * intervalMs * (threshold - 1);
      const [least, most] = [predicted[what] - jitterMs - delayMs, predicted[what] + 1.1 * intervalMs + jitterMs + delayMs];
      assert.ok(other[what] >= least && other[what] <= most, `${name}: ${other[what]} ms is not from ${least} to ${most} ms`);
      assert.ok(recorded[what] < least || recorded[what] > most, 'the policies differ by more than the tolerance');
    }
  }
});
