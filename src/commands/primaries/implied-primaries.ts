/**
 * The primaries that a drain implies. A peer that is away during a drain and its end receives only a tombstone, which would move nothing.
 * So a change that takes a server of a failover service out of the answers, or returns one, also names the primaries after it:
 *
 *     the change                     the primary that peers would have without it   entry
 *     moves a primary                any                                            yes
 *     moves none                     is taken out, and another server is primary    yes
 *     ends a gradual drain early     is in that region                              yes: a peer that is away completes the drain by itself
 *     moves none                     any other                                      no
 *
 * The second row covers a gradual drain, which moves the primary with its last step, and drains that overwatches accepted without knowing
 * of each other. The last row keeps the drain of a standby from moving the primary of any peer.
 */

import { isSame } from '../../base/plain-data.ts';
import type { Steps } from '../../base/steps.ts';
import { affects, type NewEvent } from '../../events/event.ts';
import type { IntentEntry } from '../../events/intent/intent.ts';
import type { ViewPrimaries } from '../../events/traffic-moves/primaries.ts';
import { families } from '../../projections/answers/address-family.ts';
import { candidatesWithin } from '../../projections/answers/answers.ts';
import { isLeaving } from '../../projections/answers/candidate-tiers.ts';
import { arePrimariesApart, delaysFailback, leadingAddress, primariesOfService } from '../../projections/answers/primaries.ts';
import { viewKey } from '../../projections/clients/client-views.ts';
import { isTakenOut } from '../../projections/decision/contest.ts';
import { toJson } from '../../projections/intent/intent-subjects.ts';
import {
  chosenPrimaryEntry,
  impliedSubject,
  latestPrimaryEntry,
  type PrimaryValue,
  valueOfPrimary,
} from '../../projections/intent/primary-entries.ts';
import { affectedServices, stateAfter } from '../../projections/preview.ts';
import type { State } from '../../projections/state.ts';

/** `events`: those of an operator's command. One service per step. */
export function* impliedPrimaries(events: readonly NewEvent[], state: State): Steps<readonly IntentEntry[]> {
  const services = servicesWithPrimary(events, state);
  if (services.length === 0) return [];
  // A replaced primary keeps its role until its successor is checked. Peers would take the successor for a choice, even a mistyped one.
  const { after } = stateAfter(state, events, { keepsReplaced: true });
  const entries: IntentEntry[] = [];
  for (const service of services) {
    yield;
    const value = impliedValue(service, state, after);
    if (value !== undefined) entries.push({ ...impliedSubject(service), value: toJson(value) });
  }
  return entries;
}

/** A change of the configuration drains nothing, and its preview is expensive. */
function servicesWithPrimary(events: readonly NewEvent[], state: State): readonly string[] {
  if (state.failoverStates.size === 0 || events.some((event) => affects(event, 'configuration') || affects(event, 'clients'))) return [];
  return affectedServices(state, events).filter((service) => {
    const domain = state.configuration?.domains.get(service);
    return domain !== undefined && delaysFailback(domain);
  });
}

/** Implements the table above. */
function impliedValue(service: string, before: State, after: State): PrimaryValue | undefined {
  const [was, is] = [drainsOf(before, service), drainsOf(after, service)];
  if (isSame(was, is)) return undefined;
  const [earlier, primaries] = [primariesOfService(before, service), primariesOfService(after, service)];
  const isMoved = (view: ViewPrimaries, index: number): boolean => arePrimariesApart(before, service, earlier[index] ?? view, view);
  const isSpared = ({ A, AAAA }: ViewPrimaries): boolean =>
    [A, AAAA].some((address) => address !== null && was.leaving.includes(address) && !is.leaving.includes(address));
  if (!primaries.some((view, index) => isMoved(view, index) || isSpared(view) || isOvertaken(before, service, view))) return undefined;
  const from = leadingAddress(earlier[0]);
  const isReplaced = is.out.length > was.out.length && isMoved(primaries[0] as ViewPrimaries, 0);
  const staysAway = isReplaced && from !== null && before.configuration?.domains.get(service)?.failback === 'manual';
  const seen = chosenPrimaryEntry(before.intent, service)?.change;
  return {
    primaries,
    reason: 'as after a drain on a peer',
    ...(staysAway && { from }),
    ...(seen && { after: { id: seen.id, version: seen.version } }),
  };
}

/** The addresses that are taken out, and those in a gradual drain. */
function drainsOf(state: State, service: string): Readonly<Record<'out' | 'leaving', readonly string[]>> {
  const candidates = candidatesWithin(state, service, undefined);
  const [out, leaving] = [candidates.filter(isTakenOut), candidates.filter(isLeaving)];
  return { out: out.map(({ address }) => address), leaving: leaving.map(({ address }) => address) };
}

/** The second row of the table. `view`: the primaries after the change. */
function isOvertaken(before: State, service: string, view: ViewPrimaries): boolean {
  const expected = expectedPrimaries(before, service, view);
  if (!arePrimariesApart(before, service, expected, view)) return false;
  return candidatesWithin(before, service, view.allowed).some(
    (each) => each.address === expected[each.family] && (isTakenOut(each) || each.leftAtShare !== undefined),
  );
}

/** Those of a peer that has seen neither a failure nor a drain since the last entry. */
function expectedPrimaries(state: State, service: string, { allowed }: ViewPrimaries): ViewPrimaries {
  const named = valueOfPrimary(latestPrimaryEntry(state.intent, service))?.primaries;
  const ofView = named?.find((view) => viewKey(view.allowed) === viewKey(allowed));
  if (ofView !== undefined) return ofView;
  const candidates = candidatesWithin(state, service, allowed);
  const [A = null, AAAA = null] = families.map((wanted) => candidates.find(({ family }) => family === wanted)?.address);
  return { A, AAAA };
}
