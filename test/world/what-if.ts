/**
 * Whether a what-if predicts what clients behind real resolvers see. A server dies under two policies; the logs of each run, replayed with the
 * policy of the other, predict when the last request of that run fails.
 *
 *     earliest  when the first overwatch withdraws the server
 *     latest    when the answers of the last one have expired in caches, plus the time before the first failed check
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { runProgram } from '../e2e/overwatch-process.ts';
import { checkIntervalSeconds } from './configurations.ts';
import type { Figures } from './figures.ts';
import { db, overwatches } from './sites.ts';

export interface Run {
  readonly failureThreshold: number;
  readonly folder: string;
  readonly figures: Figures;
}

/** First and last value, in seconds after the failure. */
type Range = readonly [number, number];

export interface Prediction {
  readonly failureThreshold: number;
  readonly predicted: Range;
  /** The last failed request of each client. */
  readonly seen: Range;
  readonly isMet: boolean;
}

interface WhatIf {
  readonly policies: readonly { readonly services: readonly { service: string; wrong_ms: number; wrong_with_caches_ms: number }[] }[];
}

/** Intervals of checks vary, resolvers count whole seconds, and they may return an expired answer once. */
const toleranceSeconds = 1.5;

export async function predict(recorded: Run, { failureThreshold, figures }: Run): Promise<Prediction> {
  const bounds: number[] = [];
  for (const { name } of overwatches) {
    const policy = `failure_threshold=${failureThreshold}`;
    const { code, stdout, stderr } = await runProgram('replay', join(recorded.folder, name), '--json', '--set', policy);
    assert.equal(code, 0, stderr);
    const result = (JSON.parse(stdout) as WhatIf).policies[1]?.services.find(({ service }) => service === db);
    assert(result !== undefined, `the what-if of ${name} has no result for ${db}`);
    bounds.push(result.wrong_ms / 1_000, result.wrong_with_caches_ms / 1_000 + checkIntervalSeconds);
  }
  const predicted = rangeOf(bounds);
  const seen = rangeOf(figures.clients.map(({ recoverySeconds }) => recoverySeconds));
  const isMet = seen[0] >= predicted[0] - toleranceSeconds && seen[1] <= predicted[1] + toleranceSeconds;
  return { failureThreshold, predicted, seen, isMet };
}

const rangeOf = (values: readonly number[]): Range => [Math.min(...values), Math.max(...values)];
const rangeText = (range: Range) => `${range.map((seconds) => seconds.toFixed(1)).join(' to ')} s`;

export function predictionText({ failureThreshold, predicted, seen, isMet }: Prediction): string {
  const result = isMet ? 'as expected' : 'NOT AS EXPECTED';
  return `failure_threshold=${failureThreshold}: recovery predicted after ${rangeText(predicted)}, seen after ${rangeText(seen)}: ${result}`;
}
