/**
 * Metric names follow the rules of Prometheus, as `promtool check metrics` tests them. The names come from docs/metrics.md, which other
 * tests compare with the metrics of running nodes.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { originalNames, readMetricDefinitions } from '../../../scripts/monitoring/metric-definitions.ts';

const otherUnits = /_((milli|micro|nano)seconds|minutes|hours|days|weeks|(kilo|mega|giga|kibi|mebi|gibi)bytes|bits|percent)(_|$)/;
const abbreviations = /_(s|ms|us|ns|sec|b|kb|mb|gb|m|h|d)(_|$)/;

/** Each rule returns whether a metric breaks it. */
const rules: Readonly<Record<string, (name: string, type: string) => boolean>> = {
  'ends with _total only if it is a counter': (name, type) => name.endsWith('_total') !== (type === 'counter'),
  'has a base unit': (name) => otherUnits.test(name),
  'has no abbreviated unit': (name) => abbreviations.test(name),
  'does not contain its type': (name) => /_(gauge|counter|histogram|summary)(_|$)/.test(name),
  'has no suffix of a histogram': (name) => /_(bucket|sum|count)$/.test(name),
  'consists of lower-case words': (name) => !/^opengslb(_[a-z][a-z0-9]*)+$/.test(name),
};

const metrics = [...readMetricDefinitions()];

for (const [rule, isBroken] of Object.entries(rules)) {
  test(`every metric ${rule}`, () => {
    const broken = metrics.flatMap(([name, { type }]) => (isBroken(name, type) ? [name] : []));
    assert.deepEqual(
      broken.filter((name) => !originalNames.includes(name)),
      [],
    );
  });
}

test('every exception is necessary', () => {
  const broken = metrics.flatMap(([name, { type }]) => (Object.values(rules).some((isBroken) => isBroken(name, type)) ? [name] : []));
  assert.deepEqual([...new Set(broken)].sort(), [...originalNames].sort());
});
