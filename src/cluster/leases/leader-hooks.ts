/**
 * Runs the commands of a host that becomes the leader, or is not. The last decision wins, and two commands never run at the same time: a
 * decision waits for the running command, and one that was overtaken meanwhile has no command of its own.
 *
 *     the last decision   the last successful command   next
 *     leader              `onGained` of this term       nothing
 *     leader              any other, or none            `onGained`: another host has run its own in between
 *     standby             `onLost`                      nothing
 *     standby             any other, or none            `onLost`
 *
 * A command that fails is repeated: soon at first, then once a minute.
 */
import { backoffMs } from '../../platform/backoff.ts';
import { type Clock, pause } from '../../platform/clock.ts';
import type { Logger } from '../../platform/logger.ts';
import { type Outcome, runCommand } from '../../platform/run-command.ts';

export type Role = 'leader' | 'standby';

export interface LeaderHooksOptions {
  readonly onGained: readonly string[] | undefined;
  readonly onLost: readonly string[] | undefined;
  readonly clock: Pick<Clock, 'now' | 'schedule'>;
  readonly logger: Pick<Logger, 'info' | 'error'>;
  /** Default: runs the program. */
  readonly run?: (command: readonly string[], timeoutMs: number) => Promise<Outcome>;
}

export interface LeaderHooks {
  decide(role: Role): void;
  /** Why this host cannot do the work of a leader; undefined: it can, or was not asked for some time. */
  problem(): string | undefined;
  /** If this host is the leader, it becomes a standby. Resolves after the last command. */
  stop(): Promise<void>;
}

/** A command that runs longer is ended. */
const timeoutMs = 30_000;
/** After as many failures, another host should be the leader. */
const attemptsMax = 3;
const backoff = { firstMs: 1_000, maxMs: 60_000 };
/** Time for which a host that failed follows all others. */
const failureLastsMs = 600_000;

export function createLeaderHooks({ onGained, onLost, clock, logger, run = runCommand }: LeaderHooksOptions): LeaderHooks {
  let decided: Role | undefined;
  /** Number of decisions for this host. A new one means that another host was the leader. */
  let terms = 0;
  let done: { readonly role: Role; readonly term: number } | undefined;
  let isStopping = false;
  let failure: { readonly reason: string; readonly at: number } | undefined;
  let running: Promise<void> | undefined;
  /** Ends the current pause early, because another decision has arrived. */
  let waking = new AbortController();

  const isDone = () => done?.role === decided && (decided === 'standby' || done?.term === terms);

  async function work(): Promise<void> {
    let failures = 0;
    let last: Role | undefined;
    while (decided !== undefined && !isDone()) {
      const [role, term] = [decided, terms];
      if (role !== last) failures = 0;
      last = role;
      const [hook, command] = role === 'leader' ? (['on_gained', onGained] as const) : (['on_lost', onLost] as const);
      const { problem, output } = command === undefined ? { problem: undefined, output: '' } : await run(command, timeoutMs);
      if (problem === undefined) {
        done = { role, term };
        if (role === 'leader') failure = undefined;
        if (command !== undefined) logger.info({ hook, output }, 'leader hook succeeded');
        continue;
      }
      // Its effect is unknown.
      done = undefined;
      failures += 1;
      const remedy = `run the command of overwatch.leader.${hook} as the user of this node`;
      logger.error({ hook, problem, output, attempt: failures, remedy }, 'leader hook failed');
      if (role === 'leader' && failures >= attemptsMax) failure = { reason: `on_gained failed: ${problem}`, at: clock.now() };
      if (isStopping && role === 'standby' && failures >= attemptsMax) break;
      waking = new AbortController();
      if (decided === role) await pause(clock, failures < attemptsMax ? backoffMs(backoff, failures - 1) : backoff.maxMs, waking.signal);
    }
    running = undefined;
  }

  function decide(role: Role): void {
    if (role === decided) return;
    decided = role;
    if (role === 'leader') terms += 1;
    waking.abort();
    // Later, so that a loss and a new term in one answer are one decision.
    running ??= Promise.resolve().then(work);
  }

  return {
    decide: (role) => (isStopping ? undefined : decide(role)),
    problem: () => (failure !== undefined && clock.now() - failure.at < failureLastsMs ? failure.reason : undefined),
    async stop() {
      isStopping = true;
      if (decided === 'leader') decide('standby');
      else waking.abort();
      await running;
    },
  };
}
