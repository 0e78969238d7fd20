/** Runs one check on real sockets, and validates its result with the event schema and by its durations. */
import assert from 'node:assert/strict';
import { validationRecorded } from '../../src/events/health/health.ts';
import { type CheckTarget, type FullResult, resultOf } from '../../src/inputs/health/check.ts';
import { createChecks } from '../../src/inputs/health/checks/check-kinds.ts';
import { hasConditions } from '../../src/inputs/health/checks/conditions.ts';
import { createTlsContexts } from '../../src/inputs/health/connection/tls-contexts.ts';
import { certificates } from './check-servers.ts';

const contexts = createTlsContexts(() => Object.values(certificates));
let checks = createChecks(contexts);

/** Checks remember the protocol of a port, which the kernel may give to the server of a later test. */
export function forgetServers(): void {
  checks = createChecks(contexts);
}

export async function run(target: CheckTarget, signal: AbortSignal = new AbortController().signal): Promise<FullResult> {
  const measured = await checks(target, signal);
  const result = resultOf(measured);
  validationRecorded.data.parse({ service: 'app.example.com', address: '127.0.0.1', port: 80, ...result });
  assert.equal(result.ok, result.error === null);
  assert.equal(result.dnsUs, null);
  const phasesUs = (result.connectUs ?? 0) + (result.tlsUs ?? 0) + (result.firstByteUs ?? 0);
  if (!hasConditions(target)) assert.equal(result.totalUs, phasesUs);
  else assert.ok(result.totalUs >= phasesUs);
  return measured;
}
