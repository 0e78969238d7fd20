/** Decides which records of a file move. No hidden origin of Cloudflare and no routing policy of Route 53 passes without the user's choice. */
import { type Name, nameOf, parentOf, suffixesOf } from '../../dns/protocol/names.ts';
import { escapedName } from '../../dns/zone-file/presentation.ts';
import { type SourceRecord, ZoneFileError, type ZoneSource } from '../../dns/zone-file/zone-source.ts';
import { firstOf } from '../../projections/problems/words.ts';
import {
  addFinding,
  changed,
  leadsToAddresses,
  leftOut,
  nameserversOf,
  planned,
  type Reason,
  routine,
  setKeyOf,
  type ZoneConversion,
} from './zone-conversion.ts';

const proxiedTypes: ReadonlySet<string> = new Set(['A', 'AAAA', 'CNAME']);

/**
 * Cloudflare proxies all addresses of a name if it proxies one. Older exports and converted files have no tags. There, each record with the
 * automatic TTL counts, because a proxied record cannot have another.
 */
export function proxiedRecords({ records, isOfCloudflare }: ZoneSource): {
  readonly all: readonly SourceRecord[];
  readonly isTagged: boolean;
} {
  const isTagged = records.some(({ comment }) => /cf-proxied/i.test(comment));
  const isMarked = ({ comment, ttlSeconds, type }: SourceRecord) =>
    isTagged ? /cf-proxied:\s*true/i.test(comment) : isOfCloudflare && ttlSeconds === 1 && proxiedTypes.has(type);
  const names = new Set(records.filter(isMarked).map(({ owner }) => owner));
  return { all: records.filter((record) => isMarked(record) || (names.has(record.owner) && proxiedTypes.has(record.type))), isTagged };
}

function proxiedError(records: readonly SourceRecord[], isTagged: boolean): ZoneFileError {
  const names = firstOf([...new Set(records.map(({ owner }) => escapedName(owner)))]);
  const cause = isTagged ? 'Cloudflare proxies' : 'the export has no cf_tags, so Cloudflare may proxy';
  return new ZoneFileError(
    `${cause} ${names}. The file has the hidden origin of a proxied name: to publish it removes the CDN, its firewall and its certificate`,
    'add --proxied omit to leave these records out, or --proxied publish to publish the origins',
    records[0]?.line,
  );
}

const reasons = {
  soa: routine(leftOut('the SOA and NS records of the apex', 'nothing: the overwatches generate their own')),
  key: planned(
    leftOut(
      'the keys of the old signer',
      'publish them when "opengslb zones check" prints that step, or repeat the import with --keep-dnskey',
    ),
  ),
  nameserver: planned(
    leftOut(
      'the address of an old nameserver: the overwatches are named ns1, ns2 and so on in the zone, and publish their own addresses',
      'if other zones or records use this name, give the old server another name for them before the move',
    ),
  ),
  skipped: planned(leftOut('the name is in --skip', 'if "zones compare" lists the name, add it to --accept')),
  outside: leftOut('the name is outside of the zone', 'import it with its own zone'),
  nested: planned(
    leftOut(
      'the name belongs to a child zone of this import, which moves with its parent',
      'if the child zone shall stay where it is, import this file without it',
    ),
  ),
  twice: leftOut('the name has the zone twice', 'add the final dot to the name, or remove the record'),
  dname: leftOut('DNAME records are not supported', 'add a CNAME record for each name that clients use'),
  policy: leftOut(
    'the record belongs to a routing policy of Route 53, so its name has no such answer yet',
    'for addresses, run the commands below with the URL and port of your health check, and then set any routing by location; --merge-policies returns all values to every client instead',
  ),
  merged: changed(
    'a routing policy of Route 53 is merged: every client gets all values, also those that are standbys or down',
    'replace the records with a load-balanced name',
  ),
  proxied: planned(
    leftOut(
      'Cloudflare proxies the name, and the file has its hidden origin',
      "before the move, point the name at a CDN, such as with a CNAME of Cloudflare's partial setup",
    ),
  ),
  published: changed(
    'the origin of a name that Cloudflare proxies becomes public',
    'check that the origin has its own certificate and firewall, and accepts all clients',
  ),
} as const;

