/** The process of a node on a simulated machine, which a scenario can kill and start again. Its promises settle while the world runs. */
import type { Io } from '../io.ts';
import type { Machine } from './world/machine.ts';

export interface NodeProcess<Node> {
  /** Undefined: it does not run, or has not finished its start. */
  readonly running: () => Node | undefined;
  start(): Promise<void>;
  /** Everything that the process has written remains, also what is not synced. */
  kill(): void;
  /** Runs the work as an event of the process. Undefined: it does not run. */
  run<T>(work: (node: Node, io: Io) => Promise<T>): Promise<T | undefined>;
}

export function createNodeProcess<Node>(machine: Machine, startNode: (io: Io) => Promise<Node>): NodeProcess<Node> {
  let current: { readonly node: Node; readonly io: Io } | undefined;
  return {
    running: () => current?.node,
    start: () =>
      new Promise((resolve, reject) => {
        machine.start((io) =>
          startNode(io).then((node) => {
            current = { node, io };
            resolve();
          }, reject),
        );
      }),
    kill() {
      for (const child of machine.processes()) child.kill();
      current = undefined;
    },
    run(work) {
      if (current === undefined) return Promise.resolve(undefined);
      const { node, io } = current;
      return new Promise((resolve) => io.time.setTimeout(() => resolve(work(node, io)), 0));
    },
  };
}
