/** Records the DNS queries of this node and the connections that agents report, and sums them with those of its peers. */

import type { Steps } from '../../../base/steps.ts';
import { minuteMs } from '../../../base/values/duration.ts';
import { recentMs } from '../../../dns/server/recent-queries.ts';
import type { TableReaders } from '../../../dns/server/table-readers.ts';
import { type RecordedTraffic, sumOverwatches } from '../../../history/traffic/all-overwatches.ts';
import { followConnections } from '../../../history/traffic/new-connections.ts';
import { queriesSince } from '../../../history/traffic/queries.ts';
import { type AddCount, createRecorder, type Recorder } from '../../../history/traffic/recorder.ts';
import { columns, ofRegion } from '../../../history/traffic/series.ts';
import type { Connections } from '../../../inputs/connections/server-connections.ts';
import { serversOf } from '../../../projections/servers/registry.ts';
import type { Node } from '../../node.ts';
import type { NodePeers } from '../peers/setup.ts';
import { trafficHistoryRoutes } from './routes.ts';

/** An agent can move a server to another region without a change of the configuration or the answer. */
const regionsKeptMs = 10 * minuteMs;

/** Call it before the ports of peers and DNS open. */
export function setupTraffic(
  node: Node,
  readers: TableReaders,
  { channel, exchange }: NodePeers,
  connections: Pick<Connections, 'onReport'>,
): RecordedTraffic {
  const { engine, world, logger, folder } = node;
  const { clock } = world;
  const serviceOf = (name: string) => engine.state.configuration?.aliases.get(name) ?? name;
  const queries = readers.openQueryCounts(
    (name) => new Map(Array.from(serversOf(engine.state.registry, serviceOf(name)), ({ address, region }) => [address, region])),
  );
  const takeConnections = followConnections(connections, clock);
  let regionsAsOf = { configuration: engine.state.configuration, at: clock.now() };

  function* take(add: AddCount): Steps<void> {
    const [{ configuration }, at] = [engine.state, clock.now()];
    if (configuration !== regionsAsOf.configuration || at >= regionsAsOf.at + regionsKeptMs) {
      queries.forgetRegions();
      regionsAsOf = { configuration, at };
    }
    const [answered, located] = [columnsWith(ofRegion.answered), columnsWith(ofRegion.located)];
    yield* queries.take({
      answered: (name, region, count) => add(serviceOf(name), answered(region ?? ''), count),
      located: (name, region, count) => add(serviceOf(name), located(region), count),
      failed: (name, count) => add(serviceOf(name), columns.failed, count),
      other: (count) => add(undefined, columns.other, count),
    });
    yield* takeConnections(add);
  }

  const recorder = createRecorder(node.host, { folder, clock, warn: (fields, message) => logger.warn(fields, message), take });
  node.onStart(recorder.start, recorder.stop);
  restoreRecentQueries(node, recorder);
  const traffic = sumOverwatches(node.host.time, { node: world.log.node, recorder, clock, channel, peers: exchange.views });
  node.routes((api, context) => trafficHistoryRoutes(api, context, traffic));
  return traffic;
}

/** Without the recorded counts, a drain soon after a restart would not publish the busiest names first. The start does not wait for them. */
function restoreRecentQueries(node: Node, recorder: Recorder): void {
  let restoring = Promise.resolve();
  function start(): void {
    const from = node.world.clock.now() - recentMs;
    restoring = recorder
      .read(from, (chunks) => queriesSince(chunks, from))
      .then(node.recentQueries.restore, (error) => node.logger.warn({ err: error }, 'cannot read recorded traffic'));
  }
  node.onStart(start, () => restoring);
}

/** Creates each name once, for hundreds of thousands of counts. */
function columnsWith(prefix: string): (region: string) => string {
  const names = new Map<string, string>();
  return (region) => names.getOrInsertComputed(region, () => prefix + region);
}
