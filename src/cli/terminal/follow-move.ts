/**
 * Follows a drain, a return or a shift until its last step applies on all overwatches, and resolvers have forgotten earlier answers. Any
 * doubt ends it with a failure, because a script may stop servers next. The overwatches are the selected nodes and all their peers.
 *
 *     state of the overwatches                             exit code
 *     all have completed the move, for a whole TTL         0
 *     one has a problem, such as a drained server in use   1, or that of the problem
 *     one is unreachable, or cannot be read                3
 *
 * With `--idle`, a drain is followed further: `idle-wait.ts`.
 */
import { setTimeout } from 'node:timers/promises';
import type { NodeClient } from '../client/client.ts';
import { decaysIfAny, decayText, secondsBeyondTtl } from '../client/drain-decay.ts';
import { requestEach } from '../client/many-nodes.ts';
import { allOverwatches } from '../client/peers.ts';
import type { DrainScope } from '../drains/drained-connections.ts';
import { type DrainedServer, drainViewOf } from '../drains/drained-servers.ts';
import { CommandFailure, exitCodes } from './failure.ts';
import { createIdleWait, type IdleFlags } from './idle-wait.ts';
import { warn } from './node-flags.ts';
import { progress } from './progress.ts';
import { plain, style } from './table.ts';

/** How often the nodes are queried. */
const queryEveryMs = 1_000;
/** Consecutive queries without a response after which a node counts as unreachable. */
const failuresMax = 3;
/** A peer that missed a change has it after its next comparison with the others. */
const peerDelayMsMax = 4_000;
/** Resolvers count whole seconds, so they keep an answer for up to a second more than its TTL. */
const roundingMs = 1_000;
const refreshMs = 100;
/** Exit code after Ctrl-C, as shells report it. */
const interrupted = 130;

/** A move as one overwatch shows it. */
export interface MoveView {
  /** How long resolvers may cache the answers. */
  readonly ttlSeconds: number;
  /** Set before the last step. `text` follows the percentage. */
  readonly moving?: { readonly seconds: number; readonly percent: number; readonly text: string };
  /** Whether DNS may not answer with the last step yet. */
  readonly isPublishing?: boolean;
  /** `mayPass`: it is a failure only if it lasts until the end. */
  readonly problem?: { readonly text: string; readonly remedy: string; readonly exitCode?: number; readonly mayPass?: true };
}

interface MoveWords {
  /** The start of every failure. */
  readonly failed: string;
  /** That the move goes on without this command. */
  readonly continues: string;
  /** Names of the last two steps for `--json`. */
  readonly steps: readonly [applied: string, done: string];
  /** The overwatches follow. */
  readonly applied: string;
  readonly done: string;
  readonly note: string;
}

export interface FollowedMove {
  readonly words: MoveWords;
  readonly viewOf: (client: NodeClient) => Promise<MoveView>;
  /** Set for a drain. */
  readonly scope?: DrainScope;
}

export const notSafe = 'not safe to stop';
export const notComplete = 'not complete';

/** `endWith`: the command that ends the drain. */
export function drainWords(subject: string, endWith: string): MoveWords {
  return {
    failed: notSafe,
    continues: `the drain continues. End it with "${endWith}"`,
    steps: ['withdrawn', 'safe'],
    applied: 'removed from the answers of',
    done: `safe to stop ${subject}`,
    note: 'resolvers that exceed TTLs, and open connections, may still reach it',
  };
}

export function completionWords(move: string, done: string, endWith?: string): MoveWords {
  return {
    failed: notComplete,
    continues: `the ${move} continues${endWith === undefined ? '' : `. End it with "${endWith}"`}`,
    steps: ['applied', 'complete'],
    applied: 'the last step applies on',
    done,
    note: 'resolvers that exceed TTLs, and open connections, may follow later',
  };
}

export function drainOfServers(servers: readonly DrainedServer[], endWith: string): FollowedMove {
  const remedy =
    'show the reason with "opengslb explain SERVICE". The server must be drained on every overwatch, and another one must be healthy';
  return {
    words: drainWords([...new Set(servers.map(({ address }) => address))].join(', '), endWith),
    scope: { servers },
    async viewOf(client) {
      const { ttlSeconds, unsafe } = await drainViewOf(client, servers);
      return { ttlSeconds, ...(unsafe !== undefined && { problem: { text: unsafe, remedy } }) };
    },
  };
}

