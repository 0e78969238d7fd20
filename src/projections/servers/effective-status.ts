/**
 * Reads what each source finds about a server, for `status.ts` and `condition.ts`. The table has the highest precedence first (I4).
 * A source with lower precedence keeps its data, and decides again when the higher source ends. In the table, "it" is the server,
 * `validation` means the health checks of this overwatch, and "against `up`" means that the drain also wins over an `up` override.
 *
 *     rank  source          condition                                             status
 *     1     human-override  up / down / drain                                     healthy / unhealthy / draining
 *     2     tool-override   up / down / drain                                     healthy / unhealthy / draining
 *     3     region-drain    its region is drained completely; also against `up`   draining
 *     3     address-drain   its address is drained; also against `up`             draining
 *     3     cordon          its agent claims it, and is cordoned                  draining
 *     4     agent-drain     its agent drains it                                   draining
 *     4     agent-drain     its cluster has no serving endpoint for the name      draining, and `unready`: a failure
 *     -     a freeze        holds what the sources below had decided              as it was: `freezes/update-holds.ts`
 *     5     registration    another application has the same derived name         unhealthy: `contested-names.ts`
 *     5     agent-claim     its agent's check has a command, and fails            unhealthy
 *     5     liveness        an unconfirmed container that is not unhealthy        stale: `container-servers.ts`
 *     5     validation      healthy, but fails from outside                       unhealthy: `outside-checks.ts`, `own-host.ts`
 *     5     validation      any status, and its agent is not stale, or it has none  healthy / unhealthy
 *     5     validation      unhealthy, and its agent is stale                     unhealthy
 *     5     validation      the latest check succeeded, and its agent is stale    healthy
 *     5     validation      a check succeeded since its agent is stale or left    healthy
 *     5     validation      failed, but less often than the threshold             unknown
 *     5     validation      failed here, and vantage points repeated the check     as the majority finds: `votes.ts`
 *     6     liveness        its agent is stale                                    stale
 *     7     agent-claim     healthy / unhealthy, without check results            healthy / unhealthy
 *     7     agent-claim     healthy, added by the agent, and awaits its first check  unknown
 *     7     registration    health checks are disabled, and no agent is assigned  healthy
 *     8     nothing         not checked yet, or not claimed by its agent          unknown
 */

import { formatTime } from '../../base/format-time.ts';
import { getOrCreate } from '../../base/maps.ts';
import { createMemo } from '../../base/memoize.ts';
import { durationText } from '../../base/values/duration.ts';
import { commandCheckFails } from '../../events/agents/heartbeats.ts';
import { agentDrainOn, commandFailsSince } from '../agents/agent-drains.ts';
import type { Liveness } from '../agents/agent-status.ts';
import { type ActiveClaim, claimOn } from '../agents/claims.ts';
import { labelledOn } from '../agents/container-labels.ts';
import { confirmedAtOf, isKeptContainer, isUnconfirmed } from '../agents/container-servers.ts';
import { nameConflictOf, renamingOf } from '../agents/contested-names.ts';
import { cordonText } from '../agents/cordons.ts';
import { holdOn } from '../freezes/freezes.ts';
import { isValidationEnabled, thresholdsOf, waitsForFirstCheck } from '../health/check-settings.ts';
import { type BackendHealth, failsOutside, healthOf, hostReportOf, type OutsideReport } from '../health/health.ts';
import { pendingCheckOf } from '../health/pending-checks.ts';
import { isPassing, votesText, withVotedChecks } from '../health/votes.ts';
import { type Entry, entriesOf, isShared, wholeEntry } from '../intent/intent.ts';
import { overrideName } from '../intent/intent-subjects.ts';
import { membersOf } from '../intent/peers.ts';
import { isFormerLoadBalancer, isOfCluster } from '../kubernetes/cluster-names.ts';
import { decidingEntry, isSet } from '../overrides/override-origin.ts';
import { decidingOverride } from '../overrides/overrides.ts';
import type { State } from '../state.ts';
import { type AddressDrain, addressDrainName, addressDrainsOn, addressDrainText } from '../traffic-moves/address-drains.ts';
import { completesAt, drainName, drainOn, drainText, keptShare, type RegionDrain } from '../traffic-moves/traffic-moves.ts';
import type { Server } from './registry.ts';
import { isKeptPrimary, isReplacedServer } from './replaced-servers.ts';
import { type EffectiveStatus, isOverride, type Sources, statusOf } from './status.ts';

