/**
 * Estimates which share of the visitors of a name gets each address, and which share of the requests fails there. Regions count equally,
 * and visitors try one address of an answer. Only IPv4 counts if the name has it, because browsers fall back to it.
 */

import { doubtTtlSeconds } from '../../dns/protocol/limits.ts';
import { familyOf } from '../../projections/answers/address-family.ts';
import { answerOf } from '../../projections/answers/answers.ts';
import { answerSetsOf, variantsOf } from '../../projections/answers/client-answers.ts';
import { ttlSecondsOf } from '../../projections/configuration/configuration.ts';
import { isAtProvider, providerZoneFor, servedTtlSecondsOf } from '../../projections/configuration/provider-zone.ts';
import { losingServers, lostShareAt, reportMs } from '../../projections/outliers/passed-requests.ts';
import { servedAnswersOf } from '../../projections/provider/observed-records.ts';
import type { AnswerVariant } from '../../projections/routing/answer-variants.ts';
import { serversOf } from '../../projections/servers/registry.ts';
import { isReportedDead } from '../../projections/situation/outside-evidence.ts';
import { harmAt, illnessEndsAt } from '../../projections/situation/server-harm.ts';
import type { State } from '../../projections/state.ts';
import { noAddress, type Shares, unknownAddress } from './losses.ts';

/** Undefined: the name does not exist, or no record of it has been seen at its provider. */
export function servedSharesOf(state: State, service: string): Shares | undefined {
  const answerSets = answerSetsFor(state, service);
  if (answerSets === undefined) return undefined;
  const shares = new Map<string, number>();
  const add = (address: string, share: number) => shares.set(address, (shares.get(address) ?? 0) + share / answerSets.length);
  for (const variants of answerSets) {
    if (variants.length === 0) add(noAddress, 1);
    const total = variants.reduce((sum, { weight }) => sum + weight, 0);
    for (const { addresses, weight } of variants) for (const address of addresses) add(address, weight / total / addresses.length);
  }
  return [...shares];
}

function answerSetsFor(state: State, service: string): readonly (readonly AnswerVariant[])[] | undefined {
  if (state.configuration && isAtProvider(state.configuration.configuration, service)) {
    // A name that is not written yet has no visitors.
    const written = servedAnswersOf(state, service)?.filter((all) => all.length > 0) ?? [];
    const checked = new Set(Array.from(serversOf(state.registry, service), ({ address }) => address));
    const sets = written.map((all) => {
      const ipv4 = all.filter((address) => familyOf(address) === 'A');
      return [{ addresses: (ipv4.length > 0 ? ipv4 : all).map((address) => (checked.has(address) ? address : unknownAddress)), weight: 1 }];
    });
    return sets.length === 0 ? undefined : sets;
  }
  const { A, AAAA } = answerOf(state, service)?.families ?? {};
  const family = A !== undefined && variantsOf(A).length > 0 ? A : (AAAA ?? A);
  return family && answerSetsOf(family).map(({ answerSet }) => answerSet.variants);
}

/**
 * How long caches keep an answer on average after it has changed: half its TTL. A proxy changes its server at once. `doubtedMs`: for how
 * long the answer has had the short TTL of a doubt. Resolvers that have asked in this time keep that one, and the others have used up as
 * much of the full TTL.
 */
export function cachedMsOf({ configuration: active }: State, service: string, doubtedMs = 0): number {
  const domain = active?.domains.get(service);
  if (active === undefined || domain === undefined || domain.behind !== undefined) return 0;
  const { configuration } = active;
  if (!isAtProvider(configuration, service)) {
    const ttlSeconds = ttlSecondsOf(configuration, domain);
    if (ttlSeconds <= doubtTtlSeconds) return 500 * ttlSeconds;
    const asked = Math.min(1, doubtedMs / (1_000 * ttlSeconds));
    return Math.round(500 * (asked * doubtTtlSeconds + (1 - asked) ** 2 * ttlSeconds));
  }
  const settings = providerZoneFor(configuration, service)?.settings;
  return settings !== undefined && 'proxied' in settings && settings.proxied ? 0 : 500 * servedTtlSecondsOf(configuration, domain);
}

/** The errors in the access logs count until this time, unless a further report comes. */
const errorsExpireAt = ({ comparisons }: State, service: string): number => (comparisons.get(service)?.errors?.at ?? 0) + reportMs;

/** The future times at which failures end without an event, in their order. */
export function expiriesOf(state: State, service: string, now: number): readonly number[] {
  const ofIllnesses = Array.from(serversOf(state.registry, service), (server) => illnessEndsAt(state, server));
  return [errorsExpireAt(state, service), ofIllnesses.reduce((a, b) => Math.max(a, b), 0)].filter((at) => at > now).sort((a, b) => a - b);
}

/** A share is null if requests may fail there. */
export type Failures = readonly (readonly [address: string, share: number | null])[];

/** `at` may be in the future. `unlogged` has the addresses whose access log has stopped. */
export function failuresAt(state: State, service: string, at: number, unlogged: readonly string[] = []): Failures {
  const errors = state.comparisons.get(service)?.errors;
  const shares = new Map<string, number | null>(unlogged.map((address) => [address, null]));
  if (errors !== undefined && at < errorsExpireAt(state, service)) {
    const present = new Set(errors.failing.flatMap(({ address, seenAt }) => (seenAt === errors.at ? address : [])));
    for (const { address, counts, unserved = counts, doubt, finding } of errors.servers) {
      if (!present.has(address) || finding === 'crawler' || finding === 'filtered') continue;
      const share = doubt === 'proxy' ? unserved.errors / unserved.requests : unserved.failedPercent / 100;
      if (share > 0) shares.set(address, doubt === 'shared-log' ? null : share);
    }
    for (const { address, counts, doubt } of losingServers(state, service))
      if (!shares.has(address) && counts.errors > 0) shares.set(address, doubt === 'shared-log' ? null : counts.errors / counts.requests);
  }
  const lostShares = new Map<string, number>();
  for (const server of serversOf(state.registry, service)) {
    if (at < errorsExpireAt(state, service)) lostShares.set(server.address, lostShareAt(state, server));
    const harm = harmAt(state, server, at);
    if (harm === undefined) continue;
    // A freeze announces that checks may fail.
    const isCertain = harm === 'certain' && (!state.frozenServices.has(service) || isReportedDead(state, server));
    shares.set(server.address, isCertain ? 1 : (shares.get(server.address) ?? null));
  }
  return [...shares].flatMap(([address, share]): Failures => {
    const lost = lostShares.get(address) ?? 1;
    return lost === 0 ? [] : [[address, share && share * lost]];
  });
}
