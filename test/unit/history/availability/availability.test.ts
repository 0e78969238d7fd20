/** Outages and strips, from a log and from a running state. Times are in seconds. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSteps } from '../../../../src/base/steps.ts';
import { openMemoryLog } from '../../../../src/engine/log/memory-log.ts';
import type { NewEvent } from '../../../../src/events/event.ts';
import { availabilityIn, outagesIn } from '../../../../src/history/availability/availability.ts';
import {
  type AvailabilityRecord,
  createAvailabilityRecorder,
  recordBetween,
} from '../../../../src/history/availability/availability-record.ts';
import { followAvailability } from '../../../../src/history/availability/live-availability.ts';
import { servedTimeIn } from '../../../../src/history/availability/losses.ts';
import { stateAt } from '../../../../src/history/past-state.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { evolve } from '../../../../src/projections/evolve.ts';
import { causesOf } from '../../../../src/projections/situation/causes.ts';
import { a, b, c, checked, configurationOf, configured, failing, overridden, started, times } from '../../../support/given.ts';

const names = ['one.example.com', 'two.example.com', 'three.example.com'];
const [one] = names as [string];
const on = (address: string) => names.map((service) => ({ service, address, port: 80 }));
const configuration = configurationOf({
  regions: [
    { name: 'fra', servers: on(a) },
    { name: 'sin', servers: [...on(b), ...on(c)] },
  ],
  domains: names.map((name) => ({ name, regions: ['fra', 'sin'] })),
});
const pass = (address: string, services = names) => services.flatMap((service) => times(3, checked(address, 'ok', { service })));
const fail = (address: string, services = names) => services.flatMap((service) => failing(address, { service }));

type Story = readonly (readonly [seconds: number, events: readonly NewEvent[]])[];

/** Unchecked until 10, and healthy from then on. */
async function logOf(story: Story) {
  const log = openMemoryLog({ node: 'test' });
  const beginning: Story = [
    [1, [...configured(configuration), started()]],
    [10, [a, b, c].flatMap((address) => pass(address))],
  ];
  for (const [seconds, events] of [...beginning, ...story]) await log.append(events, seconds * 1_000, { sync: true });
  return log;
}

const range = { from: 0, to: 200_000 };
function shown(records: readonly AvailabilityRecord[]) {
  const seconds = (time: string | null) => time && Date.parse(time) / 1_000;
  const [service] = availabilityIn(records, [one], range, 20).services;
  return {
    outages: outagesIn(records, range).outages.map((each) => [
      seconds(each.from),
      seconds(each.to),
      each.severity,
      each.text,
      each.services,
    ]),
    strip: service?.strip,
    availability: service?.availability,
  };
}
const recorded = async (story: Story) => shown([await recordBetween(await logOf(story), 0, range.to, {})]);

const regionFails: Story = [
  [30, fail(b, [one])],
  [32, fail(b)],
  [34, fail(c)],
  [60, pass(c, [one])],
  [62, [...pass(c), ...pass(b, [one])]],
  [64, pass(b)],
];

test('a region whose servers fail and recover one after the other is one outage', async () => {
  assert.deepEqual(await recorded(regionFails), {
    outages: [[30, 60, 'warning', 'region sin is down', 3]],
    strip: '-uussssuuuuuuuuuuuuu',
    availability: 1,
  });
});

test('a host that stays down after its region is an outage of its own', async () => {
  const { outages } = await recorded([
    [30, [...fail(b), ...fail(c)]],
    [50, pass(c)],
    [150, pass(c)],
  ]);
  assert.deepEqual(outages, [
    [30, 50, 'warning', 'region sin is down', 3],
    [50, null, 'warning', `${b} is down`, 3],
  ]);
});

test('a host that was down long before its region does not make that outage longer', async () => {
  const { outages } = await recorded([
    [20, fail(b)],
    [120, fail(c)],
    [140, pass(c)],
  ]);
  assert.deepEqual(outages, [
    [20, 120, 'warning', `${b} is down`, 3],
    [120, 140, 'warning', 'region sin is down', 3],
    [140, null, 'warning', `${b} is down`, 3],
  ]);
});

test('the share counts the time without a healthy server, and not that before the first checks', async () => {
  const story: Story = [
    [100, [a, b, c].flatMap((address) => fail(address, [one]))],
    [119, [a, b, c].flatMap((address) => pass(address, [one]))],
  ];
  assert.deepEqual(await recorded(story), {
    outages: [[100, 119, 'critical', `${a}, ${b} and ${c} fail for ${one}`, 1]],
    strip: '-uuuuuuuuudduuuuuuuu',
    availability: 0.9,
  });
});

test('a drain is no outage, also if the server is stopped', async () => {
  const drain = (address: string) => overridden(address, 'drain', { service: one });
  const story: Story = [
    [30, [drain(b)]],
    [40, fail(b, [one])],
    [150, [drain(a), drain(c)]],
  ];
  assert.deepEqual(await recorded(story), { outages: [], strip: '-uuuuuuuuuuuuuummmmm', availability: 1 });
});

