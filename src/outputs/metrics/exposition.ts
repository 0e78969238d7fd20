/**
 * Writes metrics in the Prometheus text format. Components keep their metrics as plain numbers, which are read
 * only at a scrape. There may be half a million of them, so they are written here in time slices; the client library
 * would block for seconds. The library provides the metrics of the process, and only this file uses it.
 */
import { createRequire } from 'node:module';
import { getOrCreate } from '../../base/maps.ts';
import type { Steps } from '../../base/steps.ts';
import type { Host } from '../../platform/host/host.ts';
import { runInSlices } from '../../platform/run-in-slices.ts';

export interface MetricOptions {
  /** Without the prefix; ends with its unit, and a counter with `_total`. */
  readonly name: string;
  readonly help: string;
  readonly labels?: readonly string[];
}

export interface CounterOptions extends MetricOptions {
  /**
   * Values of the only label that are exposed as 0 from the start. Otherwise `increase()` misses the first event, because the series
   * begins with it.
   */
  readonly known?: readonly string[];
}

export interface HistogramOptions extends MetricOptions {
  /** Upper bounds, ascending. */
  readonly buckets: readonly number[];
}

/** A metric value, with its label values in the order of the label names. */
export type Sample = readonly [value: number, ...labels: readonly string[]];

export interface Exposition {
  /** `read` returns the counts since the start, each series once; omitted series are no longer exposed. */
  counter(options: CounterOptions, read: () => Iterable<Sample>): void;
  gauge(options: MetricOptions, read: () => Iterable<Sample> | Promise<Iterable<Sample>>): void;
  histogram(options: HistogramOptions): HistogramSeries;
  /** A histogram whose buckets are counted elsewhere. */
  countedHistogram(options: HistogramOptions, read: () => Iterable<CountedBuckets>): void;
  readonly contentType: string;
  render(): Promise<string>;
}

export interface CountedBuckets {
  /** In the order of the label names. */
  readonly labels: readonly string[];
  /** Count per bucket, not cumulative, and the count above the last bucket. */
  readonly counts: readonly number[];
  readonly sum: number;
}

export interface HistogramSeries {
  /** The observer for these labels. Keep it, because the look-up costs more than an observation. */
  withLabels(...labels: readonly string[]): (value: number) => void;
  remove(...labels: readonly string[]): void;
}

const prefix = 'opengslb_';

const require = createRequire(import.meta.url);

const ignore = () => {};

/** For a node without metrics, which then does not load the library. */
export const disabledExposition: Exposition = {
  counter: ignore,
  gauge: ignore,
  histogram: () => ({ withLabels: () => ignore, remove: ignore }),
  countedHistogram: ignore,
  contentType: 'text/plain',
  render: async () => '',
};

/** Includes the library's process metrics, `process_*` and `nodejs_*`. */
export function createExposition(host: Host): Exposition {
  const { collectDefaultMetrics, Registry } = require('prom-client') as typeof import('prom-client');
  const register = new Registry();
  if (host.system.isMeasurable) collectDefaultMetrics({ register });
  /** Each returns the text of one metric. */
  const writers: (() => Promise<string>)[] = [];
  const countedHistogram: Exposition['countedHistogram'] = (options, read) => {
    writers.push(() => runInSlices(host.time, histogramText(options, read())));
  };

  return {
    counter: (options, read) => writers.push(() => runInSlices(host.time, textOf('counter', options, read()))),
    gauge: (options, read) => writers.push(async () => runInSlices(host.time, textOf('gauge', options, await read()))),
    histogram(options) {
      const { buckets } = options;
      const series = new Map<string, { readonly labels: readonly string[]; readonly counts: number[]; sum: number }>();
      // A series with labels begins with its first value.
      countedHistogram(options, () => [...series.values()].filter(({ labels, counts }) => labels.length === 0 || counts.some(Boolean)));
      return {
        withLabels(...labels) {
          const own = getOrCreate(series, labels.join('\n'), () => ({
            labels,
            counts: new Array<number>(buckets.length + 1).fill(0),
            sum: 0,
          }));
          return (value) => {
            let index = 0;
            while (index < buckets.length && value > (buckets[index] as number)) index += 1;
            own.counts[index] = (own.counts[index] as number) + 1;
            own.sum += value;
          };
        },
        remove: (...labels) => void series.delete(labels.join('\n')),
      };
    },
    countedHistogram,
    contentType: register.contentType,
    async render() {
      const texts = [await register.metrics()];
      for (const write of writers) texts.push(await write());
      return texts.join('\n');
    },
  };
}

