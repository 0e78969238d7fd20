/**
 * Asks peers for their newest check results of single servers, to tell a server that is down from one that only this overwatch cannot reach.
 * `projections/causes/outside-evidence.ts` judges them. A peer of 0.3.0 or earlier lacks the operation, and gives no evidence.
 */
import { z } from 'zod';
import type { Clock } from '../../platform/clock.ts';
import { backendKey } from '../../projections/agents/claims.ts';
import { failsHereBy, type PeerResults } from '../../projections/causes/outside-evidence.ts';
import { type BackendHealth, healthOf } from '../../projections/health/health.ts';
import type { Server } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';
import { type Peers, requestAll } from '../peers/operation.ts';

/** Further servers have no evidence, so their names stay critical. */
const serversMax = 20_000;
const requestMsMax = 1_000;
/** Results are used again for this time. */
const ageMsMax = 2_000;
/** A round without a response says nothing about a request that comes so much later. */
const aloneMsMax = 30_000;

const request = z.object({ servers: z.array(z.tuple([z.string().max(300), z.string().max(60), z.int()])).max(serversMax) });
/** For each server: the age in milliseconds of its newest check if that succeeded; false: it is unhealthy, unlike others of its name. */
const response = z.object({ results: z.array(z.union([z.number(), z.literal(false), z.null()])) });
type Results = z.output<typeof response>['results'];
const checkResults = { path: '/v1/check-results', request, response, requestBytesMax: 400 * serversMax, responseBytesMax: 20 * serversMax };

interface Round {
  readonly at: number;
  readonly asked: ReadonlySet<string>;
  readonly results: Promise<PeerResults>;
}

/** After a round without a response, the returned function does not wait, so that the API of an overwatch that is cut off stays fast. */
export function shareResults(
  state: State,
  clock: Pick<Clock, 'now'>,
  channel: Peers,
): (servers: readonly Server[]) => Promise<PeerResults> {
  channel.serve(checkResults, ({ servers }) => ({ results: ownResults(state, servers, clock.now()) }));
  let isAlone = false;
  let round: Round | undefined;
  async function ask(servers: readonly Server[], at: number): Promise<PeerResults> {
    const message = { servers: servers.map(({ service, address, port }): [string, string, number] => [service, address, port]) };
    const responses = await requestAll(channel, checkResults, message, requestMsMax);
    isAlone = responses.length === 0;
    return combine(state, servers, responses, at);
  }
  return async (all) => {
    const [servers, at] = [all.slice(0, serversMax), clock.now()];
    const keys = servers.map(backendKey);
    if (round !== undefined && at - round.at > aloneMsMax) isAlone = false;
    const isRecent = round !== undefined && at - round.at <= ageMsMax;
    if (round === undefined || !isRecent || (!isAlone && !keys.every((key) => round?.asked.has(key))))
      round = { at, asked: new Set(keys), results: ask(servers, at) };
    return isAlone ? new Map() : round.results;
  };
}

const passes = ({ status, last }: BackendHealth): boolean => status === 'healthy' && last.ok;

function ownResults({ health }: State, servers: z.output<typeof request>['servers'], now: number): Results {
  const names = new Set(servers.map(([service]) => service));
  const seen = new Set([...names].filter((service) => [...(health.get(service)?.values() ?? [])].some(passes)));
  return servers.map(([service, address, port]) => {
    const own = healthOf(health, service, address, port);
    if (own !== undefined && passes(own)) return now - own.lastAt;
    return own?.status === 'unhealthy' && !own.last.ok && seen.has(service) ? false : null;
  });
}

function combine(state: State, servers: readonly Server[], responses: readonly { readonly results: Results }[], at: number): PeerResults {
  const combined = new Map<string, 'reached' | 'fails-elsewhere'>();
  for (const [index, server] of servers.entries()) {
    const found = responses.map(({ results }) => results[index]);
    if (found.some((ageMs) => typeof ageMs === 'number' && at - ageMs > failsHereBy(state, server)))
      combined.set(backendKey(server), 'reached');
    else if (found.includes(false)) combined.set(backendKey(server), 'fails-elsewhere');
  }
  return combined;
}
