/** The comparison of the servers of a name (`outliers/compare-servers.ts`) in words, for `explain`, the timeline and problems. */

import { formatTime } from '../../base/format-time.ts';
import { shellCommand } from '../../base/shell-command.ts';
import type { Comparison, Move, Outlier, StayReason, Tally } from '../../events/health/outliers.ts';
import type { RequestCounts, RequestFinding, ServerRequests } from '../../events/health/requests.ts';
import { familyOf } from '../answers/address-family.ts';
import { candidatesWithin } from '../answers/answers.ts';
import type { Candidate } from '../answers/candidate-tiers.ts';
import { isFirstServer } from '../answers/primaries.ts';
import { evidenceIn } from '../decision/evidence.ts';
import { shortestSpanMs } from '../decision/request-errors.ts';
import { outlierOf, shownVerdictOf, stayOf } from '../outliers/comparisons.ts';
import { isOnlyReported, presentErrors, type ReportedFinding } from '../outliers/real-errors.ts';
import { recordOf } from '../outliers/server-records.ts';
import { counted, firstOf } from '../problems/words.ts';
import { serversOf } from '../servers/registry.ts';
import type { State } from '../state.ts';
import { completeShiftOf, hasOnePrimary, isTarget } from '../traffic-moves/traffic-moves.ts';

export interface Compared {
  /** `staying`: it is an outlier, but not ejected for at least some clients. */
  readonly verdict: 'ejected' | 'staying' | 'kept';
  readonly reason: StayReason | undefined;
  /** Undefined: the address is not held. */
  readonly outlier: Outlier | undefined;
  /** Its results: when the hold was last extended, or else now. */
  readonly evidence: Pick<Outlier, 'own' | 'spanMs' | 'causes'>;
  /** One sentence without a full stop, which follows "the address is". */
  readonly text: string;
}

export const stayTexts: Readonly<Record<StayReason, string>> = {
  'manual-failback': 'only an outage or a person moves the primary (failback: manual)',
  'nothing-better': 'no other server is better',
  spared: 'the other servers became ill without it',
  'half-of-weight': 'outliers may take out at most half of the weight',
  capacity: 'the other servers lack the capacity for its clients',
};

/** Why a pattern with this finding moves no clients. */
export const findingTexts: Readonly<Record<ReportedFinding, string>> = {
  crawler: 'those networks get no page at all, like a crawler, while the other visitors get theirs',
  filtered: 'its log has never shown a success, and may have only the errors',
  unavailable: 'a rate limit or a maintenance page gives 503 too',
};

/** Undefined: the address is neither held nor kept. */
export function comparedOf(state: State, service: string, { address, servers }: Candidate): Compared | undefined {
  const comparison = state.comparisons.get(service);
  const verdict = shownVerdictOf(state, service, address);
  if (comparison === undefined || verdict === undefined) return undefined;
  const outlier = outlierOf(state, service, address);
  if (outlier !== undefined) {
    const reason = stayOf(comparison, address)?.reason;
    const command = repairCommand(state, service, address);
    const text = `${outlierText(state, comparison, outlier)}${command === undefined ? '' : `, or after a repair with "${command}"`}`;
    return { verdict, reason, outlier, evidence: outlier, text };
  }
  const ofPorts = servers.map(({ server }) => evidenceIn(recordOf(state, server) ?? { results: [], failedRun: 0, removals: [] }, state.at));
  const { checks, failed, slow, spanMs, causes } = ofPorts.reduce((one, other) => (other.harm > one.harm ? other : one));
  const own = { checks, failed, slow };
  const all = comparison.common?.results;
  const together = all === undefined || all.servers === 1 ? '' : `, the ${all.servers} servers together ${shareText(all)}`;
  const results = checks === 0 ? '' : `: ${resultsText(own)} in ${spanText(spanMs)}${together}`;
  const ofAgent = servers.some(({ condition }) => condition.isLateForAgent) ? '; the check of its agent has only timed out' : '';
  const text = `kept, because ${keptBecause(comparison, address, state.at)}${results}${ofAgent}`;
  return { verdict, reason: undefined, outlier, evidence: { own, spanMs, causes: [...causes] }, text };
}

/** The command that ends the hold. Undefined: the address has lost no clients, or is a standby, which would get all of them. */
export function repairCommand(state: State, service: string, address: string): string | undefined {
  const domain = state.configuration?.domains.get(service);
  if (domain === undefined || hasOnePrimary(domain) || shownVerdictOf(state, service, address) !== 'ejected') return undefined;
  const command = shellCommand`opengslb failover ${service} --to ${address}`;
  if (domain.routing_algorithm !== 'failover') return command;
  const candidates = candidatesWithin(state, service, undefined);
  const own = candidates.find((each) => each.address === address);
  const shift = completeShiftOf(state, service);
  const isShifted = shift?.until === null && shift.aborted === undefined && own?.servers.some(({ server }) => isTarget(shift.to, server));
  return own !== undefined && (isShifted || isFirstServer(domain, candidates, own)) ? command : undefined;
}

