/** The command behind `opengslb add`: this name, on these servers. */
import type { PlainRecord } from '../../base/values/plain-record.ts';
import type { StaticRecord } from '../../events/settings/zones.ts';
import type { Settings } from '../../projections/intent/intent-subjects.ts';

/** The addresses of one host or site. */
export interface ServerGroup {
  /** Omitted: the region that one of the addresses has already, or else a new one. */
  readonly region?: string | undefined;
  /** Each is an IP address or a name. A port of null is the port of the command. */
  readonly addresses: readonly { readonly address: string; readonly port: number | null }[];
}

export interface NameLookup {
  readonly addresses: readonly string[];
  /** Why there are none. */
  readonly failure?: string | undefined;
}

/** What a zone at its provider has for a name. */
export interface ProviderName {
  readonly records: readonly PlainRecord[];
  /** The records without an ownership record. */
  readonly unowned: readonly PlainRecord[];
  /** Another installation that owns some of the records. */
  readonly otherOwner?: string | undefined;
  /** Why the provider would not serve our records. */
  readonly obstacle?: { readonly message: string; readonly remedy: string } | undefined;
  /** Whether clients get addresses for the name, perhaps from a wildcard. */
  readonly isAnswered: boolean;
}

export interface ProviderLookup {
  readonly names: ReadonlyMap<string, ProviderName>;
  /** Why the zone could not be read, with the remedy. */
  readonly failure?: string;
}

export interface ZoneContents {
  /** With absolute names, and with only the fields that the guards read. */
  readonly records: readonly StaticRecord[];
  /** The names with addresses of this installation. */
  readonly owned: ReadonlySet<string>;
  /** By name, the other addresses and the target of a CNAME. */
  readonly foreign: ReadonlyMap<string, readonly string[]>;
}

/** The newest read of a zone at its provider. */
export interface ReadZone {
  readonly name: string;
  /** Most commands do not need them. Undefined: no read has succeeded since the start. */
  readonly contents: (() => ZoneContents) | undefined;
  /** Whether the last attempt has failed. */
  readonly hasFailed: boolean;
}

export interface AddName {
  readonly kind: 'addName';
  readonly service: string;
  /** The port of the URL. Omitted: the request has only a name, which must exist, or the URL of a ping. */
  readonly port?: number;
  readonly servers: readonly ServerGroup[];
  /** The present addresses of the DNS names among the servers. */
  readonly lookups?: ReadonlyMap<string, NameLookup>;
  /** Omitted: the overwatches are the nameservers, or the records were taken over before. */
  readonly atProvider?: ProviderLookup;
  /** The settings of the domain that change, with the `health_check` that the URL describes. */
  readonly settings: Settings;
  /** The token of the sender may not change static records. */
  readonly keepsRecords?: true;
  /** The token of the sender has `services`. */
  readonly isLimited?: true;
  readonly force: boolean;
}
