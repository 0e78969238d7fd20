/**
 * With a zone at its provider, clients get the records there, and not the answers of this overwatch. This is what one overwatch knows
 * of those records, whether it writes them or not. `outputs/publishers/records/served-records.ts` keeps it current.
 */
import type { PlainRecord } from '../../base/values/plain-record.ts';
import type { ObservedNameserver } from '../../events/node/publishers.ts';

/** A secondary usually follows within seconds, so its stale replies are a fault only after this time. */
export const lagMsMax = 60_000;

/** A nameserver that has other records for a name than the zone. */
export interface NameserverLag {
  readonly nameserver: string;
  readonly addresses: readonly string[];
  readonly isOwned: boolean;
  /** Those of its addresses that fail, and that the zone has replaced. */
  readonly dead: readonly string[];
  /** Undefined: it has not replied since the change, so its former records are assumed. */
  readonly staleSince: number | undefined;
}

export interface ServedNameserver extends ObservedNameserver {
  /** Whether its first queries since the start have ended. */
  readonly isAsked: boolean;
}

interface Failure {
  readonly message: string;
  readonly remedy: string;
  readonly isUnauthorized?: boolean;
  readonly isOfZone?: boolean;
}

/** Whether another token may help. */
export const isOfToken = (failure: Failure | undefined): boolean => failure?.isUnauthorized === true && failure.isOfZone !== true;

export interface ServedName {
  /** Before the first read, these are the usual addresses of the name. If requests fail, they include its failed standbys. */
  readonly addresses: readonly string[];
  /** Without addresses, the CNAME or the records of a wildcard that clients get. */
  readonly instead?: readonly PlainRecord[];
  readonly ttlSeconds: number;
  readonly wantedTtlSeconds: number;
  readonly isProxied: boolean;
  /** The addresses that the name should have, as far as this overwatch can tell. */
  readonly wanted: readonly string[];
  /** The addresses that stay out, because their host has just returned to the network. */
  readonly held: readonly string[];
  /** Whether all its addresses have the ownership records of this installation. Equal addresses prove no write. */
  readonly isOwned: boolean;
  /** Since when `add` has taken the name over, while the zone lacks its ownership records. */
  readonly untakenSince: number | undefined;
  /** Set if the name has a change that is not written, and the provider rejects one. */
  readonly rejection?: Failure | undefined;
  readonly lags: readonly NameserverLag[];
  /** When a nameserver last stopped serving other records. Resolvers keep those for their TTL. */
  readonly followedAt: number;
  /** The addresses in the zone or at a nameserver that fail, and that the wanted ones would replace. */
  readonly dead: readonly string[];
  /** Whether clients get a dead address or none, which the wanted addresses would repair. */
  readonly isHarmful: boolean;
  /** Since when the name has had other addresses than the wanted ones, with the present harm. Undefined: it has the wanted ones. */
  readonly differsSince: number | undefined;
  /** When this overwatch first saw these addresses. */
  readonly changedAt: number;
  /** The addresses before that change. */
  readonly former: readonly string[];
}

export interface ServedZone {
  /** The time of this view. */
  readonly at: number;
  /** Such as `cloudflare example.com`. */
  readonly publisher: string;
  /** For sentences, such as `Cloudflare`. */
  readonly provider: string;
  readonly role: 'writer' | 'standby' | 'waiting';
  readonly writer: string | undefined;
  /** The silent peers that may be dead or cut off. */
  readonly awaited: readonly string[];
  /** Set while all working addresses are published. `hosts` includes this one. Without `isCutOff`, it has contact with the others. */
  readonly union: { readonly hosts: readonly string[]; readonly isCutOff: boolean } | undefined;
  /** Undefined: no read has succeeded since the start. */
  readonly readAt: number | undefined;
  /** It concerns the whole zone, unlike the `rejection` of a name. */
  readonly failure: Failure | undefined;
  /** Set if clients do not get the zone from this provider. */
  readonly moved?: Failure | undefined;
  readonly nameservers: readonly ServedNameserver[];
  /** Set if this is the sum of several zones, with the publisher of the first one, and the oldest read and any failure of those with names. */
  readonly zones?: readonly ServedZone[];
  /** The load-balanced names and aliases of the zone. It is empty until this overwatch is ready. */
  readonly names: ReadonlyMap<string, ServedName>;
  /** Unlike `names`, it also has the records while this overwatch is not ready, and wants no addresses. */
  recordsOf(name: string): ServedName | undefined;
  /** Whether one of the names is harmful. */
  readonly hasHarm: boolean;
  /** It changes with all that the causes depend on. */
  readonly revision: number;
  /** Only during a union, it returns whether the address works for a peer. */
  worksForPeer(service: string, address: string): boolean;
  /** Returns the other names of the zone that have one of the addresses. */
  staticNamesAt(addresses: ReadonlySet<string>): readonly string[];
}

/** Clients then get addresses that this overwatch does not know. */
export const isUnread = (served: ServedZone | null | undefined): boolean => Boolean(served) && served?.readAt === undefined;

export const zonesOf = (served: ServedZone | null | undefined): readonly ServedZone[] => (served ? (served.zones ?? [served]) : []);

/** A failure or an old read of one zone says nothing about the names of another. */
export const zoneOfName = (served: ServedZone, name: string): ServedZone => served.zones?.find((zone) => zone.recordsOf(name)) ?? served;

/** `before`: the last result, whose names are kept while no zone has changed. */
export function joinedZones(zones: readonly ServedZone[], before: ServedZone | undefined): ServedZone | undefined {
  const [first] = zones;
  if (first === undefined || zones.length === 1) return first;
  const withNames = zones.filter(({ names }) => names.size > 0);
  const used = withNames.length > 0 ? withNames : zones;
  const reads = used.flatMap(({ readAt }) => readAt ?? []);
  const isKept = before?.zones?.length === zones.length && zones.every(({ names }, index) => names === before.zones?.[index]?.names);
  return {
    ...first,
    zones,
    readAt: reads.length < used.length ? undefined : Math.min(...reads),
    failure: used.find(({ failure }) => failure)?.failure,
    names: isKept ? before.names : new Map(zones.flatMap(({ names }) => [...names])),
    recordsOf: (name) => zones.reduce<ServedName | undefined>((found, zone) => found ?? zone.recordsOf(name), undefined),
    hasHarm: zones.some(({ hasHarm }) => hasHarm),
    revision: zones.reduce((sum, { revision }) => sum + revision, 0),
  };
}

const doubtTexts = {
  unresolved: 'its name cannot be resolved',
  silent: 'it does not respond',
  refusing: 'it does not answer for the zone',
  failing: 'it responds with SERVFAIL',
  'inner-view': 'it serves this host as a resolver, and without the records of opengslb, as an inner view does',
  private: 'it was asked at a private address',
} as const;

/** The nameservers whose replies to visitors are unknown, each with the reason. */
export const unknownNameserversOf = (nameservers: readonly ObservedNameserver[]): readonly { name: string; reason: string }[] =>
  nameservers.flatMap(({ name, doubt }) => (doubt === undefined ? [] : { name, reason: doubtTexts[doubt] }));

/** A usual first write takes less time. */
const firstWriteMsMax = 10_000;

/** Whether another overwatch should have written the name, and a later read shows no ownership record. The writer knows its own failures. */
export function isUnproven({ role, failure, readAt = -Infinity }: ServedZone, { untakenSince = Infinity }: ServedName): boolean {
  return role === 'standby' && failure === undefined && readAt >= untakenSince + firstWriteMsMax;
}
