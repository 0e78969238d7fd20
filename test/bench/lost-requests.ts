/**
 * The requests that clients lose while servers fail in part: with fixed answers, and with real nodes in the simulated world without and
 * with `outlier_detection`. `test/bench/README.md` has the method.
 *
 *     npm run bench -- lost-requests [--seeds 300] [--seed 1] [--kind errors]   generated illnesses, from that seed on
 *     npm run bench -- lost-requests --seed 17                                  one of them alone, with its servers and timelines
 *     npm run bench -- lost-requests [OPTIONS OF A RUN] --timeline 17           the same among the seeds that shared its world in that run
 *     npm run bench -- lost-requests --tables [--copies 10]                     eleven fixed illnesses of two servers
 *     npm run bench -- lost-requests --healthy-day [--seed 1] [--hours 24]      no illness, but distances, jitter and deployments
 *
 * `--kind` keeps those of the seeds that have this illness. In each mode, `--json` prints JSON, and `--save FILE` writes it to a file.
 * `--baseline FILE` takes all results without the setting from the JSON of an earlier run with the same seeds, which halves the time.
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { compare, playWithNodes } from './lost-requests/compare.ts';
import { playHealthyDay } from './lost-requests/healthy-day.ts';
import { drawIllness, kindOf, kinds } from './lost-requests/illnesses.ts';
import { type Outcome, outcomeOf, renewed, reportOf, worldsOf } from './lost-requests/seeds.ts';
import { playTables } from './lost-requests/tables.ts';
import type { Report } from './lost-requests/text.ts';
import { timelineText } from './lost-requests/timeline.ts';

type Worlds = ReturnType<typeof worldsOf>;

const [text, flag] = [{ type: 'string' }, { type: 'boolean' }] as const;
const { values } = parseArgs({
  options: {
    seeds: text,
    seed: text,
    kind: text,
    timeline: text,
    baseline: text,
    save: text,
    copies: text,
    hours: text,
    json: flag,
    tables: flag,
    'healthy-day': flag,
  },
});

function numberOf(option: 'seeds' | 'seed' | 'timeline' | 'copies' | 'hours', otherwise: number): number {
  const number = Number(values[option] ?? otherwise);
  assert(Number.isInteger(number) && number > 0, `--${option} is a whole number above 0`);
  return number;
}

async function play(): Promise<Report> {
  const first = numberOf('seed', 1);
  if (values.tables) return playTables(numberOf('copies', 10));
  if (values['healthy-day']) return playHealthyDay(first, numberOf('hours', 24));
  assert(values.kind === undefined || kinds.some((kind) => kind === values.kind), `--kind is one of ${kinds.join(', ')}`);
  const isAlone = values.seed !== undefined && values.seeds === undefined && values.kind === undefined;
  const seeds = Array.from({ length: isAlone ? 1 : numberOf('seeds', 300) }, (_, index) => first + index);
  const worlds = worldsOf(seeds.filter((seed) => values.kind === undefined || values.kind === kindOf(seed)));
  return isAlone || values.timeline !== undefined ? playTimeline(worlds, numberOf('timeline', first)) : playSeeds(worlds);
}

async function playSeeds(worlds: Worlds): Promise<Report> {
  const outcomes: Outcome[] = [];
  const earlier = values.baseline === undefined ? undefined : JSON.parse(readFileSync(values.baseline, 'utf8')).outcomes;
  for (const pools of worlds) outcomes.push(...(await playWorld(pools, earlier)));
  return reportOf(outcomes.sort((one, other) => one.seed - other.seed));
}

async function playWorld(pools: Worlds[number], earlier: readonly Outcome[] | undefined): Promise<readonly Outcome[]> {
  if (earlier === undefined) return (await compare(pools, drawIllness)).map(outcomeOf);
  return (await playWithNodes(pools, true, drawIllness)).map(({ play, seconds }) => renewed(earlier, play, seconds));
}

async function playTimeline(worlds: Worlds, seed: number): Promise<Report> {
  const pools = worlds.find((each) => each.some((pool) => pool.seed === seed));
  assert(pools !== undefined, '--timeline is one of the seeds of the run');
  const comparison = (await compare(pools, drawIllness)).find(({ pool }) => pool.seed === seed)!;
  return { json: { ...outcomeOf(comparison), ...comparison }, text: timelineText(comparison) };
}

const report = await play();
if (values.save !== undefined) writeFileSync(values.save, JSON.stringify(report.json));
const { user, system } = process.cpuUsage();
const duration = `${process.uptime().toFixed(0)} s, ${((user + system) / 1e6).toFixed(0)} s of CPU`;
console.log(values.json ? JSON.stringify(report.json) : `${report.text}\n\n${duration}`);