const statusOfAction = { up: 'healthy', down: 'unhealthy', drain: 'draining' } as const;

export function effectiveStatusOf(state: State, server: Server): EffectiveStatus {
  return statusOf(sourcesOf(state, server));
}

/** The status without the drain of its region. */
export function statusOfServer(state: State, server: Server): EffectiveStatus {
  return statusOf(ownSourcesOf(state, server));
}

export function sourcesOf(state: State, server: Server): Sources {
  const own = ownSourcesOf(state, server);
  const drain = drainOn(state, server.region, server.service);
  if (drain?.to !== 0 || (isOverride(own.requested) && own.requested?.status !== 'healthy')) return own;
  if (keptShare(drain, state.at) > 0) return { ...own, isLeaving: true };
  let known = drainedStatuses.get(state);
  if (known?.position !== state.position) known = drainedStatuses.keep(state, { position: state.position, byDrain: new Map() });
  return { ...own, requested: getOrCreate(known.byDrain, drain, () => drainedStatusOf(state, drain)) };
}

function ownSourcesOf(state: State, server: Server): Sources {
  const ofAgent = agentDrainStatusOf(state, server);
  const hold = holdOn(state, server);
  return {
    requested: requestedStatusOf(state, server) ?? (ofAgent?.unready ? undefined : ofAgent),
    isLeaving: false,
    unready: ofAgent?.unready ? ofAgent : undefined,
    hold: hold && { ...hold, causes: [...hold.causes, state.holds.get(server.service)?.position as number].sort((a, b) => a - b) },
    observed: observedStatusOf(state, server),
  };
}

/** Until the next event: a drain gives thousands of servers the same status, and its origin is slow to find with peers. */
const drainedStatuses = createMemo<State, { readonly position: number; readonly byDrain: Map<RegionDrain, EffectiveStatus> }>();

function drainedStatusOf(state: State, drain: RegionDrain): EffectiveStatus {
  return {
    status: 'draining',
    decidedBy: 'region-drain',
    since: completesAt(drain),
    reason: drainText(drain),
    causes: [drain.position],
    ...originOf(state, wholeEntry(entriesOf(state.intent, { section: 'drain', name: drainName(drain) }))),
  };
}

function addressDrainStatusOf(state: State, drain: AddressDrain): EffectiveStatus {
  return {
    status: 'draining',
    decidedBy: 'address-drain',
    since: drain.at,
    reason: addressDrainText(drain),
    causes: [drain.position],
    ...originOf(state, wholeEntry(entriesOf(state.intent, { section: 'address-drain', name: addressDrainName(drain) }))),
  };
}

/** Ranks 1 to 3, without the drain of its region. */
export function requestedStatusOf(state: State, server: Server): EffectiveStatus | undefined {
  const { service, address, port } = server;
  const override = decidingOverride(state.overrides, service, address, port);
  const ofAddress = addressDrainsOn(state, server)[0];
  if (ofAddress !== undefined && (override === undefined || override.action === 'up')) return addressDrainStatusOf(state, ofAddress);
  if (override !== undefined) {
    return {
      status: statusOfAction[override.action],
      decidedBy: override.authority === 'human' ? 'human-override' : 'tool-override',
      since: override.at,
      reason: override.reason,
      causes: [override.position],
      ...originOf(state, decidingEntry(state, overrideName(override))),
    };
  }
  const cordon = server.agent === undefined ? undefined : state.cordons.get(server.agent);
  if (cordon !== undefined && (isOfCluster(server) || claimOn(state.claims, server) !== undefined)) {
    const reason = cordonText(server.agent as string, cordon);
    return {
      status: 'draining',
      decidedBy: 'cordon',
      since: cordon.at,
      reason,
      causes: [cordon.position],
      ...originOf(state, wholeEntry(entriesOf(state.intent, { section: 'cordon', name: server.agent ?? '' }))),
    };
  }
  return undefined;
}

