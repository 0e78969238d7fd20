/** An overwatch with the real engine, exchange and resumer, started as `nodes/features/peers/setup.ts` does, on a disk in memory. */

import assert from 'node:assert/strict';
import { createNodeClock } from '../../../src/cli/simulation/node-clock.ts';
import { createExchange, type Exchange } from '../../../src/cluster/peers/exchange.ts';
import { exchangeLimits } from '../../../src/cluster/peers/intent-protocol.ts';
import type { Peers } from '../../../src/cluster/peers/operation.ts';
import { createResumer } from '../../../src/cluster/peers/resume-suspended.ts';
import { type CommandEnvelope, isRejection } from '../../../src/commands/command.ts';
import { statementOf } from '../../../src/commands/configuration/apply-shared-file.ts';
import { createEngine, type Engine, type Listener, type Outcome } from '../../../src/engine/engine.ts';
import { openMemoryLog } from '../../../src/engine/log/memory-log.ts';
import { replay } from '../../../src/engine/replay.ts';
import type { Event, NewEvent } from '../../../src/events/event.ts';
import type { IntentChange } from '../../../src/events/intent/intent.ts';
import type { Configuration } from '../../../src/events/settings/configuration.ts';
import { configureNode } from '../../../src/nodes/configure-node.ts';
import type { Clock } from '../../../src/platform/clock.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { silentLogger as logger } from '../../../src/platform/logger.ts';
import { digest } from '../../../src/projections/digest.ts';
import { isRestored } from '../../../src/projections/intent/change-kinds.ts';
import { type Member, membersOf } from '../../../src/projections/intent/peers.ts';
import { allZones, serialOf } from '../../../src/projections/intent/serials.ts';
import { decodeState, encodeState } from '../../../src/projections/snapshot.ts';
import type { State } from '../../../src/projections/state.ts';
import type { Draws } from '../../torture/chance.ts';
import { zone } from './files.ts';
import type { Network } from './network.ts';

interface Process {
  readonly engine: Engine;
  readonly exchange: Exchange;
  readonly clock: Clock;
  readonly channel: Peers;
  readonly origin: { readonly node: string; readonly id: string };
  readonly kill: () => void;
}

export interface Surroundings {
  /** True time. */
  readonly clock: Clock;
  readonly draws: Draws;
  readonly network: Network;
  readonly count: (what: string) => void;
  /** An assertion has made a change on this node. */
  readonly onRestored: (change: IntentChange) => void;
}

const actor = { kind: 'system', name: 'overwatch' } as const;

export type Overwatch = ReturnType<typeof createOverwatch>;

