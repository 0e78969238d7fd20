/**
 * What is true of each address of a name, from the position of one overwatch, and for how long. Where the ledger allows several values,
 * `is` means in all of them and `may` in at least one. An address with several ports is as good as its worst.
 */

import type { Condition, Endpoint } from '../world/servers.ts';
import type { ListedServer } from './subjects.ts';

export interface CheckLimits {
  readonly timeoutMs: number;
  readonly intervalMs: number;
  /** The time after which a failed server has left the answers, and after which a working one is in them again. */
  readonly leavesMs: number;
  readonly returnsMs: number;
}

/** Each is -1 while its condition is false. The time in which the overwatch does not run counts for none. */
export interface Durations {
  /** It is listed, and passes the checks of this overwatch. */
  readonly passingMs: number;
  /** It has passed for long enough to be healthy, and nothing takes it out. */
  readonly usableMs: number;
  /** The same, but its cluster may lack pods for a part of the name. */
  readonly servingMs: number;
  /** It fails the checks of this overwatch, since its last start. */
  readonly failingMs: number;
  /** It is a load balancer, and certainly listed or certainly not. */
  readonly settledMs: number;
  /** It works, and clients reach it. */
  readonly workingMs: number;
  /** It fails for all that reach it. */
  readonly brokenMs: number;
}

/** The votes of overwatches on an address, if it fails the check of this one (`polls.ts`). */
export interface Poll {
  /** Whether votes may have kept the address since it last passed here. */
  readonly mayBeDisputed: boolean;
  /** Whether a failed check of this overwatch is certainly outvoted. */
  readonly isKept: boolean;
  readonly isTied: boolean;
  readonly mayBeTied: boolean;
  /** Whether a peer certainly votes against the address, and whether one may take part at all. */
  readonly isSeconded: boolean;
  readonly mayHaveVoters: boolean;
  /** The last moment at which the votes may have kept the address. */
  readonly keptAt: number;
  /** The longest wait for missing votes since the address began to fail here. */
  readonly waitMs: number;
}

/** Of an address that has been ill (`illnesses/suspicions.ts`). */
export interface Suspicion {
  /** Whether outlier detection applies to it, and whether that may also move clients. */
  readonly mayBeHeld: boolean;
  readonly mayBeEjected: boolean;
  /** Whether it may fail in part, and is not certainly dead. */
  readonly mayRespond: boolean;
  /** Whether no sibling has been ill with it, and one has worked throughout. Otherwise the cause may be common. */
  readonly isAlone: boolean;
}

export interface SeenContainer {
  /** Whether the overwatch has the present state from the agent. */
  readonly isReported: boolean;
  /** For how long the overwatch has certainly had it as a server that does not drain; -1: it may not. */
  readonly listedMs: number;
  readonly isConfirmed: boolean;
  readonly staysOut: 'stopped' | 'unconfirmed' | undefined;
  readonly hasEngine: boolean;
  /** For how long the checks have had their present result, and no heartbeat can have arrived. A start of the overwatch resets both. */
  readonly steadyMs: number;
  readonly silentMs: number;
  readonly hasFailedInSilence: boolean;
}

export interface SeenBalancer {
  readonly cluster: string;
  /** Of the ingress controller for this name, whether or not the load balancer works. */
  readonly condition: Condition;
  /** Whether the load balancer responds at once. */
  readonly isUp: boolean;
  /** By the weight 0. */
  readonly mayBeDrained: boolean;
  readonly mayBeUnready: boolean;
  /** By either. */
  readonly isOut: boolean;
  /** Whether the cluster may have moved the name to another address. */
  readonly mayBeReplaced: boolean;
  /** Whether no Ingress has the name, and the overwatch learns that at once. */
  readonly isDeleted: boolean;
  /** Whether it has passed the checks of this process with the application behind it. */
  readonly hasServed: boolean;
  /** Whether it responds with 404 since then, and no agent confirms the name. */
  readonly isEmpty: boolean;
}

/** Whether its check sees failing pages (`illnesses/check-routes.ts`). */
export interface SeenRoutes {
  /** The requests of its check, as text. Undefined: several checks are possible. */
  readonly requests: string | undefined;
  /** For how long it has passed with those requests; -1: it does not. */
  readonly passingMs: number;
  readonly hasPassed: boolean;
  readonly condition: Condition;
}

export interface SeenHost {
  /** The overwatch on its machine. Undefined: there is none. */
  readonly overwatch: string | undefined;
  readonly isInside: boolean;
  /** Where this overwatch checks its own address behind NAT. Undefined: at the address itself. */
  readonly checkedAt: 'local' | 'either' | undefined;
  /** Until then, a report of a peer may rank it below the servers that work. */
  readonly reportedUntil: number;
}

export interface Address extends CheckLimits, Durations {
  readonly address: string;
  /** Its limits while the disk of the overwatch responds at once. */
  readonly usualLimits: CheckLimits;
  readonly family: 'A' | 'AAAA';
  readonly endpoints: readonly Endpoint[];
  readonly regions: readonly string[];
  readonly agent: string | undefined;
  /** Undefined: none of its servers is a container. */
  readonly container: SeenContainer | undefined;
  /** Undefined: it is no load balancer of a cluster. */
  readonly balancer: SeenBalancer | undefined;
  readonly host: SeenHost;
  readonly routes: SeenRoutes;
  /** Whether a report of a peer may rank it below the servers that work. */
  readonly mayBeReported: boolean;
  /** Whether it is a server of the wildcard above the name. */
  readonly isInherited: boolean;
  /** The lowest that is possible. */
  readonly weight: number;
  readonly isListed: boolean;
  readonly mayBeListed: boolean;
  /** For the checks of this overwatch. */
  readonly sight: Condition;
  /** Omitted: peers do not vote on it. */
  readonly poll?: Poll;
  /** Omitted: it has not been ill. */
  readonly suspicion?: Suspicion;
  /** Whether its check may be a ping, which sees no refused connection. */
  readonly mayBePinged: boolean;
  readonly isReached: boolean;
  readonly mayBeReached: boolean;
  /** Whether a check of this overwatch can ever have passed. */
  readonly mayHavePassed: boolean;
  /** Whether it has certainly been healthy on this overwatch since it was listed. */
  readonly hasPassed: boolean;
  readonly mayBeOut: boolean;
  /** By a person or an agent, and not only by a lack of pods. */
  readonly mayBeOutByPlan: boolean;
  readonly mayBeUp: boolean;
  /** Undefined: nothing certainly takes it out. */
  readonly outBy: 'down' | 'drain' | 'agent' | undefined;
}

/** One port of an address. `server`: one of its possible values. */
export interface Port {
  readonly server: ListedServer;
  readonly values: readonly (ListedServer | undefined)[];
  readonly agent: string | undefined;
  readonly mayBeIgnored?: boolean;
  readonly balancer?: SeenBalancer;
  readonly isInherited?: boolean;
}

/** Whether it certainly belongs in the answers as long as it works. */
export const isInUse = (each: Address): boolean => each.isListed && !each.isInherited && !each.mayBeOut && !each.mayBeUp && each.weight > 0;
