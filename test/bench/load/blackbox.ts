/**
 * Runs blackbox_exporter and scrapes it as Prometheus does: each target once per interval, evenly spread, on connections that stay open.
 * The cost is that of the exporter alone, without compression of its responses and without a Prometheus that stores them.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { Agent, get, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { freePort } from '../../e2e/overwatch-process.ts';
import { until } from '../../support/until.ts';
import { type Cost, costOf } from './child.ts';

const program = 'prometheus-blackbox-exporter';

interface Options {
  readonly folder: string;
  readonly caPath: string;
  readonly urls: readonly string[];
  readonly intervalMs: number;
}

export interface Blackbox {
  /** Since its start. */
  totals(): Cost & { readonly probes: number; readonly failed: number };
  end(): Promise<void>;
}

/** Undefined: it is not installed. */
export async function startBlackbox({ folder, caPath, urls, intervalMs }: Options): Promise<Blackbox | undefined> {
  if (spawnSync(program, ['--version']).error !== undefined) return undefined;
  const [path, port] = [join(folder, 'blackbox.yaml'), await freePort()];
  const http = { preferred_ip_protocol: 'ip4', tls_config: { ca_file: caPath } };
  await writeFile(path, JSON.stringify({ modules: { http_2xx: { prober: 'http', timeout: '10s', http } } }));
  const child = spawn(program, [`--config.file=${path}`, `--web.listen-address=127.0.0.1:${port}`], { stdio: 'ignore' });
  const agent = new Agent({ keepAlive: true });
  const read = (path: string) =>
    new Promise<IncomingMessage>((resolve, reject) => get({ host: '127.0.0.1', port, path, agent }, resolve).on('error', reject))
      .then(text)
      .catch(() => undefined);
  await until('blackbox_exporter is ready', () => read('/-/healthy'));

  const counts = { probes: 0, failed: 0 };
  const probe = async (url: string) => {
    const metrics = await read(`/probe?module=http_2xx&target=${encodeURIComponent(url)}`);
    counts.probes += 1;
    if (!metrics?.includes('\nprobe_success 1')) counts.failed += 1;
  };
  const startedAt = performance.now();
  let sent = 0;
  const timer = setInterval(() => {
    for (; sent < ((performance.now() - startedAt) / intervalMs) * urls.length; sent += 1) void probe(urls[sent % urls.length] as string);
  }, 5);
  return {
    totals: () => ({ ...costOf(child.pid as number), ...counts }),
    async end() {
      clearInterval(timer);
      agent.destroy();
      const exit = once(child, 'exit');
      child.kill('SIGTERM');
      await exit;
    },
  };
}
