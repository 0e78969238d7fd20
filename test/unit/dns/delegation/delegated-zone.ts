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
  return {
    from: '203.0.113.1:53',
    nameservers: [ns1, ns2],
    servesZone: false,
    ttlSeconds: 60,
    ds: dsOf(dsRecordOf(active, 2)),
    ...changes,
  };
}

export const servedKey = ({ keyTag, algorithm, publicKey }: ZoneKey, signsKeys = true) => ({
  flags: 257,
  keyTag,
  algorithm,
  publicKey,
  signsKeys,
});

export const answering: Served = { nameservers: [ns1, ns2], keys: [servedKey(active)], nsTtlSeconds: 60, keyTtlSeconds: 60 };
export const silent = { failure: 'no response in time' };

interface Changes {
  readonly views?: readonly ParentView[];
  readonly failures?: readonly string[];
  readonly lame?: readonly string[];
  readonly aliases?: Readonly<Record<string, string>>;
  /** Of further addresses. */
  readonly others?: Readonly<Record<string, Served>>;
  readonly lookups?: Readonly<Record<string, readonly string[] | typeof silent>>;
  /** Of the second nameserver. */
  readonly udp?: Served;
  readonly tcp?: Served;
}

export function observed(changes: Changes = {}): Observation {
  const { views = [view()], failures = [], lame = [], lookups = {}, aliases = {}, others = {}, udp = answering, tcp = udp } = changes;
  const served = { '192.0.2.53': { udp: answering, tcp: answering }, '198.51.100.53': { udp, tcp } };
  const further = Object.entries(others).map(([address, response]) => [address, { udp: response, tcp: response }] as const);
  return {
    parent: { zone: 'com', views, failures, lame },
    lookups: new Map(Object.entries(lookups)),
    aliases: new Map(Object.entries(aliases)),
    served: new Map([...Object.entries(served), ...further]),
  };
}
