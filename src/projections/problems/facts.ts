/**
 * What a running node knows about itself that its log does not contain. Each fact comes from the setup function of one feature. A past
 * moment has none of them, and a monitor node only some: a rule without its fact finds nothing.
 */

import type { ViewPrimaries } from '../../events/traffic-moves/primaries.ts';
import type { Family } from '../answers/address-family.ts';
import type { RegionLoss } from '../clients/packet-loss.ts';
import type { NodeAnswer } from '../drift/disputed-addresses.ts';
import type { ServedZone } from '../provider/served-zone.ts';

export interface Facts {
  /** The name of the node. */
  readonly node: string;
  /** Why the node is not ready; empty: it is. */
  readonly unready: readonly string[];
  /** `restored` and `recovering` wait for a peer or a person. */
  readonly dataStatus: 'complete' | 'new' | 'restored' | 'recovering';
  readonly isLogWritable: boolean;
  /** The data directory, if its disk does not respond; otherwise null. */
  readonly hungFolder: string | null;
  /** Whether the memory for events that wait for the disk is exhausted, so that check results are dropped. */
  readonly isLogBufferFull: boolean;
  /** The size of the log, its limit, and the time since its oldest event; null: it still has its first event. */
  readonly logReach: { readonly bytes: number; readonly bytesMax: number; readonly ms: number } | null;
  /** The size of the last scrape of the metrics; 0: there was none, or the node started with `metrics.detail`. */
  readonly scrapeBytes: number;
  /** Whether the last reload was. */
  readonly isReloadRejected: boolean;
  /** What the node serves in its accepted form, although the file of its start has changed it; null: nothing. */
  readonly keptAtStart: KeptAtStart | null;
  /** The settings that a reload has changed, and that apply only after a restart. */
  readonly needRestart: readonly string[];
  /** How far event timestamps are ahead of the system clock. */
  readonly clockOffsetSeconds: number;
  /** Why the last attempt to store changes failed; null: it did not. */
  readonly changesError: string | null;
  /** One sentence for each geolocation database that is missing or cannot be used. */
  readonly databaseErrors: readonly string[];
  /** The private network whose responses have exceeded the default rate limit in the last five minutes; null: none. */
  readonly floodedNetwork: string | null;
  /** Why the page of `opengslb status-page` does not listen; null: it does, or is off. */
  readonly statusPageError: string | null;
  /** Whether a name has `learned_latency`, and no database has the providers of clients. */
  readonly lacksProviders: boolean;
  readonly delays: readonly { readonly message: string; readonly remedy: string }[];
  readonly vantagePoints: readonly Attempt[];
  /** One for each token rule, named by its issuer. */
  readonly tokenIssuers: readonly (Attempt & { readonly rule: string; readonly hasKeys: boolean })[];
  /** By DNS name of servers, while its lookups fail. */
  readonly failedLookups: ReadonlyMap<string, { readonly reason: string; readonly since: number; readonly peer?: string }>;
  readonly overloads: readonly Overload[];
  /** Regions whose clients lose packets, with the counts of the last time that this was found. */
  readonly lossyRegions: readonly (Omit<RegionLoss, 'isAffected'> & { readonly since: number })[];
  /** Access logs whose errors cannot move clients. `mayBeMeant`: the user may have left the name out on purpose. */
  readonly unusableLogs: readonly {
    readonly agent: string;
    readonly reason: string;
    readonly remedy: string;
    readonly mayBeMeant?: true;
    /** Set if the web server passes health checks to another host. */
    readonly isCheckPassed?: true;
    /** Set if the log has stopped: the servers that still pass the checks which it showed. */
    readonly stopped?: readonly { readonly service: string; readonly address: string }[];
  }[];
  readonly peers: readonly PeerFacts[];
  readonly stuckPeers: readonly StuckPeer[];
  /** With `tailscale`: the overwatches in the gossip that are no peers. */
  readonly unjoinedOverwatches: readonly { readonly name: string; readonly address: string }[];
  readonly primaryDifferences: readonly PrimaryDifference[];
  readonly answerDifferences: readonly AnswerDifference[];
  /** With its remedy, if a copy of this node is running. */
  readonly identityProblem: string | null;
  /** From a join until the node is whole. `waitsFor`: one sentence for each zone key and each name that differs. */
  readonly joining: { readonly waitsFor: readonly string[]; readonly since: number; readonly isLate: boolean } | null;
  /** Subjects whose shared changes cannot apply on this node. */
  readonly suspensions: readonly { readonly section: string; readonly name: string; readonly reason: string }[];
  readonly rejectedAgents: readonly RejectedAgentFacts[];
  /** By agent and reason. The remedy is that of the first backend. */
  readonly rejectedBackends: readonly {
    readonly agent: string;
    readonly reason: string;
    readonly count: number;
    readonly remedy: string;
  }[];
  /** By cluster. `first`: a name with its object, to which reason and remedy belong. */
  readonly rejectedNames: readonly {
    readonly cluster: string;
    readonly count: number;
    readonly first: string;
    readonly reason: string;
    readonly remedy: string;
  }[];
  /** Names that no cluster has an address for, with each object whose status is empty. */
  readonly waitingNames: readonly { readonly cluster: string; readonly name: string; readonly object: string; readonly since: number }[];
  /** Load balancers that the checks of this node bypass, and that no peer has checked since then. */
  readonly uncheckedBalancers: readonly { readonly cluster: string; readonly endpoint: string; readonly since: number }[];
  /** Set while checks cannot ping. `error` has the remedy after a colon. `unchecked`: the names for which no peer has results either. */
  readonly withoutPing: { readonly error: string; readonly unchecked: readonly string[] } | null;
  /** The address families that this node cannot use, and for which it follows its peers. `error` is that of its own checks. */
  readonly borrowedFamilies: readonly { readonly family: string; readonly error: string }[];
  /** Behind NAT: the ports of the public address that peers reach, and the checks of this node at neither address. */
  readonly unreachedBehindNat: readonly { readonly publicAddress: string; readonly localAddress: string; readonly port: number }[];
  /** Signed zones that are not answered. `error` is undefined while a zone waits for the key of a peer. */
  readonly zonesWithoutKey: readonly { readonly zone: string; readonly error: string | undefined }[];
  /** Zones whose repeated check of the delegation found something. */
  readonly delegations: readonly DelegationFacts[];
  /** Whether this overwatch could write a failover, for each zone that stays at a provider. */
  readonly providerAccess: readonly {
    readonly publisher: string;
    readonly failure: ProviderFailure | undefined;
    readonly tokenExpiresAt: number | undefined;
  }[];
  readonly keptRecords: readonly KeptName[];
  readonly publishers: readonly {
    readonly name: string;
    readonly problems: readonly { readonly message: string; readonly remedy: string }[];
  }[];
  /** null: the zone does not stay at a provider. */
  readonly served: ServedZone | null;
  /** What the Traefik of this node does not serve. */
  readonly routeFailures: readonly RouteFailure[];
  readonly webhooks: readonly Attempt[];
  /** To PostgreSQL. */
  readonly exports: readonly Attempt[];
  readonly leases: readonly LeaseFacts[];
  /** The settings whose work needs a lease, on an overwatch that has peers and no lease store. */
  readonly unleasedWork: readonly string[];
  /** One for each file of certificates that the configuration names. */
  readonly certificates: readonly CertificateFacts[];
  readonly serverCertificates: readonly ServerCertificate[];
  readonly faults: readonly Fault[];
}

