/**
 * The steps of the agent demo, in two scenarios. *Reactive*: a server crashes, and health checks detect it. *Proactive*:
 * a server is drained while it still responds, and stopped when it has no more clients. Both start and end with all three
 * servers in DNS.
 */

import type { DemoEnvironment } from '../environment.ts';
import type { DemoMachines } from '../machines.ts';
import { requestedDirectly, type Step, served } from '../scenario.ts';

export type ScenarioKind = 'reactive' | 'proactive';

export interface AgentStep extends Step {
  /** null: it belongs to neither. */
  readonly scenario: ScenarioKind | null;
}

const reason = 'maintenance';

/**
 *     scenario    step       action                              servers in DNS afterwards
 *     -           warm-up    start the client                    web1, web2, web3
 *     reactive    die        kill web2                           web1, web3
 *     reactive    return     restart web2                        web1, web2, web3
 *     proactive   drain      drain web3 on its host              web1, web2
 *     proactive   direct     send a request directly to web3     (status 200)
 *     proactive   stop       kill web3                           web1, web2
 *     proactive   end        restart web3 and end its drain      web1, web2, web3
 */
export function agentSteps({ webs }: DemoMachines): readonly AgentStep[] {
  const [web1, web2, web3] = webs;
  const at = (scenario: ScenarioKind | null, step: Step): AgentStep => ({ ...step, scenario });
  return [
    at(null, served(webs, { name: 'warm-up', action: 'start the client', run: async (environment) => environment.client.start() })),
    at('reactive', served([web1, web3], { name: 'die', action: 'kill web2 (SIGKILL)', run: (environment) => environment.killWeb(web2) })),
    at('reactive', served(webs, { name: 'return', action: 'restart web2', run: (environment) => environment.startWeb(web2) })),
    at(
      'proactive',
      served([web1, web2], { name: 'drain', action: 'drain web3 on its host', run: (environment) => environment.drain(web3, reason) }),
    ),
    at('proactive', requestedDirectly(web3)),
    at('proactive', served([web1, web2], { name: 'stop', action: 'kill web3 (SIGKILL)', run: (environment) => environment.killWeb(web3) })),
    at(
      'proactive',
      served(webs, { name: 'end', action: 'restart web3 and end its drain', run: (environment) => restore(environment, webs) }),
    ),
  ];
}

async function restore(environment: DemoEnvironment, [, , web3]: DemoMachines['webs']): Promise<void> {
  await environment.startWeb(web3);
  await environment.endDrain(web3);
}
