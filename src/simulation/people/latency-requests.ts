/** The step `latency`. No command line enters latencies, so a process on the host of the overwatch sends the requests to its API. */
import { addLatency, removeLatencies } from '../../api/operations/original-api/latency.ts';
import type { NodeClient } from '../../cli/client/client.ts';
import { NodeError } from '../../cli/client/node-error.ts';
import { requestOne } from '../../cli/terminal/node-selection.ts';
import type { Change } from '../judge/ledger.ts';
import { type Edit, edit } from '../judge/subjects.ts';
import type { End } from '../node-process.ts';
import type { Step } from '../scenario.ts';
import { learnedDomainOf } from '../scenario-servers.ts';
import type { JudgedStage } from '../stage.ts';

interface LatencyRequest {
  readonly edits: readonly Edit[];
  send(client: NodeClient): Promise<unknown>;
}

/** An overwatch looks for groups of networks a second after a latency has changed. */
const groupsFollowMs = 2_000;

/** The latency to the region at this index of `nearest`. */
export const latencyMsAt = (index: number): number => 10 + 40 * index;

export function enterLatencies({ on, networks, nearest }: NonNullable<Step['latency']>, stage: JudgedStage): End {
  const { name: backend = '', regions = [] } = learnedDomainOf(stage.configuration) ?? {};
  const entering = (subnet: string, region: string, ms: number): LatencyRequest => ({
    edits: [edit('latency', '', `${subnet} ${region}`, ms)],
    send: (client) => client.call(addLatency, { body: { subnet, backend, region, latency_ms: ms } }),
  });
  const clearing = (subnet: string): LatencyRequest => ({
    edits: regions.map((region) => edit('latency', '', `${subnet} ${region}`, undefined)),
    send: (client) => client.call(removeLatencies, { params: { subnet } }),
  });
  const entries = networks.flatMap((subnet) => nearest.map((region, index) => entering(subnet, region, latencyMsAt(index))));
  sendInTurn(on, entries, stage);
  return () => sendInTurn(on, networks.map(clearing), stage);
}

/** The requests run beside later steps. A request without a response may have applied. */
function sendInTurn(on: string, requests: readonly LatencyRequest[], { overwatches, judge, note }: JudgedStage): void {
  const overwatch = overwatches.find(({ name }) => name === on);
  if (overwatch?.runningSince() === undefined) return void note(`${on} does not run, so no latency changes`);
  const { ledger } = judge;
  let change: Change | undefined;
  const child = overwatch.machine.start(async (io) => {
    for (const { edits, send } of requests) {
      judge.countCommand();
      change = ledger.begin(on, edits);
      try {
        await requestOne(io, {}, send);
        ledger.acknowledge(change, groupsFollowMs);
      } catch (error) {
        if (!(error instanceof NodeError)) throw error;
        note(`${on}: the change of a latency fails: ${error.message}`);
        if (error.kind !== 'rejected') break;
        ledger.withdraw(change);
      }
    }
    io.exit();
  });
  child.lifetime.onEnd(() => {
    if (change !== undefined) change.isPending = false;
  });
}
