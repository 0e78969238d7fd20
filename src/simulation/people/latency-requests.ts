/** The step `latency`. No command line enters latencies, so a process on the host of the overwatch sends the requests to its API. */
import { addLatency, removeLatencies } from '../../api/operations/original-api/latency.ts';
import type { NodeClient } from '../../cli/client/client.ts';
import { NodeError } from '../../cli/client/node-error.ts';
import { requestOne } from '../../cli/terminal/node-selection.ts';
import type { End } from '../node-process.ts';
import type { Step } from '../scenario.ts';
import { learnedDomainOf } from '../scenario-servers.ts';
import type { Stage } from '../stage.ts';

type LatencyRequest = (client: NodeClient) => Promise<unknown>;

/** The latency to the region at this index of `nearest`. */
export const latencyMsAt = (index: number): number => 10 + 40 * index;

export function enterLatencies({ on, networks, nearest }: NonNullable<Step['latency']>, stage: Stage): End {
  const { name: backend = '' } = learnedDomainOf(stage.configuration) ?? {};
  const entering =
    (subnet: string, region: string, ms: number): LatencyRequest =>
    (client) =>
      client.call(addLatency, { body: { subnet, backend, region, latency_ms: ms } });
  const clearing =
    (subnet: string): LatencyRequest =>
    (client) =>
      client.call(removeLatencies, { params: { subnet } });
  const entries = networks.flatMap((subnet) => nearest.map((region, index) => entering(subnet, region, latencyMsAt(index))));
  sendInTurn(on, entries, stage);
  return () => sendInTurn(on, networks.map(clearing), stage);
}

/** The requests run beside later steps. */
function sendInTurn(on: string, requests: readonly LatencyRequest[], { overwatches, note }: Stage): void {
  const overwatch = overwatches.find(({ name }) => name === on);
  if (overwatch?.runningSince() === undefined) return void note(`${on} does not run, so no latency changes`);
  overwatch.machine.start(async (io) => {
    for (const send of requests) {
      try {
        await requestOne(io, {}, send);
      } catch (error) {
        if (!(error instanceof NodeError)) throw error;
        note(`${on}: the change of a latency fails: ${error.message}`);
        if (error.kind !== 'rejected') break;
      }
    }
    io.exit();
  });
}
