/**
 * Rejects a configuration that withdraws a zone or its signatures while the parent relies on them, or cannot be asked. A start asks again
 * by itself, so it also waits for the caches of resolvers once the parent has changed, also across further starts. A person who
 * reloads has been told to wait.
 */
import type { Rejection } from '../../commands/command.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Host } from '../../platform/host/host.ts';
import { dnskeyTtlSecondsOf } from '../../projections/answers/record-ttls.ts';
import type { State } from '../../projections/state.ts';
import type { ObservedDelegation } from './observe.ts';
import type { SeenRecordsFile } from './seen-records-file.ts';
import { type Consequence, consequenceOf, consequencesOf, type Withdrawal, withdrawalsOf } from './withdrawals.ts';

type Withdrawn = Pick<Withdrawal, 'zone' | 'kind'>;

interface GuardOptions {
  readonly state: State;
  readonly clock: Clock;
  readonly stop: AbortSignal;
  readonly seen: SeenRecordsFile;
}

export function createWithdrawalGuard(host: Host, { state, clock, stop, seen }: GuardOptions) {
  function withCaches(withdrawn: Withdrawn, observed: ObservedDelegation | undefined): Consequence | undefined {
    const key = `${withdrawn.kind} ${withdrawn.zone.name}`;
    const consequence = consequenceOf(withdrawn, observed);
    const known = seen.records.get(key);
    if (consequence !== undefined) {
      const shownMs = 1_000 * ttlSecondsOf(withdrawn, observed, state);
      // A parent that is silent, as just after a boot, does not begin the wait again.
      if (shownMs > 0) seen.set(key, { ttlMs: Math.max(known?.ttlMs ?? 0, shownMs) });
      return consequence;
    }
    if (known === undefined) return undefined;
    const { ttlMs, goneAt = clock.now() } = known;
    seen.set(key, { ttlMs, goneAt });
    const endsAt = goneAt + ttlMs;
    if (clock.now() >= endsAt) return undefined;
    const records = withdrawn.kind === 'zone' ? 'delegation' : 'DS record';
    const message = `resolvers may have the ${records} of ${withdrawn.zone.name} until ${new Date(endsAt).toISOString()}`;
    return { message, remedy: 'wait, and the change applies by itself' };
  }

  return async (next: Configuration, occasion: 'reload' | 'start' | 'offline'): Promise<Omit<Rejection, 'rejected'> | undefined> => {
    const withdrawals = withdrawalsOf(host.network, state, next);
    const asked = withdrawals.listed.filter(({ isAsked }) => isAsked);
    const names: string[] = [];
    const judge = (withdrawn: Withdrawn, observed?: ObservedDelegation): Consequence | undefined => {
      const consequence = (occasion === 'start' ? withCaches : consequenceOf)(withdrawn, observed);
      if (consequence !== undefined) names.push(withdrawn.kind === 'zone' ? withdrawn.zone.name : 'overwatch.dnssec.enabled');
      return consequence;
    };
    const listed = asked.map((each) => ({ ...each, isAsked: occasion !== 'offline' }));
    const [first, ...others] = await consequencesOf(host, { ...withdrawals, listed }, stop, judge);
    await seen.written();
    if (first === undefined) return undefined;
    const more = others.length === 0 ? '' : ` (and ${others.length} more)`;
    return { error: `${first.message}${more}`, remedy: `${first.remedy}; or use force with a reason`, names };
  };
}

/** Resolvers also keep the NS records or the keys of the zone itself. The result is 0 if the parent has shown no such record. */
function ttlSecondsOf({ kind }: Withdrawn, observed: ObservedDelegation | undefined, { configuration: active }: State): number {
  const ttls = (observed?.parent.views ?? []).flatMap(({ nameservers, ttlSeconds, ds }) => {
    if (kind === 'zone') return nameservers.length > 0 ? ttlSeconds : [];
    return 'records' in ds && ds.records.length > 0 ? ds.ttlSeconds : [];
  });
  if (ttls.length === 0 || active === undefined) return 0;
  return Math.max(...ttls) + (kind === 'zone' ? (active.configuration.dns.apex_ttl ?? 0) : dnskeyTtlSecondsOf(active.configuration));
}
