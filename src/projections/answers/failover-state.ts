/**
 * The only writer of the failover state, which is what the answer of a service remembers of the past: its primary (`decision/primary.ts`)
 * and its fallback (`fallback.ts`).
 */

import type { DataOf, EventOf } from '../../events/event.ts';
import type { Domain } from '../../events/settings/domains.ts';
import type { ViewPrimaries } from '../../events/traffic-moves/primaries.ts';
import { clientViewsOf, viewKey } from '../clients/client-views.ts';
import type { ActiveConfiguration } from '../configuration/configuration.ts';
import { earliest, setDeadline } from '../deadlines.ts';
import type { PrimaryMemory } from '../decision/contest.ts';
import { memoryOf, noMemory } from '../decision/primary.ts';
import { pausedAt } from '../freezes/freezes.ts';
import { healthOf } from '../health/health.ts';
import { reportsAfter, unseenAddresses } from '../health/reports.ts';
import { withoutServer } from '../servers/inherited-state.ts';
import { type Server, serversOf, sizeOf } from '../servers/registry.ts';
import { nextStepAt, rampMsOf } from '../servers/slow-start.ts';
import type { FailoverMemory, FailoverState, MutableState, State, StoppedAddress } from '../state.ts';
import { hasOnePrimary } from '../traffic-moves/traffic-moves.ts';
import { candidatesWithin } from './answers.ts';
import type { Candidate, View } from './candidate-tiers.ts';
import { stepsOf, takeoverMsMin, takeoverMsOf } from './contest.ts';
import { endDeletedPrimaries, settleDeletedPrimary } from './deleted-primary.ts';
import { answeredAddresses, failoverMemoryOf, lastHealthyPart, returnsLastHealthy, stoppedAddresses } from './fallback.ts';
import { awaitsCheck, delaysFailback, leadingAddress, type RecordedPrimary } from './primaries.ts';
import { lastChoiceOf, noteTakeover, storeTakeovers } from './takeovers.ts';
import { withdrawnAfter } from './withdrawn-addresses.ts';

/**
 * Updates the failover state of a service to the current time of the state. Must be called after every change that may
 * affect its answer.
 */
export function updateFailoverState(state: MutableState, service: string): void {
  const domain = state.configuration?.domains.get(service);
  if (domain === undefined) {
    state.takeovers.delete(service);
    if (state.failoverStates.delete(service)) setDeadline(state.deadlines, 'answer-due', service, null);
    return;
  }
  const before = state.failoverStates.get(service);
  const all = candidatesWithin(state, service, undefined);
  const stopped = returnsLastHealthy(state, domain) ? stoppedAddresses(state, all, before?.stopped) : [];
  const own = updateView(state, { domain, candidates: all, allowed: undefined }, stopped);
  const restricted = clientViewsOf(state.configuration as ActiveConfiguration, domain).flatMap(({ allowed }) =>
    allowed === undefined
      ? []
      : [{ allowed, ...updateView(state, { domain, candidates: candidatesWithin(state, service, allowed), allowed }, stopped) }],
  );
  const updates = [own, ...restricted];
  const waiting = updates.flatMap((each) => each.waiting ?? []);
  const choice = before?.choice !== undefined && waiting.length > 0 ? { primaries: waiting, until: before.choice.until } : undefined;
  const dueAt = earliest([...updates.map((each) => each.dueAt), choice?.until ?? null]);
  const views = restricted.map(({ allowed, memory }) => ({ allowed, ...memory }));
  const needsReports = before?.reports !== undefined && unseenAddresses(state, service, { ...own.memory, views }).size > 0;
  const withdrawn = withdrawnAfter(state, { domain, candidates: all }, before, [own.memory, ...views]);
  state.failoverStates.set(service, {
    ...own.memory,
    dueAt,
    ...(views.length > 0 && { views }),
    ...(stopped.length > 0 && { stopped }),
    ...(withdrawn.length > 0 && { withdrawn }),
    ...(needsReports && { reports: before.reports }),
    ...(choice !== undefined && { choice }),
  });
  setDeadline(state.deadlines, 'answer-due', service, dueAt);
  if (updates.some(({ usesFallback }) => usesFallback)) updateAnswered(state, service);
}

interface Update<Memory> {
  readonly memory: Memory;
  readonly dueAt: number | null;
  /** The part of a choice that still waits. */
  readonly waiting: ViewPrimaries | undefined;
}

