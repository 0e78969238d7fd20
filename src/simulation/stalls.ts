/** The `stall` steps of a scenario: something that nodes wait for hangs or is slow. */
import { assertNever } from '../base/assert-never.ts';
import { type End, endAll } from './node-process.ts';
import type { Stall } from './scenario.ts';
import type { Stage } from './stage.ts';
import { stallProcess } from './world/stall-process.ts';

const ownersOf = ({ parties }: Stage, { of }: Stall): readonly string[] => (of === undefined ? [] : parties.membersOf(of));

export function beginStall(stage: Stage, stall: Stall): End {
  const { world, receiver, overwatches, agents, clusters, zone } = stage;
  const { part, by } = stall;
  const isNamed = ({ name }: { readonly name: string }): boolean => ownersOf(stage, stall).includes(name);
  switch (part) {
    case 'disk':
      return endAll([
        ...overwatches.filter(isNamed).map((overwatch) => overwatch.stallDisk(by ?? Infinity)),
        ...agents.filter(isNamed).map(({ machine }) => machine.disk.slow(by ?? Infinity)),
      ]);
    case 'engine':
      return endAll(agents.filter(isNamed).map(({ engine }) => engine?.stall(by)));
    case 'api-server':
      return endAll(clusters.filter(isNamed).map((cluster) => cluster.stall(by)));
    case 'lease-store':
      return endAll([zone?.stallLeaseStore(by)]);
    case 'webhook':
      return stallProcess(world.scheduler, receiver, by);
    default:
      return assertNever(part);
  }
}
