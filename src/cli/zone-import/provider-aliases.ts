/**
 * Converts the aliases of Route 53, and the CNAME records that Cloudflare flattens. A CNAME is preferred, because the client's resolver
 * then asks the CDN itself, and gets the addresses for its own place.
 *
 *     record                               its name                                                   result
 *     alias of a wildcard                  any                                                        a copy of its records or its alias
 *     aliases with A or AAAA, one target   has no other record, is no apex, no MX, NS or SRV target   CNAME
 *     alias of A or AAAA                   has other addresses, or an alias with another target       IPv4 is kept, IPv6 is left out
 *     alias of A or AAAA                   any other                                                  ALIAS
 *     alias of another type                any                                                        a copy of the target's records
 *     CNAME                                is the apex, or has other records at Cloudflare            ALIAS
 *
 * An ALIAS is served with its own TTL, whatever that of its target is, so none that comes from a provider keeps more than 60 s.
 */
import { isWildcard, type Name, nameOfWire } from '../../dns/protocol/names.ts';
import { exportedAlias } from '../../dns/zone-file/export-comments.ts';
import { type SourceRecord, tooManyRecords, zoneFileLimits } from '../../dns/zone-file/zone-source.ts';
import { addFinding, changed, leftOut, type Reason, type ZoneConversion } from './zone-conversion.ts';

/** An alias of Route 53 has the TTL of its target, which is 60 s for load balancers and CloudFront. */
const aliasTtlSeconds = 60;
const chainMax = 8;
/** The bytes before the name in the data of the types whose target must not be a CNAME (RFC 2181 section 10.3, RFC 2782). */
const targetOffsets: ReadonlyMap<string, number> = new Map([
  ['NS', 0],
  ['MX', 2],
  ['SRV', 6],
]);

const reasons = {
  cname: changed(
    `an alias of Route 53 becomes a CNAME with a TTL of ${aliasTtlSeconds} s`,
    'nothing, unless the name must not get the MX and TXT records of its target: then write ALIAS',
  ),
  alias: changed(
    'the name cannot have a CNAME, and gets an ALIAS: the overwatches look up the target, and get the addresses for their own place',
    'for a CDN, send clients on to a name that has a CNAME',
  ),
  shortened: changed(
    `the TTL of an ALIAS becomes ${aliasTtlSeconds} s, because the addresses of its target may be valid no longer`,
    'nothing; if the target has a longer TTL, you can set that in the result',
  ),
  unflattened: changed('Cloudflare flattens this CNAME, and clients now see its target', 'to hide the target, change the type to ALIAS'),
  copied: changed('an alias of a type without addresses becomes a copy of the records of its target', 'change both names from now on'),
  wildcard: changed('an alias of a wildcard becomes a copy of its records', 'change both names from now on'),
  unknown: leftOut('the target of this alias has no records of the type in this import', 'add the records by hand'),
  conflict: leftOut('an ALIAS answers both families, and the IPv4 addresses of this name have another source', 'use one source for both'),
} as const;

function oneFamily(type: string): Reason {
  const other = type === 'A' ? 'AAAA' : 'A';
  const message = `the alias had only the type ${type}, and now also answers ${other} queries if its target has such addresses`;
  return { action: 'check', message, remedy: `check that the target serves this name over ${other === 'A' ? 'IPv4' : 'IPv6'}` };
}

interface Aliasing {
  readonly conversion: ZoneConversion;
  /** By owner and type. An alias is listed under the type that it answers. */
  readonly sets: ReadonlyMap<string, readonly SourceRecord[]>;
  readonly hostNames: ReadonlySet<Name>;
}

const answeredType = ({ type, aliasType }: SourceRecord): string => aliasType ?? type;
const isOfAddresses = (record: SourceRecord): boolean => answeredType(record) === 'A' || answeredType(record) === 'AAAA';

function asType(type: 'CNAME' | 'ALIAS', { aliasType: _aliasType, ...alias }: SourceRecord): SourceRecord {
  return { ...alias, type, ttlSeconds: aliasTtlSeconds };
}

function noteAliases(aliases: readonly SourceRecord[], reason: Reason, { conversion }: Aliasing): void {
  for (const alias of aliases) addFinding(conversion, alias, reason);
  const [only, other] = aliases.filter(isOfAddresses);
  if (only !== undefined && other === undefined) addFinding(conversion, only, oneFamily(answeredType(only)));
}

function copiesOf(alias: SourceRecord, { conversion, sets }: Aliasing): readonly SourceRecord[] {
  let found: readonly SourceRecord[] = [alias];
  for (let step = 0; step < chainMax && found[0]?.aliasType !== undefined; step += 1)
    found = sets.get(`${nameOfWire(found[0].rdata)}${alias.aliasType}`) ?? [];
  const records = found.filter(({ aliasType }) => aliasType === undefined);
  addFinding(conversion, alias, records.length === 0 ? reasons.unknown : reasons.copied);
  return records.map((record) => ({ ...record, line: alias.line, owner: alias.owner }));
}

