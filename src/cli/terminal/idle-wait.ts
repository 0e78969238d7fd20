/**
 * `--idle`: follows the connections of drained servers during `--wait` and after it, until `drain-activity.ts` finds all of them idle.
 *
 *     state of the servers                                            exit code
 *     all are idle                                                    0
 *     one is in the answers of another name when caches have expired  1
 *     one cannot be measured, or has had no measurement for 30 s      6
 *     one is not idle at the timeout                                  7
 */

import { type Command, InvalidArgumentError, Option } from 'commander';
import { shellCommand } from '../../base/shell-command.ts';
import { durationMs } from '../../base/values/duration.ts';
import type { Time } from '../../platform/host/time.ts';
import { counted, firstOf } from '../../projections/problems/words.ts';
import type { WaitScope } from '../../projections/waits/drain-status.ts';
import type { NodeClient } from '../client/client.ts';
import { requestEach } from '../client/many-nodes.ts';
import { type Activity, createDrainActivity } from '../drains/drain-activity.ts';
import { drainedConnections, firstAnswered, type ServerConnections, serverText } from '../drains/drained-connections.ts';
import { type CommandFailure, exitCodes } from './failure.ts';
import { durationFlag } from './node-flags.ts';
import { plain } from './table.ts';

export interface IdleFlags {
  readonly idle?: true;
  readonly idleTimeout?: string;
  readonly quietTime?: string;
}

const timeoutDefault = '15m';
const unmeasuredMsMax = 30_000;
/** Between lines about the decay, without a terminal. A line that names other networks comes sooner. */
const lineEveryMs = 10_000;
const linePauseMs = 2_000;
const shownMax = 5;
/** The pause between two readings grows with their size. */
const pauseMsPerServer = 1;

export function withIdleFlags(command: Command): Command {
  const duration = (flags: string, description: string) =>
    new Option(flags, description).argParser(wholeSeconds).implies({ idle: true, wait: true }).conflicts(['dryRun', 'end']);
  return command
    .addOption(
      new Option('--idle', 'as --wait, and until the agents see no more connections').implies({ wait: true }).conflicts(['dryRun', 'end']),
    )
    .addOption(duration('--idle-timeout <duration>', `limit of --idle after the TTL; default: ${timeoutDefault}`))
    .addOption(duration('--quiet-time <duration>', 'time without a new connection for --idle; default: by their rate, at least 10s'));
}

function wholeSeconds(text: string): string {
  const duration = durationFlag(text);
  if (durationMs(duration) >= 1_000) return duration;
  throw new InvalidArgumentError('Expected at least 1s.');
}

export interface IdleWait {
  /** Reads the connections, and returns whether all servers are idle. `cachesExpireAt` is infinite until it is known. */
  read(overwatches: readonly NodeClient[], cachesExpireAt: number): Promise<boolean>;
  /** The last reading, in one line. */
  text(): string;
  /** The step that begins when caches have expired. */
  announce(): void;
  /** The measurement, once the servers are idle. */
  result(): { readonly note: string; readonly late_networks: readonly string[] };
}

interface IdleOutput {
  readonly print: (step: string, details: object, text: string) => void;
  readonly note: (text: string) => void;
  /** Whether a progress line shows the decay instead. */
  readonly isLive: boolean;
  readonly failure: (message: string, exitCode: number, remedy: string) => CommandFailure;
}

