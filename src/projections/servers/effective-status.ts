/**
 * Completes the status of a server (`status.ts`) with its reason and its origin, for people. No rule calls this file, so no text is built
 * on the way to an answer. Each row of the tables in `read-sources.ts` has its sentence here.
 */

import { assertNever } from '../../base/assert-never.ts';
import { formatTime } from '../../base/format-time.ts';
import { createMemo } from '../../base/memoize.ts';
import { durationText } from '../../base/values/duration.ts';
import { commandCheckFails } from '../../events/agents/heartbeats.ts';
import type { AgentDrain } from '../agents/agent-drains.ts';
import type { Liveness } from '../agents/agent-status.ts';
import { labelledOn } from '../agents/container-labels.ts';
import { nameConflictOf, renamingOf } from '../agents/contested-names.ts';
import { type Cordon, cordonText } from '../agents/cordons.ts';
import { isFailure, type Operational } from '../decision/condition.ts';
import { type BackendHealth, healthOf, hostReportOf, type OutsideReport } from '../health/health.ts';
import { failingNameCheckOf, lapseOf } from '../health/name-checks.ts';
import { pendingCheckOf } from '../health/pending-checks.ts';
import { votesText } from '../health/votes.ts';
import { type Entry, entriesOf, isShared, type Subject, wholeEntry } from '../intent/intent.ts';
import { overrideName } from '../intent/intent-subjects.ts';
import { membersOf } from '../intent/peers.ts';
import { isFormerLoadBalancer } from '../kubernetes/cluster-names.ts';
import { decidingEntry, isSet } from '../overrides/override-origin.ts';
import { decidingOverride, type Override } from '../overrides/overrides.ts';
import type { State } from '../state.ts';
import { type AddressDrain, addressDrainName, addressDrainsOn, addressDrainText } from '../traffic-moves/address-drains.ts';
import { drainName, drainOn, drainText, type RegionDrain } from '../traffic-moves/traffic-moves.ts';
import { drainByAgentOf, observationOf, ownSourcesOf, sourcesOf } from './read-sources.ts';
import type { Server } from './registry.ts';
import { isKeptPrimary, isReplacedServer } from './replaced-servers.ts';
import type { CurrentObservation, Sources, Statement } from './sources.ts';
import { bareStatusOf, type EffectiveStatus, statusOfSummary } from './status.ts';

export function effectiveStatusOf(state: State, server: Server): EffectiveStatus {
  return explained(state, server, sourcesOf(state, server));
}

/** Returns the status that overrides, drains and freezes hide: that of an unready server, or else the observed one. */
export function hiddenStatusOf(state: State, server: Server): EffectiveStatus {
  return explained(state, server, { ...ownSourcesOf(state, server), requested: undefined, frozen: undefined });
}

/** Returns the status by the present observation alone. */
export function observedStatusOf(state: State, server: Server): EffectiveStatus {
  const observed = observationOf(state, server);
  return explained(state, server, { requested: undefined, isLeaving: false, unready: undefined, frozen: undefined, observed });
}

/** Neither a drain, nor an `up` override, nor a freeze may hide a failure from the reader. */
function explained(state: State, server: Server, sources: Sources): EffectiveStatus {
  const { requested, unready, observed } = sources;
  const status = bareStatusOf(sources);
  const imposed = requested ?? unready;
  if (imposed === undefined) {
    const note = status.heldBack === undefined ? '' : `held by a freeze, otherwise ${status.heldBack}: `;
    return { ...status, reason: `${note}${observedReasonOf(state, server, observed)}` };
  }
  const shown = { ...status, ...requestTextOf(state, server, imposed) };
  if (status.failing)
    return { ...shown, reason: `${shown.reason}, but its health checks fail: ${observedReasonOf(state, server, observed)}` };
  const isAlsoUnhealthy = status.status === 'draining' && isFailure(observed.operational);
  return isAlsoUnhealthy ? { ...shown, failure: observedReasonOf(state, server, observed) } : shown;
}

type RequestText = Pick<EffectiveStatus, 'reason' | 'origin'>;

function requestTextOf(state: State, server: Server, { source }: Statement): RequestText {
  const { service, region, agent = '' } = server;
  if (source === 'agent-drain') return { reason: (drainByAgentOf(state, server) as AgentDrain).reason };
  if (source === 'region-drain') return regionDrainTextOf(state, drainOn(state, region, service) as RegionDrain);
  if (source === 'cordon')
    return withOrigin(state, cordonText(agent, state.cordons.get(agent) as Cordon), { section: 'cordon', name: agent });
  if (source === 'address-drain') {
    const drain = addressDrainsOn(state, server)[0] as AddressDrain;
    return withOrigin(state, addressDrainText(drain), { section: 'address-drain', name: addressDrainName(drain) });
  }
  const override = decidingOverride(state, server) as Override;
  return { reason: override.reason, ...originOf(state, decidingEntry(state, overrideName(override))) };
}