function keptBecause({ common, former, recoveringUntil, uplink }: Comparison, address: string, now: number): string {
  if (uplink !== undefined && !uplink.addresses.includes(address)) return 'the host of this overwatch loses packets';
  if (former.some((each) => each.address === address && each.sparedUntil > now)) return stayTexts.spared;
  return common === null && (recoveringUntil ?? 0) > now ? 'the name is recovering from an overload' : stayTexts['nothing-better'];
}

/** Such as `an outlier: failed 9 of 41 checks in 2 minutes, the other server 0 of 40; returns at TIME if its checks pass`. */
export function outlierText(state: State, comparison: Comparison, outlier: Outlier): string {
  const { address, own, spanMs, others, until, peer, uplink, requests } = outlier;
  const [, , third] = serversOf(state.registry, comparison.service);
  const siblings =
    others.servers === 1 ? `the ${third === undefined ? '' : 'best '}other server` : `the ${others.servers} best other servers`;
  const results = `${resultsText(own)} in ${spanText(spanMs)}`;
  const found = requests === undefined ? `${results}, ${siblings} ${shareText(others)}` : outlierErrorsText(comparison, address, requests);
  const evidence = uplink
    ? `an outlier: the uplink of its host loses packets, also to other nameservers. Over that uplink, the other server ${results}`
    : `an outlier${peer === undefined ? '' : ` for ${peer}`}: ${found}`;
  const stay = stayOf(comparison, address);
  const clients = stay?.allowed === undefined ? '' : ` for clients that may use only ${stay.allowed.join(', ')}`;
  if (stay !== undefined) return `${evidence}; not ejected${clients}, because ${stayTexts[stay.reason]}`;
  if (state.frozenServices.has(comparison.service)) return `${evidence}; held until the freeze ends`;
  return `${evidence}; ${requests === undefined ? 'returns' : 'gets clients again'} at ${formatTime(until)} if its checks pass`;
}

/** Such as `38 % of 412 requests failed in 20 seconds, in 17 of 20 networks`. */
function errorsText({ requests, errors, networks, failingNetworks, spanMs }: RequestCounts, finding: RequestFinding | undefined): string {
  const span = spanText(spanMs);
  if (finding === 'filtered') return `${counted(errors, 'request')} failed in ${span}, in ${counted(failingNetworks, 'network')}`;
  const share = `${Math.round((100 * errors) / Math.max(1, requests))} % of ${counted(requests, 'request')}`;
  return `${share} ${failureVerbs[finding ?? 'crawler']} in ${span}, in ${failingNetworks} of ${counted(networks, 'network')}`;
}

const failureVerbs = { crawler: 'failed', hanging: 'hung until the visitor gave up', unavailable: 'got 503' } as const;

const findingOf = ({ errors }: Comparison, address: string): RequestFinding | undefined =>
  errors?.failing.find((each) => each.address === address)?.finding;

/** The counts have passed requests among their errors, and may cover more time than the failure. Undefined: none was passed on. */
function passedText({ errors }: Comparison, address: string, { failingNetworks }: RequestCounts): string | undefined {
  const { passed } = [...(errors?.failing ?? []), ...(errors?.servers ?? [])].find((each) => each.address === address) ?? {};
  if (passed === undefined) return undefined;
  const served = `${counted(passed.served, 'request')} ${passed.served === 1 ? 'was' : 'were'} passed on`;
  const lost = passed.lost === 0 ? '' : ` and ${passed.lost} failed`;
  return `${served}${lost} in ${spanText(shortestSpanMs)}, in ${counted(Math.max(1, failingNetworks), 'network')}`;
}

export function outlierErrorsText(comparison: Comparison, address: string, requests: NonNullable<Outlier['requests']>): string {
  const { own, sibling, ofSibling } = requests;
  const finding = findingOf(comparison, address);
  const text = passedText(comparison, address, own) ?? errorsText(own, finding === 'hanging' ? finding : undefined);
  return `${text}; ${siblingErrorsText(sibling, ofSibling)}`;
}

/** The move whose visitors have returned and still stay. */
export function returnOf({ moves }: Comparison, address: string, now: number): Move | undefined {
  return moves?.find((move) => move.address === address && move.staysUntil > now);
}

/** Such as `3 % of their requests succeeded on 192.0.2.2, and 97 % on 192.0.2.1`. */
export function returnText({ address, result }: Move): string {
  return `${result?.after} % of their requests succeeded on ${result?.to}, and ${result?.before} % on ${address}`;
}

