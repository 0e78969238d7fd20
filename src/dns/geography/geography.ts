/** The client regions of a node: what its state says about them, together with the contents of its databases. */
import { clientRegionsOf } from '../../projections/clients/geo-mappings.ts';
import type { State } from '../../projections/state.ts';
import { type ClientMap, clientMapOf } from './client-map.ts';
import type { Databases } from './databases.ts';

export interface Geography {
  /** Those that are loaded. Undefined: unknown, as in a replay, where a missing database is no fault. */
  databases: Databases | undefined;
  /** What is wrong with them, in sentences. */
  problems: readonly string[];
  /** Returns the same object until something changes. */
  clients(): ClientMap;
}

export function createGeography(state: Pick<State, 'configuration' | 'geoMappings' | 'geoDatabase' | 'latencies'>): Geography {
  let known: { readonly of: readonly unknown[]; readonly clients: ClientMap } | undefined;
  const geography: Geography = {
    databases: undefined,
    problems: [],
    clients() {
      const [clientRegions, { databases }] = [clientRegionsOf(state), geography];
      if (known === undefined || known.of[0] !== clientRegions || known.of[1] !== databases) {
        known = { of: [clientRegions, databases], clients: { ...clientMapOf(clientRegions, databases), latencies: state.latencies } };
      }
      return known.clients;
    },
  };
  return geography;
}
