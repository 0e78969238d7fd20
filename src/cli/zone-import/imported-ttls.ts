/** Gives each record set the one TTL with which the old server answers it, within the range of the configuration. */
import type { SourceRecord } from '../../dns/zone-file/zone-source.ts';
import { addFinding, changed, type Reason, routine, setKeyOf, type ZoneConversion } from './zone-conversion.ts';

const ttlSecondsMax = 604_800;
const automaticSeconds = 300;

const reasons = {
  automatic: routine(changed(`Cloudflare's automatic TTL, written as 1, becomes ${automaticSeconds} s`, 'nothing')),
  long: changed(`the TTL is above the maximum, and becomes ${ttlSecondsMax} s`, 'nothing'),
  invalid: changed('a TTL of 2147483648 s or more means 0 (RFC 2181 section 8)', 'set the TTL that is meant'),
  missing: changed('the file has no TTL for the record, so it gets dns.default_ttl', 'add $TTL to the file'),
  mixed: changed('the records of one name and type have different TTLs, and get the one that BIND uses', 'check the TTL in the result'),
} as const;

function ownTtl({ ttlSeconds, aliasType }: SourceRecord, isOfCloudflare: boolean): readonly [number | undefined, Reason?] {
  if (ttlSeconds === undefined) return aliasType === undefined ? [undefined, reasons.missing] : [undefined];
  if (ttlSeconds === 1 && isOfCloudflare) return [automaticSeconds, reasons.automatic];
  if (ttlSeconds >= 2 ** 31) return [0, reasons.invalid];
  return ttlSeconds > ttlSecondsMax ? [ttlSecondsMax, reasons.long] : [ttlSeconds];
}

/** BIND takes the first TTL of a set among adjacent records of one name. If the name returns later in the file, that part decides. */
export function withImportedTtls(records: readonly SourceRecord[], conversion: ZoneConversion): readonly SourceRecord[] {
  const { isOfCloudflare } = conversion.source;
  const ttls = new Map<string, { readonly part: number; readonly seconds: number | undefined }>();
  let part = 0;
  for (const [index, record] of records.entries()) {
    if (record.owner !== records[index - 1]?.owner) part += 1;
    const key = setKeyOf(record);
    if (ttls.get(key)?.part !== part) ttls.set(key, { part, seconds: ownTtl(record, isOfCloudflare)[0] });
  }
  return records.map((record) => {
    const [own, reason] = ownTtl(record, isOfCloudflare);
    const ttlSeconds = ttls.get(setKeyOf(record))?.seconds;
    if (own !== ttlSeconds) addFinding(conversion, record, reasons.mixed);
    else if (reason !== undefined) addFinding(conversion, record, reason);
    return ttlSeconds === record.ttlSeconds ? record : { ...record, ttlSeconds };
  });
}

/** The longest negative TTL of an overwatch. */
const negativeSecondsMax = 30;

export function noteNegativeTtl(conversion: ZoneConversion): void {
  const soa = conversion.source.records.find(({ type, rdata }) => type === 'SOA' && rdata.length >= 4);
  if (soa === undefined) return;
  const seconds = Math.min(soa.ttlSeconds ?? Infinity, soa.rdata.readUInt32BE(soa.rdata.length - 4));
  const message = `resolvers cache a denial for at most ${negativeSecondsMax} s instead of ${seconds} s`;
  if (seconds > negativeSecondsMax) addFinding(conversion, soa, routine(changed(message, 'expect more queries for missing names')));
}
