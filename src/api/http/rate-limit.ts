/**
 * Two limits on the load that clients cause: requests per client address or ended token, and event loop time for reads.
 */

import type { FastifyRequest } from 'fastify';
import type { Clock } from '../../platform/clock.ts';
import { clientNetwork } from '../../platform/connection-limit.ts';
import type { Time } from '../../platform/host/time.ts';
import { ApiError, clientDisconnected } from './errors.ts';
import { apiLimits } from './limits.ts';
import type { Api } from './server.ts';

export interface RateLimiter {
  /** Takes one request from the bucket; throws if it is empty. */
  admit(address: string): void;
  /** Takes more from the bucket and returns what is left; a shortage is taken from later refills. */
  charge(address: string, cost: number): number;
}

const publishedPollMs = 20;

interface Bucket {
  readonly left: number;
  readonly at: number;
}

export function createRateLimiter(clock: Clock): RateLimiter {
  const { requestsAtOnce, requestsPerSecond, requestAddressesMax } = apiLimits;
  /** Least recently used first. */
  const buckets = new Map<string, Bucket>();

  function leftOf(owner: string, now: number): number {
    const bucket = buckets.get(owner) ?? { left: requestsAtOnce, at: now };
    return Math.min(requestsAtOnce, bucket.left + (Math.max(0, now - bucket.at) * requestsPerSecond) / 1000);
  }

  function charge(address: string, cost: number): number {
    const owner = clientNetwork(address);
    const at = clock.now();
    const left = leftOf(owner, at) - cost;
    buckets.delete(owner);
    buckets.set(owner, { left, at });
    const [longestAgo] = buckets.keys();
    if (buckets.size > requestAddressesMax && longestAgo !== undefined) buckets.delete(longestAgo);
    return left;
  }

  return {
    admit(address) {
      if (leftOf(clientNetwork(address), clock.now()) < 1) throw tooMany(address);
      charge(address, 1);
    },
    charge,
  };
}

function tooMany(address: string): ApiError {
  return new ApiError(
    'too-many-requests',
    `rate limit exceeded for ${address}`,
    `send at most ${apiLimits.requestsPerSecond} requests per second`,
  );
}

/**
 * A change of many answers makes every open dashboard ask at once, so reads wait until DNS has published it. Once a publication has lasted
 * for the limit, they no longer wait for it.
 */
function waitForPublication(time: Time, isPublished: () => boolean): () => Promise<void> {
  let until: number | undefined;
  return async () => {
    while (!isPublished()) {
      until ??= time.monotonic() + apiLimits.readWaitMsMax;
      if (time.monotonic() >= until) return;
      await time.sleep(publishedPollMs);
    }
    until = undefined;
  };
}

/** Must be registered after authorization, so that only authorized reads wait. */
export function limitReadTime(time: Time, api: Api, isPublished: () => boolean = () => true): void {
  const published = waitForPublication(time, isPublished);
  const activeMs = () => time.active();
  const begunAt = new WeakMap<FastifyRequest, number>();
  let freeAt = 0;
  api.addHook('onRequest', async (request) => {
    if (request.routeOptions.config.access !== 'viewer') return;
    await published();
    while (time.monotonic() < freeAt) {
      await time.sleep(Math.max(0, freeAt - time.monotonic()));
      if (request.socket.destroyed) throw clientDisconnected();
    }
    begunAt.set(request, activeMs());
  });
  api.addHook('preSerialization', async (request) => {
    if (request.routeOptions.config.takesTurns || request.isEncodedInSlices) begunAt.set(request, activeMs());
  });
  api.addHook('onSend', async (request) => {
    const begun = begunAt.get(request);
    if (begun !== undefined) freeAt = time.monotonic() + activeMs() - begun;
  });
}
