/** Limits of concurrent reads of the log, and reads whose client disconnects. */
import assert from 'node:assert/strict';
import { connect, Socket } from 'node:net';
import { test } from 'node:test';
import type { Identity } from '../../../../../src/api/http/authentication.ts';
import { apiLimits } from '../../../../../src/api/http/limits.ts';
import { createLogScans } from '../../../../../src/api/stream/log-scans.ts';
import { virtualClock } from '../../../../../src/platform/clock.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';
import { a, checked, oneDomain, times, unchecked } from '../../../../support/given.ts';
import { ask, assertError, bearer, start } from '../../../../support/running-api.ts';
import { runStream } from '../../../../support/running-stream.ts';
import { until } from '../../../../support/until.ts';

const { scansMax, scansPerClientMax } = apiLimits;
const token = (name: string) => ({ name, role: 'viewer', kind: 'tool', token: `${name}-0123456789abcdef` }) as const;
const [scanner, other] = [token('scanner'), token('other')];
const headersOf = ({ token }: { readonly token: string }) => ({ headers: bearer(token) });

test('a client with too many reads is rejected without effect on others, and its reads end when it disconnects', async (test) => {
  let held = 0;
  let isHolding = true;
  let release = () => {};
  const released = new Promise<void>((resolve) => {
    release = resolve;
  });
  const beforeRead = async () => {
    if (!isHolding) return;
    held += 1;
    await released;
  };
  const configuration = oneDomain([a], {}, unchecked);
  const running = await runStream(test, { clock: virtualClock(start), configuration, tokens: [scanner, other], beforeRead });
  const { port, log, batchesRead } = running;
  for (const _ of times(20, 0)) await log.append(times(2, checked(a, 'ok')), start, { sync: true });

  const clients = times(scansPerClientMax, 0).map(() => {
    const client = connect(port, '127.0.0.1');
    client.write(`GET /api/v1/events HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Bearer ${scanner.token}\r\n\r\n`);
    return client;
  });
  await until(() => held === scansPerClientMax, { pause: 0 });
  isHolding = false;
  const rejected = await ask(port, 'GET', '/events', headersOf(scanner));
  const counts = `${scansPerClientMax} active, ${scansPerClientMax} of this client (limits: ${scansMax} and ${scansPerClientMax})`;
  const remedy = 'retry later, and read the log with fewer requests at once';
  assertError(rejected, 429, 'too-many-requests', `too many reads of the log: ${counts}`, remedy);
  assert.equal(rejected.headers['retry-after'], '1');
  await assert.rejects(running.open('from=1', headersOf(scanner)), /refused with 429/);
  assert.equal((await ask(port, 'GET', '/events', headersOf(other))).status, 200);

  for (const client of clients) client.destroy();
  const askAll = () => Promise.all(clients.map(async () => (await ask(port, 'GET', '/events', headersOf(scanner))).status));
  while ((await askAll()).includes(429));
  const before = batchesRead();
  release();
  await ask(port, 'GET', '/events', headersOf(other));
  const ofOneRead = 20;
  assert(batchesRead() - before < 3 * ofOneRead, `${batchesRead() - before} batches were read for clients that are gone`);
});

test('a single read ends when its client has disconnected', async () => {
  const identity = { actor: { kind: 'human', name: 'ada', address: '127.0.0.1' }, byToken: true } as Identity;
  const socket = new Socket();
  await createLogScans(machine.time).run(identity, socket, async (pause) => {
    await pause();
    socket.destroy();
    await assert.rejects(async () => pause(), /disconnected/);
  });
});

test('a connection gets a longer idle timeout only while its question runs', async () => {
  const socket = new Socket().setTimeout(apiLimits.idleMs);
  const identity = { actor: { name: 'scanner' }, byToken: true } as Identity;
  const during = await createLogScans(machine.time).run(identity, socket, async () => socket.timeout);
  assert.deepEqual([during, socket.timeout], [apiLimits.workIdleMs, apiLimits.idleMs]);
  socket.destroy();
});

test('a streamed read gets the longer idle timeout until its first text', async () => {
  const socket = new Socket().setTimeout(apiLimits.idleMs);
  const identity = { actor: { name: 'scanner' }, byToken: true } as Identity;
  const content = await createLogScans(machine.time).stream(identity, socket, async function* () {
    yield String(socket.timeout);
    yield String(socket.timeout);
  });
  assert.deepEqual((await content.toArray()).map(Number), [apiLimits.workIdleMs, apiLimits.idleMs]);
  socket.destroy();
});
