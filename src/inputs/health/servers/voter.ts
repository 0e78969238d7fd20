/**
 * Runs the configured check of a server when a peer asks for the vote of this overwatch. The result is not recorded: otherwise overwatches
 * would drive each other to the failure threshold within milliseconds.
 *
 *     the check                                                     vote
 *     passes on the server's own host, or bypasses its balancer     abstains: it does not see what clients see
 *     passes                                                        works
 *     fails with a reply, or while another server passes            fails
 *     fails otherwise                                               abstains: the fault may be that of this overwatch
 */
import { memoize } from '../../../base/memoize.ts';
import type { Finding, Voter } from '../../../cluster/health/vote-requests.ts';
import { abstentions } from '../../../events/health/health.ts';
import type { Host } from '../../../platform/host/host.ts';
import { backendKey } from '../../../projections/agents/claims.ts';
import { resultKindOf } from '../../../projections/health/check-results.ts';
import { hasReply } from '../../../projections/health/family-failures.ts';
import { type BackendHealth, healthOf } from '../../../projections/health/health.ts';
import { hasOwnVote, reachedSiblingOf, type VotedServer } from '../../../projections/health/peer-votes.ts';
import type { State } from '../../../projections/state.ts';
import { type Check, type CheckTarget, type Measured, resultOf } from '../check.ts';
import { ranWithoutResources, runCheck } from '../checks/combined-check.ts';
import { withPlainRequests } from '../name-checks.ts';
import type { ScheduledCheck } from '../shared-checks.ts';
import { countedCheckOf } from './name-results.ts';
import { ownAddressesOf } from './own-address.ts';

const concurrentMax = 256;

export interface VoterParts {
  readonly state: State;
  readonly checks: Check;
  readonly targets: () => readonly ScheduledCheck[];
  /** Whether the checks of this overwatch bypass the load balancer at an address. */
  readonly isBypassed: (address: string) => boolean;
}

const byServer = memoize((targets: readonly ScheduledCheck[]) => new Map(targets.map((each) => [backendKey(each), each])));

export function createVoter(network: Host['network'], { state, checks, targets, isBypassed }: VoterParts): { vote: Voter; stop(): void } {
  /** Names with the same check, and peers that ask together, share one run. */
  const running = new Map<string, { readonly result: Promise<Measured>; readonly abort: AbortController }>();
  let isStopped = false;

  function run(target: CheckTarget, key = JSON.stringify(target)): Promise<Measured> {
    return running.getOrInsertComputed(key, () => {
      const abort = new AbortController();
      return { abort, result: runCheck(withPlainRequests(checks), target, abort.signal).finally(() => running.delete(key)) };
    }).result;
  }

  async function findingOf(server: VotedServer, known: ReadonlyMap<string, ScheduledCheck>, own: ReadonlySet<string>): Promise<Finding> {
    const scheduled = known.get(backendKey(server));
    if (scheduled === undefined || scheduled.bypassesProxy) return { ok: null, error: 'it does not check this server' };
    const target = countedCheckOf(state, scheduled);
    const health = healthOf(state.health, server.service, server.address, server.port);
    // Neither a server that is known to be dead nor a lost site gets a flood of checks.
    if (resultKindOf(health) === 'failing' || running.size >= concurrentMax) return lastFailure(state, health);
    const sibling = reachedSiblingOf(state, server);
    const ofSibling = sibling && known.get(backendKey(sibling));
    // Any check there proves the network, so the names of one standby share a run.
    const siblingResult = ofSibling && run(countedCheckOf(state, ofSibling), ofSibling.check.address);
    const measured = await run(target);
    if (measured.ok && own.has(server.address)) return { ok: null, error: abstentions.ownHost };
    if (measured.ok) return isBypassed(server.address) ? { ok: null, error: abstentions.bypass } : { ok: true, error: null };
    const result = { ...server, ...resultOf(measured) };
    const hasSight = hasReply(result) || (await siblingResult)?.ok === true;
    return isStopped || measured.isStalled || ranWithoutResources(measured, target)
      ? lastFailure(state, health)
      : failure(result.error, hasSight);
  }

  return {
    async vote(servers) {
      if (isStopped) return [];
      const [known, own] = [byServer(targets()), ownAddressesOf(network, state.configuration?.configuration)];
      return Promise.all(servers.map((server) => findingOf(server, known, own)));
    },
    stop() {
      isStopped = true;
      for (const { abort } of running.values()) abort.abort('the node stops');
    },
  };
}

/** Without a new result, the last scheduled check counts if it has failed. A success may be older than the failure that the peer has seen. */
function lastFailure(state: State, health: BackendHealth | undefined): Finding {
  return health?.last.ok === false ? failure(health.last.error, hasOwnVote(state, health)) : null;
}

function failure(error: string | null, hasSight: boolean): Finding {
  return hasSight ? { ok: false, error } : { ok: null, error: abstentions.blind };
}
