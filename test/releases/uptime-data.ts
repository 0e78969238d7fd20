/** A monitor node without a database, with summaries of uptime, a pause, the call of a job and a backup. */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { stringify } from 'yaml';
import { change } from './operations.ts';
import { checkout, type Program } from './programs.ts';
import { becomes, dayMs, linesOf, type Site } from './site.ts';

const node = 'monitor-2';
const backup = 'backups/monitor.tar.gz';
const jobToken = '1'.repeat(32);
/** The web server that fails in each run. */
const host = 102;

export interface Uptime {
  /** The query of the recorded period. */
  readonly period: string;
  readonly facts: object;
}

function configure(site: Site): void {
  const url = `http://127.0.1.${host}:${site.webPort}/`;
  const monitors = [
    { id: 'shop', url, interval: '1s', timeout: '1s', failure_threshold: 1, success_threshold: 1, labels: { team: 'sales' } },
    { id: 'paused', url, interval: '1m' },
    { id: 'job', url: 'push:', token: jobToken, interval: '24h', grace: '12h' },
  ];
  const monitor = { datacenter: '2', node_id: node, data_dir: `\${SITE}/${node}`, monitors };
  const api = { enabled: true, address: `127.0.0.1:${site.port(node, 'api')}` };
  // The history of older days then exists only as summaries.
  site.write(`${node}.yaml`, stringify({ mode: 'monitor', monitor, api, log: { retention: '1d' } }));
}

async function factsOf(site: Site, period: string): Promise<object> {
  const fields = async (path: string, names: string) => linesOf([await site.get(node, path)], ...names.split(' '));
  const { incidents } = await site.get<{ incidents: unknown }>(node, `/monitors/shop/incidents?${period}`);
  return {
    job: await fields('/monitors/job', 'status last.ok'),
    pause: await fields('/monitors/paused', 'pause.reason pause.until pause.by'),
    uptime: await fields(`/monitors/shop/uptime?${period}`, 'seconds.up seconds.down seconds.degraded'),
    incidents: linesOf(incidents, 'start', 'end', 'status'),
  };
}

async function runWithIncident(site: Site, program: Program, ageMs: number): Promise<void> {
  const status = async () => (await site.get<{ status: string }>(node, '/monitors/shop')).status;
  site.setClock(Date.now() - ageMs);
  await site.start(program, node);
  await becomes(status, 'up');
  await site.setServer(host, false);
  await becomes(status, 'down');
  await site.setServer(host, true);
  await becomes(status, 'up');
}

/** Leaves the data in the folder of the site. */
export async function makeUptime(site: Site, program: Program): Promise<Uptime> {
  configure(site);
  for (const ageMs of [10 * dayMs, 3 * dayMs, dayMs / 6]) {
    await runWithIncident(site, program, ageMs);
    await site.stop(node);
  }
  await runWithIncident(site, program, 0);
  await change(site, node, 'POST', `/push/job/${jobToken}/7`, {});
  await change(site, node, 'POST', '/monitors/paused/pause', { reason: 'moving house', duration: '300d' });
  const period = `from=${new Date(Date.now() - 11 * dayMs).toISOString()}&to=${new Date().toISOString()}`;
  // Results that change nothing are written up to a second later.
  await pause(3_000);
  const facts = await factsOf(site, period);
  await site.run(program, `backup ${backup} --config ${node}.yaml`);
  await site.stop(node);
  return { period, facts };
}

/** With this checkout, in a site with the recorded data. */
export async function assertUptimeKept(site: Site, { period, facts }: Uptime): Promise<void> {
  await site.start(checkout, node);
  await becomes(() => factsOf(site, period), facts);
  await site.stop(node);
  assert.match(await site.run(checkout, `restore ${backup} --config ${node}.yaml`), /restored/i);
  await site.start(checkout, node);
  await becomes(() => factsOf(site, period), facts);
}
