/**
 * The problem of a service whose clients receive servers that fail their health checks. Only an `up` override or a freeze does that.
 * The checks may be what is wrong, so no command takes out the last server of any client.
 */

import { shellCommand } from '../../base/shell-command.ts';
import { isFailing, type ServiceAnswer } from '../answers/answers.ts';
import type { Candidate } from '../answers/candidate-tiers.ts';
import { isSelected } from '../explain/candidates.ts';
import { isReportedDead } from '../situation/outside-evidence.ts';
import type { State } from '../state.ts';
import { outage, type ServiceProblem } from './service-problems.ts';
import { firstThree } from './words.ts';

export function failingProblems(state: State, answer: ServiceAnswer): readonly ServiceProblem[] {
  const { service, candidates } = answer;
  const received = candidates.filter((candidate) => isSelected(candidate, answer));
  const failing = received.filter(isFailing);
  const [first] = failing;
  if (first === undefined) return [];
  if (state.frozenServices.has(service)) return [frozenProblem(state, answer, failing)];
  const text = `clients receive servers that fail their health checks, because of an "up" override: ${addressesText(failing)}`;
  const command = shellCommand`opengslb overrides clear ${service} ${first.address}`;
  return [{ ...outage(text), ...(hasSubstitute(answer, first, isFailing) && { command }) }];
}

function frozenProblem(state: State, answer: ServiceAnswer, failing: readonly Candidate[]): ServiceProblem {
  const isDead = ({ servers }: Candidate) => servers.some(({ server }) => isReportedDead(state, server));
  const dead = failing.filter(isDead);
  const [first] = dead;
  if (first === undefined)
    return { severity: 'warning', text: `a freeze keeps servers in the answers whose health checks fail: ${addressesText(failing)}` };
  const text = `clients receive servers that their agents report as unhealthy, because of a freeze: ${addressesText(dead)}`;
  const command = shellCommand`opengslb drain ${answer.service} ${first.address} --reason "failed during a freeze"`;
  return { ...outage(text), ...(hasSubstitute(answer, first, isDead) && { command }) };
}

const addressesText = (candidates: readonly Candidate[]): string => firstThree(candidates.map(({ address }) => address));

/** Clients with `allowed_regions` are only sure to receive another server of the same region. */
function hasSubstitute(
  { candidates, families }: ServiceAnswer,
  { family, regions }: Candidate,
  isBad: (other: Candidate) => boolean,
): boolean {
  const isRestricted = families[family]?.views !== undefined;
  const isAllowed = (other: Candidate) => !isRestricted || other.regions.every((region) => regions.includes(region));
  return candidates.some((other) => other.family === family && other.tier === 'healthy' && !isBad(other) && isAllowed(other));
}
