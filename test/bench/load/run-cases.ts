/** Runs the cases of `growth-cases.ts` against a node. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { setTimeout } from 'node:timers/promises';
import { api } from '../../e2e/overwatch-process.ts';
import { until } from '../../support/until.ts';
import { costOf } from './child.ts';
import { pathValues, queries } from './growth-cases.ts';
import type { ProbedNode } from './probed-node.ts';

/** What the client received and spent, or why it failed. */
export interface Outcome {
  readonly bytes: number;
  readonly clientMs: number;
  readonly failure?: string | undefined;
}
export type Cases = readonly (readonly [name: string, run: () => Promise<Outcome>])[];

export async function download(url: string): Promise<Outcome> {
  const response = await fetch(url);
  let bytes = 0;
  // A response may be larger than a string can be.
  for await (const chunk of response.body ?? []) bytes += chunk.length;
  return { bytes, clientMs: 0, failure: response.ok ? undefined : `status ${response.status}` };
}

/** Without those about things that this node lacks, such as an agent. */
export async function routeCases({ apiUrl }: ProbedNode): Promise<Cases> {
  const { body } = await api<{ paths: Record<string, { get?: object }> }>(`${apiUrl}/openapi.json`);
  return Object.entries(body.paths).flatMap(([fullPath, { get }]) => {
    const route = fullPath.replace('/api/v1', '');
    const filled = (all: string, before: string, name: string) => {
      const value = pathValues[`${before}/${name}`] ?? pathValues[name];
      return value === undefined ? all : `${before}/${value}`;
    };
    const path = route.replace(/([\w-]+)\/\{(\w+)\}/g, filled);
    if (get === undefined || path.includes('{') || path === '/events/stream') return [];
    return (queries[route] ?? ['']).map((query) => [`GET ${route}${query}`, () => download(`${apiUrl}${path}${query}`)] as const);
  });
}

/** Of the child processes that have ended. */
function childrenCpuMs(): number {
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ')[1]?.split(' ') ?? [];
  return (Number(fields[13]) + Number(fields[14])) * 10;
}

export async function runCommand(program: string, words: string, { apiUrl }: ProbedNode, folder: string): Promise<Outcome> {
  const before = childrenCpuMs();
  const env = { ...process.env, HOME: folder, OPENGSLB_TIMEOUT: '100s', OPENGSLB_API: new URL(apiUrl).origin };
  const child = spawn(process.execPath, [program, ...words.replaceAll('FOLDER', folder).split(' ')], { env, timeout: 120_000 });
  child.stdin.end();
  const [output, errors, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  // These are results: a difference, an unknown one, and the status during an outage.
  const failure =
    [0, 4, 6].includes(code) || / critical problems?\n/.test(errors)
      ? undefined
      : `exit code ${code}: ${errors.slice(0, 100).replaceAll('\n', ' ')}`;
  return { bytes: output.length, clientMs: childrenCpuMs() - before, failure };
}

/** Until the node has finished what the last case began, such as signing. */
export async function untilIdle(node: ProbedNode): Promise<void> {
  const isIdle = async () => {
    const [activeMs, { cpuMs }] = [await node.activeMs(), costOf(node.pid)];
    await setTimeout(200);
    return costOf(node.pid).cpuMs - cpuMs <= 30 && (await node.activeMs()) - activeMs <= 100;
  };
  await until('the node is idle', isIdle, { withinMs: 300_000 });
}

/** Without this, the checks would be spread over their interval. */
export async function checkAll(node: ProbedNode, healthy: number): Promise<void> {
  // A busy machine may need longer than the connection lasts.
  await api(`${node.apiUrl}/overwatch/validate`, 'POST').catch(() => undefined);
  const isChecked = async () => (await api<{ healthy_count: number }>(`${node.apiUrl}/overwatch/stats`)).body.healthy_count === healthy;
  await until(`${healthy} servers are healthy`, isChecked, { withinMs: 300_000, pause: 2_000 });
}