/** Rank 4, also where a higher one hides it. The agent of a cluster drains for no other reason than readiness: a weight of 0 is no drain. */
export function agentDrainStatusOf(state: State, server: Server): EffectiveStatus | undefined {
  const drain = agentDrainOn(state.agentDrains, server.service, server.address, server.port);
  if (drain === undefined || drain.agent !== server.agent || drain.reason === commandCheckFails) return undefined;
  const { at: since, reason, position } = drain;
  return { status: 'draining', decidedBy: 'agent-drain', since, reason, causes: [position], ...(isOfCluster(server) && { unready: true }) };
}

function originOf(state: State, entry: Entry | undefined): Pick<EffectiveStatus, 'origin'> {
  if (!isSet(entry, state.at) || (isShared(entry) && membersOf(state).length === 0)) return {};
  const { id, node, actor } = entry.change;
  return {
    origin: `change ${id}${actor === undefined ? '' : ` by ${actor.name}`} on ${node}${isShared(entry) ? '' : ', only for this node'}`,
  };
}

/** Ranks 5 to 8: the status without overrides, cordons, drains and freezes. */
export function observedStatusOf(state: State, server: Server): EffectiveStatus {
  const { service, address, port } = server;
  const conflict = nameConflictOf(state, server);
  if (conflict !== undefined)
    return { status: 'unhealthy', decidedBy: 'registration', since: server.registeredAt, reason: conflict, causes: [server.position] };
  const health = isValidationEnabled(state.configuration) ? healthOf(state.health, service, address, port) : undefined;
  const drain = server.agent === undefined ? undefined : agentDrainOn(state.agentDrains, service, address, port);
  const failingSince = drain && commandFailsSince(drain);
  if (drain !== undefined && failingSince !== undefined && drain.agent === server.agent) {
    return { status: 'unhealthy', decidedBy: 'agent-claim', since: failingSince, reason: commandCheckFails, causes: [drain.position] };
  }
  const claim = claimOn(state.claims, server);
  const liveness = claim === undefined ? undefined : state.liveness.get(server.agent as string);
  if (liveness !== undefined && health?.status !== 'unhealthy' && isUnconfirmed(state, server)) {
    if (isKeptContainer(state, server)) return statusOfKept(state, server, health, liveness);
    const cause = liveness.graced ? 'this overwatch started' : 'a check failed';
    const reason = `no heartbeat from agent ${server.agent} since ${cause}: another container may have this address`;
    const since = Math.max(liveness.heardAt, health?.lastFailedAt ?? 0);
    const failed = liveness.graced || health === undefined ? [] : lastFailureOf(health);
    return { status: 'stale', decidedBy: 'liveness', since, reason, causes: [liveness.position, ...failed] };
  }
  if (health?.status === 'healthy' && failsOutside(health)) return byOutsideChecks(health.outside as OutsideReport);
  if (liveness !== undefined && liveness.staleSince !== null) return statusOfStale(state, server, health, liveness, liveness.staleSince);
  const status = health === undefined ? withoutChecks(state, server, claim) : byValidation(state, server, health);
  const renaming = renamingOf(labelledOn(state.labels, server));
  return renaming === undefined ? status : { ...status, reason: `${status.reason}; ${renaming}` };
}

