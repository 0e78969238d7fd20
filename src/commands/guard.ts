/**
 * Rejects a dangerous command unless the command is forced. There are two rules.
 *
 * First, a name must keep enough healthy servers. A command that removes no healthy server always passes this rule. Clients with
 * `allowed_regions` need the same minimum among the servers that they may receive. Two kinds of servers do not count as healthy:
 *
 * - A server whose health checks fail does not count, even with an `up` override. A change must not rely on such a server. But its checks may
 *   be wrong, so the override is not cleared while the name would then have no address.
 * - A server whose region is being drained does not count. So this rule judges the state at the end of a gradual move.
 *
 * A server that is not checked yet is neither healthy nor failed. It does not replace a healthy server, and the last one is not removed
 * either.
 *
 * Second, a command must not move too many clients at once. For a gradual move, this rule judges the largest step. The steps of a drain are
 * equal, and the first step applies at once.
 *
 * This file assumes that a new check passes. The real result counts after the trial (`trial/trial.ts`).
 *
 * The recent queries and the results of the trial are not in the log, so they are arguments, like time and random numbers. A replay does
 * not need these arguments: a rejected command leaves no event, and the events of an accepted command do not depend on them.
 */

import type { Steps } from '../base/steps.ts';
import { affects, type NewEvent } from '../events/event.ts';
import { backendKey } from '../projections/agents/claims.ts';
import { candidatesWithin, isFailing } from '../projections/answers/answers.ts';
import { type Candidate, isLeaving, mayWork } from '../projections/answers/candidate-tiers.ts';
import { hasPlainlyHealthy } from '../projections/answers/plainly-healthy.ts';
import { type ClientView, clientViewsOf, everyone } from '../projections/clients/client-views.ts';
import { createShift, type QueryMix, type Shift } from '../projections/clients/query-mix.ts';
import type { ActiveConfiguration } from '../projections/configuration/configuration.ts';
import { addressRecordSets } from '../projections/configuration/record-sets.ts';
import { type AnswerChange, answerChange, stateAfterInSteps } from '../projections/preview.ts';
import { type State, stateWith } from '../projections/state.ts';
import { completed } from '../projections/traffic-moves/traffic-moves.ts';
import type { Rejection } from './command.ts';
import { firstWithNames } from './first-with-names.ts';
import type { ProviderChange } from './names/provider-change.ts';
import { mayHaveNewChecks, type NewCheck, newCheckFinder } from './trial/new-checks.ts';
import type { IsHealthy, PlannedName, PlannedView, TrialPlan } from './trial/trial.ts';
import { healthyWith } from './trial/trial-guard.ts';

/** Shares of fewer queries say little. */
const queriesMin = 100;

/**
 * Whether the events assign clients to regions. They remove no server, their preview would compute the answer of every name with client
 * regions, and their shift is unknown, because queries are not counted by client.
 */
export function areAboutClients(events: readonly NewEvent[]): boolean {
  return events.every((event) => affects(event, 'clients'));
}

/**
 * One service per step. `recentQueries` is called only if it is needed; undefined: the node counts none. `onChange` receives the change of
 * every service or of none: none if there is nothing to guard, or if the events begin a gradual move. `onPlan` receives the new checks
 * of events that are accepted if these pass; without it, none is tried. `served`: for a zone at its provider. The names in
 * `mustPass` count as if they had a healthy server now.
 */
