/** Checks in client threads give the results of the main thread, and the end of a thread changes none. */
import assert from 'node:assert/strict';
import { subscribe } from 'node:diagnostics_channel';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, type TestContext, test } from 'node:test';
import type { Worker } from 'node:worker_threads';
import type { CheckTarget, FullResult } from '../../../src/inputs/health/check.ts';
import { createChecks } from '../../../src/inputs/health/checks/check-kinds.ts';
import { subscribeToCheckConnections } from '../../../src/inputs/health/connection/check-connections.ts';
import { createTlsContexts } from '../../../src/inputs/health/connection/tls-contexts.ts';
import { createThreadedChecks } from '../../../src/inputs/health/threaded/threaded-checks.ts';
import { resumingSessions } from '../../../src/inputs/health/tls-resumption.ts';
import { virtualClock } from '../../../src/platform/clock.ts';
import { answerWith, certificates, closedPort, ok, target, tcpServer, tlsServer } from '../../integration/check-servers.ts';
import { until } from '../../support/until.ts';

const workers: Worker[] = [];
// Node may also announces the thread of its module loader.
process.on('worker', (worker) => worker.constructor.name !== 'InternalWorker' && workers.push(worker));
/** Channels belong to one thread. */
let socketsOfMainThread = 0;
subscribe('net.client.socket', () => (socketsOfMainThread += 1));

const folder = mkdtempSync(join(tmpdir(), 'opengslb-client-threads-'));
const warnings: unknown[] = [];
const tlsContexts = createTlsContexts();
const threads = createThreadedChecks({ tlsContexts, logger: { warn: (_: unknown, message?: string) => warnings.push(message) } });
after(async () => {
  await threads.close();
  rmSync(folder, { recursive: true });
});

const never = new AbortController().signal;
const run = (each: CheckTarget) => threads.check(each, never);

async function secure(context: TestContext, of: Partial<CheckTarget> = {}): Promise<CheckTarget> {
  const { port } = await tlsServer(context, { onSocket: answerWith(ok) });
  return target({ type: 'https', port, caPath: 'test/fixtures/tls/valid.crt', timeoutMs: 20_000, ...of });
}

test('starts no thread for a few plain checks', async (context) => {
  const { port } = await tcpServer(context, answerWith(ok));
  assert.deepEqual([(await run(target({ type: 'http', port }))).error, workers.length], [null, 0]);
});

test('gives the results of the main thread, which opens no connection', async (context) => {
  const reference = createChecks();
  const comparable = ({ ok, status, error, address }: FullResult) => ({ ok, status, error, address });
  const rows: readonly (readonly [Partial<CheckTarget>, error: string | null])[] = [
    [{ expectedBody: 'ok', host: 'checks.example' }, null],
    [{ conditions: ['body matches "^o.$"'] }, null],
    [{ expectedBody: 'no' }, 'body does not contain "no"'],
    [{ host: 'other.example' }, 'certificate is for another host'],
    [{ caPath: 'test/fixtures/tls/expired.crt' }, 'certificate self-signed'],
    [{ caPath: join(folder, 'missing.crt') }, 'a TLS file of the check cannot be read on this machine'],
    [{ address: 'localhost', resolvesName: true, addressFamily: 'ipv4', host: 'checks.example' }, null],
    [{ type: 'mysql', port: await closedPort() }, 'connection refused'],
  ];
  for (const [of, error] of rows) {
    const each = await secure(context, of);
    const before = socketsOfMainThread;
    const result = await run(each);
    assert.deepEqual([result.error, socketsOfMainThread], [error, before]);
    assert.deepEqual(comparable(result), comparable(await reference(each, never)));
  }
  assert.ok(socketsOfMainThread > 0);
});

test('publishes connections, and carries sessions', async (context) => {
  const [published, seen]: [number[], unknown[][]] = [[], []];
  context.after(subscribeToCheckConnections(({ sourcePort }) => published.push(sourcePort)));
  const { port } = await tlsServer(context, {
    onSocket(socket) {
      seen.push([socket.remotePort, socket.isSessionReused()]);
      answerWith(ok)(socket);
    },
  });
  const check = resumingSessions(threads.check, tlsContexts, virtualClock(Date.now()));
  const each = await secure(context, { port, resumptionsMax: 5 });
  for (let round = 0; round < 2; round++) assert.equal((await check(each, never)).error, null);
  assert.deepEqual(seen, [
    [published[0], false],
    [published[1], true],
  ]);
});

test('trusts what the main thread has read: the same until a reload, and also after a reload that fails', async (context) => {
  const caPath = join(folder, 'ca.crt');
  const each = await secure(context, { caPath });
  writeFileSync(caPath, certificates.valid);
  tlsContexts.get(each);
  rmSync(caPath);
  assert.equal((await run(each)).error, null);
  tlsContexts.reload();
  assert.equal((await run(each)).error, null);
  writeFileSync(caPath, certificates.expired);
  tlsContexts.reload();
  assert.equal((await run(each)).error, 'certificate self-signed');
});

test('cancels checks', async (context) => {
  const server = await tcpServer(context, () => {});
  const controller = new AbortController();
  const running = threads.check(await secure(context, { port: server.port }), controller.signal);
  await until('the check has connected', () => server.accepted() === 1);
  controller.abort();
  assert.equal((await running).error, 'cancelled');
  await server.allClosed();
});

test('repeats the checks of a thread that ends, and logs it', async (context) => {
  let handshakes = 0;
  const server = await tlsServer(context, { onSocket: (socket) => ++handshakes > 20 && answerWith(ok)(socket) });
  const each = await secure(context, { port: server.port });
  const running = Array.from({ length: 20 }, () => threads.check(each, new AbortController().signal));
  await until('all checks have connected', () => handshakes === 20);
  for (const worker of workers) void worker.terminate();
  assert.deepEqual(new Set((await Promise.all(running)).map(({ error }) => error)), new Set([null]));
  assert.ok(warnings.includes('check thread failed, restarting'));
});
