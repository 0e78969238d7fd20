/** The `stall` steps of a scenario: something that nodes wait for hangs or is slow. The judge reads here when that was so. */
import { assertNever } from '../base/assert-never.ts';
import type { Installation } from './installation.ts';
import type { End } from './node-process.ts';
import type { Parties } from './parties.ts';
import type { Stall } from './scenario.ts';
import type { SimulatedProcess } from './world/process.ts';
import { stallProcess } from './world/stall-process.ts';
import type { World } from './world/world.ts';

export interface Stalls {
  begin(stall: Stall): End;
  /** The time since the last stall of the part. 0: it lasts. Infinity: there was none. */
  agoMs(part: Stall['part'], node?: string): number;
}

interface StallsOptions extends Installation {
  readonly world: World;
  readonly parties: Parties;
  /** Of the webhooks. */
  readonly receiver: SimulatedProcess;
}

export function createStalls({ world, parties, receiver, overwatches, agents, clusters, zone }: StallsOptions): Stalls {
  const periods: { readonly part: Stall['part']; readonly nodes: readonly string[]; until: number }[] = [];

  function hold({ part, by }: Stall, nodes: readonly string[]): readonly (End | undefined)[] {
    const isNamed = ({ name }: { readonly name: string }): boolean => nodes.includes(name);
    switch (part) {
      case 'disk':
        return [
          ...overwatches.filter(isNamed).map((overwatch) => overwatch.stallDisk(by ?? Infinity)),
          ...agents.filter(isNamed).map(({ machine }) => machine.disk.slow(by ?? Infinity)),
        ];
      case 'engine':
        return agents.filter(isNamed).map(({ engine }) => engine?.stall(by));
      case 'api-server':
        return clusters.filter(isNamed).map((cluster) => cluster.stall(by));
      case 'lease-store':
        return [zone?.stallLeaseStore(by)];
      case 'webhook':
        return [stallProcess(world.scheduler, receiver, by)];
      default:
        return assertNever(part);
    }
  }

  return {
    begin(stall) {
      const period = { part: stall.part, nodes: stall.of === undefined ? [] : parties.membersOf(stall.of), until: Infinity };
      periods.push(period);
      const ends = hold(stall, period.nodes);
      return () => {
        period.until = world.now();
        for (const end of ends) void end?.();
      };
    },
    agoMs(part, node) {
      const own = periods.filter((period) => period.part === part && (node === undefined || period.nodes.includes(node)));
      return Math.max(0, world.now() - Math.max(...own.map(({ until }) => until)));
    },
  };
}