export function* guard(
  events: readonly NewEvent[],
  state: State,
  recentQueries?: () => QueryMix,
  onChange?: (change: AnswerChange) => void,
  onPlan?: (plan: TrialPlan) => void,
  served?: ProviderChange,
  mustPass?: ReadonlySet<string>,
): Steps<Rejection | undefined> {
  const { min_healthy_servers: minimum = 0, max_shift: shiftMax = 1 } = state.configuration?.configuration.guards ?? {};
  const recent = shiftMax < 1 ? recentQueries?.() : undefined;
  const shift = recent && shiftIn(state, recent);
  const isTried = state.configuration !== undefined && onPlan !== undefined && mayHaveNewChecks(events);
  if ((minimum === 0 && shift === undefined && !isTried) || areAboutClients(events)) return undefined;
  const { services, after } = yield* stateAfterInSteps(state, events);
  // A replaced server leaves at the first result of its successor, also if that is a failure.
  const lasting = stateWith(after, { replacedServers: new Map() });
  const newChecksOf = isTried ? newCheckFinder(state, after) : undefined;
  const names: PlannedName[] = [];
  const shortages = new Map<string, Rejection>();
  const clearsOverride = events.some(({ type }) => type === 'override.cleared');
  const report = events.every((event) => completed(event) === event) ? onChange : undefined;
  for (const service of services) {
    yield;
    const change = shift?.concerns(service) || report !== undefined ? answerChange(state, after, service) : undefined;
    if (change !== undefined) {
      shift?.add(change);
      report?.(change);
    }
    if (!after.configuration?.domains.has(service)) continue;
    if (!isTried && restrictedViews(state, service).length === 0 && hasPlainlyHealthy(lasting, service, minimum)) continue;
    const known = after.replacedServers.has(service) ? undefined : change?.after?.candidates;
    const candidates = known ?? candidatesWithin(lasting, service, undefined);
    if (clearsOverride && minimum > 0 && losesOverriddenAnswer(state, service, candidates))
      return {
        rejected: 'would-empty-service',
        error: `${service} would have no address: its health checks fail, and only the override keeps it in DNS`,
        remedy: 'repair the server or its health check first, or use force with a reason',
      };
    const checks = newChecksOf?.(candidates) ?? [];
    const views = healthyViews(state, service, candidates);
    const atBest = checks.length === 0 ? hasHealthyTier : healthyWith(checks, () => 'passes');
    const planned: PlannedView[] = [];
    const present = checks.length > 0 && served?.after.domains.has(service) ? served.before : state.configuration;
    const replacesOther = hasOtherAddress(present, service);
    for (const { whom, count, countBefore: healthyBefore, possibleBefore } of views) {
      const countBefore = () => (replacesOther ? 1 : Math.max(healthyBefore(), Number(mustPass?.has(service) === true)));
      const left = count(atBest);
      const possible = count((server) => atBest(server) || mayWork(server));
      // A trial protects the last server also without a minimum.
      const relied = () => Math.max(countBefore(), Number(losesFallback(state, service, candidates)));
      planned.push({ whom, count, countBefore: relied, needed: Math.min(Math.max(minimum, 1), left) });
      const keepsHealthy = left >= minimum || left >= countBefore();
      if (keepsHealthy && (possible >= minimum || possible >= Math.max(countBefore(), possibleBefore()))) continue;
      const failing = candidates.filter(isFailing).map(({ address }) => address);
      const ignored = failing.length === 0 ? '' : `; not counted, because health checks fail: ${failing.join(', ')}`;
      shortages.getOrInsert(service, {
        rejected: 'would-empty-service',
        error: `${service} would have ${left} healthy ${left === 1 ? 'server' : 'servers'}${whom}, the minimum is ${minimum}${ignored}`,
        remedy: 'add a healthy server first, or use force with a reason',
      });
    }
    if (checks.length === 0) continue;
    names.push({
      service,
      checks,
      views: planned,
      isEndangered: (replacesOther || state.registry.has(service)) && dependsOn(checks, planned),
    });
  }
  if (shortages.size > 0) return firstWithNames(shortages);
  const rejection = shift && (tooLarge(shift.total(), shiftMax) ?? tooLarge(largestLaterStep(events, state, recent), shiftMax));
  if (rejection === undefined && names.length > 0) onPlan?.({ configuration: after.configuration as ActiveConfiguration, names });
  return rejection;
}

/** The new checks of a forced change. They reject nothing. */
export function* unguardedPlan(events: readonly NewEvent[], state: State): Steps<TrialPlan | undefined> {
  if (state.configuration === undefined || !mayHaveNewChecks(events)) return undefined;
  const { services, after } = yield* stateAfterInSteps(state, events);
  const lasting = stateWith(after, { replacedServers: new Map() });
  const newChecksOf = newCheckFinder(state, after);
  const names: PlannedName[] = [];
  for (const service of services) {
    yield;
    const checks = newChecksOf(candidatesWithin(lasting, service, undefined));
    if (checks.length > 0) names.push({ service, checks, views: [], isEndangered: state.registry.has(service) });
  }
  return names.length === 0 ? undefined : { configuration: after.configuration as ActiveConfiguration, names };
}

/** Whether a name that is no domain yet has addresses from static records, or as an alias. They count as one healthy server. */
function hasOtherAddress(active: ActiveConfiguration | undefined, name: string): boolean {
  if (active === undefined || active.domains.has(name)) return false;
  const { zones } = active.configuration.dns;
  return active.aliases.has(name) || addressRecordSets(zones, name).length > 0;
}

