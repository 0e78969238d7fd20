/**
 * Converts what was read from one file to a zone for `apply`. The result passes the rules of a configuration: a record that they reject is
 * left out, with their message.
 */

import { shellCommand } from '../../base/shell-command.ts';
import { isDomainName } from '../../base/values/dns-name.ts';
import { recordBytes, setBytesMax } from '../../commands/settings/changed-records.ts';
import { configurationProblems } from '../../commands/settings/validate.ts';
import { ownerOf } from '../../commands/settings/zones.ts';
import type { Name } from '../../dns/protocol/names.ts';
import { escapedName } from '../../dns/zone-file/presentation.ts';
import { type Finding, RecordError, type SourceRecord, ZoneFileError, type ZoneSource } from '../../dns/zone-file/zone-source.ts';
import { configuration } from '../../events/settings/configuration.ts';
import type { StaticRecord } from '../../events/settings/zones.ts';
import { noteNegativeTtl, withImportedTtls } from './imported-ttls.ts';
import { policyCommands } from './policy-commands.ts';
import { withoutProviderAliases } from './provider-aliases.ts';
import { noteRelativeTargets } from './relative-targets.ts';
import { distinctRecords, recordsOfPolicies, selectedRecords } from './selected-records.ts';
import { staticRecordOf } from './static-record.ts';
import { addFinding, changed, type ImportChoices, leftOut, nameserversOf, setKeyOf, type ZoneConversion } from './zone-conversion.ts';

export interface ImportedZone {
  readonly name: string;
  readonly records: readonly StaticRecord[];
  readonly setCount: number;
  /** Those of the file, which serve the zone now. */
  readonly nameservers: readonly string[];
  /** These add the names that have a routing policy. */
  readonly commands: readonly string[];
  /** By line. */
  readonly findings: readonly Finding[];
}

interface Converted {
  readonly source: SourceRecord;
  readonly record: StaticRecord;
}

/** `zones`: of all files of the import. Throws a `ZoneFileError`. */
export function convertZone(source: ZoneSource, choices: ImportChoices, zones: ReadonlySet<Name> = new Set([source.zone])): ImportedZone {
  const name = escapedName(source.zone);
  if (!isDomainName(name)) throw new ZoneFileError(`the zone ${name} cannot be served`, 'use a name of letters, digits, - and _');
  const conversion: ZoneConversion = { source, choices, zones, findings: [...source.findings] };
  const selected = distinctRecords(withImportedTtls(selectedRecords(conversion), conversion), conversion);
  const converted = withoutProviderAliases(selected, conversion).flatMap((record) => convertRecord(record, name, conversion) ?? []);
  const valid = validRecords(withoutLargeSets(converted, name, conversion), name, conversion);
  noteNegativeTtl(conversion);
  noteRelativeTargets(valid, conversion);
  noteNameservers(valid, name, conversion);
  return {
    name,
    records: valid.map(({ record }) => record),
    setCount: new Set(valid.map(({ record }) => `${record.name} ${record.type}`)).size,
    nameservers: nameserversOf(source).map(escapedName).filter(isDomainName),
    commands: policyCommands(recordsOfPolicies(conversion)),
    findings: conversion.findings.sort((a, b) => a.line - b.line),
  };
}

const joined = changed(
  'a character is divided between two strings of the text, so they get other boundaries',
  'nothing: clients join them',
);

function convertRecord(source: SourceRecord, zone: string, conversion: ZoneConversion): Converted | undefined {
  const whole = escapedName(source.owner);
  const name = whole === zone ? '@' : whole.slice(0, -zone.length - 1);
  try {
    const owner = ownerOf(name, zone);
    if ('message' in owner) throw new RecordError(`the name ${owner.message}`, owner.remedy);
    // All keys of a zone have the TTL of the overwatches' own.
    const timed = source.type === 'DNSKEY' ? { ...source, ttlSeconds: undefined } : source;
    return { source, record: staticRecordOf(timed, name, () => addFinding(conversion, source, joined)) };
  } catch (error) {
    if (!(error instanceof RecordError)) throw error;
    addFinding(conversion, source, leftOut(error.message, error.remedy));
    return undefined;
  }
}

function withoutLargeSets(records: readonly Converted[], zone: string, conversion: ZoneConversion): readonly Converted[] {
  const sets = new Map<string, StaticRecord[]>();
  for (const { source, record } of records) sets.getOrInsertComputed(setKeyOf(source), () => []).push(record);
  const large = new Set([...sets].filter(([, set]) => recordBytes(set, zone) > setBytesMax).map(([key]) => key));
  const reason = leftOut(`more than ${setBytesMax} bytes of one name and type do not fit into a DNS message`, 'remove some of the records');
  if (large.size === 0) return records;
  for (const { source } of records) if (large.has(setKeyOf(source))) addFinding(conversion, source, reason);
  return records.filter(({ source }) => !large.has(setKeyOf(source)));
}

/** A removal can make another record invalid, as that of a delegation does to its DS record. So the rules run until none objects. */
function validRecords(records: readonly Converted[], zone: string, conversion: ZoneConversion): readonly Converted[] {
  const defaults = configuration.parse({});
  const zones = [{ name: zone, nameservers: [], records: records.map(({ record }) => record) }];
  const problems = configurationProblems({ ...defaults, dns: { ...defaults.dns, zones } }).flatMap(({ path, ...problem }) => {
    const converted = path[1] === 'zones' && path[3] === 'records' ? records[Number(path[4])] : undefined;
    const field = String(path[5] ?? 'record');
    // A message such as "is no URL" is about its field.
    const message = /^(?:is|has|contains|begins|lacks) /.test(problem.message) ? `the ${field} ${problem.message}` : problem.message;
    return converted === undefined ? [] : [{ ...problem, message, remedy: problem.remedy ?? 'correct the record', converted }];
  });
  const errors = new Map(problems.filter(({ severity }) => severity === 'error').map((problem) => [problem.converted, problem]));
  for (const [{ source }, { message, remedy }] of errors) addFinding(conversion, source, leftOut(message, remedy));
  const rest = records.filter((converted) => !errors.has(converted));
  if (errors.size > 0) return validRecords(rest, zone, conversion);
  for (const { converted, message, remedy } of problems) addFinding(conversion, converted.source, { action: 'check', message, remedy });
  return records;
}

/** `init` and `join` name the overwatches `nsN.ZONE`. These records have such a name, and are of no nameserver of the old zone. */
function noteNameservers(records: readonly Converted[], zone: string, conversion: ZoneConversion): void {
  const found = records.filter(({ record }) => /^ns[1-9]\d?$/.test(record.name) && ['A', 'AAAA', 'CNAME', 'ALIAS'].includes(record.type));
  const names = [...new Set(found.map(({ record }) => `${record.name}.${zone}`))];
  const message = 'an overwatch may have this name, and "apply" then rejects another address for it';
  const remedy = `if "opengslb zones list" shows such names, repeat the import without them: ${shellCommand`--skip ${names.join(',')}`}`;
  for (const { source } of found) addFinding(conversion, source, { action: 'check', message, remedy });
}
