/** The primary of a failover service on this node, and what has become of the last choice. */

import { isUsable } from '../decision/contest.ts';
import { failBack } from '../decision/election.ts';
import type { Entry } from '../intent/intent.ts';
import { latestPrimaryEntry, valueOfPrimary } from '../intent/primary-entries.ts';
import type { State } from '../state.ts';
import { candidatesWithin } from './answers.ts';
import { contestOf } from './contest.ts';
import { arePrimariesApart, delaysFailback, leadingAddress, primariesOfService, primaryPlace } from './primaries.ts';

export interface PrimaryStatus {
  readonly address: string;
  readonly region: string;
  /** Set if the last entry is the choice of a person, and names this primary. */
  readonly chosen?: { readonly change: Entry['change']; readonly reason: string };
  /** A chosen server that is neither the primary nor healthy here yet. */
  readonly awaited?: string;
  /** With `failback: delay`: when an earlier server takes over, if it stays healthy. */
  readonly failbackAt?: number;
}

/** For clients without `allowed_regions`. Undefined: the service remembers no primary, or has none yet. */
export function primaryStatusOf(state: State, service: string): PrimaryStatus | undefined {
  const domain = state.configuration?.domains.get(service);
  const [own] = primariesOfService(state, service);
  if (domain === undefined || own === undefined || !delaysFailback(domain)) return undefined;
  const contest = contestOf(state, { domain, candidates: candidatesWithin(state, service, undefined), allowed: undefined });
  const primary = contest.contenders.find(({ address }) => address === leadingAddress(own));
  if (primary === undefined) return undefined;
  const entry = latestPrimaryEntry(state.intent, service);
  const value = entry?.section === 'primary' ? valueOfPrimary(entry) : undefined;
  const isChosen = entry !== undefined && value?.primaries[0] !== undefined && !arePrimariesApart(state, service, value.primaries[0], own);
  const awaited = leadingAddress(state.failoverStates.get(service)?.choice?.primaries.find(({ allowed }) => allowed === undefined));
  const place = primaryPlace(state, service, primary.address);
  const rivals = contest.contenders.filter(
    (each) => each === primary || (each.family === primary.family && isUsable(each) && !each.regions.includes(place ?? '')),
  );
  const { dueAt } = failBack(primary, rivals, contest);
  return {
    address: primary.address,
    region: primary.regions[0] as string,
    ...(isChosen && { chosen: { change: entry.change, reason: value.reason } }),
    ...(awaited !== null && awaited !== primary.address && { awaited }),
    ...(dueAt !== null && { failbackAt: dueAt }),
  };
}
