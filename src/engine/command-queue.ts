/** Commands until the engine has executed them, in the order of their arrival. */
import type { Rejection } from '../commands/command.ts';
import type { TriedEnvelope, Untried } from '../commands/trial/trial.ts';
import type { Outcome } from './command-outcomes.ts';

/** Maximum number of queued commands; further ones are rejected (I9). */
export const queuedCommandsMax = 1_024;

export interface QueuedCommand {
  readonly envelope: TriedEnvelope;
  /** Number of observations that were queued before it. It is decided after them. */
  readonly after: number;
  /** Whether its events may be buffered while the disk fails. */
  readonly mayBuffer: boolean;
  readonly settle: (outcome: Outcome | Untried) => void;
}

export interface CommandQueue {
  length(): number;
  some(matches: (command: QueuedCommand) => boolean): boolean;
  add(command: QueuedCommand): void;
  /** A command stays in the queue while it is executed, so that a failed write rejects it with the others. */
  next(): QueuedCommand | undefined;
  /** Removes and returns the next command. */
  take(): QueuedCommand | undefined;
  /** Rejects the commands that may not be buffered. */
  rejectUnbuffered(rejection: Rejection): void;
  rejectAll(rejection: Rejection): void;
}

export function createCommandQueue(): CommandQueue {
  let commands: QueuedCommand[] = [];
  return {
    length: () => commands.length,
    some: (matches) => commands.some(matches),
    add: (command) => void commands.push(command),
    next: () => commands[0],
    take: () => commands.shift(),
    rejectUnbuffered(rejection) {
      const rejected = commands.filter(({ mayBuffer }) => !mayBuffer);
      commands = commands.filter(({ mayBuffer }) => mayBuffer);
      for (const { settle } of rejected) settle(rejection);
    },
    rejectAll(rejection) {
      for (const { settle } of commands.splice(0)) settle(rejection);
    },
  };
}
