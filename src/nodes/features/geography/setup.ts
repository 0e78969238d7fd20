/** The regions of clients, with a country database that follows its file. */

import { watchCountryDatabase } from '../../../dns/geography/current-databases.ts';
import type { Geography } from '../../../dns/geography/geography.ts';
import { createGeography } from '../../../dns/geography/geography.ts';
import { changesConfiguration } from '../../../projections/configuration/runtime-changes.ts';
import type { Node } from '../../node.ts';
import { latencyTableMetrics } from './metrics.ts';
import { geoRoutes } from './routes.ts';

export interface Countries {
  readonly geography: Geography;
  /** Called after another database was loaded or removed. */
  onChange(listener: () => void): void;
}

export async function setupGeography(node: Node): Promise<Countries> {
  const { engine, world, logger } = node;
  const geography = createGeography(engine.state);
  const listeners: (() => void)[] = [];
  const onChange = () => {
    for (const listener of listeners) listener();
  };
  const database = watchCountryDatabase(node.host, { engine, geography, folder: node.folder, clock: world.clock, logger, onChange });
  node.onStop(database.stop);
  node.onReload((applied) => {
    if (applied) void database.update();
  });
  // Regions also change at run time, and may list what the databases lack.
  node.onChange(({ cause }) => {
    if ('event' in cause && changesConfiguration(cause.event)) void database.update();
  });
  node.routes((api, context) => geoRoutes(api, context, geography));
  node.metrics((exposition) => latencyTableMetrics(exposition, engine.state));
  await database.prepare();
  return { geography, onChange: (listener) => void listeners.push(listener) };
}
