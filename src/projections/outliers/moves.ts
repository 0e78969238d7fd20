/**
 * Follows the visitors who have left an outlier, by the successes in the access logs of its siblings (`decision/move-results.ts`).
 * A move is judged only while the outlier is ejected and passes its checks, so a forced move and a drain are never taken back.
 * A standby has had no visitors, so it is compared only with the servers behind it.
 */
import type { EventOf } from '../../events/event.ts';
import type { Comparison, Move, Outlier } from '../../events/health/outliers.ts';
import type { ServerRequests } from '../../events/health/requests.ts';
import { familyOf } from '../answers/address-family.ts';
import { candidatesWithin } from '../answers/answers.ts';
import { evidenceIn, harmShare, relapseMs } from '../decision/evidence.ts';
import type { Member } from '../decision/members.ts';
import { afterLeaving, afterReturning, arrivalMs, beginMove, type Departure } from '../decision/move-results.ts';
import { isFailing } from '../decision/request-errors.ts';
import { healthOf } from '../health/health.ts';
import { type Server, serversOf } from '../servers/registry.ts';
import type { MutableState, State } from '../state.ts';
import { recordOf } from './server-records.ts';

/** Call it after `evolveRequests`. */
export function evolveMoves(state: MutableState, { data: { service, servers }, at: now }: EventOf<'requests.counted'>): void {
  const known = state.comparisons.get(service);
  if (known === undefined || state.frozenServices.has(service)) return;
  const mostClientsFirst = servers.toSorted((one, other) => other.counts.networks - one.counts.networks);
  const usable = mostClientsFirst.filter((server) => server.finding !== 'filtered' || failsManyRequests(server, known.outliers));
  const logs = usable.flatMap(({ address, successes }) => (successes ? { address, ...successes } : []));
  const held = new Set(known.outliers.map(({ address }) => address));
  const observedAt = (own: string) => ({
    now,
    own: logs.find(({ address }) => address === own),
    siblings: logs.filter(({ address }) => !held.has(address) && familyOf(address) === familyOf(own)),
  });
  const moves = new Map(known.moves?.map((move) => [move.address, move]));
  for (const move of known.moves ?? []) if (move.staysUntil > now) moves.set(move.address, afterReturning(move, observedAt(move.address)));
  const isFailover = held.size > 0 && state.configuration?.domains.get(service)?.routing_algorithm === 'failover';
  const order = isFailover ? candidatesWithin(state, service, undefined).map(({ address }) => address) : [];
  for (const outlier of known.outliers) {
    const { address, since } = outlier;
    const [earlier, observed] = [moves.get(address), observedAt(address)];
    const siblings = observed.siblings.filter((sibling) => order.indexOf(sibling.address) >= order.indexOf(address));
    if ((earlier?.staysUntil ?? 0) > now || siblings.length === 0) continue;
    const ports = [...serversOf(state.registry, service)].filter((server) => server.address === address);
    const isVoluntary = known.views.some(({ ejected }) => ejected.includes(address)) && ports.every((server) => passes(state, server));
    const move = earlier?.since === since ? earlier : beginMove(address, since, earlier);
    moves.set(address, afterLeaving(move, departureOf(state, outlier, ports), { ...observed, siblings: isVoluntary ? siblings : [] }));
  }
  if (moves.size > 0) state.comparisons.set(service, { ...known, moves: [...moves.values()] });
}

/**
 * A log without any success may be filtered, or be that of a standby that is broken and does not log its checks. In both cases, it proves
 * harm if its failures alone are a tenth of the requests that have moved.
 */
function failsManyRequests(server: ServerRequests, outliers: readonly Outlier[]): boolean {
  const { errors, spanMs } = server.unserved ?? server.counts;
  const movedPerMs = Math.max(0, ...outliers.map(({ requests }) => (requests ? requests.own.requests / requests.own.spanMs : 0)));
  return isFailing(server) && (10 * errors) / spanMs >= movedPerMs;
}

function passes({ health }: State, { service, address, port }: Server): boolean {
  const own = healthOf(health, service, address, port);
  return own?.status === 'healthy' && own.last.ok;
}

function departureOf(state: State, { since, requests, own, peer, uplink }: Outlier, ports: readonly Server[]): Departure {
  if (requests !== undefined) return { since, servedPercent: 100 - requests.own.failedPercent, isInLog: true };
  // The checks of this overwatch show neither what a peer has seen, nor what its own uplink loses.
  if (peer !== undefined || uplink) return { since, servedPercent: 100 * (1 - (own.failed + own.slow) / own.checks), isInLog: false };
  const records = ports.flatMap((server) => recordOf(state, server) ?? []);
  // The logs of the siblings count a slow page as a success, so a delay alone must not count against the outlier either.
  const evidence = records.map((record) => evidenceIn(record, state.at));
  const harm = Math.max(0, ...evidence.map(({ lost, checks }) => harmShare({ harm: lost, checks })));
  return { since, servedPercent: 100 * (1 - harm), isInLog: false };
}

/** Whether visitors are still on their way, or do worse than before. The logs are then recorded more often. */
export function isMoveUncertain({ outliers, moves = [] }: Comparison, now: number): boolean {
  return (
    outliers.some(({ since }) => now < since + arrivalMs) || moves.some(({ excessMs, staysUntil }) => excessMs > 0 && staysUntil <= now)
  );
}

export const forgottenAt = ({ seenAt, staysUntil }: Move): number => Math.max(seenAt, staysUntil) + relapseMs;

export function withMoves(members: readonly Member[], moves: readonly Move[]): readonly Member[] {
  const byAddress = new Map(moves.map((move) => [move.address, move]));
  return moves.length === 0 ? members : members.map((member) => ({ ...member, move: byAddress.get(member.address) }));
}
