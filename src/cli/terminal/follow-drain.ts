/**
 * Follows a drain until the servers can stop: no overwatch answers with them, and resolvers have forgotten earlier answers. Any doubt ends
 * it with a failure, because a script may stop the servers next.
 *
 *     state of the overwatches                          exit code
 *     none answers with the servers, for a whole TTL    0
 *     one can answer with a server (drained-servers.ts) 1
 *     one is unreachable                                3
 */
import { setTimeout } from 'node:timers/promises';
import type { NodeClient } from '../client/client.ts';
import { type DrainedServer, drainViewOf } from '../client/drained-servers.ts';
import { requestEach } from '../client/many-nodes.ts';
import { CommandFailure, exitCodes } from './failure.ts';
import { warn } from './node-flags.ts';
import { progress } from './progress.ts';
import { plain, style } from './table.ts';

/** How often the nodes are queried. */
const queryEveryMs = 1_000;
/** Consecutive queries without a response after which a node counts as unreachable. */
const failuresMax = 3;
const refreshMs = 100;
/** Exit code after Ctrl-C, as shells report it. */
const interrupted = 130;

export const notSafe = 'not safe to stop';

export interface FollowedDrain {
  readonly servers: readonly DrainedServer[];
  /** Command that ends the drain. */
  readonly endWith: string;
  readonly json: boolean;
}

export async function followDrain(clients: readonly NodeClient[], { servers, endWith, json }: FollowedDrain): Promise<void> {
  const line = progress();
  const interrupt = () => {
    line.clear();
    warn(`${notSafe} yet; the drain continues. End it with "${endWith}"`);
    process.exit(interrupted);
  };
  process.once('SIGINT', interrupt);
  try {
    let ttlSeconds = await longestTtl(clients, servers);
    const withdrawnAt = performance.now();
    const leftMs = () => withdrawnAt + 1_000 * ttlSeconds - performance.now();
    const names = plain([...new Set(servers.map(({ address }) => address))].join(', '));
    const nodes = clients.length === 1 ? 'the overwatch' : `all ${clients.length} overwatches`;
    printStep(
      json,
      'withdrawn',
      { ttl_seconds: ttlSeconds },
      `removed from the answers of ${nodes}; resolvers may cache it for ${ttlSeconds} s`,
    );
    // The last query must succeed.
    for (let failures = 0; leftMs() > 0 || failures > 0; ) {
      for (const next = performance.now() + Math.min(queryEveryMs, leftMs()); performance.now() < next; await setTimeout(refreshMs))
        line.show(() => `waiting until caches expire: ${Math.ceil(leftMs() / 1_000)} s left`);
      try {
        ttlSeconds = Math.max(ttlSeconds, await longestTtl(clients, servers));
        failures = 0;
      } catch (error) {
        failures += 1;
        if (!(error instanceof CommandFailure) || error.exitCode !== exitCodes.unreachable || failures === failuresMax) throw error;
      }
    }
    line.clear();
    const rest = 'resolvers that exceed TTLs, and open connections, may still reach it';
    printStep(json, 'safe', { note: rest }, `${style.good(`safe to stop ${names}`)}; ${rest}`);
  } finally {
    line.clear();
    process.off('SIGINT', interrupt);
  }
}

/** Throws if clients can receive a server from any node, or if a node is unreachable. */
async function longestTtl(clients: readonly NodeClient[], servers: readonly DrainedServer[]): Promise<number> {
  const outcomes = await requestEach(clients, (client) => drainViewOf(client, servers));
  let longest = 0;
  for (const outcome of outcomes) {
    if (!outcome.ok) continue;
    const { unsafe, ttlSeconds } = outcome.value;
    if (unsafe !== undefined)
      throw new CommandFailure(`${notSafe}: ${plain(unsafe)}, at ${outcome.endpoint}`, exitCodes.failed, unsafeRemedy);
    longest = Math.max(longest, ttlSeconds);
  }
  for (const outcome of outcomes) {
    if (outcome.ok) continue;
    const { kind, message, remedy } = outcome.error;
    const code = kind === 'rejected' ? exitCodes.failed : exitCodes.unreachable;
    throw new CommandFailure(`${notSafe}: ${message}, and its clients may still receive the server`, code, remedy);
  }
  return longest;
}

const unsafeRemedy = 'show the reason with "opengslb explain SERVICE", and repeat the command when another server is healthy';

/** With `--json`, one line per step. */
export function printStep(json: boolean, step: string, details: object, text: string): void {
  process.stdout.write(json ? `${JSON.stringify({ step, ...details })}\n` : `${text}\n`);
}
