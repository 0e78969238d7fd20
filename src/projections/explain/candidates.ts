/** Explains in one sentence why a candidate of a service answers or not. */

import { memoize } from '../../base/memoize.ts';
import { tiers } from '../../base/values/vocabulary.ts';
import { otherFamily } from '../answers/address-family.ts';
import type { FamilyAnswer, ServiceAnswer } from '../answers/answers.ts';
import { type Candidate, decidingReportOf } from '../answers/candidate-tiers.ts';
import { isWithheld, variantsOf } from '../answers/client-answers.ts';
import { latencyOfAddress } from '../answers/latency-selection.ts';
import { yieldingText } from '../answers/wildcard-answer.ts';
import { ranks } from '../decision/ranks.ts';
import { effectiveStatusOf } from '../servers/effective-status.ts';
import { statusOf } from '../servers/status.ts';
import type { State } from '../state.ts';
import { statusText } from './statuses.ts';

interface SelectedAddresses {
  /** Every address that clients may receive. */
  readonly all: ReadonlySet<string>;
  /** Those in the default view. */
  readonly byDefault: ReadonlySet<string>;
}

/** Computed once for all candidates. */
const selectedAddressesOf = memoize((family: FamilyAnswer): SelectedAddresses => {
  const addressesIn = (answer: FamilyAnswer) => new Set(variantsOf(answer).flatMap(({ addresses }) => addresses));
  const all = addressesIn(family);
  return { all, byDefault: family.views === undefined ? all : addressesIn({ ...family, views: [] }) };
});

/** Whether any clients receive the address. */
export function isSelected({ address, family }: Candidate, { families, fromWildcard }: ServiceAnswer): boolean {
  const answering = fromWildcard === undefined ? families[family] : undefined;
  return answering !== undefined && selectedAddressesOf(answering).all.has(address);
}

/** Whether the address is in the answering tier, but the routing algorithm selects others. */
export function isStandby(candidate: Candidate, answer: ServiceAnswer): boolean {
  return candidate.answers && !isSelected(candidate, answer);
}

/**
 * The effective status of the candidate's worst server, and why it is active, on standby or excluded:
 *
 *     tier    answers  selected  explanation
 *     any     no       no        excluded: the name has the answer of its wildcard
 *     none    no       no        excluded
 *     a tier  no       no        excluded: a better rank answers, or an agent or a peer reported its failure
 *     a tier  no       no        standby: only the primary is answered
 *     a tier  no       yes       active: a shift gives clients to a server with weight 0
 *     a tier  yes      no        standby: the routing algorithm selects others, or its region is below `min_healthy_share`
 *     a tier  yes      yes       active
 *     any     any      for some client regions, by `allowed_regions`   active for clients of these regions
 *
 * If the family is withheld, the sentence adds that clients receive the other one only.
 * A server that is unhealthy by its checks is in the tier `unknown` only beside a healthy family: its own family may be
 * unreachable from this node. `compared`: the text of `outliers.ts`.
 */
