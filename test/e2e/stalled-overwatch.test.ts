/** An overwatch that is paused during its health checks: their failures do not count. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { after, test } from 'node:test';
import { until } from '../support/until.ts';
import { api, freePort, makeFolder, resolve, startOverwatchProcess } from './overwatch-process.ts';

interface HealthOfServer {
  readonly healthy: boolean;
  readonly last_error?: string;
  readonly consecutive_successes: number;
}

test('a paused overwatch marks no healthy server as unhealthy', async () => {
  const port = await freePort('127.0.0.42');
  // A request before or during a pause gets no response; all others get one immediately.
  let isPaused = true;
  let requested = () => {};
  const server = createServer((_request, response) => {
    if (isPaused) requested();
    else response.end('ok');
  });
  server.listen(port, '127.0.0.42');
  await once(server, 'listening');
  const { configFile, remove } = await makeFolder({ addresses: ['127.0.0.42'], port });
  await writeFile(configFile, (await readFile(configFile, 'utf8')).replace('interval: 200ms, timeout: 200ms', 'interval: 1s, timeout: 1s'));
  after(remove);
  after(() => server.close().closeAllConnections());

  const firstCheck = new Promise<void>((resolve) => (requested = resolve));
  const overwatch = await startOverwatchProcess(configFile);
  after(() => overwatch.end('SIGKILL'));
  const health = async () => (await api<{ servers: HealthOfServer[] }>(`${overwatch.apiUrl}/health/servers`)).body.servers[0];
  let checkIsUnderWay = firstCheck;
  // The first result of a server sets its status, later ones only together.
  for (let pause = 1; pause <= 3; pause++) {
    await checkIsUnderWay;
    process.kill(overwatch.pid, 'SIGSTOP');
    await new Promise((resolve) => setTimeout(resolve, 1_200));
    process.kill(overwatch.pid, 'SIGCONT');
    isPaused = false;
    await until('health checks succeed again', async () => ((await health())?.consecutive_successes ?? 0) >= pause);
    assert.equal((await health())?.last_error, undefined, `after pause ${pause}`);
    assert.equal(await resolve(overwatch.dnsPort), '127.0.0.42');
    checkIsUnderWay = new Promise((resolve) => (requested = resolve));
    isPaused = true;
  }
  await until('the stall is logged', () => overwatch.output().includes('process stalled: health check results discarded'));
});