export async function followMove(clients: readonly NodeClient[], move: FollowedMove, json: boolean, flags: IdleFlags = {}): Promise<void> {
  const { words, scope } = move;
  const line = progress();
  const interrupt = () => {
    line.clear();
    warn(words.failed === notSafe ? `${notSafe} yet; ${words.continues}` : words.continues);
    process.exit(interrupted);
  };
  const print = (step: string, details: object, text: string) => {
    line.clear();
    printStep(json, step, details, text);
  };
  const failure = (message: string, code: number, remedy: string) =>
    new CommandFailure(`${words.failed}: ${plain(message)}`, code, `${remedy}\n    only the waiting has ended: ${words.continues}`);
  const note = (text: string) => {
    line.clear();
    warn(text);
  };
  const isLive = !json && process.stderr.isTTY;
  const idle = flags.idle && scope !== undefined ? createIdleWait(scope, flags, { print, note, isLive, failure }) : undefined;
  let failures = 0;
  /** Shows the time until `endsAt`, and queries the nodes again after a second, or then. */
  const nextView = async (task: string, endsAt: number): Promise<ViewOfAll> => {
    for (const next = Math.min(performance.now() + queryEveryMs, endsAt); performance.now() < next; await setTimeout(refreshMs))
      line.show(() => {
        const left = Number.isFinite(endsAt) && `waiting until ${task}: ${Math.ceil((endsAt - performance.now()) / 1_000)} s left`;
        return [left, idle?.text()].filter(Boolean).join('; ');
      });
    const next = await viewOfAll(clients, move);
    const isUnreachable = next.failure?.exitCode === exitCodes.unreachable;
    failures = isUnreachable ? failures + 1 : 0;
    if (next.failure !== undefined && (isUnreachable ? failures === failuresMax : !next.mayPass)) throw next.failure;
    return next;
  };
  process.once('SIGINT', interrupt);
  try {
    let view = await viewOfAll(clients, move);
    for (const until = performance.now() + peerDelayMsMax; view.isOfPeer && performance.now() < until; ) {
      line.show(() => 'waiting for peers');
      await setTimeout(queryEveryMs / 2);
      view = await viewOfAll(clients, move);
    }
    if (view.failure !== undefined && !view.mayPass) throw view.failure;
    if (scope !== undefined) for (const text of await pastDrainNotes(view.overwatches, scope, idle !== undefined)) note(text);
    await idle?.read(view.overwatches, Infinity);
    // Another command may slow the move down again.
    do {
      for (let printed: number | undefined; view.moving !== undefined || view.isPublishing || failures > 0; ) {
        const { seconds = 1, percent = printed, text = '' } = view.moving ?? {};
        if (percent !== printed) print('step', { percent }, plain(`${percent} % ${text}`));
        printed = percent;
        view = await nextView('the last step', performance.now() + 1_000 * seconds);
        if (failures === 0) await idle?.read(view.overwatches, Infinity);
      }
      const appliedAt = performance.now();
      let { ttlSeconds } = view;
      const expiresAt = () => appliedAt + (ttlSeconds === 0 ? 0 : 1_000 * ttlSeconds + roundingMs);
      const nodes = view.overwatches.length === 1 ? 'the overwatch' : `all ${view.overwatches.length} overwatches`;
      print(
        words.steps[0],
        { ttl_seconds: ttlSeconds },
        `${words.applied} ${nodes}; resolvers may cache ${words.failed === notSafe ? 'it' : 'earlier answers'} for ${ttlSeconds} s`,
      );
      // The last query must succeed.
      while (view.moving === undefined && (performance.now() < expiresAt() || failures > 0)) {
        view = await nextView('caches expire', expiresAt());
        ttlSeconds = Math.max(ttlSeconds, view.ttlSeconds);
        if (failures === 0) await idle?.read(view.overwatches, Infinity);
      }
      if (idle !== undefined && view.moving === undefined) {
        idle.announce();
        while (view.moving === undefined && (failures > 0 || !(await idle.read(view.overwatches, expiresAt()))))
          view = await nextView('idle', Infinity);
      }
    } while (view.moving !== undefined);
    if (view.failure !== undefined) throw view.failure;
    const result = idle?.result() ?? { note: words.note };
    print(words.steps[1], result, `${style.good(plain(words.done))}; ${plain(result.note)}`);
  } finally {
    line.clear();
    process.off('SIGINT', interrupt);
  }
}

