/** A monitor node in this process, with a real log in a temporary folder, and a web server to check. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { pino } from 'pino';
import { machineNodeHost } from '../../src/nodes/machine-node-host.ts';
import { type MonitorNode, startMonitor } from '../../src/nodes/monitor/monitor.ts';
import { configurationOf } from './given.ts';

type Input = Parameters<typeof configurationOf>[0];

export interface RunningMonitor extends MonitorNode {
  /** Messages of its log output, with their details. */
  readonly lines: readonly Readonly<Record<string, unknown>>[];
}

/** Its folder, which a second node can use after the first one stopped. */
export function monitorFolder(test: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-monitor-'));
  test.after(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** Runs until the test ends, unless it is stopped before. `path`: a file that a reload reads. */
export async function runMonitor(test: TestContext, folder: string, { monitor, ...input }: Input, path?: string): Promise<RunningMonitor> {
  const lines: Record<string, unknown>[] = [];
  const logger = pino({ level: 'info' }, { write: (line) => lines.push(JSON.parse(line)) });
  const configuration = configurationOf({ mode: 'monitor', monitor: { ...monitor, data_dir: folder }, ...input });
  const node = await startMonitor({ path, configuration, version: '1.2.3', logger }, machineNodeHost);
  let stopping: Promise<void> | undefined;
  const stop = (reason: string) => (stopping ??= node.stop(reason));
  test.after(() => stop('the test ended'));
  return { ...node, stop, lines };
}

export interface CheckedServer {
  readonly url: string;
  readonly requests: readonly Pick<IncomingMessage, 'method' | 'url' | 'headers'>[];
}

/** Answers every request with 200. */
export async function startCheckedServer(test: TestContext): Promise<CheckedServer> {
  const requests: IncomingMessage[] = [];
  const server: Server = createServer((request, response) => {
    requests.push(request);
    response.end('ready');
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  test.after(() => server.close());
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, requests };
}
