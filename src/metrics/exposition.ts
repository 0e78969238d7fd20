/**
 * Writes metrics in the Prometheus text format. Components keep counters and gauges as plain numbers, which are read
 * only at a scrape. There may be half a million of them, so they are written here in time slices; the client library
 * would block for seconds. The library keeps the histograms, and only this file uses it.
 */
import { createRequire } from 'node:module';
import type { Metric } from 'prom-client';
import { runInSlices } from '../platform/run-in-slices.ts';
import { getOrCreate } from '../projections/endpoint.ts';
import type { Steps } from '../projections/steps.ts';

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

/** A metric value, with its label values in the order of the label names. */
export type Sample = readonly [value: number, ...labels: readonly string[]];

export interface Exposition {
  /** `read` returns the counts since the start, each series once; omitted series are no longer exposed. */
  counter(options: CounterOptions, read: () => Iterable<Sample>): void;
  gauge(options: MetricOptions, read: () => Iterable<Sample> | Promise<Iterable<Sample>>): void;
  histogram(options: MetricOptions & { readonly buckets: readonly number[] }): HistogramSeries;
  /** A histogram whose buckets are counted elsewhere. */
  countedHistogram(options: MetricOptions & { readonly buckets: readonly number[] }, read: () => Iterable<CountedBuckets>): void;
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
export function createExposition(): Exposition {
  const { collectDefaultMetrics, Histogram, Registry } = require('prom-client') as typeof import('prom-client');
  const register = new Registry();
  collectDefaultMetrics({ register });
  const libraryOptions = ({ name, help, labels = [] }: MetricOptions) => ({
    name: prefix + name,
    help,
    labelNames: [...labels],
    registers: [register],
  });
  const named = (names: readonly string[], values: readonly string[]) =>
    Object.fromEntries(names.map((name, index) => [name, values[index] ?? '']));

  const written: {
    readonly type: string;
    readonly options: CounterOptions;
    readonly read: () => Iterable<Sample> | Promise<Iterable<Sample>>;
  }[] = [];

  return {
    counter: (options, read) => written.push({ type: 'counter', options, read }),
    gauge: (options, read) => written.push({ type: 'gauge', options, read }),
    histogram({ labels = [], buckets, ...rest }) {
      const histogram = new Histogram({ ...libraryOptions({ labels, ...rest }), buckets: [...buckets] });
      return {
        withLabels(...values) {
          const child = histogram.labels(named(labels, values));
          return (value) => child.observe(value);
        },
        remove: (...values) => histogram.remove(named(labels, values)),
      };
    },
    countedHistogram({ buckets, ...rest }, read) {
      const { name, help, labelNames } = libraryOptions(rest);
      const series = ({ labels, counts, sum }: CountedBuckets) => {
        const own = named(labelNames, labels);
        let below = 0;
        const upTo = [...buckets, '+Inf'].map((le, index) => {
          below += counts[index] ?? 0;
          return { metricName: `${name}_bucket`, labels: { le, ...own }, value: below };
        });
        return [
          ...upTo,
          { metricName: `${name}_sum`, labels: own, value: sum },
          { metricName: `${name}_count`, labels: own, value: below },
        ];
      };
      const get = async () => ({ name, help, type: 'histogram', aggregator: 'sum', values: [...read()].flatMap(series) });
      // The library needs only these members of a metric; its own histogram accepts only single observations.
      register.registerMetric({ name, help, type: 'histogram', get } as unknown as Metric<string>);
    },
    contentType: register.contentType,
    async render() {
      const texts = [await register.metrics()];
      for (const { type, options, read } of written) texts.push(await runInSlices(textOf(type, options, await read())));
      return texts.join('\n');
    },
  };
}

/** Writes one line per step. */
function* textOf(type: string, { name, help, labels = [], known = [] }: CounterOptions, samples: Iterable<Sample>): Steps<string> {
  const head = `# HELP ${prefix}${name} ${help}\n# TYPE ${prefix}${name} ${type}\n`;
  const lineOf = ([value, ...values]: Sample) => {
    const pairs = labels.map((label, index) => `${label}="${escaped(values[index] ?? '')}"`);
    return `${prefix}${name}${pairs.length === 0 ? '' : `{${pairs.join(',')}}`} ${value}\n`;
  };
  const uncounted = new Set(known);
  let lines = '';
  for (const sample of samples) {
    lines += lineOf(sample);
    uncounted.delete(sample[1] ?? '');
    yield;
  }
  for (const value of uncounted) lines += lineOf([0, value]);
  // Without labels there is one series, even if nothing was counted.
  return head + (lines === '' && labels.length === 0 ? `${prefix}${name} 0\n` : lines);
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