export function explainCandidate(state: State, candidate: Candidate, answer: ServiceAnswer, compared?: string): string {
  const { algorithm, families } = answer;
  const family = families[candidate.family];
  const asCname = candidate.cname === undefined ? '' : `; answered as a CNAME to ${candidate.cname}`;
  const status = `${explainStatus(state, candidate)}${compared === undefined ? '' : `; ${compared}`}${asCname}${algorithm === 'latency' ? `; ${explainLatency(candidate)}` : ''}`;
  if (answer.fromWildcard !== undefined) return `excluded: ${status}; ${yieldingText(answer.fromWildcard)}`;
  const clients = restrictedClientsOf(candidate, family);
  if (clients.length > 0) return `active for clients of ${clients.join(', ')}: ${status}`;
  const other = otherFamily(candidate.family);
  const withheld = isWithheld(answer, candidate.family) ? `; clients receive ${other} records only (${candidate.family} is NODATA)` : '';
  if (candidate.tier === undefined) return `excluded: ${status}${withheld}`;
  // Without a tier of its own, a family follows the other one.
  const deciding = family?.tier === undefined ? families[other] : family;
  if (!candidate.answers && isSelected(candidate, answer)) return `active: ${status}; the target of a shift`;
  if (candidate.isDecidedByPrimary && !candidate.answers) return `standby: ${status}; only the primary is answered (failback: manual)`;
  const { rule } = candidate.servers[0];
  if (!candidate.answers && rule === 'fails-by-name') return `excluded: ${status}; servers that pass by name take precedence`;
  if (!candidate.answers && compared !== undefined && candidate.tierRank === ranks.outlier) return `excluded: ${status}`;
  if (!candidate.answers) return `excluded: ${status}; ${precedenceText(candidate, deciding)}${withheld}`;
  if (isStandby(candidate, answer) && candidate.leftAtShare !== undefined) {
    const region = candidate.servers[0].server.region;
    if (candidate.leftAtShare === 1)
      return `standby: ${status}; ${region} has less healthy capacity than a weak region (min_healthy_share)`;
    return `standby: ${status}; only ${Math.floor(100 * candidate.leftAtShare)} % of ${region} is healthy (min_healthy_share)`;
  }
  if (isStandby(candidate, answer)) return `standby: ${status}; ${algorithm} selected ${selectedText(deciding)}${withheld}`;
  if (candidate.tier === 'healthy') return `active: ${status}`;
  if (candidate.isDecidedByPrimary) return `active: ${status}; the primary until a healthy standby takes over (failback: manual)`;
  if (rule === 'responds') return `active: ${status}; it still responds, and no server is healthy`;
  if (candidate.tier === 'unknown' && statusOf(candidate.servers[0].condition) === 'unhealthy') {
    return `active: ${status}; ${candidate.family === 'A' ? 'IPv4' : 'IPv6'} may be unreachable from this overwatch`;
  }
  return `active: ${status}; no better server is available`;
}

/** Why a candidate that has a tier does not answer. The ranks of the fallback do not follow the order of the tiers. */
function precedenceText({ tier, servers }: Candidate, deciding: FamilyAnswer | undefined): string {
  const report = servers.map(decidingReportOf).find((each) => each !== undefined);
  if (report !== undefined && deciding?.tier !== 'healthy') return `${report.source} reported that it fails`;
  const isLaterTier = tier !== undefined && deciding?.tier !== undefined && tiers.indexOf(deciding.tier) >= tiers.indexOf(tier);
  return isLaterTier && tier !== 'draining'
    ? 'servers with better evidence take precedence'
    : `${deciding?.tier ?? 'other'} servers take precedence`;
}

/** The regions whose clients alone receive the address. Empty: all may receive it, or none. */
function restrictedClientsOf({ address }: Candidate, family: FamilyAnswer | undefined): readonly string[] {
  if (family?.views === undefined || selectedAddressesOf(family).byDefault.has(address)) return [];
  return family.views.filter(({ answer }) => selectedAddressesOf(answer).all.has(address)).flatMap(({ clients }) => clients);
}

/** The latency that the algorithm `latency` compares. */
function explainLatency(candidate: Candidate): string {
  const latency = latencyOfAddress(candidate, 1);
  if (latency === undefined) return 'latency not measured yet';
  const { averageUs, samples } = latency;
  return `latency ${(averageUs / 1_000).toFixed(1)} ms (average of ${samples} health check${samples === 1 ? '' : 's'})`;
}

function selectedText(family: FamilyAnswer | undefined): string {
  const addresses = family === undefined ? [] : [...selectedAddressesOf(family).all];
  if (addresses.length === 0) return 'no server';
  return addresses.length > 3 ? `${addresses.length} other servers` : addresses.join(', ');
}

function explainStatus(state: State, { servers }: Candidate): string {
  const [{ server, weight, baseWeight }] = servers;
  const effectiveStatus = effectiveStatusOf(state, server);
  const worst = servers.length > 1 ? `port ${server.port}, the worst of ${servers.length}, is ` : '';
  const limited = baseWeight === server.weight ? '' : `, limited from ${server.weight} (maximum for servers added by agents)`;
  const reduced = weight === baseWeight ? '' : `, reduced from ${baseWeight} by its agent's signals`;
  const weightText =
    effectiveStatus.status !== 'unhealthy' && (weight === 0 || `${reduced}${limited}` !== '')
      ? `; weight ${weight}${reduced}${limited}`
      : '';
  return `${worst}${statusText(effectiveStatus)}${effectiveStatus.failure !== undefined ? `; also unhealthy: ${effectiveStatus.failure}` : ''}${weightText}`;
}
