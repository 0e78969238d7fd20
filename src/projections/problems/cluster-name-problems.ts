/** Reports where the answer of a name differs from what the objects of its clusters, or the last choice of a primary, suggest. */
import { shellCommand } from '../../base/shell-command.ts';
import type { ServiceAnswer } from '../answers/answers.ts';
import { deletedPrimariesOf } from '../answers/deleted-primary.ts';
import { failoverTarget, leadingAddress, primariesOfService } from '../answers/primaries.ts';
import { yieldingText } from '../answers/wildcard-answer.ts';
import { isFormerLoadBalancer } from '../kubernetes/cluster-names.ts';
import type { State } from '../state.ts';
import { firstThree, type ServiceProblem } from './service-problems.ts';

export function clusterNameProblems(state: State, answer: ServiceAnswer): readonly ServiceProblem[] {
  const { fromWildcard, candidates } = answer;
  const problems = [...lostPrimaryProblems(state, answer)];
  if (fromWildcard !== undefined) problems.push({ severity: 'notice', text: yieldingText(fromWildcard) });
  if (state.clusterNames.size === 0) return problems;
  const former = candidates.filter(({ servers }) => isFormerLoadBalancer(state, servers[0].server)).map(({ address }) => address);
  if (former.length > 0)
    problems.push({ severity: 'notice', text: `${firstThree(former)} stays until the new address of its cluster passes a check` });
  return problems;
}

/** The command confirms the present primary, so it moves no client. */
function lostPrimaryProblems(state: State, { service, candidates }: ServiceAnswer): readonly ServiceProblem[] {
  const [{ awaited, lost } = {}] = deletedPrimariesOf(state, service);
  if (awaited !== undefined || lost === undefined) return [];
  const primary = leadingAddress(primariesOfService(state, service)[0]);
  const text = `a standby took over because cluster ${lost.cluster} had deleted the primary ${lost.address}; confirm the new primary, or choose another server`;
  if (primary === null || !candidates.some(({ address, tier }) => address === primary && tier === 'healthy'))
    return [{ severity: 'warning', text }];
  return [
    {
      severity: 'warning',
      text,
      command: shellCommand`opengslb failover ${service} --to ${failoverTarget(state, service, primary)} --reason "confirmed"`,
    },
  ];
}
