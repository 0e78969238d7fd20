/**
 * The DS records of one overwatch, without those of zones that another node of the context signs with other keys. A node finds that by
 * itself only if it knows the other one as a peer or as a nameserver of the zone.
 */
import { listDsRecords } from '../../api/operations/dnssec.ts';
import { firstOf } from '../../projections/problems/words.ts';
import type { Answer, NodeClient } from '../client/client.ts';
import { requestEach } from '../client/many-nodes.ts';

export interface KeySelection {
  readonly zone?: string;
  readonly force?: true;
}

export async function fetchAgreedDs(
  client: NodeClient,
  context: readonly NodeClient[],
  { zone, force }: KeySelection,
): Promise<Answer<typeof listDsRecords>> {
  const answer = await client.call(listDsRecords, { query: { zone, force } });
  const others = force ? [] : context.filter(({ endpoint }) => endpoint !== client.endpoint);
  const known = new Set(answer.ds_records.map((record) => `${record.zone} ${record.key_tag}`));
  const signers = new Map<string, string>();
  for (const outcome of await requestEach(others, (other) => other.call(listDsRecords, { query: { zone, force: true } }))) {
    for (const [name, records] of Map.groupBy(outcome.ok ? outcome.value.ds_records : [], (record) => record.zone))
      if (!records.some(({ key_tag: tag }) => known.has(`${name} ${tag}`))) signers.set(name, outcome.endpoint);
  }
  const [withheld] = answer.ds_records.filter((record) => signers.has(record.zone));
  if (withheld === undefined) return answer;
  const message = `withheld: ${signers.get(withheld.zone)} signs ${firstOf([...signers.keys()])} with another key; make the overwatches peers, so that they share one key`;
  return { ...answer, message, ds_records: answer.ds_records.filter((record) => !signers.has(record.zone)) };
}