function updateView(
  state: MutableState,
  view: View,
  stopped: readonly StoppedAddress[],
): Update<FailoverMemory> & { usesFallback: boolean } {
  const { domain, candidates, allowed } = view;
  const before = failoverMemoryOf(state.failoverStates.get(domain.name), allowed);
  const { memory, dueAt, waiting } = updatePrimaries(state, view, before);
  settleDeletedPrimary(state, view, memory);
  return {
    memory: { ...lastHealthyPart(state, { candidates, stopped }, before), answered: answeredAddresses(candidates), ...memory },
    dueAt: earliest([dueAt, ...candidates.map((candidate) => rampDue(state, domain, candidate))]),
    waiting,
    usesFallback: candidates.some(({ answers, tier }) => answers && tier !== 'healthy'),
  };
}

function updatePrimaries(state: MutableState, view: View, before: PrimaryMemory | undefined): Update<PrimaryMemory> {
  if (!delaysFailback(view.domain)) return { memory: noMemory, dueAt: null, waiting: undefined };
  const pending = before && state.failoverStates.get(view.domain.name)?.choice;
  const isPending = pending !== undefined && pending.until > state.at;
  const chosen = isPending ? pending.primaries.find(({ allowed }) => viewKey(allowed) === viewKey(view.allowed)) : undefined;
  const { A, AAAA } = stepsOf(state, view, before, chosen);
  const rest = chosen && { ...chosen, A: A.endsChoice ? null : chosen.A, AAAA: AAAA.endsChoice ? null : chosen.AAAA };
  const memory = memoryOf({ A: A.primaries.A, AAAA: AAAA.primaries.AAAA });
  noteTakeover(state, view, { A: A.predecessors.A, AAAA: AAAA.predecessors.AAAA }, memory.primary);
  return {
    memory,
    dueAt: earliest([A.primaries.A.dueAt, AAAA.primaries.AAAA.dueAt]),
    waiting: leadingAddress(rest) === null ? undefined : rest,
  };
}

/** The fallback depends on the other lists of the failover state. Their update may change the answer, so `answered` is computed again. */
function updateAnswered(state: MutableState, service: string): void {
  const known = state.failoverStates.get(service) as FailoverState;
  const answeredIn = (allowed?: readonly string[]) => answeredAddresses(candidatesWithin(state, service, allowed));
  const views = known.views?.map((view) => ({ ...view, answered: answeredIn(view.allowed) }));
  state.failoverStates.set(service, { ...known, answered: answeredIn(), ...(views !== undefined && { views }) });
}

/** Updates the failover state as if the wait of each takeover had passed, so that a preview can show the final answer. */
export function updateWithoutWait(state: MutableState, service: string): void {
  updateFailoverState(state, service);
  const known = state.failoverStates.get(service);
  if (known === undefined || !awaitsCheck(state, service)) return;
  const takeoverSince = { A: Number.NEGATIVE_INFINITY, AAAA: Number.NEGATIVE_INFINITY };
  state.failoverStates.set(service, { ...known, takeoverSince, views: known.views?.map((view) => ({ ...view, takeoverSince })) });
  updateFailoverState(state, service);
}

/** Above so many servers, the last healthy addresses follow events about single servers after a delay. */
const deferredFrom = { servers: 16, delayMs: 100 } as const;

/**
 * An update reads all servers of the service, so one for each of thousands of events would block the node. Returns whether the update was
 * left to a deadline instead.
 */
export function deferFailoverState(state: MutableState, service: string): boolean {
  const { configuration: active, failoverStates, registry } = state;
  const [known, domain] = [failoverStates.get(service), active?.domains.get(service)];
  if (known === undefined || domain === undefined) return false;
  if (sizeOf(registry.get(service)) <= deferredFrom.servers || delaysFailback(domain) || rampMsOf(domain) > 0) return false;
  const dueAt = known.dueAt ?? state.at + deferredFrom.delayMs;
  failoverStates.set(service, { ...known, dueAt });
  setDeadline(state.deadlines, 'answer-due', service, dueAt);
  return true;
}

function rampDue(state: State, domain: Domain, { tier, since }: Candidate): number | null {
  return tier === 'healthy' && pausedAt(state.frozenServices.get(domain.name), since) === undefined
    ? nextStepAt(rampMsOf(domain), since, state.at)
    : null;
}

