/**
 * With a zone at its provider, clients get the records there, and not the answers of this overwatch. This is what one overwatch knows
 * of those records, whether it writes them or not. `outputs/publishers/records/served-records.ts` keeps it current.
 */
import type { PlainRecord } from '../../base/values/plain-record.ts';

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
  /** The served addresses that fail, and that the wanted ones would replace. */
  readonly dead: readonly string[];
  /** Whether clients get a dead address or none, which the wanted addresses would repair. */
  readonly isHarmful: boolean;
  /** Since when the name has had other addresses than the wanted ones, with the present harm. Undefined: it has the wanted ones. */
  readonly differsSince: number | undefined;
  /** When this overwatch first saw these addresses. */
  readonly changedAt: number;
  /** The addresses before that change. */
  readonly former: readonly string[];
  /** The served addresses that a person has written, and that belong to no server of the name. */
  readonly unchecked: readonly string[];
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
  readonly failure: { readonly message: string; readonly remedy: string; readonly isUnauthorized?: boolean } | undefined;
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
