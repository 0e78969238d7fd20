/** The availability of a name whose clients may not use all regions. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openMemoryLog } from '../../../../src/engine/log/memory-log.ts';
import { recordBetween } from '../../../../src/history/availability/availability-record.ts';
import { a, app, b, checked, configurationOf, configured, failing } from '../../../support/given.ts';
import { regionDrained } from '../../../support/traffic-moves.ts';

const configurationWith = (allowed, defaultRegion) =>
  configurationOf({
    regions: [
      { name: 'eu', allowed_regions: allowed, servers: [{ service: app, address: a }] },
      { name: 'us', servers: [{ service: app, address: b }] },
    ],
    domains: [{ name: app, regions: ['eu', 'us'], when_all_unhealthy: 'all' }],
    overwatch: { geolocation: { default_region: defaultRegion } },
  });

async function gradeAfter(events, allowed, defaultRegion) {
  const log = openMemoryLog({ node: 'test' });
  await log.append([...configured(configurationWith(allowed, defaultRegion)), checked(a, 'ok'), checked(b, 'ok')], 1_000, { sync: true });
  await log.append(events, 5_000, { sync: true });
  const { grades } = await recordBetween(log, 0, 6_000, {});
  return grades.get(app)?.at(-1)?.grade;
}

for (const [title, allowed, defaultRegion, expected] of [
  ['is no outage for clients that may use another region', ['eu', 'us'], 'eu', 's'],
  ['is an outage for restricted clients', ['eu'], 'us', 'd'],
  ['is an outage for restricted clients of the default region', ['eu'], 'eu', 'd'],
]) {
  test(`the failure of a region ${title}`, async () => assert.equal(await gradeAfter(failing(a), allowed, defaultRegion), expected));
}

test('a drained region that clients may leave is no outage', async () => {
  assert.equal(await gradeAfter([regionDrained('eu')], ['eu', 'us'], 'eu'), 'u');
});

test('a drained region that has left the answers is an outage once its clients may use no other one', async () => {
  const restricted = [regionDrained('eu'), ...configured(configurationWith(['eu'], 'eu'))];
  assert.equal(await gradeAfter(restricted, ['eu', 'us'], 'eu'), 'd');
});
