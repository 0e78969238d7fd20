/** The probes of a simulated process. Health checks ask the simulated servers, and end at the times at which real ones would. */

import { checkTypes } from '../../base/values/check-types.ts';
import { durationText } from '../../base/values/duration.ts';
import { noAnswer, stageWords } from '../../events/health/check-errors.ts';
import type { Check, CheckTarget, FullResult } from '../../inputs/health/check.ts';
import type { Probes } from '../../inputs/probes.ts';
import { noTcpInfo } from '../../native/select-tcp-info.ts';
import type { Lifetime } from './lifetime.ts';
import type { Request, Response } from './servers.ts';

const noKernel = 'the simulated world has no kernel';

/** `respond` returns undefined if no packet reaches the server. */
export function simulatedProbes(lifetime: Lifetime, respond: (request: Request) => Response | undefined): Probes {
  const check: Check = (target, signal) =>
    new Promise((resolve) => {
      const { address, port, path, host, expectedStatus } = target;
      const given = respond({ address, port, check: target, ...(isHttp(target) && { path, host, expectedStatus }) });
      const response = inTime(usesDatagrams(target) ? asDatagram(target, given) : given, target);
      const end = (): void => {
        cancel();
        signal.removeEventListener('abort', end);
        resolve(resultOf(target, response));
      };
      const cancel = lifetime.after(response.afterMs, end);
      signal.addEventListener('abort', end);
    });
  return {
    checks: () => check,
    threadedChecks: () => ({
      check,
      keepingCheck: async (target, signal) => ({ result: await check(target, signal) }),
      movePlainChecks() {},
      async close() {},
    }),
    onCheckConnection: () => () => {},
    tcpInfo: async () => noTcpInfo(noKernel),
    socketWatch: async () => () => ({ state: 'unsupported', reason: noKernel, remedy: 'use the metrics of the application' }),
  };
}

/** A pinged server stands for its whole host or link, so each of its faults is silence. A nameserver refuses, or has an error code. */
function asDatagram({ type }: CheckTarget, response: Response | undefined): Response | undefined {
  if (response === undefined || response.error === null) return response;
  if (type === 'icmp') return undefined;
  return response.status === null ? response : { ...response, error: 'DNS response code SERVFAIL' };
}

function inTime(response: Response | undefined, target: CheckTarget): Response {
  const { timeoutMs } = target;
  if (response !== undefined && response.afterMs < timeoutMs) return response;
  const isConnecting = !usesDatagrams(target) && (response === undefined || (response.connectMs ?? 0) >= timeoutMs);
  const stage = isConnecting ? stageWords.connect : stageWords.firstByte;
  return { afterMs: timeoutMs, status: null, error: `${noAnswer} within ${durationText(timeoutMs)} (${stage})` };
}

const isHttp = ({ type }: CheckTarget): boolean => checkTypes[type].protocol === 'http';
const usesDatagrams = ({ type }: CheckTarget): boolean => type === 'icmp' || type === 'dns';

function resultOf(target: CheckTarget, response: Response): FullResult {
  const { status, error, connectMs = 0 } = response;
  const totalUs = 1_000 * response.afterMs;
  const connectUs = 500 + 1_000 * connectMs;
  const isConnected = status !== null || error?.endsWith(`(${stageWords.firstByte})`);
  return {
    ok: error === null,
    status: isHttp(target) ? status : null,
    error,
    address: target.address,
    dnsUs: null,
    connectUs: isConnected ? connectUs : totalUs,
    tlsUs: null,
    firstByteUs: isConnected ? totalUs - connectUs : null,
    ...(usesDatagrams(target) && { connectUs: null, firstByteUs: totalUs }),
    transferUs: null,
    totalUs,
    certificateExpiresAt: response.certificateExpiresAt ?? null,
    response: null,
  };
}
