/** Keeps the blocks about clients current: their regions by address, in layers, and their latencies by network. */
import type { AnswerSource } from '../../authority/records-at.ts';
import { type ClientMap, restrictedRangesOf } from '../../geography/client-map.ts';
import { buildClientsBlock } from '../block-builder.ts';
import { buildLatencyBlock, setLatency } from '../latency-block.ts';
import { clientLayersMax, header } from '../layout.ts';
import type { TableStore } from './table-store.ts';

export interface ClientBlocks {
  /** Rebuilds the layers of client regions that changed. */
  rebuildClients(): void;
  /** Updates the latencies of these client networks; undefined: of all. */
  updateLatencies(networks?: Iterable<string>): void;
}

export function createClientBlocks(
  source: Pick<AnswerSource, 'clients'>,
  store: TableStore,
  regionNumberOf: (region: string) => number,
): ClientBlocks {
  /** The layers that the table contains. */
  let layers: ClientMap['layers'] = [];
  return {
    rebuildClients() {
      const { clients } = source;
      const regionNumbers = [0, ...clients.regions.map(regionNumberOf)];
      for (let index = 0; index < clientLayersMax; index += 1) {
        const layer = clients.layers[index];
        if (layer !== layers[index]) store.replace(header.clientLayers + index, layer && buildClientsBlock(layer, regionNumbers));
      }
      if (clients.layers !== layers) {
        const built = clients.layers.length === 0 ? undefined : buildClientsBlock(restrictedRangesOf(clients), regionNumbers);
        store.replace(header.restrictedClients, built);
      }
      layers = clients.layers;
    },
    updateLatencies(networks) {
      const { latencies = new Map() } = source.clients;
      const { words } = store.memory();
      const update = (network: string): boolean =>
        words[header.latencies] !== 0 && setLatency(words, words[header.latencies]!, network, latencies.get(network), regionNumberOf);
      if (networks !== undefined && [...networks].every(update)) return;
      store.replace(header.latencies, latencies.size === 0 ? undefined : buildLatencyBlock(latencies, regionNumberOf));
    },
  };
}
