/** The results that the holders of a lease record for the calls of a job. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ValueStore } from '../../../../src/cluster/leases/value-store.ts';
import type { NewEvent } from '../../../../src/events/event.ts';
import { sharePushMonitors } from '../../../../src/inputs/monitors/push-monitors.ts';
import { shareValues } from '../../../../src/inputs/monitors/shared-values.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';
import type { Logger } from '../../../../src/platform/logger.ts';
import { at, stateOf } from '../../../support/given.ts';
import { monitorDefined } from '../../../support/given-monitors.ts';

test('a new holder records the result before the waiting calls, so that a failure among them begins an incident', async () => {
  const clock = virtualClock(1_000);
  const values = new Map<string, string | undefined>();
  const store: ValueStore = {
    get: async (key) => values.get(key),
    list: async (prefix) =>
      new Map([...values].flatMap(([key, text]) => (text && key.startsWith(prefix) ? [[key.slice(prefix.length), text]] : []))),
    swap: async (key, _before, after) => values.set(key, after).has(key),
    close: async () => {},
  };
  const logger = { info() {}, warn() {} } as unknown as Logger;
  const defined = monitorDefined({ url: 'push:', token: 'a'.repeat(32), interval: '24h' });
  const { settings } = defined.data;
  function holder(token: number, beganAt: number) {
    const results: string[] = [];
    const observe = ({ type, data }: NewEvent) => void (type === 'monitor.checked' && results.push(`${data.scheduledAt} ${data.error}`));
    const lease = () => ({ state: 'holder', term: { lease: 'va', holder: `node ${token}`, token, beganAt } }) as const;
    const engine = { state: stateOf(at(0, defined)), observe };
    return { results, ...sharePushMonitors(shareValues(store, 'va', clock, logger), { engine, clock, logger, lease }) };
  }
  const [first, second] = [holder(1, 0), holder(2, 9_000)];
  for (const signal of [3, 0]) {
    await first.take(settings, signal);
    await first.poll();
  }
  assert.deepEqual(first.results, ['1000 the job ended with exit code 3', '1001 null']);
  for (const signal of [7, 'start', 0] as const) await second.take(settings, signal);
  await second.poll();
  await second.poll();
  assert.deepEqual(second.results, ['9000 null', '9001 the job ended with exit code 7', '9002 null']);
});
