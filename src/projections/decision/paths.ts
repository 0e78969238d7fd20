/**
 * Decides what a failed check proves: that the server is at fault, or only that its observer has no path to the server. A success needs no
 * such proof, because a fault of the network can fail a check, but cannot make one succeed. Six places ask this question. They require
 * different proof, because a mistake costs something different in each:
 *
 *     place                           observer    the failure counts if                          otherwise
 *     health/family-failures.ts       this node   it got a reply, or any check of the family     the family is not withheld
 *                                                 got one since the last failure, or no other
 *                                                 service has the family. Never without a route
 *     health/peer-votes.ts            this node   it got a reply, or a sibling of the family     this node abstains from the vote
 *                                                 has passed its last check
 *     cluster/causes/peer-results.ts  a peer      any server of the name passes there            the problem stays as severe as it is
 *     cluster/health/peer-reports.ts  a peer      it lies between successes of an address of     the address keeps its rank in the
 *                                                 the name and the family                        fallback
 *     health/outside-checks.ts, with  a peer      it lies between successes of any address of    the load balancer stays healthy
 *     balancer-reports.ts                         the family, and the peer has reached this
 *                                                 node since before the check
 *     health/host-reports.ts          a peer      the server has passed there before, and any    the own host keeps its rank
 *                                                 server of the family passes there
 *
 * The last place has its rules in its own file. The others read their values from the state or from peers, and decide here.
 */
import { families, familyOf } from '../answers/address-family.ts';

export type ResultKind = 'passing' | 'failing' | 'undecided';

/** What this node knows about one of its own failed checks. */
export interface OwnFailure {
  readonly gotReply: boolean;
  /** Whether another check shows that this node reaches the address family. The table says which checks count. */
  readonly reachesOther: boolean;
}

/** The second row, and the part that it shares with the first one. */
export function isFaultOfServer({ gotReply, reachesOther }: OwnFailure): boolean {
  return gotReply || reachesOther;
}

/** The first row. `services`: how many services have servers of the family. A single service has nothing to compare its failures with. */
export function confirmsFailure(failure: OwnFailure, hasRoute: boolean, services: number): boolean {
  return hasRoute && (isFaultOfServer(failure) || services <= 1);
}

/** The result of a peer for one server. Times are ages, because the clocks of peers may differ. */
export interface AgedResult {
  readonly address: string;
  readonly result: ResultKind;
  /** The time since the status of the server began, and since its newest check. Both are 0 before the first check. */
  readonly statusAgeMs: number;
  readonly checkAgeMs: number;
}

/** The third row: the results of a peer for a name count only if this is true of them. */
export function isAnyPassing(results: readonly Pick<AgedResult, 'result'>[]): boolean {
  return results.some(({ result }) => result === 'passing');
}

/** The successes of an observer at the other addresses of one family. */
export interface Sight {
  /** The earliest time since which one of the addresses has not failed. */
  readonly since: number;
  readonly newestAt: number;
}

/**
 * While an observer loses or regains its network, working servers fail or recover one after another. So another address must have worked
 * before the newest failed check, and must have passed a check after the failure began.
 */
function liesBetweenSuccesses(failsSince: number, checkedAt: number, sight: Sight): boolean {
  return sight.since < checkedAt && failsSince < sight.newestAt;
}

/** An address in neither list is undecided. */
export interface ProvenAddresses {
  readonly passing: readonly string[];
  readonly failing: readonly string[];
}

/** The fourth row: what the results of one peer prove about the addresses of a name. An address passes if all its ports do. */
export function provenAddresses(results: readonly AgedResult[]): ProvenAddresses {
  const byAddress = [...Map.groupBy(results, ({ address }) => address)];
  const ofFamilies = families.map((family): ProvenAddresses => {
    const ofFamily = byAddress.filter(([address]) => familyOf(address) === family);
    const passing = ofFamily.filter(([, ports]) => ports.every(({ result }) => result === 'passing'));
    const successes = passing.flatMap(([, ports]) => ports);
    // A negative age is a time on a clock whose present is 0.
    const sight = {
      since: successes.reduce((first, { statusAgeMs }) => Math.min(first, -statusAgeMs), Number.POSITIVE_INFINITY),
      newestAt: successes.reduce((last, { checkAgeMs }) => Math.max(last, -checkAgeMs), Number.NEGATIVE_INFINITY),
    };
    const fails = ({ result, statusAgeMs, checkAgeMs }: AgedResult): boolean =>
      result === 'failing' && liesBetweenSuccesses(-statusAgeMs, -checkAgeMs, sight);
    const failing = ofFamily.filter(([, ports]) => ports.some(fails));
    return { passing: passing.map(([address]) => address), failing: failing.map(([address]) => address) };
  });
  return { passing: ofFamilies.flatMap(({ passing }) => passing), failing: ofFamilies.flatMap(({ failing }) => failing) };
}

/** The fifth row, on the peer: the result for one port of a load balancer, from all servers there. `checkedAt`: their newest check. */
export function balancerResultOf(
  servers: readonly { readonly result: ResultKind; readonly since: number }[],
  checkedAt: number,
  sight: Sight | undefined,
): ResultKind {
  if (isAnyPassing(servers)) return 'passing';
  if (sight === undefined) return 'undecided';
  return servers.every(({ result, since }) => result === 'failing' && liesBetweenSuccesses(since, checkedAt, sight))
    ? 'failing'
    : 'undecided';
}

/** A result enters the log at most so long after its check (`engine/held-results.ts`). */
const recordingMsMax = 1_000;

/**
 * The fifth row, on the node that asks. The successes of the peer may bypass their load balancers too, so only its requests to this node
 * prove that it can connect out of its site. `linkedMs`: for how long those requests have succeeded.
 */
export function linkedResultOf({ result, checkAgeMs }: Pick<AgedResult, 'result' | 'checkAgeMs'>, linkedMs: number): ResultKind {
  return result === 'failing' && checkAgeMs + recordingMsMax >= linkedMs ? 'undecided' : result;
}
