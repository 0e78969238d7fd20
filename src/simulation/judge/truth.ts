/** All that the judge knows besides commands and their output: the truth of the world, and what outsiders receive. It has no state of a node. */
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Scenario, Step } from '../scenario.ts';
import type { ContainerStatus } from '../world/container-engine.ts';
import type { CommandResult } from '../world/machine.ts';
import type { RoundTrip } from '../world/network/links.ts';
import type { Condition, Disturbance, Endpoint } from '../world/servers.ts';
import type { DnsProbe } from '../world/simulated-dns-workers.ts';
import type { Findings } from './laws.ts';
import type { ClusterReport } from './subjects.ts';

export interface Truth {
  readonly now: () => number;
  /** At the beginning, with the settings that all overwatches have. */
  readonly configuration: Configuration;
  readonly installation: Scenario['installation'];
  readonly overwatches: readonly string[];
  /** The machines with servers whose overwatch has got all their addresses from `init` or `join`, with those addresses. */
  readonly hosts: readonly { readonly name: string; readonly addresses: readonly string[] }[];
  readonly agents: Scenario['agents'];
  /** With the names that each has at some time. */
  readonly clusters: Scenario['clusters'];
  readonly providers: Scenario['providers'];
  readonly arePeers: boolean;
  clusterOf(name: string): TrueCluster;
  /** Whether anything listens there, unless a step disturbs it. */
  hasServer(server: Endpoint): boolean;
  /** When the node has finished its start, or its pause has ended. Undefined: it does not run. */
  runningSince(node: string): number | undefined;
  /** Whether that time is the end of a pause. */
  wasPaused(node: string): boolean;
  /** Whether both have a process, and the network may pass their messages. A paused process receives them later. */
  areConnected(node: string, overwatch: string): boolean;
  /** The same, or one of them reaches a spare address of the other, to which that host may have moved. */
  mayBeConnected(node: string, overwatch: string): boolean;
  /** Whether the network passes all their messages in time, which a lossy or very slow link need not do. */
  isReliable(node: string, overwatch: string, tolerated?: RoundTrip): boolean;
  mayDelayWebhooks(overwatch: string): boolean;
  /** Whether no message of the agent can arrive at the overwatch. */
  isSilent(agent: string, overwatch: string): boolean;
  /** Undefined: this backend of the agent is no container. */
  containerOf(agent: string, server: Endpoint): ContainerStatus | undefined;
  /** A disk that hangs or is slow may count as full. */
  hasFullDisk(overwatch: string): boolean;
  hasHungDisk(node: string): boolean;
  /** The time since its disk last hung or was slow. 0: it still does. */
  diskStalledAgoMs(node: string): number;
  mayLackDatabases(overwatch: string): boolean;
  hasRightClock(node: string): boolean;
  isClockAhead(overwatch: string): boolean;
  /** For each observer that reaches the server. */
  conditionOf(server: Endpoint, timeoutMs: number): Condition;
  /** Without the loss of its host. */
  disturbancesOf(server: Endpoint): readonly Disturbance[];
  /** Undefined: no agent reads an access log of the host with this address. */
  logAt(address: string): TrueLog | undefined;
  /** What the network does to the checks of the node. Undefined: none gets through. */
  roundTripTo(node: string, server: Endpoint): RoundTrip | undefined;
  /** The same for the requests of clients. */
  clientTripTo(server: Endpoint): RoundTrip | undefined;
  /** The overwatch whose machine has the address. Undefined: there is none. */
  overwatchAt(address: string): string | undefined;
  isBehindNat(address: string): boolean;
  /** What the network does to the queries of the overwatch, for each nameserver of the parent zone. */
  witnessTripsOf(overwatch: string): readonly (RoundTrip | undefined)[];
  /** Whether a fault of the world lasts. What people do is none. */
  isDisturbed(): boolean;
  /** The steps that have begun, in that order. */
  steps(): readonly StepPeriod[];
  /** Undefined: it does not serve DNS. */
  dnsOf(overwatch: string): DnsProbe | undefined;
  /** Runs `opengslb status --json` on the host of the overwatch. Never settles if the host loses power. */
  status(overwatch: string): Promise<CommandResult>;
  /** The zone of another provider. Undefined: nothing is published. */
  readonly published: Published | undefined;
  /** The zone from which clients get their answers. Undefined: the overwatches are the nameservers. */
  readonly provider: TrueProvider | undefined;
  /** What resolvers have returned for a name outside the zones, in chronological order. Nothing: the scenario does not have the name. */
  historyOf(name: string): readonly Resolution[];
  /** Whether the resolver of the overwatch returns that too. */
  hasResolver(overwatch: string): boolean;
  /** Undefined: no zone has begun at another provider. */
  readonly move: TrueMove | undefined;
}

/** The access log of a host. */
export interface TrueLog {
  readonly machine: string;
  /** Whether its lines can be told apart by name. */
  readonly hasNames: boolean;
  /** The time since the last failed request that may count against the host. */
  failedAgoMs(): number;
  /** The number of networks whose visitors of the name have got an error, or a page that the log shows to hang. */
  failingNetworks(service: string, withinMs: number): number;
  /** Whether the log exists, and its agent runs and certainly reaches the overwatch. */
  isReportedTo(overwatch: string): boolean;
}

export interface StepPeriod {
  readonly step: Step;
  readonly since: number;
  /** Infinity: it has not ended. */
  until: number;
}