/** `aheadMs`: how far its clock is ahead. */
export function createOverwatch(index: number, aheadMs: number, { clock: trueClock, draws, network, count, onRestored }: Surroundings) {
  const node = `ow${index}`;
  const member: Member = { url: `https://${node}.test:9443`, fingerprint: String(index).repeat(64) };
  let log = openMemoryLog({ node });
  /** Everything that was appended, also what was deleted since, from which a backup is made. */
  let written: Event[] = [];
  let snapshot: { readonly position: number; readonly bytes: Uint8Array } | undefined;
  let serial = 0;
  let process: Process | undefined;
  let isReady = false;

  const running = () => process as Process;
  const stateOfSnapshot = () => (snapshot && snapshot.position >= log.oldest.position ? { state: decodeState(snapshot.bytes) } : undefined);

  const follow: Listener = ({ cause }, { intent }) => {
    if (!('event' in cause)) return;
    written.push(cause.event);
    if (cause.event.type === 'intent.changed' && isRestored(cause.event.data.change)) onRestored(cause.event.data.change);
    assert(serialOf(intent, zone) >= serial, `the serial of ${node} went back`);
    serial = serialOf(intent, zone);
  };

  async function start(configuration: Configuration): Promise<void> {
    let isKilled = false;
    const clock = createNodeClock({ trueClock, offsetMs: () => aheadMs, isKilled: () => isKilled, notBefore: log.end.at });
    const listeners: Listener[] = [];
    const options = stateOfSnapshot();
    const inLog = log.oldest.position > 1 ? 'a checkpoint' : 'the whole log';
    if (log.end.position > 0) count(`start from ${options ? 'a snapshot' : inLog}`);
    const engine = createEngine(machine.time, { clock, random: draws.fraction, log }, listeners, assert.ifError, options);
    const { state } = engine;
    await engine.fold(log);
    listeners.push(follow);
    engine.start();
    const fileBefore = state.configuration?.digest;
    await configureNode(engine, configuration, { version: 'simulated', logger });

    const origin = {
      node,
      id: [0, 1]
        .map(() =>
          draws
            .whole(2 ** 24)
            .toString(16)
            .padStart(6, '0'),
        )
        .join(''),
    };
    const channel = network.open(member, () => membersOf(state));
    const exchange = createExchange({ engine, clock, channel, node, logger });
    const resumer = createResumer(engine, clock);
    listeners.push(exchange.listener, resumer.listener);
    await resumer.resume();
    const raiseSerials = () => engine.execute({ actor, origin, command: { kind: 'raiseSerials' } });
    if (fileBefore !== state.configuration?.digest || serialOf(state.intent, allZones) === 0) await raiseSerials();
    listeners.push(({ cause }) => void ('event' in cause && cause.event.type === 'configuration.applied' && raiseSerials()));
    const ready = () => (isReady ||= !isKilled);
    void exchange.start().merged.then(ready);
    clock.schedule(clock.now() + exchangeLimits.firstMergeMsMax, ready);
    const kill = () => {
      isKilled = true;
      channel.close();
    };
    process = { engine, exchange, clock, channel, origin, kill };
  }

  async function system(command: CommandEnvelope['command']): Promise<readonly Event[] | undefined> {
    const outcome = await running().engine.execute({ actor, command });
    return isRejection(outcome) ? undefined : outcome.events;
  }

  return {
    node,
    member,
    aheadMs,
    start,
    system,
    get isRunning(): boolean {
      return process !== undefined;
    },
    /** Whether it accepts changes. */
    get isReady(): boolean {
      return isReady;
    },
    get state(): State {
      return running().engine.state;
    },
    get exchange(): Exchange {
      return running().exchange;
    },
    /** For further features of the running process. */
    get parts(): Pick<Process, 'engine' | 'exchange' | 'clock' | 'channel'> {
      return running();
    },
    change({ command, ...envelope }: CommandEnvelope): Promise<Outcome> {
      const { engine, exchange, origin } = running();
      const asserts = command.kind === 'applyFile' && exchange.views().some(({ connection }) => connection !== 'connected');
      const assertion = asserts && { assertion: { node, statement: statementOf(command) } };
      return engine.execute({ ...envelope, command: { ...command, ...assertion }, origin });
    },
    observe(event: NewEvent): void {
      running().engine.observe(event);
    },
    crash(): void {
      process?.kill();
      process = undefined;
      isReady = false;
    },
    takeSnapshot(): void {
      const { state } = running().engine;
      snapshot = { position: state.position, bytes: encodeState(state) };
    },
    /** Deletes the events before the last checkpoint. */
    async deleteOldEvents(): Promise<void> {
      const { checkpoint } = running().engine.state;
      if (checkpoint !== undefined) await log.deleteBefore(checkpoint.position);
    },
    /** Returns the function that restores it, while the node does not run. */
    backUp(): () => Promise<void> {
      const [events, oldest] = [[...written], log.oldest.position];
      return async () => {
        [log, written, snapshot, serial] = [openMemoryLog({ node }), [...events], undefined, 0];
        for (const { position: _position, node: _node, v: _v, at, ...event } of events)
          await log.append([event as NewEvent], at, { sync: true });
        if (oldest > 1) await log.deleteBefore(oldest);
      };
    },
    /** From its first event, from a snapshot, and from its last checkpoint. */
    async assertReplays(): Promise<void> {
      await system({ kind: 'attestAnswers' });
      const { state } = running().engine;
      const expected = digest(state);
      assert.equal((await replay(log)).digest, expected, `the log of ${node} replays to another state`);
      const options = stateOfSnapshot();
      if (options !== undefined) {
        count('replay from a snapshot');
        assert.equal((await replay(log, options)).digest, expected, `the snapshot of ${node} replays to another state`);
      }
      if (state.checkpoint === undefined) return;
      count('replay from a checkpoint');
      if (state.checkpoint.position === log.oldest.position) return;
      await log.deleteBefore(state.checkpoint.position);
      assert.equal((await replay(log)).digest, expected, `the checkpoint of ${node} replays to another state`);
    },
  };
}