test('an outage continues when its failed servers are drained', async () => {
  const all = [a, b, c];
  const { outages, strip } = await recorded([
    [50, all.flatMap((address) => fail(address, [one]))],
    [100, all.map((address) => overridden(address, 'drain', { service: one }))],
  ]);
  assert.deepEqual([outages.map((each) => each.slice(0, 3)), strip], [[[50, null, 'critical']], '-uuuuddddddddddddddd']);
});

const restart: Story = [
  [30, fail(a)],
  [50, fail(a)],
  [100, [started()]],
  [120, pass(a)],
];

test('the time when the node did not run has no data and no outage', async () => {
  const { outages, strip } = await recorded(restart);
  assert.equal(strip, '-uuss-----ssuuuuuuuu');
  assert.deepEqual(outages, [
    [30, 50, 'warning', 'region fra is down', 3],
    [100, 120, 'warning', 'region fra is down', 3],
  ]);
});

test('two records give the same as one, wherever the second begins', async () => {
  for (const [story, middles] of [
    [restart, [20, 40, 70, 100, 110, 150]],
    [regionFails, [20, 40, 100]],
  ] as const) {
    const log = await logOf(story);
    for (const middle of middles) {
      const records = [await recordBetween(log, 0, middle * 1_000, {}), await recordBetween(log, middle * 1_000, range.to, {})];
      assert.deepEqual(shown(records), await recorded(story), `at ${middle}`);
    }
  }
});

test('a running node records the same as its log shows, and reads the time before its start once', async () => {
  const log = await logOf(regionFails);
  const state = await stateAt(log, { at: 20_000 });
  const clock = virtualClock(20_000);
  const causes = async () => runSteps(causesOf(state, {}));
  const live = followAvailability(machine.time, { state, clock, causes, oldestAt: () => 1_000, onError: assert.ifError });
  for await (const { at, events } of log.read({ from: state.position + 1 })) {
    while (clock.now() < at) await clock.moveTo(clock.now() + 500);
    for (const event of events) live.listener({ services: evolve(state, event), cause: { event } });
  }
  await clock.moveTo(range.to);
  const reads: number[][] = [];
  const read = (from: number, to: number) => {
    reads.push([from, to]);
    return recordBetween(log, from, to, {});
  };
  await live.recordsSince(20_000, read);
  assert.deepEqual(reads, []);
  const [records] = await Promise.all([live.recordsSince(0, read), live.recordsSince(0, read)]);
  assert.deepEqual(reads, [[1_000, 20_000]]);
  assert.deepEqual(shown(records), await recorded(regionFails));
  live.stop();
});

test('the visitors of a server whose access log has stopped may have errors', async () => {
  const state = await stateAt(await logOf([]), { at: 20_000 });
  const recorder = createAvailabilityRecorder(state, 20_000);
  const unlogged = [a, b, c].map((address) => ({ service: one, address }));
  runSteps(recorder.grade());
  for (const [servers, at] of [
    [unlogged, 140_000],
    [[], 186_000],
  ] as const) {
    recorder.noteStoppedLogs(servers, at);
    runSteps(recorder.grade());
  }
  const [served] = servedTimeIn(recorder.record, [one], range).services;
  assert.deepEqual([served.error_seconds, Math.round(served.uncertain_seconds)], [0, 106]);
});

test('a record that begins during an outage, as that of a bundle may, has the errors from then on', async () => {
  const log = await logOf([
    [50, [a, b, c].flatMap((address) => fail(address))],
    [190, pass(a)],
  ]);
  const pricesFrom = async (seconds: number) => {
    const part = { from: seconds * 1_000, to: 180_000 };
    const [served] = servedTimeIn(await recordBetween(log, part.from, part.to, {}), [one], part).services;
    return [served?.error_seconds, served?.uncertain_seconds];
  };
  assert.deepEqual(await pricesFrom(170), [10, 0]);
  // The state does not show which answer the caches had before the failure.
  assert.deepEqual(await pricesFrom(55), [100, 25]);
});

for (const [version, nameservers] of [
  ['0.7.0', undefined],
  ['0.8.0', 1],
] as const)
  test(`the stop before a start of ${version} is ${nameservers === undefined ? 'unknown time' : 'known'}`, async () => {
    const log = await logOf([
      [20, [{ type: 'node.stopped', data: { reason: 'SIGTERM' } }]],
      [150, [{ type: 'node.started', data: { version, configuration: '0'.repeat(64) } }]],
    ]);
    const { gaps } = await recordBetween(log, 0, 150_000, {});
    assert.deepEqual([gaps[0]?.from, gaps[0]?.nameservers], [20_000, nameservers]);
  });

test('the price of a failover counts the short TTL since the first failed check', async () => {
  const priceOf = async (seconds: readonly number[]) => {
    const log = await logOf(seconds.map((second) => [second, [checked(a, 'failed', { service: one })]]));
    return Math.round(3 * servedTimeIn(await recordBetween(log, 0, range.to, {}), [one], range).services[0].error_seconds);
  };
  // A third of the visitors has errors: until the third failure, and then until their answers expire. The TTL is 60 s.
  assert.equal(await priceOf([50, 50, 50]), 30);
  // Half of the resolvers have asked since the first failure, and keep their answer for 2.5 s. The others keep it for 15 s.
  assert.equal(await priceOf([50, 65, 80]), 39);
  assert.equal(await priceOf([50, 90, 130]), 82);
});
