/** All that the judge knows besides commands and their output: the truth of the world, and what outsiders receive. It has no state of a node. */
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Scenario, Step } from '../scenario.ts';
import type { ContainerStatus } from '../world/container-engine.ts';
import type { CommandResult } from '../world/machine.ts';
import type { RoundTrip } from '../world/network/links.ts';
import type { Disturbance, Endpoint } from '../world/servers.ts';
import type { DnsProbe } from '../world/simulated-dns-workers.ts';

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
  readonly clients: Scenario['clients'];
  readonly arePeers: boolean;
  clusterOf(name: string): TrueCluster;
  /** Whether anything listens there, unless a step disturbs it. */
  hasServer(server: Endpoint): boolean;
  /** When the node has finished its start, or its pause has ended. Undefined: it does not run. */
  runningSince(node: string): number | undefined;
  /** Whether both run, and the network passes all their messages at once. Overwatches are linked only as peers. */
  areLinked(node: string, overwatch: string): boolean;
  /** Whether both have a process, and a message may get through, also to a spare address. A paused process receives it later. */
  mayBeLinked(node: string, overwatch: string): boolean;
  /** Whether the receiver gets the messages of the overwatch at once. */
  reachesWebhook(overwatch: string): boolean;
  /** Undefined: this backend of the agent is no container. */
  containerOf(agent: string, server: Endpoint): ContainerStatus | undefined;
  /** Whether its disk is full, hangs or is slow. */
  hasDiskFault(node: string): boolean;
  hasHungDisk(node: string): boolean;
  hasRightClock(node: string): boolean;
  isClockAhead(overwatch: string): boolean;
  /** Whether the machine with this address has no power. */
  isOff(address: string): boolean;
  disturbancesOf(server: Endpoint): readonly Disturbance[];
  /** What the network does to the checks of the node. Undefined: none gets through. */
  roundTripTo(node: string, server: Endpoint): RoundTrip | undefined;
  /** The same for the requests of clients. */
  clientTripTo(server: Endpoint): RoundTrip | undefined;
  /** The overwatch whose machine has the address. Undefined: there is none. */
  overwatchAt(address: string): string | undefined;
  isBehindNat(address: string): boolean;
  /** The steps that have begun, in that order. */
  steps(): readonly StepPeriod[];
  /** The faults of the world that last. What people do is none. */
  faults(): readonly Step[];
  /** Whether the scenario has no fault between these true times, which may lie in the future. */
  isCalm(from: number, to: number): boolean;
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
  /** Undefined: no zone has begun at another provider. */
  readonly move: TrueMove | undefined;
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
}

/** What the objects of a cluster say about a name. */
export interface ClusterReport {
  /** One for each Ingress. Without an address, its status is empty. */
  readonly balancers: readonly { readonly address: string | undefined; readonly isDrained: boolean }[];
  readonly isReady: boolean;
}

export interface TrueCluster {
  /** Undefined: no Ingress has the name. */
  reportOf(name: string): ClusterReport | undefined;
  /** The response of its ingress controller to a request for the name. */
  statusOf(name: string): number;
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

export const isClear = (trip: RoundTrip | undefined): boolean => trip?.lossShare === 0 && trip.delayMs === 0;

/** Whether such a step has begun, even if it has ended since. */
export const hasHappened = ({ steps }: Truth, isMeant: (step: Step) => unknown): boolean => steps().some(({ step }) => isMeant(step));

export const runningOverwatches = (truth: Truth): readonly string[] =>
  truth.overwatches.filter((name) => truth.runningSince(name) !== undefined);

export const areAllLinked = (truth: Truth, overwatches: readonly string[]): boolean =>
  overwatches.every((one) => overwatches.every((other) => one >= other || truth.areLinked(one, other)));
