/** An answer table that a publisher keeps current while a test applies events to its state. */
import { createTableWriter } from '../../src/dns/compiled/table-writer.ts';
import { answerPublisher } from '../../src/dns/publication/published-answers.ts';
import { tableDifferences } from '../../src/dns/publication/table-differences.ts';
import { createPublishedFold } from '../../src/engine/published-fold.ts';
import { machine } from '../../src/platform/host/machine.ts';
import type { MutableState } from '../../src/projections/state.ts';
import type { TestZones } from './dnssec-keys.ts';
import { until } from './until.ts';

export function publishedTable(state: MutableState, signed: TestZones) {
  const publisher = answerPublisher(machine, state);
  const writer = createTableWriter(publisher.firstTable(signed), { workers: 1 });
  publisher.begin(writer);
  return {
    publisher,
    writer,
    fold: createPublishedFold(state, [publisher.listener]),
    /** After everything is published. */
    async differences() {
      await until(() => publisher.isSettled(), { pause: 0 });
      return tableDifferences({ state, publisher, writer, signed });
    },
  };
}
