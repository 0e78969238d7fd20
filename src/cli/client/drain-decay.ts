/** How long clients took to leave in past drains. */

import { getDrainDecay } from '../../api/operations/drains/drain-decay.ts';
import type { Answer, NodeClient } from './client.ts';
import { NodeError } from './node-error.ts';

export type ShownDecay = Answer<typeof getDrainDecay>['services'][number];

type DecayFilter = { readonly service?: string | undefined; readonly region?: string | undefined };

export async function fetchDecays(client: NodeClient, query: DecayFilter): Promise<readonly ShownDecay[]> {
  return (await client.call(getDrainDecay, { query })).services;
}

/** For output that is complete without them: none if the node fails. */
export function decaysIfAny(client: NodeClient, query: DecayFilter): Promise<readonly ShownDecay[]> {
  return fetchDecays(client, query).catch((error: unknown) => (error instanceof NodeError ? [] : Promise.reject(error)));
}

/** For 50, 95 and 99 %; undefined: too few connections to tell. */
export function figureTexts(decay: ShownDecay): readonly (string | undefined)[] {
  const unknown = decay.not_reached_in_seconds === null ? undefined : `more than ${decay.not_reached_in_seconds} s`;
  return [decay.p50_seconds, decay.p95_seconds, decay.p99_seconds].map((seconds) => (seconds === null ? unknown : `${seconds} s`));
}

export function decayText(decay: ShownDecay): string {
  const figures = figureTexts(decay).flatMap((text, index) => (text === undefined ? [] : [`${[50, 95, 99][index]} % after ${text}`]));
  const drains = decay.drains === 1 ? 'the last measured drain' : `the slowest of ${decay.drains} measured drains`;
  return `clients left in ${drains}: ${figures.join(', ')}; the TTL is ${decay.ttl} s`;
}

/** Resolvers and the measurement each round to a second. */
const roundingSeconds = 2;

/** By how many seconds clients outlasted the TTL; 0: they did not. */
export function secondsBeyondTtl(decay: ShownDecay): number {
  const longest = decay.not_reached_in_seconds ?? decay.p99_seconds ?? decay.p95_seconds ?? decay.p50_seconds ?? 0;
  return longest > decay.ttl + roundingSeconds ? longest - decay.ttl : 0;
}
