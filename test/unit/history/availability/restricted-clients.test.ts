/** The availability of a name whose clients may not use all regions. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openMemoryLog } from '../../../../src/engine/log/memory-log.ts';
import { recordBetween } from '../../../../src/history/availability/availability-record.ts';
import { a, app, b, checked, configurationOf, configured, failing } from '../../../support/given.ts';

for (const [title, allowed, defaultRegion, expected] of [
  ['is no outage for clients that may use another region', ['eu', 'us'], 'eu', 's'],
  ['is an outage for restricted clients', ['eu'], 'us', 'd'],
  ['is an outage for restricted clients of the default region', ['eu'], 'eu', 'd'],
]) {
  test(`the failure of a region ${title}`, async () => {
    const configuration = configurationOf({
      regions: [
        { name: 'eu', allowed_regions: allowed, servers: [{ service: app, address: a }] },
        { name: 'us', servers: [{ service: app, address: b }] },
      ],
      domains: [{ name: app, regions: ['eu', 'us'], when_all_unhealthy: 'all' }],
      overwatch: { geolocation: { default_region: defaultRegion } },
    });
    const log = openMemoryLog({ node: 'test' });
    await log.append([...configured(configuration), checked(a, 'ok'), checked(b, 'ok')], 1_000, { sync: true });
    await log.append(failing(a), 5_000, { sync: true });
    const { grades } = await recordBetween(log, 0, 6_000, {});
    assert.equal(grades.get(app)?.at(-1)?.grade, expected);
  });
}
