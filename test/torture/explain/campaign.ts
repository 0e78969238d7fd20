/**
 * Whether the log explains what clients received: real queries to a node whose answers change all the time, then the explanations of
 * its log. The expected answers are those that the DNS clients recorded.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { openLevelLog } from '../../../src/engine/log/level-log.ts';
import { withStoppedLog } from '../../../src/engine/log/offline-log.ts';
import { machineNodeHost } from '../../../src/nodes/machine-node-host.ts';
import { workerUrl } from '../../../src/platform/worker-url.ts';
import { freePort, startOverwatchProcess, startWebServer, type WebServer } from '../../e2e/overwatch-process.ts';
import { createChanges } from './changes.ts';
import { type Comparison, compareAnswers } from './compare-answers.ts';
import type { QuerySettings, Question, Recorded } from './query-thread.ts';
import { clientSubnets, configurationFile, latencyReports, nodeId, queriedNames, webServers } from './services.ts';

export interface ExplainCampaign {
  readonly queries: number;
  /** Minimum duration of the recording. Default 0. */
  readonly secondsMin?: number;
  readonly seed: number;
  readonly onStep?: (sentence: string) => void;
}

export interface ExplainFigures extends Comparison {
  /** Queries with an answer. */
  readonly queries: number;
  readonly lost: number;
  readonly distinctAnswers: number;
  readonly seconds: number;
  /** Number of changes of each kind, besides those by health checks and expired overrides. */
  readonly changes: Readonly<Record<string, number>>;
}

/** Queries between two changes. */
const changeEvery = 200;

const questions: readonly Question[] = queriedNames.flatMap((name) =>
  [undefined, ...clientSubnets].flatMap((subnet) =>
    (subnet === undefined ? (['A', 'AAAA'] as const) : (['A'] as const)).map((type) => ({ name, type, subnet })),
  ),
);

/** Rejects with the first answers that are not explained. */
export async function explainAnswers({ queries, secondsMin = 0, seed, onStep = () => {} }: ExplainCampaign): Promise<ExplainFigures> {
  const folder = await mkdtemp(join(tmpdir(), 'opengslb-explain-'));
  const dataFolder = join(folder, 'data');
  const configFile = join(folder, 'config.json');
  const port = await freePort(webServers[0]);
  const running = new Map<string, WebServer>();
  try {
    for (const address of [...webServers, '::1']) running.set(address, await startWebServer(address, port));
    await writeFile(configFile, configurationFile(dataFolder, port, 0), { mode: 0o600 });
    await writeLatencies(dataFolder);
    const node = await startOverwatchProcess(configFile);
    const changes = createChanges({ apiUrl: node.apiUrl, configFile, dataFolder, port, running }, seed);
    const startedAt = performance.now();
    let recorded: Recorded;
    try {
      recorded = await recordQueries(
        { port: node.dnsPort, questions, queries, seconds: secondsMin, seed, reportEvery: changeEvery },
        changes.lanes,
      );
    } finally {
      changes.close();
      await node.end('SIGTERM');
    }
    const seconds = (performance.now() - startedAt) / 1_000;
    onStep(`${recorded.sentAt.length} answers recorded in ${seconds.toFixed(0)} s; explaining them`);
    const comparison = await withStoppedLog(machineNodeHost, dataFolder, (log) => compareAnswers(log, questions, recorded));
    const unexplained = comparison.examples.map((example) => JSON.stringify(example, undefined, 2)).join('\n');
    assert.equal(
      comparison.unexplained,
      0,
      `${comparison.unexplained} of ${recorded.sentAt.length} answers are not explained:\n${unexplained}`,
    );
    const { answers, lost, sentAt } = recorded;
    return { queries: sentAt.length, lost, distinctAnswers: answers.length, seconds, changes: changes.made, ...comparison };
  } finally {
    await Promise.all(Array.from(running.values(), (server) => server.close()));
    await rm(folder, { recursive: true, force: true });
  }
}

/** The log of a node to which agents reported latencies. */
async function writeLatencies(dataFolder: string): Promise<void> {
  await mkdir(dataFolder);
  const log = await openLevelLog({ directory: join(dataFolder, 'log'), node: nodeId });
  await log.append(latencyReports, Date.now(), { sync: true });
  await log.close();
}

export function figuresTable({ changes, ...figures }: ExplainFigures): string {
  const rows: readonly (readonly [string, number])[] = [
    ['queries with an answer', figures.queries],
    ['lost queries', figures.lost],
    ['distinct answers', figures.distinctAnswers],
    ['seconds', Math.round(figures.seconds)],
    ...Object.entries(changes),
    ['states in the log', figures.states],
    ['explanations', figures.explanations],
    ['explained answers', figures.explained],
    ['of an earlier state', figures.delayed],
    ['longest delay in ms', figures.longestDelayMs],
    ['repeated with explain --at', figures.repeated],
    ['unexplained answers', figures.unexplained],
  ];
  return rows.map(([name, value]) => `  ${name.padEnd(30)}${value.toLocaleString('en').padStart(10)}`).join('\n');
}

/** Makes changes while the thread sends its queries. */
async function recordQueries(workerData: QuerySettings, lanes: readonly (() => Promise<void>)[]): Promise<Recorded> {
  const worker = new Worker(workerUrl(import.meta.url, 'query-thread'), { workerData });
  let recorded: Recorded | undefined;
  worker.on('message', (message: 'progress' | Recorded) => {
    if (message !== 'progress') recorded = message;
  });
  try {
    const changing = lanes.map(async (change) => {
      while (recorded === undefined) {
        await once(worker, 'message');
        if (recorded === undefined) await change();
      }
    });
    await Promise.all(changing);
    return recorded as unknown as Recorded;
  } finally {
    await worker.terminate();
  }
}
