/**
 * Asks the peers for the services that an agent has proven there. A replaced token enrolls only the agents that had it before, and a new
 * overwatch has no record of them.
 */
import { z } from 'zod';
import { sha256 } from '../../base/values/scalars.ts';
import { identityLimits } from '../../cluster/identity/limits.ts';
import { type Operation, type Peers, requestAll } from '../../cluster/peers/operation.ts';
import { trusted } from '../../projections/agents/trust.ts';
import type { State } from '../../projections/state.ts';

const request = z.object({ agent: z.string(), fingerprint: sha256 });
const response = z.array(z.string()).max(identityLimits.servicesMax);
export type AgentCertificate = z.output<typeof request>;

const enrolled: Operation<AgentCertificate, z.output<typeof response>> = {
  path: '/v1/enrolled',
  request,
  response,
  requestBytesMax: 2 * 1024,
  responseBytesMax: 128 * 1024,
};

/** Well below the time that an agent waits for the answer to its enrollment. */
const responseMsMax = 2_000;

export function servePeerEnrollments(state: State, channel: Peers): (agent: AgentCertificate) => Promise<readonly string[]> {
  channel.serve(enrolled, ({ agent, fingerprint }) => {
    const pin = trusted(state.trust, agent);
    return pin?.fingerprint === fingerprint ? [...pin.services] : [];
  });
  return async (agent) => (await requestAll(channel, enrolled, agent, responseMsMax)).flat();
}
