import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { openMemoryLog } from '../../../../../src/engine/log/memory-log.ts';
import { followUptime } from '../../../../../src/history/uptime/history.ts';
import { type KnownTerm, openHolders } from '../../../../../src/history/uptime/holders.ts';
import { createUptime } from '../../../../../src/history/uptime/monitor-uptime.ts';
import { virtualClock } from '../../../../../src/platform/clock.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';
import { monitor, monitorChecked } from '../../../../support/given-monitors.ts';
import { monitorFolder } from '../../../../support/running-monitor.ts';
import { appendAll, type TimedEvent } from '../../../../support/simulated-month.ts';

const hour = 3_600_000;
const start = Date.UTC(2026, 10, 2);
const gained = (token: number, at: number) => ({ type: 'lease.gained', at, data: { lease: 'datacenter:default', token, beganAt: at } });

/** A daily job fails at the start, and its node returns after 10 hours. One letter for each of 12 hours. */
async function stripWith(context: TestContext, terms: readonly KnownTerm[]): Promise<string | undefined> {
  const [folder, clock, log] = [monitorFolder(context), virtualClock(start + 12 * hour), openMemoryLog({ node: 'test' })];
  const settings = monitor({ url: 'push:', token: '0123456789abcdef', interval: '24h' });
  const events = [
    { type: 'monitor.defined', at: start, data: { source: 'configuration', settings } },
    gained(1, start),
    { ...monitorChecked('failed', { scheduledAt: start }), at: start },
    gained(3, start + 10 * hour),
  ];
  await appendAll(log, events as TimedEvent[]);
  const warn = (_details: object, message: string) => assert.fail(message);
  const holders = openHolders(machine.files, folder, warn, async () => terms);
  const uptime = createUptime({ ...followUptime(machine, { log, folder, clock, warn, holders }), holders }, clock);
  return (await uptime.strips([settings.id], [start, start + 12 * hour], 12)).monitors[0]?.strip;
}

test('a result ends when another node took over, also in hours that were stored before that was known', async (context) => {
  assert.equal(await stripWith(context, [{ token: 2, beganAt: start + 3 * hour, holder: 'b' }]), 'ddd---------');
});

test('a restart of the only node ends no result', async (context) => {
  assert.equal(await stripWith(context, []), 'dddddddddddd');
});

test('keeps all terms, as 0.2.0 did', async (context) => {
  const terms = Array.from({ length: 10_002 }, (_, token) => ({ token, beganAt: start + token, holder: `node-${token % 2}` }));
  const holders = openHolders(
    machine.files,
    monitorFolder(context),
    () => {},
    async () => terms,
  );
  await holders.refresh();
  assert.deepEqual([holders.others().length, holders.others()[0]?.first.token], [10_002, 0]);
});
