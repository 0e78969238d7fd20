/**
 * Parses messages from agents of the original OpenGSLB: JSON without authentication, as lenient as the original receiver,
 * bounded, and never throwing (I9). The envelope must be valid; payload values of a wrong type count as zero, and invalid
 * backends are skipped and counted. Only heartbeats are used; other types are ignored, because those agents never send them or
 * they contain no health data.
 */

import { z } from 'zod';
import { tryOr } from '../../base/try-or.ts';
import { canonicalAddress } from '../../base/values/addresses.ts';
import { isServiceName } from '../../base/values/dns-name.ts';
import { truncateText } from '../../platform/truncate-text.ts';
import { identityLimits } from './limits.ts';

export interface LegacyBackend {
  readonly service: string;
  readonly address: string;
  readonly port: number;
  readonly weight: number;
  readonly healthy: boolean;
}

export interface LegacyPredictive {
  readonly bleeding: boolean;
  readonly bleedReason: string;
  readonly cpuPercent: number;
  readonly memPercent: number;
  readonly errorRate: number;
}

export interface LegacyHeartbeat {
  readonly type: 'heartbeat';
  readonly agent: string;
  readonly region: string;
  /** Null: an empty heartbeat, which shows only that the agent is alive, or leaves. */
  readonly backends: readonly LegacyBackend[] | null;
  /** Number of invalid backends, which were skipped. */
  readonly invalidBackends: number;
  readonly predictive: LegacyPredictive | undefined;
}

export type LegacyDecoded =
  | LegacyHeartbeat
  | {
      readonly type: 'ignored';
      readonly agent: string;
      readonly messageType: 'latency_report' | 'register' | 'deregister' | 'agent_auth' | 'unknown';
    }
  | { readonly rejected: 'malformed' | 'too-large' };

type Json = Readonly<Record<string, unknown>>;

const rfc3339 = z.iso.datetime({ offset: true }).nullish();
const ignoredTypes = ['latency_report', 'register', 'deregister', 'agent_auth'] as const;

/**
 *     bytes                                                       result
 *     larger than the limit, or too many backends                 too-large
 *     no JSON object; invalid type, name or region                malformed
 *     a timestamp that is not RFC 3339                            malformed, as in the original
 *     a heartbeat                                                 heartbeat
 *     any other type                                              ignored
 */
export function decodeLegacy(bytes: Uint8Array): LegacyDecoded {
  if (bytes.length > identityLimits.legacyBytesMax) return { rejected: 'too-large' };
  const envelope = objectIn(parseJson(bytes));
  if (envelope === undefined) return { rejected: 'malformed' };
  const { type, agent_id: agent, region = '', timestamp } = envelope;
  const hasValidTime = rfc3339.safeParse(timestamp).success;
  if (typeof type !== 'string' || !isLabel(agent, 1) || !isLabel(region ?? '', 0) || !hasValidTime) return { rejected: 'malformed' };
  if (type !== 'heartbeat') return { type: 'ignored', agent, messageType: ignoredTypes.find((name) => name === type) ?? 'unknown' };
  return heartbeatOf({ agent, region: (region ?? '') as string }, objectIn(envelope.payload) ?? {});
}

function heartbeatOf(sender: Pick<LegacyHeartbeat, 'agent' | 'region'>, payload: Json): LegacyDecoded {
  const listed: readonly unknown[] | null = Array.isArray(payload.backends) ? payload.backends : null;
  if (listed !== null && listed.length > identityLimits.backendsMax) return { rejected: 'too-large' };
  const backends = listed?.map((entry) => backendOf(objectIn(entry) ?? {})).filter((backend) => backend !== undefined) ?? null;
  const invalidBackends = (listed?.length ?? 0) - (backends?.length ?? 0);
  const predictive = objectIn(payload.predictive);
  return { type: 'heartbeat', ...sender, backends, invalidBackends, predictive: predictive && predictiveOf(predictive) };
}

function backendOf({ service, address, port, weight, healthy }: Json): LegacyBackend | undefined {
  const name = textIn(service).toLowerCase().replace(/\.$/, '');
  const canonical = canonicalAddress(textIn(address).slice(0, 64));
  const number = integerIn(port, 65_535);
  if (!isServiceName(name) || canonical === undefined || number < 1) return undefined;
  return {
    service: name,
    address: canonical,
    port: number,
    weight: integerIn(weight, identityLimits.weightMax),
    healthy: healthy === true,
  };
}

function predictiveOf({ bleeding, bleed_reason, cpu_percent, mem_percent, error_rate }: Json): LegacyPredictive {
  return {
    bleeding: bleeding === true,
    bleedReason: truncateText(textIn(bleed_reason).replace(/[\p{Cc}\p{Cs}]/gu, ' '), 200),
    cpuPercent: amountIn(cpu_percent),
    memPercent: amountIn(mem_percent),
    errorRate: amountIn(error_rate),
  };
}

function parseJson(bytes: Uint8Array): unknown {
  return tryOr(() => JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes)), undefined);
}

/** A copy without a prototype, so that names such as `constructor` are not inherited. */
function objectIn(value: unknown): Json | undefined {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return undefined;
  return Object.assign(Object.create(null) as Record<string, unknown>, value);
}

/** Text without control characters, of at most the length of a name. */
function isLabel(value: unknown, bytesMin: number): value is string {
  if (typeof value !== 'string' || /[\p{Cc}\p{Cs}]/u.test(value)) return false;
  const length = Buffer.byteLength(value);
  return length >= bytesMin && length <= identityLimits.agentBytesMax;
}

const textIn = (value: unknown) => (typeof value === 'string' ? value : '');

/** Numbers may be floats and are truncated; those out of range count as 0. */
function integerIn(value: unknown, max: number): number {
  const number = typeof value === 'number' ? Math.trunc(value) : 0;
  return number >= 0 && number <= max ? number + 0 : 0;
}

function amountIn(value: unknown): number {
  return typeof value === 'number' && value > 0 && value <= 1e9 ? value : 0;
}