/** The texts are kept until the next event: a drain gives thousands of servers the same text, and its origin is slow to find with peers. */
const regionDrainTexts = createMemo<State, { readonly position: number; readonly byDrain: Map<RegionDrain, RequestText> }>();

function regionDrainTextOf(state: State, drain: RegionDrain): RequestText {
  let known = regionDrainTexts.get(state);
  if (known?.position !== state.position) known = regionDrainTexts.keep(state, { position: state.position, byDrain: new Map() });
  return known.byDrain.getOrInsertComputed(drain, () => withOrigin(state, drainText(drain), { section: 'drain', name: drainName(drain) }));
}

function withOrigin(state: State, reason: string, subject: Subject): RequestText {
  return { reason, ...originOf(state, wholeEntry(entriesOf(state.intent, subject))) };
}

function originOf(state: State, entry: Entry | undefined): Pick<EffectiveStatus, 'origin'> {
  if (!isSet(entry, state.at) || (isShared(entry) && membersOf(state).length === 0)) return {};
  const { id, node, actor } = entry.change;
  return {
    origin: `change ${id}${actor === undefined ? '' : ` by ${actor.name}`} on ${node}${isShared(entry) ? '' : ', only for this node'}`,
  };
}

function observedReasonOf(state: State, server: Server, { basis, operational, causes }: CurrentObservation): string {
  const { service, address, port, agent = '' } = server;
  // Each basis reads only the records from which it was decided, so those exist.
  const health = healthOf(state.health, service, address, port) as BackendHealth;
  const liveness = state.liveness.get(agent) as Liveness;
  const withRenaming = (reason: string): string => {
    const renaming = renamingOf(labelledOn(state.labels, server));
    return renaming === undefined ? reason : `${reason}; ${renaming}`;
  };
  switch (basis) {
    case 'conflict':
      return nameConflictOf(state, server) as string;
    case 'command':
      return commandCheckFails;
    case 'unlisted':
      return `agent ${agent} has not listed its containers since it started: another container may have this address`;
    case 'unconfirmed':
      return `no heartbeat from agent ${agent} since ${liveness.graced ? 'this overwatch started' : 'a check failed'}: another container may have this address`;
    case 'outside':
      return outsideReasonOf(health.outside as OutsideReport);
    case 'checks':
      return withRenaming(checksText(state, server, health));
    case 'fails-alone':
      return checksText(state, server, health);
    case 'passes-alone':
      return `passing, although its agent ${agent} is stale`;
    case 'silence':
      return `${silenceText(agent, liveness)}${causes.length > 1 ? `, and its last check failed: ${health.lastError}` : ''}`;
    case 'claim':
      return withRenaming(
        `${isUnauthenticated(state, server) ? 'unauthenticated ' : ''}agent ${agent} reports it ${claimText(operational)}`,
      );
    case 'not-checked':
      return withRenaming('not checked yet');
    case 'not-claimed':
      return withRenaming('no agent reports it');
    case 'registered':
      return withRenaming('registered, health checks are disabled');
    default:
      return assertNever(basis);
  }
}

function silenceText(agent: string, { left, heardAt, limitMs }: Liveness): string {
  return left ? `agent ${agent} left` : `no heartbeat from agent ${agent} for ${durationText(limitMs)}, last one at ${formatTime(heardAt)}`;
}

function claimText(operational: Operational): string {
  return operational === 'unchecked' ? 'healthy, no health check has succeeded yet' : statusOfSummary[operational];
}

function outsideReasonOf({ kind, fails, error = 'failing' }: OutsideReport): string {
  const peers = fails.join(', ');
  if (kind === undefined) return `its load balancer fails from ${peers}; the checks of this overwatch bypass it`;
  if (kind === 'start') return `${error} from ${peers}; this overwatch has only just started`;
  return `${error} from ${peers}; only the check on its own host passes, so look at its firewall and network`;
}

function checksText(state: State, server: Server, health: BackendHealth): string {
  return `${reasonOf(health)}${changeNote(state, server, health)}${cutOffNote(health)}`;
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
  if (!last.ok) return '';
  if (pending !== undefined && pending.error !== null)
    return ` its old check, which counts until the new one of ${formatTime(pending.at)} passes; that fails: ${pending.error}`;
  const lapse = lapseOf(state, server);
  if (lapse !== undefined) return ` a plain request only; the check for ${lapse.host} fails since ${formatTime(lapse.at)}: ${lapse.error}`;
  const named = failingNameCheckOf(state, server);
  if (named === undefined) return '';
  return ` a plain request, which counts until the check for ${named.host} passes; that fails: ${named.error}`;
}

function reasonOf({ status, last, lastError, repeated, inside }: BackendHealth): string {
  if (inside?.peer !== undefined) return `passing for ${inside.peer} on its own host; this overwatch has never reached it`;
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
