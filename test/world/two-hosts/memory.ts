/**
 * Measures the resident memory of the README's two overwatches: `memory.ts FOLDER SECONDS`. It prints a `HostsResult` as JSON.
 *
 * In each half hour, the site of the primary is dead for two minutes and the chat is told. Then a person asks both overwatches about the
 * past, which starts their history threads. A resolver sends ten queries a second to each.
 */
import { createSocket } from 'node:dgram';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { encode } from 'dns-packet';
import { checkout, moduleOf } from '../../releases/programs.ts';
import { until } from '../../support/until.ts';
import type { HostsResult } from '../hosts/play.ts';
import { createPrograms } from '../programs.ts';
import { www } from '../sites.ts';
import { installers } from './contenders.ts';
import { siteOf } from './incidents.ts';
import { connectHosts, hosts, primary, standby } from './network.ts';

const [folder = '', secondsText = ''] = process.argv.slice(2);
const programs = createPrograms(folder);
const [periodSeconds, sampleSeconds] = [1_800, 10];
const peakMebibytesMax = 200;
/** From the third half hour to the fourth, and between later ones. */
const growthMebibytesMax = 2;

const type = (host: string, ...words: readonly string[]) =>
  programs.run(host, [process.execPath, moduleOf(checkout, 'cli/main'), ...words, '--timeout', '60s']);

function mebibytesOf(host: string, field: 'VmRSS' | 'VmHWM'): number {
  const status = readFileSync(`/proc/${programs.pidOf(host)}/status`, 'utf8');
  return Number(new RegExp(`^${field}:\\s+(\\d+)`, 'm').exec(status)?.[1]) / 1_024;
}

async function install(): Promise<void> {
  await connectHosts(false);
  const site = fileURLToPath(new URL('site.mjs', import.meta.url));
  writeFileSync(join(folder, 'site.json'), '{}');
  for (const host of hosts) {
    programs.add(siteOf(host), { machine: host, command: [process.execPath, site, 'site.json'] });
    programs.start(siteOf(host));
  }
  await until('both sites listen', () => hosts.every((host) => programs.output(siteOf(host)).includes('listening')));
  await installers.build({ folder, programs, hasNat: false, isStandbyWriter: false });
  await type(standby.name, 'webhooks', 'add', `http://${standby.address}/chat`, '--template', 'slack');
}

function sendQueries(): void {
  const [socket, query] = [createSocket('udp4'), encode({ type: 'query', questions: [{ type: 'A', name: www }] })];
  setInterval(() => {
    for (const { address } of hosts) socket.send(query, 53, address);
  }, 100);
}

async function askAboutThePast(): Promise<void> {
  for (const { name } of hosts) {
    for (const words of [['uptime'], ['events', 'changes'], ['explain', www, '--at', '-3m']]) await type(name, ...words);
  }
}

async function play(): Promise<HostsResult> {
  await install();
  sendQueries();
  const samples = hosts.map((): number[][] => []);
  for (let second = 0; second < Number(secondsText); second += sampleSeconds) {
    const [period, within] = [Math.floor(second / periodSeconds), second % periodSeconds];
    const next = setTimeout(sampleSeconds * 1_000);
    if (within === 120) await programs.end(siteOf(primary), 'SIGKILL');
    if (within === 240) programs.start(siteOf(primary));
    if (within === 360) await askAboutThePast();
    const now = hosts.map(({ name }) => mebibytesOf(name, 'VmRSS'));
    for (const [index, periods] of samples.entries()) (periods[period] ??= []).push(now[index] as number);
    if (second % 300 === 0) console.error(`after ${second / 60} minutes: ${now.map((each) => each.toFixed(1)).join(' and ')} MiB`);
    await next;
  }

  const figures: Record<string, number> = {};
  const violations: string[] = [];
  for (const [index, { name }] of hosts.entries()) {
    const medians = (samples[index] ?? []).map((all) => all.toSorted((a, b) => a - b)[all.length >> 1] as number);
    for (const [period, median] of medians.entries()) figures[`MiB of ${name}, median of half hour ${period + 1}`] = median;
    const peak = mebibytesOf(name, 'VmHWM');
    figures[`MiB of ${name} at its peak`] = peak;
    if (peak >= peakMebibytesMax) violations.push(`${name} has needed ${peak.toFixed(1)} MiB, and the limit is ${peakMebibytesMax}`);
    if (medians.some((median, period) => period >= 3 && median - (medians[period - 1] as number) > growthMebibytesMax))
      violations.push(`${name} still grows after its first hour`);
  }
  return { figures, violations };
}

// The kernel ends all programs of the network with this process.
process.stdout.write(`${JSON.stringify(await Promise.race([play(), programs.broken]))}\n`, () => process.exit());