/** Of an unconfirmed container whose agent sends heartbeats, but does not know it. */
function statusOfKept(state: State, server: Server, health: BackendHealth | undefined, liveness: Liveness): EffectiveStatus {
  const confirmedAt = confirmedAtOf(state.claims.get(server.agent as string), liveness);
  const reason = `agent ${server.agent} has not listed its containers since it started: another container may have this address`;
  const since = Math.max(confirmedAt, health?.lastFailedAt ?? 0, server.registeredAt);
  return { status: 'stale', decidedBy: 'liveness', since, reason, causes: [liveness.position] };
}

/**
 * Ranks 5 and 6 of a server whose agent is stale: its claims are void, and checks decide. Gossip alone may have
 * failed, for many agents at once, so a stale agent removes no server whose newest check succeeded. One failed check
 * confirms that the server is gone.
 */
function statusOfStale(
  state: State,
  server: Server,
  health: BackendHealth | undefined,
  liveness: Liveness,
  staleSince: number,
): EffectiveStatus {
  if (health?.status === 'unhealthy') return byValidation(state, server, health);
  if (health !== undefined && isUpWithoutAgent(health, liveness)) {
    const status = byValidation(state, server, health);
    const causes = new Set([...status.causes, ...(health.last.ok ? [health.lastPosition] : [])]);
    const reason = `passing, although its agent ${server.agent} is stale`;
    return { ...status, since: Math.max(health.since, staleSince), reason, causes: [...causes] };
  }
  const { left, heardAt, limitMs, position } = liveness;
  const reason = left
    ? `agent ${server.agent} left`
    : `no heartbeat from agent ${server.agent} for ${durationText(limitMs)}, last one at ${formatTime(heardAt)}`;
  // Unless the agent has left, a server whose check passes would stay.
  const failed = left || health === undefined ? [] : lastFailureOf(health);
  const withFailure = failed.length === 0 ? reason : `${reason}, and its last check failed: ${health?.lastError}`;
  return {
    status: 'stale',
    decidedBy: 'liveness',
    since: staleSince,
    reason: withFailure,
    causes: [position, ...failed].sort((a, b) => a - b),
  };
}

/** Position of the newest failed check of a server that is not unhealthy; empty: it no longer counts. */
function lastFailureOf({ last, lastPosition, against }: BackendHealth): readonly number[] {
  return last.ok ? against.slice(-1) : [lastPosition];
}

/** Whether checks keep a server up although its agent is stale. An agent that left in order took its servers with it. */
export function isUpWithoutAgent(health: BackendHealth, { left, stalePosition }: Pick<Liveness, 'left' | 'stalePosition'>): boolean {
  return (!left && isPassing(health)) || (stalePosition !== null && health.lastOkPosition > stalePosition);
}

/**
 * The results of the server itself that decided its status. Those of a confirmed failure may contain the check of another server, which
 * only shows that the address family is reachable (`family-failures.ts`). It is the last but one, among more than the threshold.
 */
function ownResultsOf(state: State, server: Server, health: BackendHealth): readonly number[] {
  const { status, confirmed, decidedBy, against, lastPosition } = health;
  if (status === 'unknown') return against.length === 0 ? [lastPosition] : against;
  const mayContainOther = confirmed && decidedBy.length > 2 && decidedBy.length > thresholdsOf(state.configuration, server).failure;
  return mayContainOther ? decidedBy.toSpliced(-2, 1) : decidedBy;
}

function outsideReasonOf({ kind, fails }: OutsideReport): string {
  const peers = fails.join(', ');
  if (kind === undefined) return `its load balancer fails from ${peers}; the checks of this overwatch bypass it`;
  if (kind === 'start') return `fails from ${peers}, and this overwatch has only just started`;
  return `fails from ${peers}, and passes only on its own host: a firewall may block it`;
}

function byOutsideChecks(report: OutsideReport): EffectiveStatus {
  const [{ at, position }, reason] = [report, outsideReasonOf(report)];
  return { status: 'unhealthy', decidedBy: 'validation', since: at, reason, causes: [position] };
}

