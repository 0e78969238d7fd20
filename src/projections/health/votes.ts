/**
 * Decides what a failed health check counts as, if vantage points in other datacenters repeated it. Each configured site has one
 * vote, and so has this overwatch, which votes "down": only failed checks are repeated. Sites without a vote count for neither side.
 *
 *     down, with this one    up            counts as
 *     more than half         -             a failure
 *     -                      half or more  a success: the server works, only this overwatch does not reach it
 *     half or less           less          nothing, so that the status stays; after a minute a failure
 *
 * In a tie success wins, because a fault of the network can fail a check, but not make one succeed. The thresholds of
 * `hysteresis.ts` then apply to the decisions, as they apply to results without vantage points. The votes of peers
 * (`peer-votes.ts`) are recorded only when they are decided.
 */

import type { EventOf, Vote } from '../../events/event.ts';
import { outcomeOf } from '../decision/majority.ts';
import type { MutableState, State } from '../state.ts';
import { hasReply } from './family-failures.ts';
import { type BackendHealth, healthOf, type VotedCheck } from './health.ts';
import { applyThresholds, type Thresholds } from './hysteresis.ts';
import { hasPeerVotes, tallyOf } from './peer-votes.ts';

/** How long checks without a majority count as nothing. Then this overwatch decides alone. */
export const undecidedMsMax = 60_000;

/** Whether a failed check of the service counts only by its votes. */
export function needsVotes(state: State, service: string): boolean {
  return state.configuration?.configuration.overwatch.validation.vantage_points !== undefined || hasPeerVotes(state, service);
}

/** Whether the server works; undefined: there is no majority. Votes of sites that are not configured are ignored. */
export function majorityOf(sites: readonly string[], votes: readonly Vote[]): boolean | undefined {
  const cast = sites.map((site) => votes.find((vote) => vote.site === site)?.ok);
  const all = sites.length + 1;
  const up = cast.filter((ok) => ok === true).length;
  const down = 1 + cast.filter((ok) => ok === false).length;
  if (2 * down > all) return false;
  return 2 * up >= all ? true : undefined;
}

/** Returns whether the status of the server changed. Votes that arrive after a successful check of this overwatch are obsolete. */
export function evolveVotes(state: MutableState, { data, at, position }: EventOf<'vote.recorded'>, thresholds: Thresholds): boolean {
  const sites = (state.configuration?.configuration.overwatch.validation.vantage_points ?? []).map(({ name }) => name);
  const backend = healthOf(state.health, data.service, data.address, data.port);
  const isOfPeers = hasPeerVotes(state, data.service);
  if (backend?.repeated === undefined || (sites.length === 0 && !isOfPeers)) return false;
  const { repeated: before } = backend;
  const majority = isOfPeers ? outcomeOf(tallyOf(state, backend, data.votes)) !== 'fails' : majorityOf(sites, data.votes);
  const undecidedSince = majority === undefined ? (before.undecidedSince ?? at) : null;
  const isUndecided = undecidedSince !== null && at - undecidedSince < undecidedMsMax;
  const ok = isUndecided ? before.ok : (majority ?? false);
  const nextRun = before.ok === ok ? before.run + 1 : 1;
  const run = isUndecided ? before.run : nextRun;
  backend.repeated = { ok, run, undecidedSince, votes: data.votes };
  if (isUndecided) return false;
  const isChanged = applyThresholds(backend, ok, at, position, thresholds, run);
  const counted = new Set([...backend.decidedBy, ...backend.against]);
  backend.votedChecks = [...(backend.votedChecks ?? []), { vote: position, check: backend.lastPosition }].filter(({ vote }) =>
    counted.has(vote),
  );
  if (!isChanged) return false;
  // Others see the failure too, so its cause is not the network of this overwatch; see `family-failures.ts`.
  backend.confirmed = majority === false && (data.votes.some((vote) => vote.ok === false) || hasReply(backend.last));
  return true;
}

/** Positions of results, and of the failed checks that votes among them are about. */
export function withVotedChecks(positions: readonly number[], votedChecks: readonly VotedCheck[] = []): readonly number[] {
  if (votedChecks.length === 0) return [...positions];
  return positions.flatMap((position) => [...votedChecks.filter(({ vote }) => vote === position).map(({ check }) => check), position]);
}

/** Whether the newest health check succeeded, here or by the majority. */
export function isPassing({ last, repeated }: Pick<BackendHealth, 'last' | 'repeated'>): boolean {
  return repeated?.ok ?? last.ok;
}

/**
 * The votes of the sites on the server: `works from va; also fails from ny, sin with "status 500"; no vote from fra`. `ownError`: that of this
 * overwatch, which is not repeated.
 */
export function votesText(votes: readonly Vote[], ownError: string | null = null): string {
  const sites = new Map<string, { readonly vote: Vote; readonly names: string[] }>();
  for (const vote of votes)
    sites.getOrInsertComputed(`${vote.ok} ${vote.ok === false && vote.error}`, () => ({ vote, names: [] })).names.push(vote.site);
  const texts = Array.from(sites.values(), ({ vote: { ok, error }, names }) => {
    const from = `from ${names.join(', ')}`;
    if (ok !== false) return `${ok ? 'works' : 'no vote'} ${from}`;
    return `also fails ${from}${error === null || error === ownError ? '' : ` with "${error}"`}`;
  });
  return texts.join('; ');
}
