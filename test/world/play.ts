/**
 * Runs one scenario in its own network, which `main.ts` creates, and prints the results as one line of JSON.
 * Arguments: name, seed, folder for files, and optionally the failure threshold.
 */
import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { until } from '../support/until.ts';
import { type Clients, nowMs } from './clients.ts';
import { type Figures, figuresOf, type Played } from './figures.ts';
import { boundSeconds, scenarios } from './scenarios.ts';
import { addressesOf, db, servers, www } from './sites.ts';
import { buildWorld } from './world.ts';

/** A request takes at most 20 s, and slightly more on a busy machine. */
const stepWithinMs = 180_000;

const begun = nowMs();
const report = (sentence: string) => console.error(`${((nowMs() - begun) / 1_000).toFixed(1).padStart(7)} s  ${sentence}`);

async function play(scenario: string, seed: number, folder: string, failureThreshold: number | undefined): Promise<Figures> {
  const { steps, names = [], clocks = false } = scenarios[scenario] ?? assert.fail(`there is no scenario ${scenario}`);
  await mkdir(folder, { recursive: true });
  const world = await buildWorld({ folder, seed, report, names, clocks, failureThreshold });
  const played: Played[] = [];
  for (const { title, act, out = [], absent = [], failsFor = 0, requests = 30 } of steps) {
    report(title);
    const startedMs = nowMs();
    played.push({ title, startedMs, out, absent, failsFor });
    await act?.(world);
    const isOver = () => haveAsked(world.clients, [www, db, ...names], startedMs, requests) || undefined;
    await Promise.race([world.broken, until(`${requests} requests of each client`, isOver, { withinMs: stepWithinMs })]);
  }
  report('waiting for the last requests');
  await world.clients.stop();
  await world.observer.stop();
  const { requests } = world.clients;
  return figuresOf({ steps: played, requests, answers: world.observer.answers, addresses: servers.flatMap(addressesOf), boundSeconds });
}

/** Whether each client has sent this number of requests for each name since then. */
function haveAsked({ names: clients, requests }: Clients, names: readonly string[], sinceMs: number, count: number): boolean {
  const made = new Map<string, number>();
  for (const { client, name, startedMs } of requests) {
    if (startedMs >= sinceMs) made.set(`${client} ${name}`, (made.get(`${client} ${name}`) ?? 0) + 1);
  }
  return clients.every((client) => names.every((name) => (made.get(`${client} ${name}`) ?? 0) >= count));
}

const [scenario = '', seed = '', folder = '', threshold] = process.argv.slice(2);
const figures = await play(scenario, Number(seed), folder, threshold === undefined ? undefined : Number(threshold));
// Remaining processes end with the first process of their namespace, which is this one.
process.stdout.write(`${JSON.stringify(figures)}\n`, () => process.exit(0));
