/**
 * A real overwatch with a long log, attacked through its API from one address in all ways at once. Probes, commands and DNS
 * queries from the same address still get their answers in time.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { Worker } from 'node:worker_threads';
import { openLevelLog } from '../../src/engine/log/level-log.ts';
import { workerUrl } from '../../src/platform/worker-url.ts';
import type { AttackCounts, AttackSettings } from '../support/api-attack-thread.ts';
import { a, checked, times } from '../support/given.ts';
import { ask, bearer } from '../support/running-api.ts';
import { until } from '../support/until.ts';
import { acknowledgment, type RunningOverwatch, resolve, startOverwatchProcess } from './overwatch-process.ts';

/** The defaults of a Kubernetes probe: the container is restarted after three consecutive failures. */
const [probeMsMax, failuresMax] = [1_000, 2];
const rounds = 20;
const [batches, eventsPerBatch] = [200, 1_000];
const server = '192.0.2.1';
const [operator, reader, follower] = ['a-token-of-the-operator', 'a-token-of-the-reader', 'a-token-of-the-follower'];

let overwatch: RunningOverwatch;
let folder = '';
let attack: Worker;

before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'opengslb-api-attacks-'));
  const log = await openLevelLog({ directory: join(folder, 'data', 'log'), node: 'overwatch-1' });
  for (let nth = 0; nth < batches; nth += 1)
    await log.append(times(eventsPerBatch, checked(a, 'ok')), Date.now(), { sync: nth === batches - 1 });
  await log.close();
  const token = (name: string, role: string, secret: string) => ({ name, role, kind: 'tool', token: secret });
  const configuration = {
    overwatch: {
      identity: { node_id: 'overwatch-1' },
      data_dir: join(folder, 'data'),
      dnssec: { enabled: false, security_acknowledgment: acknowledgment },
      validation: { enabled: false },
    },
    dns: { listen_address: '127.0.0.1:0', zones: ['demo.local'] },
    regions: [{ name: 'demo', servers: [{ service: 'app.demo.local', address: server }] }],
    domains: [{ name: 'app.demo.local', regions: ['demo'] }],
    api: {
      enabled: true,
      address: '127.0.0.1:0',
      tokens: [token('operator', 'operator', operator), token('reader', 'viewer', reader), token('follower', 'viewer', follower)],
    },
  };
  const configFile = join(folder, 'config.yaml');
  await writeFile(configFile, JSON.stringify(configuration), { mode: 0o600 });
  overwatch = await startOverwatchProcess(configFile);
  // The attack occupies its main thread, so a probe takes several times as long if other tests share that processor. Some machines do not
  // permit a priority.
  spawnSync('chrt', ['--fifo', '--pid', '1', String(overwatch.pid)]);
  const workerData: AttackSettings = { port: Number(new URL(overwatch.apiUrl).port), tokens: [reader, follower] };
  attack = new Worker(workerUrl(import.meta.url.replace('/e2e/', '/support/'), 'api-attack-thread'), { workerData });
});
after(async () => {
  await attack?.terminate();
  await overwatch?.end('SIGKILL');
  await rm(folder, { recursive: true, force: true });
});

it('answers probes, commands and DNS queries in time', async () => {
  const port = Number(new URL(overwatch.apiUrl).port);
  const counts = async () => {
    attack.postMessage('counts');
    const [message] = (await once(attack, 'message')) as [AttackCounts];
    return message;
  };
  await until('all attacks run', async () => Object.values(await counts()).every((count) => count > 0));
  const failures = { live: 0, ready: 0 };
  for (let round = 0; round < rounds; round += 1) {
    for (const probe of ['live', 'ready'] as const) {
      const sentAt = performance.now();
      const { status } = await ask(port, 'GET', `/${probe}`);
      const tookMs = performance.now() - sentAt;
      failures[probe] = status === 200 && tookMs < probeMsMax ? 0 : failures[probe] + 1;
      assert(failures[probe] <= failuresMax, `/${probe}: status ${status} after ${tookMs} ms, attacks: ${JSON.stringify(await counts())}`);
    }
    const path = `/overrides/app.demo.local/${server}?force=true`;
    const body = { action: round % 2 === 0 ? 'up' : 'drain', reason: `round ${round}` };
    assert.equal((await ask(port, 'PUT', path, { headers: bearer(operator), body })).status, 200);
    assert.equal(await resolve(overwatch.dnsPort), server);
  }
});
