/**
 * Mistakes in a parent zone, one for each child. They are those of RFC 1912 sections 2.3, 2.4, 2.8 and 3.2, RFC 4035 section 5.2 and RFC 9471,
 * and of guides about lame delegations after a change of provider or address.
 */

export const parent = 'world';
export const addresses = {
  root: '10.20.0.1',
  primary: '10.20.0.2',
  secondary: '10.20.0.3',
  /** A former provider, which serves only `moved`. */
  provider: '10.20.0.4',
  resolver: '10.20.0.5',
  ns1: '10.20.1.53',
  ns2: '10.20.2.53',
};

/** The right records of a child, relative to the parent. */
export interface Records {
  readonly ns1: readonly [ns: string, glue: string];
  readonly ns2: readonly [ns: string, glue: string];
  readonly ds: string;
}

export interface Mistake {
  readonly what: string;
  plant(right: Records, label: string): readonly string[];
  /** Whether only the secondary of the parent has it. */
  readonly isOnlyAtSecondary?: true;
  /** All that `zones check` finds. */
  readonly kinds: readonly string[];
  /** A test case of Zonemaster, and a message of it above the level INFO. */
  readonly zonemaster: readonly [testCase: string, tag: string];
}

export const allOf = ({ ns1, ns2, ds }: Records) => [...ns1, ...ns2, ds];
const otherDs = (label: string) => `${label} DS 4711 13 2 ${'AB'.repeat(32)}`;

/** By the label of the child. */
export const mistakes: Readonly<Record<string, Mistake>> = {
  forgotten: {
    what: 'no delegation',
    plant: () => [],
    kinds: ['not-delegated'],
    zonemaster: ['basic/basic02', 'NO_GLUE_PREVENTS_NAMESERVER_TESTS'],
  },
  alias: {
    what: 'a CNAME in place of NS records',
    plant: (_right, label) => [`${label} CNAME provider`],
    kinds: ['not-delegated'],
    zonemaster: ['basic/basic02', 'NO_GLUE_PREVENTS_NAMESERVER_TESTS'],
  },
  half: {
    what: 'a missing nameserver',
    plant: ({ ns1, ds }) => [...ns1, ds],
    kinds: ['ns-missing'],
    zonemaster: ['delegation/delegation01', 'NOT_ENOUGH_NS_DEL'],
  },
  lame: {
    what: 'a nameserver of the former provider',
    plant: (right, label) => [...allOf(right), `${label} NS provider`],
    kinds: ['ns-extra'],
    zonemaster: ['delegation/delegation07', 'EXTRA_NAME_PARENT'],
  },
  dot: {
    what: 'a name without its final dot',
    plant: ({ ns1, ns2, ds }, label) => [...ns1, `${label} NS ns2.${label}.${parent}`, ns2[1], ds],
    kinds: ['ns-missing', 'ns-extra'],
    zonemaster: ['delegation/delegation07', 'EXTRA_NAME_PARENT'],
  },
  stale: {
    what: 'glue with a former address',
    plant: ({ ns1, ns2, ds }, label) => [...ns1, ns2[0], `ns2.${label} A ${addresses.provider}`, ds],
    kinds: ['glue-wrong'],
    zonemaster: ['consistency/consistency05', 'IN_BAILIWICK_ADDR_MISMATCH'],
  },
  glueless: {
    what: 'missing glue',
    plant: ({ ns1, ns2, ds }) => [...ns1, ns2[0], ds],
    kinds: ['glue-missing'],
    zonemaster: ['consistency/consistency05', 'EXTRA_ADDRESS_CHILD'],
  },
  rekeyed: {
    what: 'the DS record of a former key',
    plant: ({ ns1, ns2 }, label) => [...ns1, ...ns2, otherDs(label)],
    kinds: ['ds-mismatch'],
    zonemaster: ['dnssec/dnssec02', 'DS02_NO_DNSKEY_FOR_DS'],
  },
  mistyped: {
    what: 'a mistyped digest',
    plant: ({ ns1, ns2, ds }) => [...ns1, ...ns2, ds.replace(/.$/, (digit) => (digit === '0' ? '1' : '0'))],
    kinds: ['ds-mismatch'],
    zonemaster: ['dnssec/dnssec02', 'DS02_NO_MATCH_DS_DNSKEY'],
  },
  insecure: {
    what: 'no DS record',
    plant: ({ ns1, ns2 }) => [...ns1, ...ns2],
    kinds: ['ds-missing'],
    zonemaster: ['dnssec/dnssec07', 'DNSKEY_BUT_NOT_DS'],
  },
  leftover: {
    what: 'a DS record that is left beside the right one',
    plant: (right, label) => [...allOf(right), otherDs(label)],
    kinds: ['ds-extra'],
    zonemaster: ['dnssec/dnssec02', 'DS02_NO_DNSKEY_FOR_DS'],
  },
  lagging: {
    what: 'a secondary of the parent without the DS record',
    plant: ({ ns1, ns2 }) => [...ns1, ...ns2],
    isOnlyAtSecondary: true,
    kinds: ['ds-missing'],
    zonemaster: ['dnssec/dnssec11', 'DS11_INCONSISTENT_DS'],
  },
};
