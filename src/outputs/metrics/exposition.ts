/**
 * Writes metrics in the Prometheus text format. Components keep their metrics as plain numbers, which are read
 * only at a scrape. There may be half a million of them, so they are written here in time slices; the client library
 * would block for seconds. The library provides the metrics of the process, and only this file uses it.
 */
import { createRequire } from 'node:module';
import type { Counter, Registry } from 'prom-client';
import type { Steps } from '../../base/steps.ts';
import type { Host } from '../../platform/host/host.ts';
import { runInSlices } from '../../platform/run-in-slices.ts';
import { type Detail, merged } from './detail.ts';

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

/** The text of all metrics. Each part has whole lines. */
export type Scrape = readonly Buffer[];

export interface Exposition {
  /** `read` returns the counts since the start, each series once; omitted series are no longer exposed. */
  counter(options: CounterOptions, read: () => Iterable<Sample>): void;
  gauge(options: MetricOptions, read: () => Iterable<Sample> | Promise<Iterable<Sample>>): void;
  histogram(options: HistogramOptions): HistogramSeries;
  /** A histogram whose buckets are counted elsewhere. */
  countedHistogram(options: HistogramOptions, read: () => Iterable<CountedBuckets>): void;
  readonly contentType: string;
  /** Features apply it to their series: `detail.ts`. */
  readonly detail: Detail;
  render(): Promise<Scrape>;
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
const partCharacters = 60_000;
const firstSamplesMs = 30;

const require = createRequire(import.meta.url);

const ignore = () => {};

/** For a node without metrics, which then does not load the library. */
export const disabledExposition: Exposition = {
  counter: ignore,
  gauge: ignore,
  histogram: () => ({ withLabels: () => ignore, remove: ignore }),
  countedHistogram: ignore,
  contentType: 'text/plain',
  detail: 'full',
  render: async () => [],
};

/** Includes the library's process metrics, `process_*` and `nodejs_*`. */
export function createExposition(host: Host, detail: Detail = 'full'): Exposition {
  const library = require('prom-client') as typeof import('prom-client');
  const register = new library.Registry();
  let collecting: Promise<void> | undefined;
  /** Each returns the text of one metric. */
  const writers: (() => Promise<Scrape>)[] = [];
  const countedHistogram: Exposition['countedHistogram'] = (options, read) => {
    writers.push(() => runInSlices(host.time, histogramText(options, read()), 1));
  };

  return {
    counter: (options, read) => writers.push(() => runInSlices(host.time, textOf('counter', options, read()), 1)),
    gauge: (options, read) => writers.push(async () => runInSlices(host.time, textOf('gauge', options, await read()), 1)),
    histogram(options) {
      const { buckets } = options;
      const series = new Map<string, { readonly labels: readonly string[]; readonly counts: number[]; sum: number }>();
      // A series with labels begins with its first value.
      countedHistogram(options, () => [...series.values()].filter(({ labels, counts }) => labels.length === 0 || counts.some(Boolean)));
      return {
        withLabels(...labels) {
          const own = series.getOrInsertComputed(labels.join('\n'), () => ({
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
    detail,
    async render() {
      await (collecting ??= collectProcessMetrics(host, library, register));
      const texts: Scrape[] = [[Buffer.from(await register.metrics())]];
      for (const write of writers) texts.push(await write());
      return texts.flat();
    },
  };
}

/** Begins at the first scrape, because the library wakes the process 100 times a second to measure the delay of the event loop. */
async function collectProcessMetrics(host: Host, library: typeof import('prom-client'), register: Registry): Promise<void> {
  if (host.system.cpuUsage === undefined) return;
  const { user, system } = host.system.cpuUsage();
  library.collectDefaultMetrics({ register });
  // The library counts CPU time from this call on.
  for (const [name, microseconds] of Object.entries({ cpu_user: user, cpu_system: system, cpu: user + system }))
    (register.getSingleMetric(`process_${name}_seconds_total`) as Counter).inc(microseconds / 1e6);
  // Without a sample, the delay is not a number.
  await host.time.sleep(firstSamplesMs);
}

const headOf = (type: string, { name, help }: MetricOptions) => `\n# HELP ${prefix}${name} ${help}\n# TYPE ${prefix}${name} ${type}\n`;

/** Returns a function for the labels of a series, without braces. `values` begin at the index `from`. */
function labelWriter(labels: readonly string[], from: number): (values: readonly unknown[]) => string {
  const openings = labels.map((label, index) => `${index === 0 ? '' : '",'}${label}="`);
  return (values) => {
    let text = '';
    for (let index = 0; index < openings.length; index += 1) text += openings[index] + escaped((values[from + index] as string) ?? '');
    return text === '' ? text : `${text}"`;
  };
}

/** Encodes lines while they are added, so that no turn copies the whole text. `add` returns whether it has completed a part. */
function createText(head: string): { add(lines: string): boolean; parts(): Scrape } {
  const parts: Buffer[] = [];
  let rest = head;
  return {
    add(lines) {
      rest += lines;
      if (rest.length < partCharacters) return false;
      parts.push(Buffer.from(rest));
      rest = '';
      return true;
    },
    parts: () => [...parts, Buffer.from(rest)],
  };
}

/** Writes one part per step. */
function* histogramText(options: HistogramOptions, all: Iterable<CountedBuckets>): Steps<Scrape> {
  const { name, labels = [], buckets } = options;
  const openings = [...buckets, '+Inf'].map((bound) => [prefix, name, '_bucket{le="', bound, labels.length === 0 ? '"' : '",'].join(''));
  const labelsOf = labelWriter(labels, 0);
  const text = createText(headOf('histogram', options));
  for (const { labels: values, counts, sum } of all) {
    const own = labelsOf(values);
    let [below, lines, ending] = [0, '', ''];
    for (let index = 0; index < openings.length; index += 1) {
      below += counts[index] ?? 0;
      if (index === 0 || counts[index]) ending = [own, '} ', below, '\n'].join('');
      lines += openings[index] + ending;
    }
    const braced = own === '' ? '' : `{${own}}`;
    if (text.add(`${lines}${prefix}${name}_sum${braced} ${sum}\n${prefix}${name}_count${braced} ${below}\n`)) yield;
  }
  return text.parts();
}

/** Writes one part per step. */
function* textOf(type: string, options: CounterOptions, samples: Iterable<Sample>): Steps<Scrape> {
  const { name, labels = [], known = [] } = options;
  const [opening, closing] = labels.length === 0 ? [[prefix, name].join(''), ' '] : [[prefix, name, '{'].join(''), '} '];
  const labelsOf = labelWriter(labels, 1);
  const text = createText(headOf(type, options));
  const write = (sample: Sample) => text.add(`${opening}${labelsOf(sample)}${closing}${sample[0]}\n`);
  // Without labels there is one series, even if nothing was counted.
  const uncounted = new Set(labels.length === 0 ? [''] : known);
  for (const sample of samples) {
    if (uncounted.size > 0) uncounted.delete(sample[1] ?? '');
    if (write(sample)) yield;
  }
  for (const value of uncounted) write([0, value]);
  return text.parts();
}

function escaped(label: string): string {
  return /[\\\n"]/.test(label) ? label.replaceAll('\\', '\\\\').replaceAll('\n', '\\n').replaceAll('"', '\\"') : label;
}

/** Counters by label values, as plain numbers. An increment is one look-up, and unused label values take no memory. */
export interface LabelledCounter {
  add(...labels: readonly string[]): void;
  addMany(count: number, ...labels: readonly string[]): void;
  /** Deletes all counts that are no longer needed. Those of merged names always are. */
  retain(isWanted: (labels: readonly string[]) => boolean): void;
  samples(): Sample[];
}

export function createLabelledCounter(): LabelledCounter {
  const counts = new Map<string, { readonly labels: readonly string[]; count: number }>();
  const addMany = (count: number, ...labels: readonly string[]): void => {
    // No label contains a line break: labels are names, addresses and values of closed lists.
    counts.getOrInsertComputed(labels.join('\n'), () => ({ labels, count: 0 })).count += count;
  };
  return {
    add: (...labels) => addMany(1, ...labels),
    addMany,
    retain(isWanted) {
      for (const [key, { labels }] of counts) if (labels[0] !== merged && !isWanted(labels)) counts.delete(key);
    },
    samples: () => [...counts.values()].map(({ labels, count }) => [count, ...labels]),
  };
}

/** Counts a check by its result, the last label. Both results have a series from the first check on, as `known` does it. */
export function countCheck(counter: LabelledCounter, ok: boolean, ...labels: readonly string[]): void {
  counter.addMany(ok ? 1 : 0, ...labels, 'success');
  counter.addMany(ok ? 0 : 1, ...labels, 'failure');
}
