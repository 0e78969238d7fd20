/**
 * Reads a zone with a transfer (AXFR, RFC 5936): its addresses, their owners, and its aliases. The SOA record is the first and the last
 * record. Skipped are names that opengslb cannot publish, such as those with a space.
 */

import { canonicalAddress } from '../../../base/values/addresses.ts';
import type { PlainRecord } from '../../../base/values/plain-record.ts';
import { mnemonicOfType, recordDataText } from '../../../dns/export/record-text.ts';
import { types } from '../../../dns/protocol/codes.ts';
import { type Name, nameOf, readName, textOf } from '../../../dns/protocol/names.ts';
import { opcodes, rcodes, type WireRecord } from '../../../dns/update/message.ts';
import { ownedRecordSet, ownerIn, ownershipName } from '../records/ownership.ts';
import type { FoundRecords, OtherRecord, RecordSet } from '../records/record-target.ts';
import { DnsUpdateError, invalidResponse, rcodeText } from './dns-update-error.ts';
import type { UpdateLimits } from './limits.ts';
import type { Nameserver } from './nameserver.ts';

export async function transferZone(server: Nameserver, zone: Name, limits: UpdateLimits, signal: AbortSignal): Promise<FoundRecords> {
  const contents = createZoneContents(textOf(zone));
  const request = { opcode: opcodes.query, name: zone, type: types.AXFR };
  let bytes = 0;
  let soas = 0;
  for await (const response of server.send(request, { timeoutMs: limits.transferMs, silenceMs: limits.requestMs, signal })) {
    if (response.rcode !== rcodes.NOERROR) throw transferError(server.name, textOf(zone), response.rcode);
    bytes += response.bytes;
    for (const record of response.answers) {
      const isSoa = record.type === types.SOA;
      if (soas === 0 && !isSoa) throw invalidResponse(server.name, 'the transfer does not begin with SOA');
      if (soas > 1) throw invalidResponse(server.name, 'the transfer continues after its end');
      if (isSoa) soas += 1;
      else contents.add(record);
    }
    if (bytes > limits.transferBytesMax || contents.addresses() > limits.addressesMax) throw zoneTooLarge(textOf(zone), limits);
    if (soas > 1) {
      if (!response.isSigned) throw invalidResponse(server.name, 'the end of the transfer is not signed');
      return contents.found();
    }
  }
  throw new Error('unreachable: send does not return');
}

export const transferRemedy =
  'allow transfers for the TSIG key: BIND needs allow-transfer { key NAME; }, Knot DNS an acl with action: [transfer, update], PowerDNS the metadata TSIG-ALLOW-AXFR';

function transferError(server: string, zone: string, rcode: number): DnsUpdateError {
  const message = `nameserver ${server} does not transfer the zone ${zone} (${rcodeText(rcode)})`;
  if (rcode === rcodes.SERVFAIL) {
    const remedy =
      'read the log of the nameserver: one record can break the transfer, such as an ALIAS of PowerDNS whose target does not resolve';
    return new DnsUpdateError('dns-update-failed', message, remedy);
  }
  const check = rcode === rcodes.NOTAUTH ? `check that ${zone} is a whole zone of this nameserver, not a subdomain. If so, ` : '';
  const remedy = `${check}${transferRemedy}. PowerDNS also responds so to a wrong key or algorithm, and if the clocks differ`;
  return new DnsUpdateError('dns-update-transfer-refused', message, remedy);
}

const zoneTooLarge = (zone: string, { transferBytesMax, addressesMax }: UpdateLimits) =>
  new DnsUpdateError(
    'dns-update-too-large',
    `the zone ${zone} has more than ${addressesMax} addresses or ${transferBytesMax} bytes`,
    'delegate a smaller zone for the published names, and set it in publishers.dns_update.zone',
  );

interface AddressSet extends Pick<RecordSet, 'name' | 'type'> {
  readonly ttls: Set<number>;
  readonly values: string[];
}

