/**
 * What is wrong with a service, most severe first. The command line and the dashboard list services in this order.
 *
 *     severity   condition
 *     outage     clients, or those of a region, receive no address
 *     outage     no server is healthy, or none that the clients of a region may use, and they receive a fallback tier
 *     outage     the name awaits its primary (`primary-wait.ts`)
 *     outage     clients receive servers that fail their health checks (`failing-answers.ts`)
 *     warning    clients of a region receive servers of other regions, because theirs has none and is not drained
 *     warning    a server is unhealthy, stale, or not checked yet
 *     warning    a shift was aborted
 *     notice     a shift, or a gradual drain or return, moves clients
 *     notice     a person, a tool or an agent took a server out, or an override keeps it in
 *     notice     the weight that an agent claims is above its limit
 *
 * An outage is critical while `situation/service.ts` finds the name down, and otherwise a warning.
 */

import { usualWeight } from '../agents/added-servers.ts';
import type { ServiceAnswer } from '../answers/answers.ts';
import type { Candidate } from '../answers/candidate-tiers.ts';
import {
  activeFallbackOf,
  inactiveRegionsOf,
  regionsWithoutHealthyServer,
  shownFamilies,
  unavailableRegionsOf,
} from '../answers/client-answers.ts';
import type { PrimaryWait } from '../answers/primary-wait.ts';
import { isAtProvider } from '../configuration/provider-zone.ts';
import { isFailure } from '../decision/condition.ts';
import type { Tier } from '../decision/ranks.ts';
import { idleReason } from '../explain/shift-reasons.ts';
import { shiftTargetText } from '../explain/traffic-moves.ts';
import { effectiveStatusOf } from '../servers/effective-status.ts';
import { endpointText } from '../servers/endpoint.ts';
import { type EffectiveStatus, statusOf } from '../servers/status.ts';
import type { State } from '../state.ts';
import { drainOn, keptSharesOf, percentAt } from '../traffic-moves/traffic-moves.ts';
import type { Severity } from './severities.ts';
import { firstThree } from './words.ts';

export interface ServiceProblem {
  readonly severity: Severity;
  /** One sentence without a full stop. */
  readonly text: string;
  /** Solves it. */
  readonly command?: string;
  /** It only repeats the drain or return of a region. */
  readonly of_drain?: true;
  readonly isOfOutage?: true;
}

const fallbackTexts: Readonly<Record<Exclude<Tier, 'healthy'>, string>> = {
  draining: 'no server is healthy, clients receive draining servers',
  unknown: 'no server is known to be healthy, clients receive servers of unknown status',
  unhealthy: 'no server is healthy, clients receive unhealthy servers',
};

/** Servers that are listed by address; the others are counted. */
const namedMax = 3;

function isDrainedWithoutTier({ tier, servers }: Candidate): boolean {
  return (
    tier === undefined &&
    servers.every(
      (each) => statusOf(each.condition) === 'draining' && !isFailure(each.condition.operational) && each.condition.identity !== 'unproven',
    )
  );
}

export const outage = (text: string): ServiceProblem => ({ severity: 'warning', text, isOfOutage: true });

export function answerProblems(state: State, answer: ServiceAnswer, wait?: PrimaryWait): readonly ServiceProblem[] {
  const problems: ServiceProblem[] = [];
  const tiers = shownFamilies(answer).map(([, { tier }]) => (tier === 'draining' && answer.canaries ? 'healthy' : tier));
  const withoutAddress = unavailableRegionsOf(answer);
  const cname = activeFallbackOf(answer);
  const hasNoTier = tiers.every((tier) => tier === undefined);
  const keepsRecords = state.configuration !== undefined && isAtProvider(state.configuration.configuration, answer.service);
  if (keepsRecords && hasNoTier) problems.push(outage('no server is available, so the DNS provider keeps the last addresses'));
  else if (cname !== undefined) problems.push(outage(`no server is available, clients receive a CNAME to ${cname}`));
  else if (hasNoTier)
    problems.push(outage(answer.behind === undefined ? 'clients receive no address' : 'its proxies have no server to send requests to'));
  else if (withoutAddress.length > 0) problems.push(outage(`clients of ${withoutAddress.join(', ')} receive no address`));
  const [fallback] = tiers.flatMap((tier) => (tier === undefined || tier === 'healthy' ? [] : [tier]));
  if (fallback !== undefined && !tiers.includes('healthy'))
    problems.push(outage(wait?.isOutage ? 'clients receive a primary that is not healthy' : fallbackTexts[fallback]));
  if (wait !== undefined) problems.push(outage(wait.text));
  const stranded = tiers.includes('healthy') ? regionsWithoutHealthyServer(answer).filter((each) => !withoutAddress.includes(each)) : [];
  if (stranded.length > 0) problems.push(outage(`clients of ${stranded.join(', ')} have no healthy server in their allowed regions`));
  const idle = tiers.includes('healthy') ? undefined : answer.candidates.find(isDrainedWithoutTier);
  if (idle !== undefined)
    problems.push({ severity: 'warning', text: `${idle.address} is drained, and no fallback: if it still runs, end its drain to use it` });
  // The status of a kept server changes often, and `partial-failure-rules.ts` reports it.
  const servers = answer.candidates.flatMap((candidate) => candidate.servers).filter(({ rule }) => rule !== 'kept');
  const drained = servers.filter(({ sources }) => sources.requested?.source === 'region-drain');
  for (const region of inactiveRegionsOf(answer))
    if (!drained.some(({ server }) => server.region === region))
      problems.push({ severity: 'warning', text: `region ${region} has no active server, its clients receive servers of other regions` });
  const failed = servers.filter(({ condition }) => condition.administrative === 'none' && statusOf(condition) !== 'healthy');
  if (failed.length > 0) problems.push({ severity: 'warning', text: listed(state, failed) });
  const manual = servers.filter(({ sources: { requested } }) => requested !== undefined && requested.source !== 'region-drain');
  if (manual.length > 0) problems.push({ severity: 'notice', text: listed(state, manual) });
  if (drained.length > 0) problems.push({ severity: 'notice', text: listed(state, drained), of_drain: true });
  problems.push(...weightProblems(state, answer));
  return problems;
}

