/** One seed in detail: its servers, and a row whenever an answer or an illness changes. */
import { meanOf } from './answers.ts';
import type { Second } from './clients.ts';
import type { Comparison } from './compare.ts';
import { outcomeOf, outcomeText } from './seeds.ts';
import { percentOf, tableText } from './text.ts';

const rowEverySeconds = 30;

const signOf = (index: number): string => String.fromCharCode(97 + index);
const signsOf = (values: readonly number[]): string => values.map((value, index) => (value > 0 ? signOf(index) : '.')).join('');
const answersOf = ({ answers }: Second): string => answers.map(signsOf).join(' ');

function serversText({ pool, illness, first }: Comparison): string {
  const shares = meanOf(first);
  const rows = pool.servers.map(({ address, region, weight, usualMs, jitterMs }, index) => [
    `${signOf(index)} ${address}`,
    region,
    weight,
    usualMs,
    jitterMs,
    percentOf(shares[index]!, 1),
    illness.capacities === undefined ? '-' : percentOf(illness.capacities[index]!, 1),
  ]);
  return tableText([['server', 'region', 'weight', 'usual ms', 'jitter ms', 'first load %', 'capacity %'], ...rows]);
}

function secondsText(seconds: readonly Second[]): string {
  const rows = [['second', 'ill', 'answered by each overwatch', 'load %', 'wait s', 'lost %', 'unavoidable %', 'lost so far']];
  let [shown, lost] = ['', 0];
  for (const [at, second] of seconds.entries()) {
    const state = `${signsOf(second.failures)} ${answersOf(second)} ${second.demand}`;
    lost += second.lost;
    if (state === shown && at % rowEverySeconds !== 0) continue;
    shown = state;
    rows.push([
      `${at}`,
      signsOf(second.failures),
      answersOf(second),
      second.loads.map((load) => (100 * load).toFixed(0).padStart(3)).join(' '),
      second.waitsMs.map((waitMs) => (waitMs / 1_000).toFixed(1)).join(' '),
      percentOf(second.lost, second.demand),
      percentOf(second.unavoidable, second.demand),
      lost.toFixed(1),
    ]);
  }
  return tableText(rows);
}

export function timelineText(comparison: Comparison): string {
  const timelines = (['off', 'on'] as const).map((arm) => `outlier_detection ${arm}\n${secondsText(comparison[arm])}`);
  return [serversText(comparison), ...timelines, outcomeText(outcomeOf(comparison))].join('\n');
}