/** Without addresses, the name is missing, unless the lookup fails. */
export interface Resolution {
  readonly since: number;
  readonly addresses: readonly string[];
  readonly isFailure: boolean;
}

/** Where an NS record of the parent leads. */
export type MoveSide = 'provider' | 'overwatches' | 'nowhere';

/** The zone at one nameserver. Keys are given by their tags, and TTLs in seconds. */
export interface ServedCopy {
  readonly nsTtl: number;
  readonly keyTtl: number;
  readonly keys: readonly string[];
  readonly keySigners: readonly string[];
  readonly answerSigners: readonly string[];
}

/** The delegation at one nameserver of the parent. */
export interface TrueReferral {
  readonly sides: readonly MoveSide[];
  readonly nsTtl: number;
  readonly ds: readonly string[];
  readonly dsTtl: number;
}

export interface TrueMove {
  readonly zone: string;
  referrals(): readonly TrueReferral[];
  /** Undefined for a nameserver that does not have the zone. */
  providerCopies(): readonly (ServedCopy | undefined)[];
  /** Whether a check has told the operator to remove the zone from the overwatches. */
  readonly isRemovedHere: boolean;
  /** The number of steps that the operator has done. */
  readonly stepCount: number;
}

export interface TrueCluster {
  /** Undefined: no Ingress has the name. */
  reportOf(name: string): ClusterReport | undefined;
  /** The response of its ingress controller to a request for the name. */
  statusOf(name: string): number;
  /** Whether another cluster runs with its Secret. */
  isCopied(): boolean;
  /** Whether it is destroyed, and will return with another UID. */
  isRebuilt(): boolean;
}

export interface Published {
  roleOf(overwatch: string): 'writer' | 'blocked' | 'standby';
  addressesOf(name: string): readonly string[];
}

export interface ZoneRecord {
  readonly name: string;
  readonly type: string;
  readonly content: string;
  /** In seconds. */
  readonly ttl: number;
}

/** One request of an overwatch to change the zone, whatever its result. */
export interface ZoneWrite {
  readonly before: readonly ZoneRecord[];
  readonly after: readonly ZoneRecord[];
}

export interface ZoneServer {
  records(): readonly ZoneRecord[];
  /** What the network does to the requests of the overwatch. Undefined: none gets through. */
  tripOf(overwatch: string): RoundTrip | undefined;
}

export interface TrueNameserver extends ZoneServer {
  /** Its name in steps, with which the target of its NS record begins. */
  readonly name: string;
  /** The times at which it has received queries of the overwatch. */
  queriesOf(overwatch: string): readonly number[];
}

/** The server that takes the updates. Clients ask its `nameservers`. */
export interface TrueProvider extends ZoneServer {
  readonly nameservers: readonly TrueNameserver[];
  /** Returns the requests since the last call. */
  takeWrites(): readonly ZoneWrite[];
}

/** Whether the checks of the node get through to the server without loss or delay. */
export function reaches(truth: Truth, node: string, server: Endpoint): boolean {
  const trip = truth.roundTripTo(node, server);
  return trip !== undefined && trip.lossShare === 0 && trip.delayMs === 0;
}

/** What the checks of the node find. A check needs one round trip or two, by its type. Over a lossy path, it may pass or fail. */
export function sightOf(truth: Truth, node: string, server: Endpoint, timeoutMs: number): Condition {
  const trip = truth.roundTripTo(node, server);
  if (trip === undefined || truth.conditionOf(server, timeoutMs - trip.delayMs) === 'fails') return 'fails';
  return trip.lossShare === 0 && truth.conditionOf(server, timeoutMs - 2 * trip.delayMs) === 'works' ? 'works' : 'unsteady';
}

const diskDelayMsMax = 5_000;

/** By how much the disk of the overwatch may delay a change of its answers at present. */
export const diskDelayMs = (truth: Truth, overwatch: string): number =>
  truth.diskStalledAgoMs(overwatch) <= diskDelayMsMax ? diskDelayMsMax : 0;

/** For how long a condition has been true without a break; -1: it is false. It must be asked after each change. */
export type Lasting = (key: string, isTrue: boolean) => number;

export function createLasting(now: () => number): Lasting {
  const beginnings = new Map<string, number>();
  return (key, isTrue) => {
    if (!isTrue) beginnings.delete(key);
    else if (!beginnings.has(key)) beginnings.set(key, now());
    return isTrue ? now() - (beginnings.get(key) as number) : -1;
  };
}

/** For how long two nodes have both run and certainly reached each other; -1: they may not. Overwatches do so only as peers. */
export type Links = (node: string, overwatch: string) => number;

export function watchLinks(truth: Truth): Links {
  const lasting = createLasting(truth.now);
  return (node, overwatch) => {
    const started = Math.max(truth.runningSince(node) ?? Infinity, truth.runningSince(overwatch) ?? Infinity);
    const ms = lasting(
      `${node} ${overwatch}`,
      started !== Infinity && truth.areConnected(node, overwatch) && truth.isReliable(node, overwatch),
    );
    return ms < 0 ? ms : Math.min(ms, truth.now() - started);
  };
}

/** What the rules of most subjects need. */
export interface RuleContext {
  readonly truth: Truth;
  readonly links: Links;
  readonly lasting: Lasting;
  readonly findings: Findings;
}

/** Agents try again after at most 30 s, and a lost member is noticed after some seconds. */
export const agentReconnectsMs = 45_000;
/** Peers compare their intent every 3 s. */
export const sharedWithinMs = 10_000;