/** About the name whose clients outlasted its TTL longest, if there is one. */
async function pastDrainNotes([client]: readonly NodeClient[], scope: DrainScope, isIdle: boolean): Promise<readonly string[]> {
  const services = 'region' in scope ? scope.services && new Set(scope.services) : new Set(scope.servers.map(({ service }) => service));
  const filter = { service: services?.size === 1 ? [...services][0] : undefined, region: 'region' in scope ? scope.region : undefined };
  const decays = client === undefined ? [] : await decaysIfAny(client, filter);
  const slow = decays.filter((decay) => secondsBeyondTtl(decay) > 0 && (services?.has(decay.service) ?? true));
  const [slowest] = slow.sort((a, b) => secondsBeyondTtl(b) - secondsBeyondTtl(a));
  if (slowest === undefined) return [];
  return [`${slowest.service}: ${decayText(slowest)}${isIdle ? '' : '. --idle waits until clients have really left'}`];
}

interface ViewOfAll {
  readonly overwatches: readonly NodeClient[];
  readonly ttlSeconds: number;
  /** Of the overwatch that completes last. */
  readonly moving: MoveView['moving'] | undefined;
  readonly isPublishing: boolean;
  /** Set if an overwatch has a problem, or cannot be read. */
  readonly failure?: CommandFailure;
  readonly mayPass?: boolean;
  /** Whether the failure is that of a peer that was not selected. */
  readonly isOfPeer?: boolean;
}

async function viewOfAll(clients: readonly NodeClient[], { words, viewOf }: FollowedMove): Promise<ViewOfAll> {
  const { overwatches, doubts } = await allOverwatches(clients);
  // A node that has just failed would cost a second timeout.
  const responding = overwatches.filter(({ endpoint }) => !doubts.some((doubt) => doubt.endpoint === endpoint));
  const outcomes = await requestEach(responding, viewOf);
  const views = outcomes.flatMap((outcome) => (outcome.ok ? [{ endpoint: outcome.endpoint, ...outcome.value }] : []));
  const [moving] = views.flatMap((view) => view.moving ?? []).sort((a, b) => b.seconds - a.seconds);
  const all = {
    overwatches,
    ttlSeconds: Math.max(0, ...views.map(({ ttlSeconds }) => ttlSeconds)),
    moving,
    isPublishing: views.some((view) => view.isPublishing),
  };
  const failed = (at: string, message: string, code: number, remedy: string): ViewOfAll => ({
    ...all,
    failure: new CommandFailure(`${words.failed}: ${plain(message)}`, code, remedy),
    isOfPeer: !clients.some(({ endpoint }) => endpoint === at),
  });
  const problems = views.flatMap(({ endpoint, problem }) => (problem === undefined ? [] : [{ endpoint, ...problem }]));
  const [error] = [...doubts, ...outcomes.flatMap((outcome) => (outcome.ok ? [] : [outcome.error]))];
  const problem = problems.find(({ mayPass }) => !mayPass) ?? (error === undefined ? problems[0] : undefined);
  if (problem !== undefined) {
    const { endpoint, text, remedy, exitCode = exitCodes.failed, mayPass = false } = problem;
    return { ...failed(endpoint, `${text}, at ${endpoint}`, exitCode, remedy), mayPass };
  }
  if (error === undefined) return all;
  const code = error.kind === 'rejected' ? exitCodes.failed : exitCodes.unreachable;
  const effect = words.failed === notSafe ? 'may still receive the server' : 'may receive other answers';
  return failed(
    error.endpoint,
    `${error.message}, and its clients ${effect}`,
    code,
    `${error.remedy}\n    only the waiting has ended: ${words.continues}`,
  );
}

/** With `--json`, one line per step. */
export function printStep(json: boolean, step: string, details: object, text: string): void {
  process.stdout.write(json ? `${JSON.stringify({ step, ...details })}\n` : `${text}\n`);
}