const headOf = (type: string, { name, help }: MetricOptions) => `# HELP ${prefix}${name} ${help}\n# TYPE ${prefix}${name} ${type}\n`;

function lineOf(name: string, labels: readonly string[], [value, ...values]: Sample): string {
  const pairs = labels.map((label, index) => `${label}="${escaped(values[index] ?? '')}"`);
  return `${prefix}${name}${pairs.length === 0 ? '' : `{${pairs.join(',')}}`} ${value}\n`;
}

/** Joins lines while they are added. With `+=`, V8 would keep all their pieces, and copy them in one turn when the response is sent. */
function createText(): { add(line: string): void; whole(): string } {
  const parts: string[] = [];
  const lines: string[] = [];
  return {
    add(line) {
      if (lines.push(line) === 1_000) parts.push(lines.splice(0).join(''));
    },
    whole: () => parts.join('') + lines.join(''),
  };
}

/** Writes one series per step. */
function* histogramText(options: HistogramOptions, all: Iterable<CountedBuckets>): Steps<string> {
  const { name, labels = [], buckets } = options;
  const [bounds, bucketLabels] = [
    [...buckets.map(String), '+Inf'],
    ['le', ...labels],
  ];
  const text = createText();
  for (const { labels: values, counts, sum } of all) {
    let below = 0;
    for (const [index, bound] of bounds.entries()) {
      below += counts[index] ?? 0;
      text.add(lineOf(`${name}_bucket`, bucketLabels, [below, bound, ...values]));
    }
    text.add(lineOf(`${name}_sum`, labels, [sum, ...values]) + lineOf(`${name}_count`, labels, [below, ...values]));
    yield;
  }
  return headOf('histogram', options) + text.whole();
}

/** Writes one line per step. */
function* textOf(type: string, options: CounterOptions, samples: Iterable<Sample>): Steps<string> {
  const { name, labels = [], known = [] } = options;
  const uncounted = new Set(known);
  const text = createText();
  for (const sample of samples) {
    text.add(lineOf(name, labels, sample));
    uncounted.delete(sample[1] ?? '');
    yield;
  }
  for (const value of uncounted) text.add(lineOf(name, labels, [0, value]));
  const lines = text.whole();
  // Without labels there is one series, even if nothing was counted.
  return headOf(type, options) + (lines === '' && labels.length === 0 ? `${prefix}${name} 0\n` : lines);
}

function escaped(label: string): string {
  return /[\\\n"]/.test(label) ? label.replaceAll('\\', '\\\\').replaceAll('\n', '\\n').replaceAll('"', '\\"') : label;
}

/** Counters by label values, as plain numbers. An increment is one look-up, and unused label values take no memory. */
export interface LabelledCounter {
  add(...labels: readonly string[]): void;
  addMany(count: number, ...labels: readonly string[]): void;
  /** Deletes all counts that are no longer needed. */
  retain(isWanted: (labels: readonly string[]) => boolean): void;
  samples(): Sample[];
}

export function createLabelledCounter(): LabelledCounter {
  const counts = new Map<string, { readonly labels: readonly string[]; count: number }>();
  const addMany = (count: number, ...labels: readonly string[]): void => {
    // No label contains a line break: labels are names, addresses and values of closed lists.
    getOrCreate(counts, labels.join('\n'), () => ({ labels, count: 0 })).count += count;
  };
  return {
    add: (...labels) => addMany(1, ...labels),
    addMany,
    retain(isWanted) {
      for (const [key, { labels }] of counts) if (!isWanted(labels)) counts.delete(key);
    },
    samples: () => [...counts.values()].map(({ labels, count }) => [count, ...labels]),
  };
}

/** Counts a check by its result, the last label. Both results have a series from the first check on, as `known` does it. */
export function countCheck(counter: LabelledCounter, ok: boolean, ...labels: readonly string[]): void {
  counter.addMany(ok ? 1 : 0, ...labels, 'success');
  counter.addMany(ok ? 0 : 1, ...labels, 'failure');
}
