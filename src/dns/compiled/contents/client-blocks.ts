/** Keeps the blocks about clients current: their regions by address, in layers, their latencies by network, and their latency groups. */

import { runSteps } from '../../../base/steps.ts';
import type { AnswerSource } from '../../authority/records-at.ts';
import type { RangesByLength } from '../../geography/address-ranges.ts';
import { rangeBits } from '../../geography/address-ranges.ts';
import { type ClientMap, restrictedRangesOf } from '../../geography/client-map.ts';
import { blockOfWords, clientsBlockWords } from '../block-builder.ts';
import { buildGroupBlock, buildLatencyBlock, enlargeLatencyBlock, setLatency } from '../latency-block.ts';
import { clientLayersMax, header } from '../layout.ts';
import type { TableStore } from './table-store.ts';

export interface ClientBlocks {
  /** Rebuilds the layers of client regions that changed, and the groups if they changed. */
  rebuildClients(): void;
  /** Updates the latencies of these client networks; undefined: of all. */
  updateLatencies(networks?: Iterable<string>): void;
}

export function createClientBlocks(
  source: Pick<AnswerSource, 'clients'>,
  store: TableStore,
  regionNumberOf: (region: string) => number,
): ClientBlocks {
  /** The layers and groups that the table contains. */
  let layers: ClientMap['layers'] = [];
  let groups: ClientMap['groups'];
  return {
    rebuildClients() {
      const { clients } = source;
      const regionNumbers = [0, ...clients.regions.map(regionNumberOf)];
      const wordOf = (number: number) => regionNumbers[number & rangeBits.region]! | (number & ~rangeBits.region);
      const blockOf = (ranges: RangesByLength) => blockOfWords(runSteps(clientsBlockWords(ranges, wordOf)));
      for (let index = 0; index < clientLayersMax; index += 1) {
        const layer = clients.layers[index];
        if (layer !== layers[index]) store.replace(header.clientLayers + index, layer && blockOf(layer));
      }
      if (clients.layers !== layers) {
        const built = clients.layers.length === 0 ? undefined : blockOf(restrictedRangesOf(clients));
        store.replace(header.restrictedClients, built);
      }
      if (clients.groups !== groups) store.replace(header.groups, clients.groups && buildGroupBlock(clients.groups, regionNumberOf));
      ({ layers, groups } = clients);
    },
    updateLatencies(networks) {
      const { latencies = new Map() } = source.clients;
      if (networks === undefined || store.memory().words[header.latencies] === 0) {
        store.replace(header.latencies, latencies.size === 0 ? undefined : buildLatencyBlock(latencies, regionNumberOf));
        return;
      }
      const update = (network: string): boolean => {
        const { words } = store.memory();
        return setLatency(words, words[header.latencies]!, network, latencies.get(network), regionNumberOf);
      };
      for (const network of networks) {
        if (update(network)) continue;
        const { words } = store.memory();
        store.replace(header.latencies, enlargeLatencyBlock(words, words[header.latencies]!));
        update(network);
      }
    },
  };
}
