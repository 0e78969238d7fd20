/** `opengslb records`: lists static records, and changes them on all overwatches without a new configuration file. */
import { type Command, InvalidArgumentError } from 'commander';
import { listRecords, removeRecordSet, setRecordSet } from '../../../api/operations/configuration/records.ts';
import type { RequestOf } from '../../../api/operations/operation.ts';
import { recordType } from '../../../events/configuration/runtime-changes.ts';
import { recordText } from '../../../history/record-text.ts';
import { yes } from '../../client/client.ts';
import type { Io } from '../../io.ts';
import { applyToNodes, type ChangeFlags, requireReason, serviceName, withChangeFlags } from '../../terminal/change.ts';
import { commandWith, type NodeFlags, printJson, withNodeFlags } from '../../terminal/node-flags.ts';
import { requestOne } from '../../terminal/node-selection.ts';
import { recordFields } from '../../terminal/record-fields.ts';
import { filledColumns, plain } from '../../terminal/table.ts';

const setExample = 'opengslb records set example.com MX "10 mail.example.com" "20 backup.example.com" --ttl 3600';

export function recordsCommand(io: Io): Command {
  const set = changeCommand('set', 'Replace the records of a name and type', setExample)
    .argument('<values...>', 'one for each record, as in a zone file; the text of a TXT record without quotes')
    .option('--ttl <seconds>', 'TTL (default: dns.default_ttl)', ttlSeconds)
    .action((name: string, type: string, values: readonly string[], flags: RecordFlags) => {
      return change(io, name, type, { records: values.map((value) => ({ ...recordFields(type, value), ttl: flags.ttl })) }, flags);
    });
  const remove = changeCommand('remove', 'Remove the records of a name and type', 'opengslb records remove example.com MX').action(
    (name: string, type: string, flags: RecordFlags) => change(io, name, type, undefined, flags),
  );
  return commandWith('records', 'Manage static records at run time', 'opengslb records list', setExample)
    .addCommand(
      withNodeFlags(commandWith('list', 'List static records with their source', 'opengslb records list')).action((flags: NodeFlags) =>
        list(io, flags),
      ),
    )
    .addCommand(set)
    .addCommand(remove);
}

async function list(io: Io, flags: NodeFlags): Promise<void> {
  const { record_sets, removed, suspended } = await requestOne(io, flags, (client) => client.call(listRecords));
  if (flags.json) return printJson(io, { record_sets, removed, suspended });
  const rows = record_sets.flatMap(({ name, type, source, records }) =>
    records.map((record) => [name, type, String(record.ttl ?? ''), source, recordText(type, record)].map(plain)),
  );
  const notes = [
    ...removed.map(({ name, type }) => `removed at run time, but in the configuration file: ${name} ${type}`),
    ...suspended.map(({ name, type, reason }) => `change of ${name} ${type} suspended: ${reason}`),
  ];
  const table = rows.length === 0 ? 'no static records' : filledColumns(['name', 'type', 'ttl', 'source', 'value'], rows);
  io.stdout.write(`${[table, ...notes.map(plain)].join('\n')}\n`);
}

interface RecordFlags extends ChangeFlags {
  readonly reason?: string;
  readonly ttl?: number;
}

function changeCommand(name: string, description: string, example: string): Command {
  return withChangeFlags(commandWith(name, description, example))
    .argument('<name>', 'full name, such as www.example.com', serviceName)
    .argument('<type>', 'record type, such as TXT', typeArgument)
    .option('--reason <text>', 'reason, required with --force');
}

/** Without a body, the records are removed. */
function change(
  io: Io,
  name: string,
  type: string,
  body: RequestOf<typeof setRecordSet>['body'] | undefined,
  flags: RecordFlags,
): Promise<void> {
  const { force = false, reason } = flags;
  requireReason(force, reason);
  const request = { params: { name, type }, query: { reason, force: yes(force) } };
  return applyToNodes(io, flags, {
    apply: async (client, key) => {
      const { repeated } = await (body === undefined
        ? client.call(removeRecordSet, { ...request, key })
        : client.call(setRecordSet, { ...request, body, key }));
      return `${repeated ? 'already ' : ''}${body === undefined ? 'removed' : 'set'}`;
    },
    preview: (client) =>
      body === undefined ? client.preview(removeRecordSet, request) : client.preview(setRecordSet, { ...request, body }),
  });
}

function typeArgument(text: string): string {
  const { data } = recordType.safeParse(text);
  if (data === undefined) throw new InvalidArgumentError('Expected a type such as A, AAAA, CNAME, MX, TXT or TYPE65280.');
  return data;
}

function ttlSeconds(text: string): number {
  if (!/^\d+$/.test(text)) throw new InvalidArgumentError('Expected seconds, such as 3600.');
  return Number(text);
}
