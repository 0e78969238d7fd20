/**
 * Parses messages from agents of the original OpenGSLB: JSON without authentication, as lenient as the original receiver,
 * bounded, and never throwing (I9). The envelope must be valid; payload values of a wrong type count as zero, and invalid
 * backends are skipped and counted. Only heartbeats are used; other types are ignored, because those agents never send them or
 * they contain no health data.
 */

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
  /** Milliseconds since 1970 by the clock of the agent, for information only; undefined: not sent. */
  readonly at: number | undefined;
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
  const at = typeof timestamp === 'string' ? parseTimestamp(timestamp) : undefined;
  const hasValidTime = timestamp === undefined || timestamp === null || at !== undefined;
  if (typeof type !== 'string' || !isLabel(agent, 1) || !isLabel(region ?? '', 0) || !hasValidTime) return { rejected: 'malformed' };
  if (type !== 'heartbeat') return { type: 'ignored', agent, messageType: ignoredTypes.find((name) => name === type) ?? 'unknown' };
  return heartbeatOf({ agent, region: (region ?? '') as string, at }, objectIn(envelope.payload) ?? {});
}

function heartbeatOf(sender: Pick<LegacyHeartbeat, 'agent' | 'region' | 'at'>, payload: Json): LegacyDecoded {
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

const rfc3339 = /^(\d{4})-(\d\d)-(\d\d)T(\d\d):(\d\d):(\d\d)(?:\.(\d{1,9}))?(?:Z|([+-])(\d\d):(\d\d))$/;

/** Milliseconds since 1970; undefined: invalid. 0001-01-01T00:00:00Z is valid, and means never. */
function parseTimestamp(text: string): number | undefined {
  const parts = rfc3339.exec(text);
  if (parts === null) return undefined;
  const [year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0] = parts.slice(1, 7).map(Number);
  const [offsetHours, offsetMinutes] = [Number(parts[9] ?? 0), Number(parts[10] ?? 0)];
  const date = new Date(0);
  date.setUTCFullYear(year, month - 1, day);
  // A day that does not exist moves the date to the next month.
  if (date.getUTCMonth() !== month - 1 || hour > 23 || minute > 59 || second > 59 || offsetHours > 23 || offsetMinutes > 59)
    return undefined;
  const offset = (parts[8] === '-' ? -1 : 1) * (offsetHours * 60 + offsetMinutes);
  const fraction = Math.floor(Number(`0.${parts[7] ?? 0}`) * 1000);
  return date.getTime() + ((hour * 60 + minute - offset) * 60 + second) * 1000 + fraction;
}
