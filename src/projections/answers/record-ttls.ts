/**
 * How long resolvers may cache the records of a node. Records of earlier configurations stay in caches for their own
 * TTL, so each change of configuration stores the time until which they may be cached. Otherwise a key rotation after
 * a reload with lower TTLs would proceed too early.
 */

import { itemsOnlyIn } from '../../base/lists.ts';
import { memoize } from '../../base/memoize.ts';
import { durationMs } from '../../base/values/duration.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Domain } from '../../events/settings/domains.ts';
import { type ActiveConfiguration, isInZone, namesOf, ttlSecondsOf } from '../configuration/configuration.ts';

/**
 * TTL of negative answers, unless the zone's SOA has a shorter one (RFC 9077). It is short because a missing name may
 * be added at any time.
 */
export const denialTtlSeconds = 30;

/** Until when resolvers may cache records of earlier configurations; 0: there were none. */
export interface CachedUntil {
  /** DNSKEY, and DS of zones inside zones. */
  readonly dnskey: number;
  /** All records. */
  readonly records: number;
  /** Answers of services that were removed, or whose TTL was lowered. Omitted: there are none. */
  readonly answers?: { readonly service: string; readonly until: number }[] | undefined;
}

export const noCachedRecords: CachedUntil = { dnskey: 0, records: 0 };

/** TTL of DNSKEY, CDS and CDNSKEY, and of the DS of a zone inside another one. */
export function dnskeyTtlSecondsOf({ overwatch: { dnssec } }: Pick<Configuration, 'overwatch'>): number {
  // Configurations from before this setting existed do not contain it.
  return Math.floor(durationMs((dnssec.dnskey_ttl as string | undefined) ?? '1h') / 1_000);
}

/** The longest TTL of all records of this zone, or of all zones. */
export function longestTtlSecondsOf(configuration: Configuration, zone?: string): number {
  let longest = ttlOfAll(configuration);
  for (const { name, records } of configuration.dns.zones) {
    if (zone === undefined || name === zone) for (const { ttl = 0 } of records) longest = Math.max(longest, ttl);
  }
  for (const domain of configuration.domains) {
    const { ttl = 0 } = domain;
    if (ttl > longest && namesOf(domain).some((name) => zone === undefined || isInZone(name, zone))) longest = ttl;
  }
  return longest;
}

/** The TTL of records that every zone has. Negative answers are cached no longer than their SOA. */
function ttlOfAll(configuration: Configuration): number {
  // Configurations from before `apex_ttl` existed do not contain it.
  const { default_ttl: ofDefault, apex_ttl: ofApex = 3_600 } = configuration.dns as Partial<Configuration['dns']>;
  return Math.max(dnskeyTtlSecondsOf(configuration), ofDefault ?? 0, ofApex);
}

/** A change at run time leaves the other domains and their TTLs alone. */
function domainsToCompare(previous: ActiveConfiguration, next: ActiveConfiguration): readonly Domain[] {
  const { domains } = previous.configuration;
  return previous.file === next.file ? itemsOnlyIn(domains, next.configuration.domains) : domains;
}

/** Whether any record of `previous` no longer exists or has a lower TTL. */
function lowersAny(previous: ActiveConfiguration, next: ActiveConfiguration): boolean {
  for (const domain of domainsToCompare(previous, next)) {
    if (domain.behind !== undefined) continue;
    const now = next.domains.get(domain.name);
    const lost = domain.aliases?.some((alias) => next.aliases.get(alias) !== domain.name);
    if (
      now === undefined ||
      now.behind !== undefined ||
      lost ||
      ttlSecondsOf(next.configuration, now) < ttlSecondsOf(previous.configuration, domain)
    )
      return true;
  }
  const now = ttlsByZone(next.configuration);
  for (const [zone, ttl] of ttlsByZone(previous.configuration)) if ((now.get(zone) ?? -1) < ttl) return true;
  return ttlOfAll(next.configuration) < ttlOfAll(previous.configuration);
}

/** The longest TTL of each zone. */
function ttlsByZone({ dns }: Configuration): ReadonlyMap<string, number> {
  const ttls = new Map<string, number>();
  for (const { name, records } of dns.zones) {
    let longest = 0;
    for (const { ttl = dns.default_ttl } of records) longest = Math.max(longest, ttl);
    ttls.set(name, longest);
  }
  return ttls;
}

/** Old records are served until the new answer table is built, which takes time with many names. */
const buildMs = 60_000;

/** Applies the change of the configuration. If no TTL is lowered, the current wait is sufficient. */
export function cachedUntilAfter(before: CachedUntil, previous: ActiveConfiguration | undefined, next: ActiveConfiguration): CachedUntil {
  if (previous === undefined) return before;
  const from = next.at + buildMs;
  const [dnskeyBefore, dnskeyNow] = [dnskeyTtlSecondsOf(previous.configuration), dnskeyTtlSecondsOf(next.configuration)];
  const answers = cachedAnswersAfter(before, previous, next);
  return {
    dnskey: dnskeyNow < dnskeyBefore ? Math.max(before.dnskey, from + dnskeyBefore * 1_000) : before.dnskey,
    records: lowersAny(previous, next)
      ? Math.max(before.records, from + longestTtlSecondsOf(previous.configuration) * 1_000)
      : before.records,
    ...(answers.length > 0 && { answers }),
  };
}

function cachedAnswersAfter({ answers = [] }: CachedUntil, previous: ActiveConfiguration, next: ActiveConfiguration) {
  const cached = new Map(answers.filter(({ until }) => until > next.at).map(({ service, until }) => [service, until]));
  for (const domain of domainsToCompare(previous, next)) {
    const now = next.domains.get(domain.name);
    const ttlSeconds = ttlSecondsOf(previous.configuration, domain);
    if (now !== undefined && ttlSecondsOf(next.configuration, now) >= ttlSeconds) continue;
    cached.set(domain.name, Math.max(cached.get(domain.name) ?? 0, next.at + ttlSeconds * 1_000));
  }
  return Array.from(cached, ([service, until]) => ({ service, until }));
}

/** The parts of a state that the functions about TTLs need. */
interface TtlState {
  readonly at: number;
  readonly configuration: ActiveConfiguration | undefined;
  readonly keptUntil: CachedUntil;
}

/** For how many seconds from now a resolver may cache a DNSKEY RRset that was served until now. */
export function dnskeyKeptSeconds({ at, configuration: active, keptUntil }: TtlState): number {
  return Math.max(active === undefined ? 0 : dnskeyTtlSecondsOf(active.configuration), secondsUntil(keptUntil.dnskey, at));
}

/** The same for all records of the zone, and so for their signatures. */
export function recordsKeptSeconds({ at, configuration: active, keptUntil }: TtlState, zone: string): number {
  return Math.max(active === undefined ? 0 : longestTtlSecondsOf(active.configuration, zone), secondsUntil(keptUntil.records, at));
}

/** The same for the answers of a service, which now have this TTL. */
export function answerKeptSeconds({ at, keptUntil }: TtlState, service: string, ttlSeconds: number): number {
  return Math.max(ttlSeconds, secondsUntil(answersByService(keptUntil).get(service) ?? 0, at));
}

/** One file can remove thousands of services, and each of their servers is looked up. */
const answersByService = memoize(({ answers = [] }: CachedUntil) => new Map(answers.map(({ service, until }) => [service, until])));

const secondsUntil = (moment: number, at: number) => Math.max(0, Math.ceil((moment - at) / 1_000));
