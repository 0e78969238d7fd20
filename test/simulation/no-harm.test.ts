/** Law 9 on the two hosts of the README, each with a log reader: something invites the clients to leave, and the standby is worse. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lostRequests, play, primary, standby } from './shared-hosts.ts';

const logs = [{ address: primary, format: 'combined' }, { address: standby }];
const causes = {
  'a crawler': { for: '40s', crawler: { address: primary } },
  'a crawler that gets some pages': { for: '40s', crawler: { address: primary, gets_pages: true } },
};
const standbys = {
  'shows a maintenance page': { pages_fail: { server: standby, share: '100%', as: 'maintenance' } },
  'is too small': { too_small: { server: standby, share: '25%' } },
};

for (const [cause, step] of Object.entries(causes))
  for (const [state, fault] of Object.entries(standbys))
    test(`${cause} does no harm beside a standby that ${state}`, async () => {
      const steps = [fault, step].map((each) => ({ at: '70s', ...each }));
      const report = await play({
        scenario: { duration: '190s', access_logs: logs, delegation: undefined, steps },
      });
      assert.deepEqual(report.violations, []);
      // Plain failover loses nothing here. Each of the eight clients sends a request a second.
      assert(lostRequests(report) / 8 <= 45, `${lostRequests(report)} requests are lost`);
    });