export interface CertificateFacts {
  /** The first setting that names the file. */
  readonly setting: string;
  readonly path: string;
  /** When the node loads a renewed file. */
  readonly readAt: 'use' | 'reload' | 'start';
  /** The subject of the certificate. */
  readonly name: string;
  readonly from: number;
  readonly until: number;
  /** By the system clock, which TLS uses. Negative: the certificate has expired. */
  readonly leftMs: number;
}

/** What the check of a server has seen in its last full handshake: the certificate of the path that expires first. */
export interface ServerCertificate extends Pick<CertificateFacts, 'name' | 'from' | 'until' | 'leftMs'> {
  readonly service: string;
  readonly address: string;
  readonly port: number;
  /** Whether the check fails once the certificate has expired. */
  readonly isVerified: boolean;
}

/** A source of facts or a rule that has thrown. */
export interface Fault {
  readonly part: string;
  readonly error: unknown;
}

export interface DelegationFacts {
  readonly zone: string;
  readonly status: 'broken' | 'differs' | 'other-key' | 'nameserver-silent' | 'unchecked' | 'not-delegated' | 'moving';
  /** The worst first. */
  readonly messages: readonly string[];
  /** Set if the parent does not lead resolvers to every nameserver. */
  readonly hidesNameserver?: true;
  /** Set if the zone has worked with this flaw since its first check. */
  readonly isTolerated?: true;
  readonly since: number;
}

