/**
 * Follows a drain until the servers can stop: no overwatch answers with them, and resolvers have forgotten earlier answers. Any doubt ends
 * it with a failure, because a script may stop the servers next. The overwatches are the selected nodes and all their peers.
 *
 *     state of the overwatches                          exit code
 *     none answers with the servers, for a whole TTL    0
 *     one can answer with a server (drained-servers.ts) 1
 *     one is unreachable, or cannot be read             3
 */
import { setTimeout } from 'node:timers/promises';
import type { NodeClient } from '../client/client.ts';
import { type DrainedServer, drainViewOf } from '../client/drained-servers.ts';
import { requestEach } from '../client/many-nodes.ts';
import { allOverwatches } from '../client/peers.ts';
import { CommandFailure, exitCodes } from './failure.ts';
import { warn } from './node-flags.ts';
import { progress } from './progress.ts';
import { plain, style } from './table.ts';

/** How often the nodes are queried. */
const queryEveryMs = 1_000;
/** Consecutive queries without a response after which a node counts as unreachable. */
const failuresMax = 3;
/** A peer that missed a change has it after its next comparison with the others. */
const peerDelayMsMax = 4_000;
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
    let view = await viewOfAll(clients, servers);
    for (const until = performance.now() + peerDelayMsMax; view.isOfPeer && performance.now() < until; ) {
      line.show(() => 'waiting for peers');
      await setTimeout(queryEveryMs / 2);
      view = await viewOfAll(clients, servers);
    }
    if (view.failure !== undefined) throw view.failure;
    let { ttlSeconds } = view;
    line.clear();
    const withdrawnAt = performance.now();
    const leftMs = () => withdrawnAt + 1_000 * ttlSeconds - performance.now();
    const names = plain([...new Set(servers.map(({ address }) => address))].join(', '));
    const nodes = view.count === 1 ? 'the overwatch' : `all ${view.count} overwatches`;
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
      const { failure, ttlSeconds: latest } = await viewOfAll(clients, servers);
      ttlSeconds = Math.max(ttlSeconds, latest);
      failures = failure === undefined ? 0 : failures + 1;
      if (failure !== undefined && (failure.exitCode !== exitCodes.unreachable || failures === failuresMax)) throw failure;
    }
    line.clear();
    const rest = 'resolvers that exceed TTLs, and open connections, may still reach it';
    printStep(json, 'safe', { note: rest }, `${style.good(`safe to stop ${names}`)}; ${rest}`);
  } finally {
    line.clear();
    process.off('SIGINT', interrupt);
  }
}

interface ViewOfAll {
  readonly count: number;
  readonly ttlSeconds: number;
  /** Set if clients can receive a server from any overwatch, or if one cannot be read. */
  readonly failure?: CommandFailure;
  /** Whether the failure is that of a peer that was not selected. */
  readonly isOfPeer?: boolean;
}

async function viewOfAll(clients: readonly NodeClient[], servers: readonly DrainedServer[]): Promise<ViewOfAll> {
  const { overwatches, doubts } = await allOverwatches(clients);
  // A node that has just failed would cost a second timeout.
  const responding = overwatches.filter(({ endpoint }) => !doubts.some((doubt) => doubt.endpoint === endpoint));
  const outcomes = await requestEach(responding, (client) => drainViewOf(client, servers));
  const views = outcomes.flatMap((outcome) => (outcome.ok ? [{ endpoint: outcome.endpoint, ...outcome.value }] : []));
  const all = { count: overwatches.length, ttlSeconds: Math.max(0, ...views.map(({ ttlSeconds }) => ttlSeconds)) };
  const failed = (at: string, message: string, code: number, remedy: string): ViewOfAll => ({
    ...all,
    failure: new CommandFailure(`${notSafe}: ${plain(message)}`, code, remedy),
    isOfPeer: !clients.some(({ endpoint }) => endpoint === at),
  });
  for (const { endpoint, unsafe } of views)
    if (unsafe !== undefined) return failed(endpoint, `${unsafe}, at ${endpoint}`, exitCodes.failed, unsafeRemedy);
  const [error] = [...doubts, ...outcomes.flatMap((outcome) => (outcome.ok ? [] : [outcome.error]))];
  if (error === undefined) return all;
  const code = error.kind === 'rejected' ? exitCodes.failed : exitCodes.unreachable;
  return failed(error.endpoint, `${error.message}, and its clients may still receive the server`, code, error.remedy);
}

const unsafeRemedy =
  'show the reason with "opengslb explain SERVICE". The server must be drained on every overwatch, and another one must be healthy';

/** With `--json`, one line per step. */
export function printStep(json: boolean, step: string, details: object, text: string): void {
  process.stdout.write(json ? `${JSON.stringify({ step, ...details })}\n` : `${text}\n`);
}
