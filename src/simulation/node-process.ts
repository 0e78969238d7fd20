/** The process of a node on a simulated machine, which a scenario can end, pause and start again. Its promises settle while the world runs. */
import type { Io } from '../cli/io.ts';
import type { Machine } from './world/machine.ts';
import type { SimulatedProcess } from './world/process.ts';

/** What the steps of a scenario do to overwatches and agents alike. */
export interface ScenarioNode {
  readonly name: string;
  readonly machine: Machine;
  /** When its start or pause has ended; true time. Undefined: it does not run. */
  runningSince(): number | undefined;
  /** Also while it starts, stops or is paused. */
  hasProcess(): boolean;
  /** Rejects if the node does not start. */
  start(): Promise<void>;
  /** Everything that the process has written remains, also what is not synced, unless the power is cut. */
  end(how: Ending): void;
  /** Returns a function that ends the pause. */
  pause(): () => void;
}

/** Ends what a step began. */
export type End = () => void | Promise<void>;

export function endAll(ends: readonly (End | undefined)[]): End {
  return () => {
    for (const end of ends) void end?.();
  };
}

export type Ending = 'crash' | 'power-cut' | 'stop';

export interface NodeProcess<Node> extends ScenarioNode {
  /** Undefined: it has not finished its start, or has ended. */
  readonly node: () => Node | undefined;
  /** Runs the work as an event of the process. Undefined: it does not run. */
  run<T>(work: (node: Node, io: Io) => Promise<T>): Promise<T | undefined>;
}

export interface Program<Node> {
  start(io: Io): Promise<Node>;
  /** As at SIGTERM. */
  stop(node: Node): Promise<void>;
}

export function createNodeProcess<Node>(machine: Machine, now: () => number, program: Program<Node>): NodeProcess<Node> {
  let child: SimulatedProcess | undefined;
  let current: { readonly node: Node; readonly io: Io; since: number; pauses: number } | undefined;
  const runningSince = (): number | undefined => (current?.pauses === 0 ? current.since : undefined);

  const run: NodeProcess<Node>['run'] = (work) => {
    if (current === undefined || runningSince() === undefined) return Promise.resolve(undefined);
    const { node, io } = current;
    return new Promise((resolve) => io.time.setTimeout(() => resolve(work(node, io)), 0));
  };

  function start(): Promise<void> {
    child?.kill();
    if (!machine.isOn()) machine.boot();
    return new Promise((resolve, reject) => {
      const own = machine.start(async (io) => {
        try {
          current = { node: await program.start(io), io, since: now(), pauses: 0 };
          resolve();
        } catch (error) {
          reject(error);
          own.kill();
        }
      });
      child = own;
    });
  }

  return {
    name: machine.name,
    machine,
    node: () => current?.node,
    runningSince,
    hasProcess: () => child?.lifetime.isEnded() === false,
    start,
    run,
    end(how) {
      const own = child;
      if (how === 'power-cut' && machine.isOn()) machine.cutPower();
      else if (how === 'stop' && runningSince() !== undefined) void run(program.stop).finally(own?.kill);
      else own?.kill();
      current = undefined;
    },
    pause() {
      const paused = current;
      if (paused === undefined || child === undefined) return () => {};
      const resume = child.pause();
      paused.pauses += 1;
      return () => {
        resume();
        paused.pauses -= 1;
        paused.since = now();
      };
    },
  };
}
