/** Runs the check of a monitor on real sockets, and validates its result with the event schema and by its phases. */
import assert from 'node:assert/strict';
import { monitorChecked } from '../../src/events/monitors/monitors.ts';
import { monitorSettings } from '../../src/events/settings/monitor.ts';
import type { FullResult } from '../../src/inputs/health/check.ts';
import { createChecks } from '../../src/inputs/health/checks/check-kinds.ts';
import { createTlsContexts } from '../../src/inputs/health/connection/tls-contexts.ts';
import { monitorTarget } from '../../src/inputs/health/monitor-target.ts';
import { certificates } from './check-servers.ts';

const checks = createChecks(createTlsContexts(() => Object.values(certificates)));

export async function runMonitor(url: string, settings: object = {}, signal = new AbortController().signal): Promise<FullResult> {
  const target = monitorTarget(monitorSettings.parse({ id: 'test', url, timeout: '2s', ...settings }));
  const { isStalled = false, ...result } = await checks(target, signal);
  monitorChecked.data.parse({ monitor: 'test', scheduledAt: 0, startedAt: 0, token: 1, ...result });
  assert.equal(result.ok, result.error === null);
  const { dnsUs, connectUs, tlsUs, firstByteUs, transferUs } = result;
  assert.equal(
    result.totalUs,
    [dnsUs, connectUs, tlsUs, firstByteUs, transferUs].reduce<number>((sum, us) => sum + (us ?? 0), 0),
  );
  return { ...result, isStalled };
}
