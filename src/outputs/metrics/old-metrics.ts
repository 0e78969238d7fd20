/** Exposes counters and gauges also with the names and labels of `compatibility/`. */
import { oldMetrics } from '../../base/compatibility/old-outputs.ts';
import { entryOf } from '../../base/compatibility/translation.ts';
import type { CounterOptions, Exposition, Sample } from './exposition.ts';

export function withOldMetrics(exposition: Exposition): Exposition {
  return {
    ...exposition,
    counter(options, read) {
      for (const [exposed, convert] of formsOf(options)) exposition.counter(exposed, () => convert(read()));
    },
    gauge(options, read) {
      for (const [exposed, convert] of formsOf(options)) exposition.gauge(exposed, async () => convert(await read()));
    },
  };
}

type Form = readonly [options: CounterOptions, convert: (samples: Iterable<Sample>) => Iterable<Sample>];

function formsOf(options: CounterOptions): readonly Form[] {
  const current: Form = [options, (samples) => samples];
  const old = oldMetrics[options.name];
  if (old === undefined) return [current];
  const { was, labels: oldLabels = {}, keepsSeries } = old;
  const { name, labels = [], known = [] } = options;
  const oldValue = (value: string, index: number) => entryOf(entryOf(oldLabels, labels[index])?.values, value) ?? value;
  const translated: Form = [
    {
      ...options,
      name: was ?? name,
      labels: labels.map((label) => oldLabels[label]?.was ?? label),
      known: known.map((value) => oldValue(value, 0)),
    },
    function* (samples) {
      for (const sample of samples) {
        const [count, ...values] = sample;
        const oldValues = values.map(oldValue);
        if (keepsSeries && oldValues.some((value, index) => value !== values[index])) yield sample;
        yield [count, ...oldValues];
      }
    },
  ];
  return was === undefined ? [translated] : [current, translated];
}