/** The next update applies the choice: `decision/choice.ts`. */
export function evolveChosenPrimary(state: MutableState, { data, actor }: EventOf<'primary.chosen'>): readonly string[] {
  const { service, primaries } = data;
  const known = state.failoverStates.get(service);
  if (known === undefined) return [];
  endDeletedPrimaries(state, service, primaries);
  const waitMs = [...serversOf(state.registry, service)].reduce((most, each) => Math.max(most, takeoverMsOf(state, each)), takeoverMsMin);
  state.failoverStates.set(service, { ...known, choice: { primaries, until: state.at + waitMs } });
  if (actor?.kind === 'system' && actor.name === 'peer') awaitUnproven(state, data);
  return [service];
}

/**
 * An overwatch that takes the primaries of a peer has none to keep. If an agent has not added one yet, or no check of it has passed, a
 * standby would get clients meanwhile, and lose them again without a command.
 */
function awaitUnproven(state: MutableState, { service, primaries }: DataOf<'primary.chosen'>): void {
  if (!hasOnePrimary(state.configuration?.domains.get(service))) return;
  const isJudged = ({ address, port }: Server): boolean => {
    const health = healthOf(state.health, service, address, port);
    return health !== undefined && (health.lastOkAt !== null || health.status === 'unhealthy');
  };
  const known = [...serversOf(state.registry, service)].filter((server) => server.source !== 'agent' || isJudged(server));
  const registered = new Set<string | null>(known.map(({ address }) => address));
  const absent = primaries.filter((each) => leadingAddress(each) !== null && !registered.has(each.A) && !registered.has(each.AAAA));
  evolvePrimaries(
    state,
    absent.map((each) => ({ ...each, service })),
    state.at,
  );
}

/**
 * A primary depends on the whole history and on the rules of the release, so a later release could compute another one from the same
 * events. The recorded one replaces it. Returns the services in which that has changed a primary.
 */
export function evolvePrimaries(
  { failoverStates }: Pick<MutableState, 'failoverStates'>,
  primaries: readonly RecordedPrimary[],
  waitsSince: number | null = null,
): readonly string[] {
  const changed = new Set<string>();
  for (const { service, allowed, A, AAAA } of primaries) {
    const known = failoverStates.get(service);
    if (known === undefined) continue;
    const replaced = <M extends FailoverMemory>(memory: M): M => {
      if (memory.primary.A === A && memory.primary.AAAA === AAAA) return memory;
      changed.add(service);
      return { ...memory, primary: { A, AAAA }, takeoverSince: { A: waitsSince, AAAA: waitsSince } };
    };
    const views = known.views?.map((view) => (viewKey(view.allowed) === viewKey(allowed) ? replaced(view) : view));
    failoverStates.set(service, { ...(allowed === undefined ? replaced(known) : known), ...(views !== undefined && { views }) });
  }
  return [...changed];
}

export function evolveAdoptedTakeovers(state: MutableState, { data }: EventOf<'takeovers.adopted'>): readonly string[] {
  const { peer: _peer, primaries, ...view } = data;
  const { service, allowed, after } = view;
  if (!hasOnePrimary(state.configuration?.domains.get(service)) || after !== lastChoiceOf(state, service)) return [];
  storeTakeovers(state, view);
  if (view.takeovers.length > 0) endChoice(state, service, allowed);
  if (primaries !== undefined) evolvePrimaries(state, [{ service, allowed, ...primaries }]);
  return [service];
}

/** A peer has left the chosen server since. A choice that still waits here would return to that server, even while it fails. */
function endChoice({ failoverStates }: MutableState, service: string, allowed: ViewPrimaries['allowed']): void {
  const known = failoverStates.get(service);
  if (known?.choice === undefined) return;
  const primaries = known.choice.primaries.filter((each) => viewKey(each.allowed) !== viewKey(allowed));
  failoverStates.set(service, { ...known, choice: { ...known.choice, primaries } });
}

export function evolvePeerReports({ failoverStates }: MutableState, event: EventOf<'peers.reported'>): readonly string[] {
  const { service } = event.data;
  const known = failoverStates.get(service);
  if (known === undefined) return [];
  failoverStates.set(service, { ...known, reports: reportsAfter(known, event) });
  return [service];
}

/** Must be called after the server was removed from the registry, and before the failover state is updated. */
export function replaceInFailoverState(state: MutableState, removed: Server): void {
  const known = state.failoverStates.get(removed.service);
  if (known !== undefined) state.failoverStates.set(removed.service, withoutServer(state, known, removed));
}