const leadsToWildcard = ({ aliasType, rdata }: SourceRecord): boolean => aliasType !== undefined && isWildcard(nameOfWire(rdata));

/** The configuration has no wildcard as a target. */
function withoutWildcardTarget(record: SourceRecord, { conversion, sets }: Aliasing): readonly SourceRecord[] {
  if (!leadsToWildcard(record)) return [record];
  const found = (sets.get(`${nameOfWire(record.rdata)}${record.aliasType}`) ?? []).filter((each) => !leadsToWildcard(each));
  addFinding(conversion, record, found.length === 0 ? reasons.unknown : reasons.wildcard);
  return found.map((each) => ({ ...each, line: record.line, owner: record.owner }));
}

/** The addresses of a name that has an alias for one family or both. */
function addressesOf(records: readonly SourceRecord[], aliasing: Aliasing): readonly SourceRecord[] {
  const leader = records.find((record) => answeredType(record) === 'A') ?? (records[0] as SourceRecord);
  const isAlias = leader.aliasType !== undefined;
  const fits = ({ aliasType, rdata }: SourceRecord) => (aliasType === undefined ? !isAlias : isAlias && rdata.equals(leader.rdata));
  for (const record of records) if (!fits(record)) addFinding(aliasing.conversion, record, reasons.conflict);
  if (!isAlias) return records.filter(fits);
  noteAliases(records.filter(fits), reasons.alias, aliasing);
  return [asType('ALIAS', leader)];
}

function flattened(record: SourceRecord, count: number, { conversion }: Aliasing): SourceRecord {
  if (record.type !== 'CNAME') return record;
  const { zone, isOfCloudflare } = conversion.source;
  const needsAlias = record.owner === zone || (isOfCloudflare && count > 1);
  if (needsAlias) addFinding(conversion, record, reasons.alias);
  else if (record.comment.includes('cf-flatten-cname')) addFinding(conversion, record, reasons.unflattened);
  return needsAlias ? { ...record, type: 'ALIAS' } : record;
}

function withShortTtl(record: SourceRecord, { conversion }: Aliasing): SourceRecord {
  if (record.type !== 'ALIAS' || record.comment === exportedAlias || (record.ttlSeconds ?? 0) <= aliasTtlSeconds) return record;
  addFinding(conversion, record, reasons.shortened);
  return { ...record, ttlSeconds: aliasTtlSeconds };
}

/** Implements the table above for the records of one name. */
function* recordsOfName(name: Name, written: readonly SourceRecord[], aliasing: Aliasing): Generator<SourceRecord> {
  const records = written.flatMap((record) => withoutWildcardTarget(record, aliasing));
  const first = records.find((record) => record.aliasType !== undefined && isOfAddresses(record));
  const isAlone = first !== undefined && records.every(({ aliasType, rdata }) => aliasType !== undefined && rdata.equals(first.rdata));
  if (isAlone && name !== aliasing.conversion.source.zone && !aliasing.hostNames.has(name)) {
    noteAliases(records, reasons.cname, aliasing);
    yield asType('CNAME', first);
    return;
  }
  if (first !== undefined) yield* addressesOf(records.filter(isOfAddresses), aliasing);
  for (const record of records) {
    if (first !== undefined && isOfAddresses(record)) continue;
    if (record.aliasType === undefined) yield withShortTtl(flattened(record, records.length, aliasing), aliasing);
    else yield* copiesOf(record, aliasing);
  }
}

/** The result has the records of each name together. */
export function withoutProviderAliases(records: readonly SourceRecord[], conversion: ZoneConversion): readonly SourceRecord[] {
  const names = new Map<Name, SourceRecord[]>();
  const sets = new Map<string, SourceRecord[]>();
  const hostNames = new Set<Name>();
  for (const record of records) {
    names.getOrInsertComputed(record.owner, () => []).push(record);
    sets.getOrInsertComputed(`${record.owner}${answeredType(record)}`, () => []).push(record);
    const offset = targetOffsets.get(record.type);
    if (offset !== undefined) hostNames.add(nameOfWire(record.rdata.subarray(offset)));
  }
  const result: SourceRecord[] = [];
  let bytes = 0;
  for (const [name, ofName] of names) {
    for (const record of recordsOfName(name, ofName, { conversion, sets, hostNames })) {
      // Many aliases of one large set would multiply it.
      bytes += record.rdata.length;
      if (result.push(record) > zoneFileLimits.recordsMax || bytes > zoneFileLimits.dataBytesMax) throw tooManyRecords(record.line);
    }
  }
  return result;
}