/** The limit of `agents/added-servers.ts` must not change a requested ratio in silence. The default weight is no request. */
function weightProblems({ configuration }: State, { service, candidates }: ServiceAnswer): readonly ServiceProblem[] {
  const servers = candidates.flatMap((candidate) => candidate.servers).filter(({ server }) => server.weight > 0);
  const limited = servers.filter(({ server, baseWeight }) => baseWeight < server.weight && server.weight !== usualWeight);
  const [first] = limited;
  const algorithm = configuration?.domains.get(service)?.routing_algorithm;
  if (first === undefined || algorithm === 'failover' || algorithm === 'round-robin') return [];
  if (servers.every(({ server }) => server.weight === first.server.weight)) return [];
  const names = firstThree(limited.map(({ server }) => `${endpointText(server.address, server.port)} (${server.weight})`));
  const remedy = `write the ratio with weights up to ${first.baseWeight}, or list the addresses in overwatch.agent_tokens`;
  return [{ severity: 'notice', text: `the weight of ${names} is limited to ${first.baseWeight}, because an agent claims it: ${remedy}` }];
}

/** Those that the answer does not show. */
export function moveProblems(state: State, service: string): readonly ServiceProblem[] {
  const problems: ServiceProblem[] = [];
  const shift = state.shifts.get(service);
  if (shift !== undefined) {
    const { aborted, reason } = shift;
    const subject = `shift of ${percentAt(shift, state.at)} % to ${shiftTargetText(shift.to)}`;
    const pause = idleReason(state, shift);
    if (aborted === undefined)
      problems.push({ severity: 'notice', text: pause ? `${subject} is paused: ${pause}` : `${subject}: ${reason}` });
    else problems.push({ severity: 'warning', text: `${subject} was aborted by overwatch ${aborted.node}: ${aborted.reason}` });
  }
  for (const [region, share] of keptSharesOf(state, service)) {
    const drain = drainOn(state, region, service);
    if (drain === undefined) continue;
    const text = `region ${region} is ${drain.to === 0 ? 'draining' : 'returning'}, and has ${Math.round(100 * share)} % of its clients`;
    problems.push({ severity: 'notice', text: `${text}: ${drain.reason}`, of_drain: true });
  }
  return problems;
}

function statusText({ status, decidedBy, reason, origin, failure }: EffectiveStatus): string {
  const isOverride = decidedBy.endsWith('override') && status !== 'draining';
  const shown = isOverride ? `set ${status === 'healthy' ? 'up' : 'down'} by an override` : status;
  // The servers of a drained region share one sentence, and are usually stopped.
  const also = failure === undefined || decidedBy === 'region-drain' ? '' : `, and also unhealthy: ${failure}`;
  return `${shown}: ${reason}${origin === undefined ? '' : `, set with ${origin}`}${also}`;
}

/** Servers with the same status and reason share a sentence. */
function listed(state: State, servers: Candidate['servers'][number][]): string {
  const groups = new Map<string, string[]>();
  for (const { server } of servers)
    groups.getOrInsertComputed(statusText(effectiveStatusOf(state, server)), () => []).push(endpointText(server.address, server.port));
  const shown = [...groups].slice(0, namedMax);
  const texts = shown.map(([status, names]) => `${firstThree(names)} ${names.length === 1 ? 'is' : 'are'} ${status}`);
  const others = shown.reduce((rest, [, names]) => rest - names.length, servers.length);
  return `${texts.join('; ')}${others > 0 ? `; and ${others} more` : ''}`;
}