function reasonToLeaveOut(record: SourceRecord, conversion: ZoneConversion, skipped: ReadonlySet<Name | undefined>): Reason | undefined {
  const { source, choices, zones } = conversion;
  const { owner, type } = record;
  const suffixes = suffixesOf(owner);
  if (!suffixes.includes(source.zone)) return reasons.outside;
  if (type === 'SOA' || (type === 'NS' && owner === source.zone)) return reasons.soa;
  if (type === 'DNSKEY' && !choices.keepDnskey) return reasons.key;
  if (suffixes.some((suffix) => skipped.has(suffix))) return reasons.skipped;
  if (suffixes.find((suffix) => zones.has(suffix)) !== source.zone) return reasons.nested;
  if (suffixes.includes(`${source.zone.slice(0, -1)}${source.zone}` as Name)) return reasons.twice;
  if (type === 'DNAME') return reasons.dname;
  return record.policy && !choices.mergePolicies ? reasons.policy : undefined;
}

/** `init` and `join` name the overwatches `nsN.ZONE`, as most zones name their old nameservers. */
export function oldNameserverAddresses(source: ZoneSource): readonly SourceRecord[] {
  const { zone, records } = source;
  const hosts = new Set(nameserversOf(source).filter((host) => parentOf(host) === zone && /^ns[1-9]\d?\./.test(escapedName(host))));
  return records.filter(({ type, owner }) => (type === 'A' || type === 'AAAA') && hosts.has(owner));
}

/** Throws a `ZoneFileError` for proxied records, unless the user has chosen. */
export function selectedRecords(conversion: ZoneConversion): readonly SourceRecord[] {
  const { source, choices } = conversion;
  const skipped = new Set(choices.skip?.map(nameOf));
  const omit = (record: SourceRecord, reason: Reason | undefined): boolean => {
    if (reason !== undefined) addFinding(conversion, record, reason);
    return reason !== undefined;
  };
  const selected = new Set(source.records.filter((record) => !omit(record, reasonToLeaveOut(record, conversion, skipped))));
  for (const record of oldNameserverAddresses(source)) if (selected.delete(record)) addFinding(conversion, record, reasons.nameserver);
  const { all, isTagged } = proxiedRecords(source);
  const proxied = all.filter((record) => selected.has(record));
  if (proxied.length > 0 && choices.proxied === undefined) throw proxiedError(proxied, isTagged);
  for (const record of proxied) {
    addFinding(conversion, record, choices.proxied === 'publish' ? reasons.published : reasons.proxied);
    if (choices.proxied !== 'publish') selected.delete(record);
  }
  for (const record of selected) if (record.policy) addFinding(conversion, record, reasons.merged);
  return [...selected];
}

/** All records of the names that lose a routing policy, because a load-balanced name replaces the addresses of both families. */
export function recordsOfPolicies(conversion: ZoneConversion): readonly SourceRecord[] {
  const { records } = conversion.source;
  const skipped = new Set(conversion.choices.skip?.map(nameOf));
  const lost = records.filter((record) => record.policy && reasonToLeaveOut(record, conversion, skipped) === reasons.policy);
  const names = new Set(lost.filter(leadsToAddresses).map(({ owner }) => owner));
  return [...lost, ...records.filter(({ owner, policy }) => policy === undefined && names.has(owner))];
}

/** A set has each value once (RFC 2181 section 5). */
export function distinctRecords(records: readonly SourceRecord[], conversion: ZoneConversion): readonly SourceRecord[] {
  const seen = new Set<string>();
  return records.filter((record) => {
    const key = `${setKeyOf(record)} ${record.rdata.toString('latin1')}`;
    if (!seen.has(key)) return seen.add(key);
    addFinding(conversion, record, routine(leftOut('the record repeats an earlier one', 'nothing')));
    return false;
  });
}
