/** `opengslb records`: lists static records, and changes them on all overwatches without a new configuration file. */

import { type Command, InvalidArgumentError } from 'commander';
import { addRecords, listRecords, removeRecordSet, removeRecords, setRecordSet } from '../../../api/operations/configuration/records.ts';
import { shellCommand } from '../../../base/shell-command.ts';
import { recordText } from '../../../base/values/record-text.ts';
import { recordName } from '../../../base/values/scalars.ts';
import { recordType } from '../../../events/configuration/runtime-changes.ts';
import { deletedRecords } from '../../../history/changed-values/difference-text.ts';
import type { ChangedValues } from '../../client/changes.ts';
import { changeQuery, nodeCommand } from '../../client/client.ts';
import { fetchHosts } from '../../client/hosts.ts';
import { hostCalled, mayBeHost } from '../../hosts/named-hosts.ts';
import type { Io } from '../../io.ts';
import { applyToNodes, type ChangeFlags, sending, withGuardFlags } from '../../terminal/change.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { commandWith, type NodeFlags, printJson, withNodeFlags } from '../../terminal/node-flags.ts';
import { requestOne } from '../../terminal/node-selection.ts';
import { recordFields } from '../../terminal/record-fields.ts';
import { parsedBy, serviceName } from '../../terminal/setting-arguments.ts';
import { filledColumns, plain } from '../../terminal/table.ts';

const valuesHelp = 'one for each record, as in a zone file; for A and AAAA also a host; the text of a TXT record without quotes';
const addExample = 'opengslb records add example.com TXT proof=abc';
const setExample = 'opengslb records set example.com MX "10 mail.example.com" "20 backup.example.com" --ttl 3600';

export function recordsCommand(io: Io): Command {
  const add = changeCommand('add', 'Add values, and keep the others', addExample)
    .argument('<values...>', valuesHelp)
    .option('--ttl <seconds>', 'TTL of all values (default: the present one)', ttlSeconds)
    .action((name: string, type: string, values: Values, flags: RecordFlags) => changeValues(io, 'added', { name, type }, values, flags));
  const set = changeCommand('set', 'Replace all values of a name and type', setExample)
    .argument('<values...>', valuesHelp)
    .option('--ttl <seconds>', 'TTL (default: dns.default_ttl)', ttlSeconds)
    .action((name: string, type: string, values: Values, flags: RecordFlags) => replaceSet(io, { name, type }, values, flags));
  const remove = changeCommand('remove', 'Remove some values, or all of a type', 'opengslb records remove example.com TXT proof=abc')
    .argument('[values...]', 'default: all')
    .action((name: string, type: string, values: Values, flags: RecordFlags) =>
      values.length === 0 ? removeSet(io, { name, type }, flags) : changeValues(io, 'removed', { name, type }, values, flags),
    );
  return commandWith('records', 'Manage static records at run time', 'opengslb records list', addExample, setExample)
    .addCommand(
      withNodeFlags(commandWith('list', 'List static records with their source', 'opengslb records list')).action((flags: NodeFlags) =>
        list(io, flags),
      ),
    )
    .addCommand(add)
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
  readonly ttl?: number;
}

function changeCommand(name: string, description: string, example: string): Command {
  return withGuardFlags(commandWith(name, description, example))
    .argument('<name>', 'full name, such as www.example.com', (text) => recordName.safeParse(text).data ?? serviceName(text))
    .argument('<type>', 'record type, such as TXT', typeArgument);
}

type SetName = { readonly name: string; readonly type: string };
type Values = readonly string[];

function requestOf(params: SetName, values: Values, flags: RecordFlags) {
  const records = values.map((value) => ({ ...recordFields(params.type, value), ttl: flags.ttl }));
  return { params, query: changeQuery(flags), body: { records } };
}

/** A record gets the present address of a host, and `hosts set` moves it like any other. */
async function withAddresses(io: Io, { type }: SetName, values: Values, flags: RecordFlags): Promise<Values> {
  if ((type !== 'A' && type !== 'AAAA') || !values.some(mayBeHost)) return values;
  const hosts = await requestOne(io, flags, fetchHosts);
  return values.map((value) => {
    const addresses = hostCalled(hosts, value)?.addresses;
    const address = addresses === undefined ? value : addresses.find((each) => each.includes(':') === (type === 'AAAA'));
    if (address !== undefined) return address;
    const message = `host ${value} has no ${type === 'A' ? 'IPv4' : 'IPv6'} address`;
    throw new CommandFailure(plain(message), exitCodes.failed, 'give an address, or list the hosts with "opengslb hosts list"');
  });
}

async function replaceSet(io: Io, set: SetName, values: Values, flags: RecordFlags): Promise<void> {
  const request = requestOf(set, await withAddresses(io, set, values, flags), flags);
  return applyToNodes(io, flags, {
    ...sending('set', nodeCommand(setRecordSet, request)),
    warnings: (changed, id) => deletionWarnings(set, changed, id),
  });
}

/** A name has only one CNAME or ALIAS, so `records add` is no alternative for these. */
function deletionWarnings({ name, type }: SetName, { differences }: ChangedValues, id: string | undefined): readonly string[] {
  if (type === 'CNAME' || type === 'ALIAS') return [];
  const rule = `"records set" replaces all ${type} values of ${name}`;
  if (differences === undefined) return [`${rule}, and deletes those that the command does not list`];
  const deleted = differences.flatMap(deletedRecords).join(', ');
  const [verb, undo] = id === undefined ? ['would delete', ''] : ['has deleted', `${shellCommand`opengslb undo ${id}`}, and then `];
  const add = shellCommand`opengslb records add ${name} ${type} VALUE`;
  return deleted === '' ? [] : [`${rule}, and ${verb} ${deleted}. To add a value instead, run ${undo}${add}`];
}

function removeSet(io: Io, set: SetName, flags: RecordFlags): Promise<void> {
  const { body: _none, ...request } = requestOf(set, [], flags);
  return applyToNodes(io, flags, sending('removed', nodeCommand(removeRecordSet, request)));
}

async function changeValues(io: Io, result: 'added' | 'removed', set: SetName, values: Values, flags: RecordFlags): Promise<void> {
  const operation = result === 'added' ? addRecords : removeRecords;
  const request = requestOf(set, await withAddresses(io, set, values, flags), flags);
  return applyToNodes(io, flags, {
    async apply(client, key) {
      const { repeated, change } = await client.call(operation, { ...request, key });
      if (repeated) return `already ${result}`;
      return change === undefined ? 'already there: no change' : result;
    },
    preview: (client) => client.preview(operation, request),
  });
}

const typeArgument = parsedBy(recordType, 'a type such as A, AAAA, CNAME, MX, TXT or TYPE65280');

function ttlSeconds(text: string): number {
  if (!/^\d+$/.test(text)) throw new InvalidArgumentError('Expected seconds, such as 3600.');
  return Number(text);
}
