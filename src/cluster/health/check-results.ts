/**
 * The request for the check results of a peer (`projections/health/check-results.ts`). The fallback of names (`peer-reports.ts`) and the
 * causes of problems (`causes/peer-results.ts`) use it.
 */
import { z } from 'zod';
import type { Clock } from '../../platform/clock.ts';
import { type CheckResult, checkResultsOf, resultKinds } from '../../projections/health/check-results.ts';
import type { State } from '../../projections/state.ts';
import { type Peer, type Peers, unanswered } from '../peers/operation.ts';

export const servicesInRequestMax = 20_000;

const result = z.object({
  address: z.string(),
  port: z.int(),
  result: z.enum(resultKinds),
  statusAgeMs: z.number(),
  checkAgeMs: z.number(),
});

const checkResults = {
  path: '/v1/check-results',
  request: z.object({ services: z.array(z.string().max(300)).max(servicesInRequestMax) }),
  response: z.object({ services: z.array(z.object({ service: z.string(), servers: z.array(result) })) }),
  requestBytesMax: 310 * servicesInRequestMax,
  responseBytesMax: 32 * 1024 * 1024,
};

/** service -> the results of its servers. */
export type ResultsByService = ReadonlyMap<string, readonly CheckResult[]>;

export function serveCheckResults(state: State, clock: Pick<Clock, 'now'>, channel: Peers): void {
  channel.serve(checkResults, ({ services }) => {
    const now = clock.now();
    return { services: Array.from(new Set(services), (service) => ({ service, servers: checkResultsOf(state, service, now) })) };
  });
}

/** Undefined: the peer does not respond. */
export async function requestCheckResults(peer: Peer, services: string[], timeoutMs: number): Promise<ResultsByService | undefined> {
  const response = await peer.request(checkResults, { services }, timeoutMs).catch(unanswered);
  return response && new Map(response.services.map(({ service, servers }) => [service, servers]));
}
