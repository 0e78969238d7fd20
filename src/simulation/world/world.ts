/**
 * The simulated world: machines that run the real programs in one process, on one seed. It has no socket, thread, file or timer of the
 * real machine, and its time passes only in `pass`, `until` and the commands that wait.
 */
import assert from 'node:assert/strict';
import { createMachine, type Machine, type MachineSettings, type WorldParts } from './machine.ts';
import { createNetwork } from './network/network.ts';
import { createScheduler } from './scheduler.ts';
import { seededRandom } from './seeded-random.ts';
import { createServers } from './servers.ts';

/** Every world begins at this time, so that a seed always leads to the same logs. */
const beginning = Date.UTC(2026, 0, 1);

/** Work that takes longer has met a fault of a node. */
export const workMsMax = 300_000;

export interface World extends WorldParts {
  readonly machines: readonly Machine[];
  /** The machine is on, and its disk is empty. */
  addMachine(settings: MachineSettings): Machine;
  /** True time. */
  readonly now: () => number;
  pass(ms: number): Promise<void>;
  /** Lets time pass until the work has ended. */
  finish<T>(work: Promise<T>): Promise<T>;
  /** Lets time pass until the condition holds after an event. Rejects if it does not in time. */
  until(holds: () => boolean, withinMs: number): Promise<void>;
  /** Ends the time, and leaves the disks as they are. A world that is not closed stays in memory. */
  close(): void;
}

export interface WorldOptions {
  readonly seed: number;
  /** `Time.slowdown` of all processes. Default: 1. */
  readonly slowdown?: number;
  /** Default: the machines have no command line, and run only the code that is passed to them. */
  readonly commandLine?: WorldParts['commandLine'] | undefined;
  /** Default: it rejects a promise that nothing awaits, which ends the process as a bug would. */
  readonly onBrokenInvariant?: WorldParts['onBrokenInvariant'];
}

const failOn = (machine: string, breach: string): never => assert.fail(`on ${machine}, ${breach}`);

const noCommandLine = (): Promise<void> => Promise.reject(new Error('this world was created without a command line'));

export function createWorld({ seed, slowdown = 1, commandLine = noCommandLine, onBrokenInvariant = failOn }: WorldOptions): World {
  const scheduler = createScheduler(beginning);
  const { now } = scheduler;
  const parts = {
    seed,
    slowdown,
    commandLine,
    onBrokenInvariant,
    scheduler,
    stepListeners: new Set<() => void>(),
    network: createNetwork({ scheduler, seed }),
    servers: createServers(seededRandom(seed, 'servers')),
  };
  const machines: Machine[] = [];
  async function until(holds: () => boolean, withinMs: number): Promise<void> {
    if (!(await scheduler.runUntil(now() + withinMs, holds))) throw new Error(`not within ${withinMs} simulated milliseconds: ${holds}`);
  }
  return {
    ...parts,
    machines,
    now,
    addMachine(settings) {
      const machine = createMachine(parts, settings);
      machines.push(machine);
      return machine;
    },
    pass: async (ms) => void (await scheduler.runUntil(now() + ms)),
    until,
    async finish(work) {
      let hasEnded = false;
      void Promise.allSettled([work]).then(() => (hasEnded = true));
      await until(() => hasEnded, workMsMax);
      return work;
    },
    close() {
      scheduler.close();
      parts.network.close();
    },
  };
}