function byValidation(state: State, server: Server, health: BackendHealth): EffectiveStatus {
  const causes = withVotedChecks(ownResultsOf(state, server, health), health.votedChecks);
  return {
    status: health.status,
    decidedBy: 'validation',
    since: health.since,
    reason: `${reasonOf(health)}${changeNote(state, server, health)}${cutOffNote(health)}`,
    causes: health.outside?.at === health.since ? [...causes, health.outside.position].sort((a, b) => a - b) : causes,
    ...(health.repeated !== undefined && { votes: health.repeated.votes }),
  };
}

function cutOffNote(health: BackendHealth): string {
  const report = hostReportOf(health);
  return report?.kind === 'cut-off' ? `; answered, because ${report.fails.join(', ')} may only be cut off from this overwatch` : '';
}

/** What a change that has not taken full effect adds to the reason. */
function changeNote(state: State, server: Server, { last }: BackendHealth): string {
  if (isReplacedServer(state, server))
    return `; removed, and answered until ${isKeptPrimary(state, server) ? 'its successor is healthy' : 'the first check of its successor'}`;
  if (isFormerLoadBalancer(state, server)) return '; an earlier address of its cluster, kept until the new one passes a check';
  const pending = pendingCheckOf(state.pendingChecks, server);
  if (pending === undefined || pending.error === null || !last.ok) return '';
  return ` its old check, which counts until the new one of ${formatTime(pending.at)} passes; that fails: ${pending.error}`;
}

function reasonOf({ status, last, lastError, repeated }: BackendHealth): string {
  const error = lastError ?? 'failing';
  const votes = repeated === undefined || repeated.votes.length === 0 ? undefined : votesText(repeated.votes, error);
  const failure = votes === undefined ? error : `${error}; ${votes}`;
  if (status !== 'healthy') return status === 'unhealthy' ? failure : `first checks failed: ${failure}`;
  if (last.ok) return 'passing';
  if (repeated === undefined || votes === undefined || (!repeated.ok && repeated.undecidedSince === null))
    return `last check failed, below the failure threshold: ${failure}`;
  const isAlone = repeated.undecidedSince === null && repeated.votes.every(({ ok }) => ok !== false);
  return `failing from this overwatch${isAlone ? ' only' : ', but not from a majority'}: ${failure}`;
}

/** Whether a legacy agent, which is not authenticated, is assigned to the server. */
export function isUnauthenticated({ trust }: Pick<State, 'trust'>, { agent }: Pick<Server, 'agent'>): boolean {
  return agent !== undefined && trust.get(agent)?.legacy === true;
}

/** Ranks 7 and 8. */
function withoutChecks(state: State, server: Server, claim: ActiveClaim | undefined): EffectiveStatus {
  if (claim !== undefined) {
    const awaitsCheck = claim.healthy && server.source === 'agent' && waitsForFirstCheck(state.configuration);
    const report = `${isUnauthenticated(state, server) ? 'unauthenticated ' : ''}agent ${server.agent} reports it ${claim.healthy ? 'healthy' : 'unhealthy'}`;
    const claimed = claim.healthy ? 'healthy' : 'unhealthy';
    return {
      status: awaitsCheck ? 'unknown' : claimed,
      decidedBy: 'agent-claim',
      since: claim.since,
      reason: awaitsCheck ? `${report}, no health check has succeeded yet` : report,
      causes: [claim.position],
    };
  }
  const [since, causes] = [server.registeredAt, [server.position]];
  if (isValidationEnabled(state.configuration))
    return { status: 'unknown', decidedBy: 'nothing', reason: 'not checked yet', since, causes };
  if (server.source === 'agent' && !isOfCluster(server))
    return { status: 'unknown', decidedBy: 'nothing', reason: 'no agent reports it', since, causes };
  return { status: 'healthy', decidedBy: 'registration', reason: 'registered, health checks are disabled', since, causes };
}