export function createZoneContents(zone: string) {
  const sets = new Map<string, AddressSet>();
  const aliases = new Set<string>();
  const records = new Map<string, PlainRecord[]>();
  const [withOtherTypes, delegations] = [new Set<string>(), new Set<string>()];
  const owners = new Map<string, string>();
  const others: OtherRecord[] = [];
  let addresses = 0;

  function addAddress(name: string, type: RecordSet['type'], { ttlSeconds, rdata }: WireRecord): void {
    const value = addressIn(rdata);
    if (value === undefined) return;
    const key = `${name} ${type}`;
    const set = sets.get(key) ?? { name, type, ttls: new Set(), values: [] };
    set.ttls.add(ttlSeconds);
    set.values.push(value);
    sets.set(key, set);
    records.getOrInsertComputed(name, () => []).push({ type, content: value, ttl: ttlSeconds });
    addresses += 1;
  }

  function addAlias(name: string, { ttlSeconds, rdata }: WireRecord): void {
    aliases.add(name);
    records.getOrInsertComputed(name, () => []).push({ type: 'CNAME', content: nameIn(rdata) ?? '', ttl: ttlSeconds });
  }

  return {
    addresses: () => addresses,
    add(record: WireRecord): void {
      const { type } = record;
      // The records of DNSSEC may exist beside a CNAME.
      if (type === types.RRSIG || type === types.NSEC) return;
      const name = textOf(record.name);
      // A label may contain a dot, which is another name than its text.
      if (nameOf(name) !== record.name) return;
      if (type === types.A) addAddress(name, 'A', record);
      else if (type === types.AAAA) addAddress(name, 'AAAA', record);
      else if (type === types.CNAME) addAlias(name, record);
      else {
        withOtherTypes.add(name);
        if (type === types.NS) delegations.add(name);
        const data = type === types.TXT ? textIn(record.rdata) : recordDataText(type, record.rdata);
        const owner = type === types.TXT ? ownerIn(data) : undefined;
        if (owner !== undefined) owners.set(name, owner);
        else others.push({ name, type: mnemonicOfType(type), data });
      }
    },
    found(): FoundRecords {
      const complete = [...sets.values()].map(({ name, type, ttls, values }) => {
        const [ttl] = ttls;
        const ttlSeconds = ttls.size === 1 ? ttl : undefined;
        return { name, type, ttlSeconds, values: values.sort(), owner: owners.get(ownershipName({ name, type }, zone)) };
      });
      const withoutAddresses = [...owners].flatMap(([name, owner]) => {
        const set = ownedRecordSet(name, zone);
        if (set === undefined || sets.has(`${set.name} ${set.type}`)) return [];
        return [{ ...set, ttlSeconds: undefined, values: [], owner }];
      });
      return {
        sets: [...complete, ...withoutAddresses],
        aliases,
        withOtherTypes,
        others,
        delegations,
        recordsOf: (name) => records.get(name) ?? [],
      };
    },
  };
}

function addressIn(rdata: Buffer): string | undefined {
  if (rdata.length === 4) return rdata.join('.');
  if (rdata.length !== 16) return undefined;
  const address = canonicalAddress(rdata.toString('hex').replace(/.{4}(?!$)/g, '$&:'));
  // The canonical form of an IPv4-mapped address is that of IPv4, which is another record.
  return address?.includes(':') ? address : `::ffff:${address}`;
}

/** The name in an NS or CNAME record. Undefined: it is malformed. */
export function nameIn(rdata: Buffer): string | undefined {
  const read = readName(rdata, 0);
  return read && textOf(read.name);
}

/** The character-strings of a TXT record, joined. */
export function textIn(rdata: Buffer): string {
  let text = '';
  for (let at = 0; at < rdata.length; at += 1 + rdata.readUInt8(at)) text += rdata.toString('latin1', at + 1, at + 1 + rdata.readUInt8(at));
  return text;
}