/** The other address of a host has the same log, so the sibling is of the same family. */
export function errorsBesideSibling(comparison: Comparison, address: string, counts: RequestCounts): string {
  const { errors } = comparison;
  const own = passedText(comparison, address, counts) ?? errorsText(counts, findingOf(comparison, address));
  const isSibling = (other: ServerRequests) => other.address !== address && familyOf(other.address) === familyOf(address);
  const sibling = errors?.failing.find(isSibling) ?? errors?.servers.find(isSibling);
  return sibling === undefined ? own : `${own}; ${siblingErrorsText(sibling.address, sibling.counts)}`;
}

/** For an address that is not held. Undefined: its access log shows no pattern, and no visitors have returned to it. */
export function presentErrorsText(state: State, service: string, address: string): string | undefined {
  const { comparisons, at } = state;
  const comparison = comparisons.get(service);
  if (comparison === undefined) return undefined;
  const own = comparison.errors && presentErrors(comparison.errors, at).find((each) => each.address === address);
  const move = returnOf(comparison, address, at);
  const parts = [
    ...(own === undefined ? [] : [`in its access log, ${errorsBesideSibling(comparison, address, own.counts)}`]),
    ...(isOnlyReported(own?.finding) ? [`that moves no clients, because ${findingTexts[own.finding]}`] : []),
    ...(move === undefined ? [] : [`visitors have returned to it until ${formatTime(move.staysUntil)}, because ${returnText(move)}`]),
  ];
  return parts.join('; ') || undefined;
}

function siblingErrorsText(address: string, counts: RequestCounts | undefined): string {
  if (counts === undefined) return `${address} reports no access log`;
  return counts.requests === 0 ? `${address} had no requests` : `on ${address}, ${counts.errors} of ${counts.requests} failed`;
}

/** Such as `failed 9 of 41 checks`. */
export function resultsText({ checks, failed, slow }: Tally): string {
  if (slow === 0) return `failed ${failed} of ${counted(checks, 'check')}`;
  return `${failed === 0 ? '' : `failed ${failed} and `}responded slowly to ${slow} of ${counted(checks, 'check')}`;
}

const shareText = ({ checks, failed, slow }: Tally): string => `${failed + slow} of ${checks}`;

export function spanText(ms: number): string {
  return ms < 90_000 ? counted(Math.max(1, Math.round(ms / 1_000)), 'second') : counted(Math.round(ms / 60_000), 'minute');
}

/** What the comparison that has just run has found. Of many outliers, only the newest has its evidence. */
export function comparisonText(state: State, service: string): string {
  const comparison = state.comparisons.get(service);
  if (comparison === undefined) return 'no server is an outlier or kept any more';
  const { outliers, former, views, errors } = comparison;
  const newest = outliers.at(-1);
  const withErrors = new Set(errors?.failing.map(({ address }) => address));
  const justEnded = former.filter(({ endedAt }) => endedAt === state.at);
  const returns = justEnded.flatMap(({ address }) => returnOf(comparison, address, state.at) ?? []);
  const others = justEnded.filter(({ address }) => returnOf(comparison, address, state.at) === undefined);
  const ended = others.filter(({ address }) => !withErrors.has(address));
  const unproven = others.filter(({ address }) => withErrors.has(address));
  const kept = Map.groupBy(new Set(views.flatMap((view) => view.kept)), (address) => keptBecause(comparison, address, state.at));
  const listed = (what: string, list: readonly { readonly address: string }[]) =>
    list.length === 0 ? [] : [`${what}: ${firstOf(list.map(({ address }) => address))}`];
  const [spared, passed] = [true, false].map((wanted) => ended.filter(({ sparedUntil }) => sparedUntil > state.at === wanted));
  const positions = newest?.causes.length ? ` (${newest.requests ? 'report' : 'checks'} #${newest.causes.join(', #')})` : '';
  const parts = [
    ...returns.slice(0, 1).map((move) => `the hold ended, because visitors did worse: ${returnText(move)}`),
    ...listed('the hold ended, because the server is no longer worse than the others', passed ?? []),
    ...listed('the hold ended, although the access log shows no recovery yet', unproven),
    ...listed(`the hold ended, because ${stayTexts.spared}`, spared ?? []),
    ...(newest === undefined ? [] : [`${newest.address} is ${outlierText(state, comparison, newest)}${positions}`]),
    ...listed('further outliers', outliers.slice(0, -1)),
    ...Array.from(kept, ([reason, addresses]) => `kept, because ${reason}: ${firstOf(addresses)}`),
  ];
  return parts.join('; ') || 'no server is an outlier or kept any more';
}
