/**
 * Queues agent commands for the engine: one at a time per agent, and a bounded number in total, so that commands of people never
 * wait behind thousands of agent commands. A newer command replaces the waiting one of the same agent, because claims are always
 * complete. Enrollments are not claims and use their own lane.
 *
 *     running for this agent   waiting    result for a new command
 *     none, slot free          -          is sent to the engine
 *     none, no slot free       none       waits if the queue has space, else it is dropped
 *     any                      one        replaces the waiting command, which is dropped
 */
import type { CommandEnvelope } from '../../commands/command.ts';
import type { Outcome } from '../../engine/engine.ts';
import { agentLimits } from './limits.ts';

export interface CommandQueue {
  /** `lane`: the agent, or another key with its own envelope. `settled` receives the result; it is not called for dropped commands. */
  submit(lane: string, envelope: CommandEnvelope, settled: (outcome: Outcome) => void): void;
  /** Commands dropped since the start. */
  readonly dropped: number;
  /** Accepts no more commands. */
  stop(): void;
}

interface QueuedCommand {
  readonly envelope: CommandEnvelope;
  readonly settled: (outcome: Outcome) => void;
}

export function createAgentCommandQueue(execute: (envelope: CommandEnvelope) => Promise<Outcome>): CommandQueue {
  const running = new Set<string>();
  const waiting = new Map<string, QueuedCommand>();
  let dropped = 0;
  let stopped = false;

  function send(lane: string, { envelope, settled }: QueuedCommand): void {
    running.add(lane);
    void execute(envelope).then((outcome) => {
      running.delete(lane);
      if (stopped) return;
      settled(outcome);
      sendNext();
    });
  }

  function sendNext(): void {
    for (const [lane, queued] of waiting) {
      if (running.size >= agentLimits.commandsInFlight) return;
      if (running.has(lane)) continue;
      waiting.delete(lane);
      send(lane, queued);
    }
  }

  return {
    submit(lane, envelope, settled) {
      if (stopped) return;
      const queued = { envelope, settled };
      if (!running.has(lane) && !waiting.has(lane) && running.size < agentLimits.commandsInFlight) return send(lane, queued);
      const isReplaced = waiting.has(lane);
      if (isReplaced || waiting.size >= agentLimits.commandsQueuedMax) dropped += 1;
      if (isReplaced || waiting.size < agentLimits.commandsQueuedMax) waiting.set(lane, queued);
    },
    get dropped() {
      return dropped;
    },
    stop() {
      stopped = true;
      waiting.clear();
    },
  };
}
