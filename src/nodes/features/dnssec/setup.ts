/** The keys of the zones, and their exchange with peers. `dns/setup.ts` signs its table with the result. */

import { join } from 'node:path';
import type { Channel } from '../../../cluster/peers/channel.ts';
import { openKeySync } from '../../../dns/dnssec/key-sync/key-sync.ts';
import type { Signing } from '../../../dns/publication/signing.ts';
import { openSigning } from '../../../dns/publication/signing.ts';
import type { FactSources } from '../../fact-sources.ts';
import type { Node } from '../../node.ts';
import { keyMetrics } from './metrics.ts';
import { dnssecRoutes, zoneKeyErrorOf } from './routes.ts';

export async function setupDnssec(node: Node, channel: Channel): Promise<Signing & { readonly facts: FactSources<'zonesWithoutKey'> }> {
  const { engine, world, logger } = node;
  const { enabled } = node.configuration.overwatch.dnssec;
  if (!enabled) logger.warn({ setting: 'overwatch.dnssec.enabled' }, 'DNSSEC disabled');
  const secrets = join(node.folder, 'secrets');
  const signing = await openSigning({ engine, ...world, secrets, logger });
  node.onStop(signing.stop);
  const { keys } = signing;
  const keySync = await openKeySync({ engine, ...world, keys, channel, node: world.log.node, logger });
  node.onStop(() => keySync.stop());

  let hadAllKeys = !enabled;
  // A zone that is added later does not withdraw the node.
  node.readiness('dns', () => (hadAllKeys ||= keys.waiting().length === 0));
  node.routes((api, context) => dnssecRoutes(api, { ...context, keys, keySync }));
  node.metrics((exposition) => keyMetrics(exposition, { state: engine.state, clock: world.clock, keys, keySync }));
  return {
    ...signing,
    facts: { zonesWithoutKey: () => keys.withoutKey().map((zone) => ({ zone, error: zoneKeyErrorOf(keys, zone) })) },
    begin(table) {
      signing.begin(table);
      keySync.start();
    },
  };
}
