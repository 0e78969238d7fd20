/** A zone with two nameservers, and what is observed while its delegation is right. */
import type { Observation, ParentView, Served } from '../../../../src/dns/delegation/observe.ts';
import type { Nameserver, OwnZone } from '../../../../src/dns/delegation/own-zones.ts';
import type { DsRecord } from '../../../../src/dns/dnssec/keys/ds-query.ts';
import { dsRecordOf } from '../../../../src/dns/dnssec/keys/key-records.ts';
import type { ZoneKey } from '../../../../src/projections/keys/key-rotation.ts';
import { publicKeyOf } from '../../../support/given.ts';

export const ns1: Nameserver = { name: 'ns1.example.com', addresses: ['192.0.2.53'] };
export const ns2: Nameserver = { name: 'ns2.example.com', addresses: ['198.51.100.53'] };

export const keyOf = (keyTag: number, stage: ZoneKey['stage']) =>
  ({ zone: 'example.com', keyTag, algorithm: 13, publicKey: publicKeyOf(String(keyTag)), stage }) as ZoneKey;
export const active = keyOf(1, 'active');

export const zone: OwnZone = {
  name: 'example.com',
  nameservers: [ns1, ns2],
  ttlSeconds: 3_600,
  isSigned: true,
  keys: [active],
  inside: undefined,
};

export const dsOf = (...records: readonly DsRecord[]) => ({ records, ttlSeconds: 60, isParentSigned: true });

export function view(changes: Partial<ParentView> = {}): ParentView {
  return { from: '203.0.113.1:53', nameservers: [ns1, ns2], servesZone: false, ds: dsOf(dsRecordOf(active, 2)), ...changes };
}

export const answering: Served = { nameservers: [ns1, ns2], keys: [active.publicKey] };
export const silent = { failure: 'no response in time' };

interface Changes {
  readonly views?: readonly ParentView[];
  readonly failures?: readonly string[];
  readonly lookups?: Readonly<Record<string, readonly string[] | typeof silent>>;
  /** Of the second nameserver. */
  readonly udp?: Served;
  readonly tcp?: Served;
}

export function observed({ views = [view()], failures = [], lookups = {}, udp = answering, tcp = udp }: Changes = {}): Observation {
  const served = { '192.0.2.53': { udp: answering, tcp: answering }, '198.51.100.53': { udp, tcp } };
  return { parent: { zone: 'com', views, failures }, lookups: new Map(Object.entries(lookups)), served: new Map(Object.entries(served)) };
}