/** Whether all servers are replaced that are answered although their checks fail. The checks may be wrong, so a successor must pass. */
function losesFallback(state: State, service: string, after: readonly Candidate[]): boolean {
  const answered = candidatesWithin(state, service, undefined).filter(({ answers, tier }) => answers && tier !== 'unknown');
  const remaining = new Set(after.flatMap(({ servers }) => servers.map(({ server }) => backendKey(server))));
  return answered.length > 0 && !answered.some(({ servers }) => servers.some(({ server }) => remaining.has(backendKey(server))));
}

function losesOverriddenAnswer(state: State, service: string, after: readonly Candidate[]): boolean {
  if (after.some(({ answers }) => answers)) return false;
  return candidatesWithin(state, service, undefined).some((candidate) => candidate.answers && isFailing(candidate));
}

interface CountedView extends Omit<PlannedView, 'needed'> {
  /** Counts the unchecked servers too. */
  readonly possibleBefore: () => number;
}

function healthyViews(state: State, service: string, candidates: readonly Candidate[]): readonly CountedView[] {
  return [everyone, ...restrictedViews(state, service)].map(({ clients, allowed }) => ({
    whom: allowed === undefined ? '' : ` for clients of ${clients.join(', ') || 'the default region'}`,
    count: (isHealthy) => healthyServers(candidates, allowed, isHealthy),
    countBefore: () => healthyServers(candidatesWithin(state, service, undefined), allowed, hasHealthyTier),
    possibleBefore: () =>
      healthyServers(candidatesWithin(state, service, undefined), allowed, (server) => hasHealthyTier(server) || mayWork(server)),
  }));
}

function dependsOn(checks: readonly NewCheck[], views: readonly PlannedView[]): boolean {
  const atWorst = healthyWith(checks, () => 'fails');
  return views.some(({ needed, count }) => count(atWorst) < needed);
}

/** After its first step, a shift of a name moves the difference between two percentages. */
function largestLaterStep(events: readonly NewEvent[], { configuration }: State, { names, queries, seconds }: QueryMix): Shift {
  let moved = 0;
  for (const { service, steps } of events.flatMap(({ type, data }) => (type === 'shift.started' ? [data] : []))) {
    const answered = [service, ...(configuration?.domains.get(service)?.aliases ?? [])].flatMap((name) => names.get(name) ?? []);
    const percent = Math.max(0, ...steps.slice(1).map((step, index) => step - (steps[index] as number)));
    moved += (answered.reduce((sum, each) => sum + each.queries, 0) * percent) / 100 / queries;
  }
  return { moved, movedAtLeast: moved, queries, seconds };
}

/** Adds up the recent queries that changed answers would move. */
export function shiftIn({ configuration }: State, recent: QueryMix): ReturnType<typeof createShift> {
  return createShift(recent, (service) => configuration?.domains.get(service)?.aliases ?? []);
}

function tooLarge({ moved, queries, seconds }: Shift, shiftMax: number): Rejection | undefined {
  if (queries < queriesMin || moved <= shiftMax) return undefined;
  const percent = (share: number) => `${Math.round(1_000 * share) / 10} %`;
  return {
    rejected: 'shift-too-large',
    error: `the change would move ${percent(moved)} of the ${queries} DNS queries of the last ${seconds} s, the maximum is ${percent(shiftMax)}`,
    remedy: 'change fewer servers at a time, move clients in smaller steps, or use force with a reason',
  };
}

/** The views of a service in which some servers are excluded. */
function restrictedViews({ configuration }: State, service: string): readonly ClientView[] {
  const domain = configuration?.domains.get(service);
  return configuration && domain ? clientViewsOf(configuration, domain).filter(({ allowed }) => allowed !== undefined) : [];
}

/** A kept server whose checks fail does not count, so the rule is the same with and without `outlier_detection`. */
const hasHealthyTier: IsHealthy = ({ tier, rule }) => tier === 'healthy' && rule !== 'kept';

function healthyServers(candidates: readonly Candidate[], allowed: ClientView['allowed'], isHealthy: IsHealthy): number {
  const isAllowed = ({ servers }: Candidate) => allowed === undefined || servers.every(({ server }) => allowed.includes(server.region));
  const stays = (candidate: Candidate) => !isFailing(candidate) && !isLeaving(candidate);
  return candidates.filter((candidate) => candidate.servers.every(isHealthy) && stays(candidate) && isAllowed(candidate)).length;
}