export function createIdleWait(time: Time, scope: WaitScope, flags: IdleFlags, { print, note, isLive, failure }: IdleOutput): IdleWait {
  const { idleTimeout = timeoutDefault, quietTime } = flags;
  const activityOf = createDrainActivity(quietTime === undefined ? undefined : Math.ceil(durationMs(quietTime) / 1_000));
  let activity = activityOf([], 0, 0);
  const startedAt = time.monotonic();
  let nextReadAt = 0;
  let printed = { at: -Infinity, networks: '' };
  /** Until when resolvers may cache the server for another name. */
  let sharedUntil = 0;
  const withoutIdle = 'Without a measurement, --wait alone waits for the TTL';

  function requireMeasurable(servers: readonly ServerConnections[]): void {
    const blind = servers.filter(({ state }) => state !== 'measured' && state !== 'stale');
    if (blind.length === 0) return;
    const reasons = [...new Map(blind.map(({ state, reason }) => [state, reason ?? state])).values()];
    const message = `cannot measure the connections of ${listText(blind.map(serverText))}`;
    throw failure(message, exitCodes.unknown, `${reasons.join('; ')}. ${withoutIdle}`);
  }

  /** Whether all overwatches were read. */
  async function followSharing(
    overwatches: readonly NodeClient[],
    sharing: readonly ServerConnections[],
    isDue: boolean,
  ): Promise<boolean> {
    const outcomes = await requestEach(overwatches, (client) => firstAnswered(time, client, sharing));
    const found = outcomes.flatMap((outcome) => (outcome.ok ? [outcome.value] : []));
    const [server] = found.flatMap((each) => each.server ?? []);
    if (server !== undefined) {
      const message = `${serverText(server)} is the same backend and is not drained, so it still gets connections`;
      const remedy = `drain it too: ${shellCommand`opengslb drain ${server.address} --reason TEXT`}`;
      if (isDue) throw failure(message, exitCodes.failed, remedy);
      if (sharedUntil !== Infinity) note(`${message}; ${remedy}`);
      sharedUntil = Infinity;
    } else if (sharedUntil === Infinity) sharedUntil = time.monotonic() + 1_000 * Math.max(0, ...found.map((each) => each.ttlSeconds));
    return found.length === outcomes.length;
  }

  function printDecay(now: number): void {
    const { newPerSecond, open, busy, servers, quiet, coming, holding, unmeasured } = activity;
    const networks = { coming: coming.slice(0, shownMax), holding: holding.slice(0, shownMax) };
    const named = [...networks.coming].sort().join();
    // Until the agents learn of the drain, they measure only every ten seconds.
    if (unmeasured.length > 0 && now < startedAt + lineEveryMs) return;
    if (isLive || now - printed.at < (named === printed.networks ? lineEveryMs : linePauseMs)) return;
    printed = { at: now, networks: named };
    const counts = { new_per_second: newPerSecond, open, servers, busy, unmeasured: unmeasured.length };
    print('connections', { ...counts, quiet_seconds: quiet.seconds, quiet_time_seconds: quiet.required, networks }, decayText(activity));
  }

  return {
    async read(overwatches, cachesExpireAt) {
      if (time.monotonic() < nextReadAt) return false;
      const { servers, sharing, errors } = await drainedConnections(time, overwatches, scope);
      const rejected = errors.find(({ kind }) => kind !== 'unreachable');
      if (rejected !== undefined) throw failure(rejected.message, exitCodes.unreachable, rejected.remedy);
      if (errors.length === 0) requireMeasurable(servers);
      const now = time.monotonic();
      activity = activityOf(servers, now, cachesExpireAt);
      if (errors.length === 0 && servers.length === 0 && activity.unmeasured.length === 0)
        throw failure('no overwatch lists a server of this drain', exitCodes.unknown, 'list the servers with "opengslb servers list"');
      const isComplete = (await followSharing(overwatches, sharing, now >= cachesExpireAt)) && errors.length === 0;
      nextReadAt = time.monotonic() + pauseMsPerServer * (servers.length + sharing.length);
      if (activity.isIdle && isComplete && now >= sharedUntil) return true;
      const lost = activity.unmeasured.filter(({ forMs }) => forMs > unmeasuredMsMax);
      if (lost.length > 0) {
        const message = `no measurement of ${listText(lost.map(({ server }) => server))} for ${unmeasuredMsMax / 1_000} s`;
        throw failure(message, exitCodes.unknown, `${lost[0]?.reason ?? 'check its agent with "opengslb agents list"'}. ${withoutIdle}`);
      }
      if (now >= cachesExpireAt + durationMs(idleTimeout)) {
        const message = `not idle ${idleTimeout} after caches expired: ${errors[0]?.message ?? decayText(activity)}`;
        throw failure(message, exitCodes.notIdle, 'move or disconnect these clients, or repeat the command with a longer --idle-timeout');
      }
      printDecay(now);
      return false;
    },
    text: () => decayText(activity),
    announce: () =>
      print(
        'expired',
        { idle_timeout_seconds: durationMs(idleTimeout) / 1_000 },
        `the TTL has passed; waiting up to ${idleTimeout} until connections end`,
      ),
    result() {
      const { quiet, late } = activity;
      const after = late.length === 0 ? '' : `; after the TTL, clients still came from ${listText(late)}`;
      return { note: `no open connection, and no new one for ${quiet.seconds} s${after}`, late_networks: late.slice(0, 100) };
    },
  };
}

const listText = (texts: readonly string[]): string => firstOf(texts, shownMax, ', and ');

function decayText({ newPerSecond, open, busy, servers, quiet, coming, holding, unmeasured }: Activity): string {
  const quietText = quiet.seconds < quiet.required ? `${quiet.seconds} of ${quiet.required}` : quiet.seconds;
  const parts = [
    ...(servers === 0 ? [] : [`${Number(newPerSecond.toFixed(1))} new/s, ${open} open, quiet for ${quietText} s`]),
    ...(servers > 1 ? [`${busy} of ${counted(servers, 'server')} not idle`] : []),
    ...(coming.length === 0 ? [] : [`still coming from ${listText(coming)}`]),
    ...(holding.length === 0 ? [] : [`open from ${listText(holding)}`]),
    ...(unmeasured.length === 0 ? [] : [`no current measurement of ${listText(unmeasured.map(({ server }) => server))}`]),
  ];
  return plain(parts.join('; '));
}
