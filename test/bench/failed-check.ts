/**
 * What one check of a host with many names costs the main thread, in one process and without the log. The names share the check.
 *
 *     npm run bench -- failed-check [NAMES]      default: 9000
 */
import assert from 'node:assert/strict';
import { runSteps } from '../../src/base/steps.ts';
import { createAvailabilityRecorder } from '../../src/history/availability/availability-record.ts';
import { signedZones } from '../support/dnssec-keys.ts';
import { a, at, b, checked, configurationOf, configured, events, stateOf } from '../support/given.ts';
import { publishedTable } from '../support/published-table.ts';

const names = Array.from({ length: Number(process.argv[2] ?? 9_000) }, (_, index) => `n${index}.example.com`);
const rounds = 9;
const configuration = configurationOf({
  dns: { zones: ['example.com'] },
  regions: [{ name: 'eu', servers: names.flatMap((service) => [a, b].map((address) => ({ service, address }))) }],
  domains: names.map((name) => ({ name, regions: ['eu'], routing_algorithm: 'failover' })),
});
const resultsOf = (address: string, result: 'ok' | 'failed') => names.map((service) => checked(address, result, { service }));
const state = stateOf(
  ...[configured(configuration), resultsOf(a, 'ok'), resultsOf(b, 'ok')].flatMap((all) => all.map((one) => at(0, one))),
);
const { fold, publisher, writer } = publishedTable(state, signedZones([]));
const prices = createAvailabilityRecorder(state, 0);
runSteps(prices.grade());

async function cpuMsOf(work: () => unknown): Promise<number> {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000;
}

async function costsOf(result: 'ok' | 'failed'): Promise<readonly number[]> {
  const placed = events({ at: state.at + 5_000, facts: resultsOf(a, result) });
  const results = placed.map((event, index) => ({ ...event, position: state.position + 1 + index }));
  // The publisher runs in the microtask after the events.
  const served = await cpuMsOf(() => fold.foldEvents(results));
  assert(publisher.isCurrent() && Boolean(writer.answerOf(names.at(-1) as string)?.isDoubted) === (result === 'failed'));
  const priced = await cpuMsOf(() => {
    for (const event of results) prices.touch([], event);
    runSteps(prices.grade());
  });
  return [served, priced];
}

const checks = { 'a passed check': 'ok', 'a failed check': 'failed', 'the passed check after it': 'ok' } as const;
const costs = Object.keys(checks).map((): (readonly number[])[] => []);
for (let round = 0; round < rounds; round += 1)
  for (const [index, result] of Object.values(checks).entries()) costs[index]?.push(await costsOf(result));

console.log(`| ms of CPU, median of ${rounds} | until DNS has its TTL | the price, later and in slices |\n|---|---|---|`);
for (const [index, title] of Object.keys(checks).entries()) {
  const medians = [0, 1].map((part) =>
    costs[index]
      ?.map((each) => each[part] as number)
      .sort((x, y) => x - y)
      [rounds >> 1]?.toFixed(0),
  );
  console.log(`| ${title} | ${medians.join(' | ')} |`);
}
