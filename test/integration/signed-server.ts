/** The signed demo zones on a real DNS server on loopback, and the data that external validators need. */

import type { ZoneSigningSource } from '../../src/dns/authority/records-at.ts';
import { createResponder } from '../../src/dns/authority/responder.ts';
import type { AnswerTable } from '../../src/dns/compiled/answer-table.ts';
import { dsRdata } from '../../src/dns/dnssec/signing-key.ts';
import { named, signedZones, type TestZones } from '../support/dnssec-keys.ts';
import { type DnsServer, startDnsServer } from '../support/reference-server.ts';
import { createVariantSelector } from '../support/variant-selector.ts';
import { demoTable, serviceAnswer } from '../unit/dns/authority/demo.ts';

export const zoneNames = ['demo.local', 'inner.demo.local'] as const;

/** Signed demo zones in which every service has an address, so that an export contains all types in its NSEC records. */
export function answeringTable(signed: ZoneSigningSource): AnswerTable {
  const table = demoTable(signed);
  table.publish([serviceAnswer('down.demo.local', { A: ['192.0.2.5'], AAAA: ['2001:db8::5'] })]);
  table.publish([serviceAnswer('silent.demo.local', { A: ['192.0.2.6', '192.0.2.7'] })]);
  return table;
}

export function demoZones(): TestZones {
  return signedZones(zoneNames);
}

export function serve(table: AnswerTable): Promise<DnsServer> {
  const responder = createResponder(table);
  const draw = createVariantSelector(() => 0);
  return startDnsServer({ listenAddress: '127.0.0.1:0', respond: (packet, client) => responder.respond(packet, client, draw) });
}

/** Tag, algorithm, digest type and digest of the DS of a zone. */
export function dsOf(zones: TestZones, zone: string): { readonly fields: readonly [number, number, number]; readonly digest: string } {
  const key = zones.signings.get(zone)?.dataKey;
  if (key === undefined) throw new Error(`${zone} is not signed`);
  const rdata = Buffer.from(dsRdata(named(zone), key));
  return { fields: [rdata.readUInt16BE(0), rdata.readUInt8(2), rdata.readUInt8(3)], digest: rdata.toString('hex', 4) };
}

/** The same zones with one changed bit in each signature over addresses. */
export function tampered(zones: TestZones): ZoneSigningSource {
  const turned = (rrsig: Uint8Array) => Uint8Array.from(rrsig, (byte, index) => (index === rrsig.length - 1 ? byte ^ 1 : byte));
  return {
    signingOf: zones.signingOf,
    signatures: {
      signaturesOver: (zone, rrset) => {
        const signatures = zones.signatures.signaturesOver(zone, rrset);
        return rrset.type === 1 || rrset.type === 28 ? signatures.map(turned) : signatures;
      },
    },
  };
}
