/**
 * The OpenAPI document and the metric names of real nodes, so that a feature which is not set up, or a changed schema, is noticed.
 * After an intended change, run this with OPENGSLB_PIN=1 and commit the files.
 */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { pino } from 'pino';
import { configuration } from '../../src/events/settings/configuration.ts';
import { machineNodeHost } from '../../src/nodes/machine-node-host.ts';
import { startMonitor } from '../../src/nodes/monitor/monitor.ts';
import type { NodeOptions } from '../../src/nodes/node-runner.ts';
import { startOverwatch } from '../../src/nodes/overwatch/overwatch.ts';

const listening = { api: { enabled: true, address: '127.0.0.1:0' }, metrics: { enabled: true, address: '127.0.0.2:0' } };
const nodes = {
  overwatch: {
    start: (options: NodeOptions) => startOverwatch(options, machineNodeHost),
    settings: (data_dir: string) => ({
      overwatch: { data_dir },
      dns: { listen_address: '127.0.0.3:0' },
      regions: [{ name: 'home', servers: [{ service: 'app.example.com', address: '127.0.0.1', port: 9 }] }],
      domains: [{ name: 'app.example.com', regions: ['home'] }],
      publishers: { traefik: { address: '127.0.0.4:0' } },
    }),
  },
  monitor: {
    start: (options: NodeOptions) => startMonitor(options, machineNodeHost),
    settings: (data_dir: string) => ({ mode: 'monitor', monitor: { data_dir, monitors: [{ id: 'web', url: 'http://127.0.0.1:9/' }] } }),
  },
};

for (const [mode, { start, settings }] of Object.entries(nodes)) {
  test(`serves the pinned routes and metrics as ${mode}`, async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'opengslb-pinned-'));
    const parsed = configuration.parse({ ...listening, ...settings(folder) });
    const node = await start({ configuration: parsed, path: undefined, version: '1.2.3', logger: pino({ level: 'silent' }) });
    t.after(() => node.stop('test').then(() => rmSync(folder, { recursive: true })));

    const document = await fetch(`http://127.0.0.1:${node.apiPort}/api/v1/openapi.json`);
    const { paths } = (await document.json()) as { paths: Record<string, Record<string, { summary: string }>> };
    const digestOf = (value: unknown) => createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 8);
    const routes = Object.entries(paths).flatMap(([path, operations]) =>
      Object.entries(operations).map(([method, operation]) => `${path} ${method} ${digestOf(operation)} ${operation.summary}`),
    );
    const exposed = await (await fetch(`http://127.0.0.2:${node.metricsPort}/metrics`)).text();
    const metrics = Array.from(exposed.matchAll(/^# TYPE (opengslb_.*)$/gm), ([, metric = '']) => metric);

    const lines = [...routes, ...metrics].sort();
    const file = new URL(`../fixtures/pinned/${mode}.txt`, import.meta.url);
    if (process.env.OPENGSLB_PIN === '1') writeFileSync(file, `${lines.join('\n')}\n`);
    assert.deepEqual(lines, readFileSync(file, 'utf8').trimEnd().split('\n'));
  });
}
