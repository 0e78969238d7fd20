/**
 * Probes: health checks that another overwatch requests, because the server fails its own. The settings are those of `health_check`, so
 * both nodes run the same check. Files of a node are no part of them: they have no meaning on the other one.
 */

import { z } from 'zod';
import { address } from '../../base/values/addresses.ts';
import { port } from '../../base/values/scalars.ts';
import { isWithoutRoute } from '../../events/health/check-errors.ts';
import { nodeConnectionMask } from '../../events/settings/connection.ts';
import { healthCheck } from '../../events/settings/health-check.ts';
import type { ActiveConfiguration } from '../../projections/configuration/configuration.ts';
import { checkSettingsOf } from '../../projections/health/check-settings.ts';
import { type Check, type CheckTarget, checkLimits, type FullResult } from './check.ts';
import { hostHeader } from './connection/connection.ts';
import { isWithoutResources } from './failure-reasons.ts';

/** All limits of probes (I9). */
export const probeLimits = {
  /** Probes in one request. */
  probesMax: 256,
  /** Size of a request, and of its response. */
  bytesMax: 1_048_576,
  /** Concurrent probes of a node, for all its clients. Further requests are rejected. */
  runningMax: 1_024,
  /** Longer timeouts are shortened. */
  timeoutMsMax: 30_000,
} as const;

export const probe = healthCheck
  .omit({
    interval: true,
    retry_interval: true,
    failure_threshold: true,
    success_threshold: true,
    ...nodeConnectionMask,
    // Each part is a probe of its own.
    all: true,
    any: true,
    at_least: true,
    of: true,
  })
  .extend({ address, port });
export type Probe = z.output<typeof probe>;

export const probeResult = z.strictObject({
  ok: z.boolean().nullable().describe('null: the check did not run, or its failure has a cause on this node.'),
  error: z.string().max(checkLimits.errorCharactersMax).nullable().describe('Reason of a failure.'),
});
export type ProbeResult = z.output<typeof probeResult>;

/** The probe that repeats a health check. */
export function probeOf(target: CheckTarget): Probe {
  const { expectedStatus, expectedBody, expectedJson, conditions, host, serverName, minTlsVersion, proxyProtocol, grpcService, mysqlUser } =
    target;
  const { question } = target;
  return {
    address: target.address,
    port: target.port,
    type: target.type as NonNullable<Probe['type']>,
    timeout: `${Math.min(target.timeoutMs, probeLimits.timeoutMsMax)}ms`,
    path: target.path,
    method: target.method as 'GET',
    headers: { ...target.headers },
    expected_status: expectedStatus.map(([from, to]) => `${from}-${to}`),
    verify_tls: target.verifyTls,
    ...(host !== undefined && { host: target.hostWithPort ? hostHeader(target) : host }),
    ...(expectedBody !== undefined && { expected_body: expectedBody }),
    ...(expectedJson !== undefined && { expected_json: { ...expectedJson } }),
    ...(conditions !== undefined && { conditions: [...conditions] }),
    ...(serverName !== undefined && { server_name: serverName }),
    ...(minTlsVersion !== undefined && { min_tls_version: minTlsVersion }),
    ...(proxyProtocol !== undefined && { proxy_protocol: proxyProtocol }),
    ...(grpcService !== undefined && { grpc_service: grpcService }),
    ...(mysqlUser !== undefined && { mysql_user: mysqlUser }),
    ...(question !== undefined && { query_name: question.name, query_type: question.type, expected_records: [...question.answers] }),
  };
}

/** The check that a probe requests. Missing settings have the defaults of this node. */
export function probeTarget(active: ActiveConfiguration, { address, port, ...healthCheck }: Probe): CheckTarget {
  const {
    intervalMs: _interval,
    parts: _none,
    ...check
  } = checkSettingsOf(active, { service: '', source: 'api', region: '', host: undefined, healthCheck });
  return { ...check, address, port, timeoutMs: Math.min(check.timeoutMs, probeLimits.timeoutMsMax) };
}

/** A TCP connection that a probe has opened. */
export const probeConnection = z.object({ address: z.string(), port: z.int(), source_port: z.int().min(1).max(65_535) });

/** Runs probes, each at once. Returns undefined if too many would run. `signal` cancels them. */
export type RunProbes = (targets: readonly CheckTarget[], signal: AbortSignal) => Promise<readonly ProbeResult[]> | undefined;

export function createProbeRunner(checks: Check): RunProbes {
  let running = 0;
  return (targets, signal) => {
    if (running + targets.length > probeLimits.runningMax) return undefined;
    running += targets.length;
    return Promise.all(
      targets.map(async (target) => {
        const result = await checks(target, signal);
        running -= 1;
        return { ok: isOwnFault(result) ? null : result.ok, error: result.error };
      }),
    );
  };
}

/** Such a failure shows nothing about the server. */
function isOwnFault({ ok, error, isStalled = false }: FullResult): boolean {
  return !ok && (isStalled || isWithoutRoute(error) || isWithoutResources(error));
}
