/** `opengslb dnssec dnskey`: prints the keys of this installation as records, for another signer of the zone to publish. */
import type { Command } from 'commander';
import { getDnssecStatus, listDsRecords } from '../../../api/operations/dnssec.ts';
import type { NodeClient } from '../../client/client.ts';
import type { Io } from '../../io.ts';
import { serviceName } from '../../terminal/change.ts';
import { commandWith, type NodeFlags, printJson, warn, withNodeFlags } from '../../terminal/node-flags.ts';
import { requestOne } from '../../terminal/node-selection.ts';
import { plain } from '../../terminal/table.ts';

export function dnskeyCommand(io: Io): Command {
  return withNodeFlags(commandWith('dnskey', 'Print DNSKEY records for another signer', 'opengslb dnssec dnskey --zone example.com'))
    .option('--zone <zone>', 'only this zone', serviceName)
    .action(async (flags: NodeFlags & { readonly zone?: string }) => {
      const answer = await requestOne(io, flags, (client) => ownKeys(client, flags.zone));
      if (flags.json) return printJson(io, answer);
      if (answer.message !== undefined) warn(io, answer.message);
      for (const { dnskey_record: record } of answer.dnskey_records) io.stdout.write(`${plain(record)}\n`);
    });
}

/** A node withholds the DS record of a zone while its peers have another key. That key may be replaced, so it is withheld here too. */
async function ownKeys(client: NodeClient, zone: string | undefined) {
  const { enabled, message, ds_records: dsRecords } = await client.call(listDsRecords, { query: { zone } });
  const { zones, keys } = await client.call(getDnssecStatus);
  const agreed = new Set(dsRecords.map((record) => record.zone));
  const ttls = new Map(zones.map((each) => [each.zone, each.dnskey_ttl_seconds]));
  const records = keys
    .filter((key) => agreed.has(key.zone) && ttls.has(key.zone))
    .map(({ zone, key_tag, stage, flags, algorithm, public_key }) => ({
      zone,
      key_tag,
      stage,
      flags,
      protocol: 3,
      algorithm,
      public_key,
      dnskey_record: `${zone}. ${ttls.get(zone)} IN DNSKEY ${flags} 3 ${algorithm} ${public_key}`,
    }));
  return { enabled, message, dnskey_records: records };
}
