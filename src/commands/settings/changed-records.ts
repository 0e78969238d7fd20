/**
 * The rules that `dns/zones/zones.ts` adds to `zones.ts` when it builds the zones of a file. Records that change at run time are served
 * without that check, so they need them here.
 */

import { characterStrings, genericBytes } from '../../base/values/record-data.ts';
import type { StaticRecord, Zone } from '../../events/settings/zones.ts';
import { closestZoneName, ownerOfSet, recordSetIn } from '../../projections/configuration/record-sets.ts';

/** As in `dns/protocol/limits.ts`. */
export const setBytesMax = 48_000;

/** Both forms of a type are one set in DNS. */
const otherForms: Readonly<Record<string, string>> = {
  NAPTR: 'TYPE35',
  SSHFP: 'TYPE44',
  SVCB: 'TYPE64',
  HTTPS: 'TYPE65',
  TYPE35: 'NAPTR',
  TYPE44: 'SSHFP',
  TYPE64: 'SVCB',
  TYPE65: 'HTTPS',
};

/** `names`: of the sets that were changed, and exist. */
export function* changedRecordProblems(
  zones: readonly Zone[],
  names: readonly string[],
): Iterable<{ readonly error: string; readonly remedy: string }> {
  if (names.length === 0) return;
  const apexes = new Set(zones.map(({ name }) => name));
  const defaultNameservers = new Set(zones.flatMap(({ name, nameservers }) => (nameservers.length === 0 ? [`ns1.${name}`] : [])));
  for (const name of names) {
    const [owner, type] = [ownerOfSet(name), name.slice(name.indexOf(' ') + 1)];
    const zone = closestZoneName(apexes, owner);
    const problem = (message: string, remedy: string) => ({ error: `record ${name}: ${message}`, remedy });
    const records = [name, `${owner} ${otherForms[type]}`].flatMap((each) => recordSetIn(zones, each)?.records ?? []);
    if (zone === undefined) {
      yield problem(`${owner} is not in any zone of dns.zones`, remedyOutsideZones(owner, zones));
    } else if (type === 'CNAME' && defaultNameservers.has(owner)) {
      yield problem(`${owner} is the nameserver of the zone, which cannot be a CNAME`, 'use another name');
    } else if (recordBytes(records, zone) > setBytesMax) {
      yield problem(`more than ${setBytesMax} bytes of records of one type do not fit into a DNS message`, 'remove some of them');
    }
  }
}

/** Zone files have relative names, so the zone is more often left out than missing. */
export function remedyOutsideZones(owner: string, zones: readonly Zone[]): string {
  const addZone =
    zones.length === 0 ? 'add its zone to dns.zones in the configuration file of each overwatch' : 'add its zone with "opengslb zones add"';
  const names = zones.slice(0, 3).map(({ name }) => name);
  if (names.length === 0) return addZone;
  if (!owner.includes('.')) return `write the name with its zone, such as ${names.map((zone) => `${owner}.${zone}`).join(' or ')}`;
  return `write the name with its zone, such as ${names.join(' or ')}, at the end; or ${addZone}`;
}

const textBytes = (text: string) => new TextEncoder().encode(text).length;

/** Each record has up to twelve more bytes: pointer, type, class, TTL, length. */
export function recordBytes(records: readonly StaticRecord[], zone: string): number {
  return records.reduce((sum, record) => sum + 12 + dataBytes(record, zone), 0);
}

/** Never less than the encoded data. */
function dataBytes(record: StaticRecord, zone: string): number {
  if ('data' in record) return genericBytes(record.data).length;
  if ('address' in record) return record.type === 'A' ? 4 : 16;
  if ('text' in record) return [characterStrings(record.text)].flat().reduce((sum, text) => sum + 1 + textBytes(text), 0);
  if ('digest' in record) return 4 + record.digest.length / 2;
  if ('public_key' in record) return 4 + record.public_key.length;
  if ('certificate' in record) return 3 + record.certificate.length / 2;
  if ('fingerprint' in record) return 2 + record.fingerprint.length / 2;
  if ('tag' in record) return 2 + record.tag.length + textBytes(record.value);
  const parameters = 'params' in record ? textBytes(JSON.stringify(record.params)) + 16 * (record.params.ipv6hint?.length ?? 0) : 0;
  const strings = 'regexp' in record ? 3 + textBytes(record.flags + record.service + record.regexp) : 0;
  return 8 + (record.target === '@' ? zone : record.target).length + parameters + strings;
}