export interface RouteFailure {
  readonly service: string;
  readonly kind: 'route' | 'certificate';
  /** Whether requests for the name fail. */
  readonly isCritical: boolean;
  readonly reason: string;
}

interface Attempt {
  readonly name: string;
  /** Why the last request failed. */
  readonly error: string | null | undefined;
}

/** A region that is above its capacity for certain. Both numbers are in the unit of weights. */
export interface Overload {
  readonly region: string;
  readonly load: number;
  /** Of its healthy servers. */
  readonly capacity: number;
}

export type DiskFacts = Pick<Facts, 'isLogWritable' | 'hungFolder' | 'isLogBufferFull'>;

/** A name that keeps what a person has set at the provider. */
export interface KeptName {
  readonly name: string;
  /** The addresses at the provider, or the target of its CNAME. */
  readonly targets: readonly string[];
  /** Set if servers work over the other family, whose records are written as usual. */
  readonly family: Family | undefined;
}

/** A peer whose DNS workers answer, while its main thread does not run. */
export interface StuckPeer {
  readonly name: string;
  readonly since: number;
}

export interface PeerFacts {
  readonly name: string;
  readonly url?: string;
  readonly connection: 'connected' | 'unreachable' | 'outdated';
  readonly error: string | null;
  readonly hasRemovedThisNode: boolean;
  /** By its last response, so it counts only while the peer is connected. Omitted: true. */
  readonly isLogWritable?: boolean;
  /** Its clock minus that of this node; null: within the limit, or unknown. */
  readonly wrongClockMs: number | null;
  /** Sections in which it differs; null: not compared. */
  readonly differing: readonly string[] | null;
  /** When this node found the first of these differences. */
  readonly differsSince?: number | undefined;
  /** The number of overrides that it has for itself only. Undefined: unknown. */
  readonly localOverrides?: number | undefined;
}

/** An address that one overwatch has answered, and another has withheld, for longer than checks need to agree. */
export interface AnswerDifference {
  readonly service: string;
  readonly address: string;
  readonly since: number;
  readonly answers: readonly NodeAnswer[];
}

/** A failover service whose primary has differed between overwatches for longer than a failover takes. */
export interface PrimaryDifference {
  readonly service: string;
  readonly since: number;
  /** How far apart the checks of two nodes may notice the same change. */
  readonly toleratedMs: number;
  /** This node first. */
  readonly nodes: readonly NodePrimaries[];
}

export interface NodePrimaries {
  readonly node: string;
  /** Since its start, or since its process last stalled. */
  readonly runningMs: number;
  readonly primaries: readonly ViewPrimaries[];
  /** Undefined: it has not reported that. */
  readonly status?: PrimaryStatus | undefined;
}

/** What a node knows about the disputed primaries of a service. */
export interface PrimaryStatus {
  /** By address: for how long it has been healthy there. The others are not healthy. */
  readonly healthyMs: Readonly<Record<string, number>>;
  /** The version of the last choice that the node has recorded; empty: none. */
  readonly choice: string;
}

export interface ProviderFailure {
  readonly message: string;
  readonly remedy: string;
  readonly isUnauthorized: boolean;
  /** Whether the zone is frozen or gone, so that the token is not the cause. */
  readonly isOfZone: boolean;
  /** Whether it concerns only the content of one change. */
  readonly isRejection: boolean;
  readonly request: 'write' | 'read' | 'notes';
  /** The first of the failures in a row. */
  readonly since: number;
}

export interface RejectedAgentFacts {
  /** The name in the message. */
  readonly agent: string;
  readonly reason: string;
  readonly address: string | null;
  /** Whether an agent of this name has enrolled. Otherwise any holder of the gossip key may have invented the name. */
  readonly isPinned: boolean;
}

interface LeaseFacts {
  readonly lease: string;
  readonly state: 'holder' | 'unconfirmed' | 'standby' | 'unknown';
  /** Why the last request to the store failed, if that is known. */
  readonly failure?: string | undefined;
  /** Why this node cannot do the work of a holder. */
  readonly problem?: string | undefined;
}

export interface KeptAtStart {
  /** Labels such as `name www.example.com`. The list is empty until the guards have judged the file. */
  readonly entries: readonly string[];
  readonly reasons: readonly string[];
  /** The names that force would leave without a working server, as the last attempt has found. */
  readonly endangered: readonly string[];
  /** The labels of the regions and names whose checks only connect, because the file lacks their secrets. */
  readonly withoutSecrets: readonly string[];
  /** The labels of those whose checks connect directly, because the file lacks the login of their proxy. */
  readonly withoutProxy: readonly string[];
}
