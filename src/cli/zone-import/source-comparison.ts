/**
 * What `zones compare --source` takes from an imported file: its names, and the losses that equal answers would hide.
 *
 *     the file has                                    it is a loss unless
 *     a line that cannot be read                      the overwatches have its name and type, so that queries compare it
 *     a routing policy                                the name is load-balanced; for a policy by location, clients get different answers
 *     addresses of a name that is an ALIAS here       they are an alias of the same target, which Cloudflare does not proxy
 *     a CNAME that Cloudflare proxies                 never
 *     a host whose name an overwatch has taken        it is an old nameserver
 *     another zone, with a record for such a host     never
 */
import type { Loss } from '../../dns/comparison/judge-name.ts';
import { type ListedName, nameOfEscapedText } from '../../dns/comparison/name-list.ts';
import type { ComparedZone } from '../../dns/comparison/planned-names.ts';
import type { ServedSet } from '../../dns/export/served-sets.ts';
import { isAtOrBelow, isWildcard, nameOfWire } from '../../dns/protocol/names.ts';
import { escapedName } from '../../dns/zone-file/presentation.ts';
import { providerTypes } from '../../dns/zone-file/provider-dialects.ts';
import { canonicalType, codeOfType } from '../../dns/zone-file/record-types.ts';
import type { SourceRecord, ZoneSource } from '../../dns/zone-file/zone-source.ts';
import { proxiedRecords } from './selected-records.ts';
import { dataTextOf, leadsToAddresses, nameserversOf, recordsUsingHosts } from './zone-conversion.ts';

/** `owner` is undefined if the line has no certain name in the zone. */
function unreadLines({ findings, zone }: ZoneSource) {
  const unread = findings.filter(({ action, isRoutine }) => action === 'left-out' && !isRoutine);
  return unread.map(({ record, line, message }) => {
    const [text = '', type = 'ANY'] = record.replaceAll('"', '').split(' ');
    const name = nameOfEscapedText(text);
    return { owner: name !== undefined && isAtOrBelow(name, zone) ? name : undefined, type, line, message };
  });
}

export function namesOfSource(source: ZoneSource): readonly ListedName[] {
  const read = source.records.map(({ owner, type, aliasType }) => ({ owner, type: aliasType ?? type }));
  return [...read, ...unreadLines(source)].flatMap(({ owner, type }) =>
    owner !== undefined && isAtOrBelow(owner, source.zone) ? { name: owner, type: codeOfType(canonicalType(type) ?? 'A') } : [],
  );
}

function lossOfRecord(record: SourceRecord, sets: readonly ServedSet[], isProxied: boolean): string | undefined {
  const { policy, type, rdata } = record;
  const answering = leadsToAddresses(record) ? sets : [];
  if (policy !== undefined) {
    if (!answering.some(({ source }) => source === 'load-balanced')) return 'has a routing policy at the provider, and none here';
    const isRebuilt = policy.kind !== 'location' || sets.some(({ others }) => others !== undefined);
    return isRebuilt ? undefined : 'may depend on the location of the client at the provider, and does not here';
  }
  if (isProxied && type === 'CNAME') return 'is behind the proxy of Cloudflare by its tag or its TTL, and has no proxy here';
  const target = answering.find(({ source }) => source === 'alias')?.target;
  if (target === undefined || (type === 'ALIAS' && isWildcard(nameOfWire(rdata)))) return undefined;
  return isProxied || dataTextOf(record) !== `${target}.` ? `is an ALIAS of ${target}, and has another source at the provider` : undefined;
}

/** `replaced`: the names of the overwatches for which the provider has other answers. */
export function* lossesOfSource(source: ZoneSource, { apex, sets }: ComparedZone, replaced: ReadonlySet<string>): Generator<Loss> {
  const loss = ({ owner, type, aliasType }: SourceRecord, message: string) => ({
    name: escapedName(owner),
    type: aliasType ?? type,
    message,
  });
  if (source.zone !== apex) {
    for (const record of recordsUsingHosts(source, replaced)) yield loss(record, 'leads to a name that an overwatch takes');
    return;
  }
  const setsOf = Map.groupBy(sets, (set) => nameOfEscapedText(set.name));
  for (const { owner, type, line, message } of unreadLines(source)) {
    // WINS resolves other names than that of its line.
    const isOfAddresses = type === 'ALIAS' || (providerTypes.has(type) && !type.startsWith('WINS'));
    if (setsOf.get(owner)?.some((set) => (isOfAddresses ? leadsToAddresses(set) : canonicalType(set.type) === type))) continue;
    yield { name: owner === undefined ? `line-${line}` : escapedName(owner), type, message: `was not imported: ${message}` };
  }
  const [proxied, nameservers] = [new Set(proxiedRecords(source).all), nameserversOf(source)];
  for (const record of source.records) {
    const message = lossOfRecord(record, setsOf.get(record.owner) ?? [], proxied.has(record));
    if (message !== undefined) yield loss(record, message);
    else if (replaced.has(escapedName(record.owner)) && !(leadsToAddresses(record) && nameservers.includes(record.owner)))
      yield loss(record, 'is lost, because an overwatch takes its name');
  }
}
