/**
 * Kinds of steps that bear on the same laws. A seed takes most of its kinds from one theme, because a fault often needs three of them at
 * once, which a choice among all kinds rarely gives. One or two other kinds join them, so that themes meet too.
 */
import { clusterKinds } from './random-clusters.ts';
import { containerKinds } from './random-containers.ts';
import { eventKinds } from './random-events.ts';
import { faultKinds } from './random-faults.ts';
import { moveKinds } from './random-moves.ts';
import { providerKinds } from './random-providers.ts';
import { requestKinds } from './random-requests.ts';
import { targetKinds } from './random-targets.ts';
import { teamKinds } from './random-teams.ts';

export const allKinds = {
  ...faultKinds,
  ...requestKinds,
  ...eventKinds,
  ...containerKinds,
  ...clusterKinds,
  ...moveKinds,
  ...targetKinds,
  ...providerKinds,
  ...teamKinds,
};

export interface Theme {
  readonly kinds: readonly (keyof typeof allKinds)[];
  /** Choices for the installation: the number of overwatches, and the share of the hosts that have an agent. */
  readonly overwatches: readonly number[];
  readonly agentShares: readonly number[];
  /** Whether the installation has a name with `failback: manual`, which most steps concern. */
  readonly hasDatabase?: true;
  /** Whether its first domain is a wildcard, which most steps concern. */
  readonly hasWildcard?: true;
  /** Whether it has several regions and a mapping, and perhaps `allowed_regions`. */
  readonly hasPlaces?: true;
  /** Whether latencies are entered or measured for a name with `learned_latency`, which most steps concern. */
  readonly hasLatencies?: boolean;
  /** Whether its nodes are always set up with `init` and `join`. */
  readonly needsInit?: true;
}

export const themes: Readonly<Record<string, Theme>> = {
  blindness: {
    kinds: ['a firewall blocks checks', 'a server fails', 'a server fails'],
    overwatches: [1, 1, 2, 2, 2, 2, 3],
    agentShares: [0, 0, 0.5, 1],
  },
  silence: {
    kinds: [
      'a firewall blocks checks and agents',
      'agents are cut off',
      'a node restarts',
      'a host is lost',
      'an agent dies shortly before its server',
    ],
    overwatches: [1, 1, 2],
    agentShares: [0.5, 1, 1, 1],
  },
  primaries: {
    kinds: [
      'all servers fail, and return one by one',
      'failover',
      'a log is lost long after a failure',
      'an agent dies shortly before its server',
    ],
    overwatches: [1, 1, 2, 2],
    agentShares: [0, 0, 0, 1],
    hasDatabase: true,
  },
  slips: {
    kinds: ['slip', 'slip', 'a change follows before another has ended'],
    overwatches: [1, 1, 2],
    agentShares: [0, 0, 0, 0.5],
    hasDatabase: true,
  },
  order: {
    kinds: ['a clock is wrong', 'two people change one subject', 'overwatches are separated'],
    overwatches: [2, 2, 2, 2, 3],
    agentShares: [0],
  },
  keys: {
    kinds: ['keys', 'a node restarts', 'a disk is full', 'a log is lost', 'records', 'zones'],
    overwatches: [2, 2, 2, 2, 2, 3],
    agentShares: [0, 0, 0, 0.5],
  },
  maintenance: {
    kinds: ['drain', 'evacuation', 'drain on a host', 'override', 'freeze', 'advice', 'a canary gets all clients', 'a server fails'],
    overwatches: [1, 1, 2, 2, 2, 2, 3],
    agentShares: [0, 0.5, 1],
  },
  sites: {
    kinds: ['a site restarts', 'a site changes, and then a server fails', 'a host goes dark', 'a certificate expires', 'a deployment'],
    overwatches: [1, 2, 2],
    agentShares: [0, 0, 0, 1],
  },
  none: { kinds: [], overwatches: [1, 1, 2, 2, 2, 2, 3], agentShares: [0, 0, 0.5, 1] },
};

const ofMoves = { overwatches: [1, 1, 2, 2, 2, 2, 3], agentShares: [0, 0, 0, 0.5], needsInit: true } as const;

/** For installations whose zone moves. */
export const moveThemes: Readonly<Record<string, Theme>> = {
  calm: { ...ofMoves, kinds: ['a step is taken back', 'a step is taken back', 'TTLs are lowered'] },
  nameservers: { ...ofMoves, kinds: ['a nameserver lags', 'a nameserver is silent', 'a step is taken back', 'TTLs are lowered'] },
  nodes: { ...ofMoves, kinds: ['a node restarts', 'a log is lost', 'a disk is full', 'overwatches are separated', 'a step is taken back'] },
  keys: { ...ofMoves, kinds: ['keys', 'keys', 'a node restarts', 'a nameserver lags'] },
};

const ofProviders = { overwatches: [1, 2, 2], agentShares: [0, 0, 0, 1], hasPlaces: true } as const;

/** For installations with providers. */
export const providerThemes: Readonly<Record<string, Theme>> = {
  regions: { ...ofProviders, kinds: ['a region fails', 'evacuation', 'paths change', 'a firewall blocks checks', 'drain on a host'] },
  places: {
    ...ofProviders,
    kinds: ['a place is moved', 'two people move places', 'a provider is mapped', 'latencies are entered for a provider', 'slip'],
  },
  nodes: {
    ...ofProviders,
    kinds: ['a node restarts', 'an overwatch starts without its databases', 'paths change', 'a disk is full', 'a log is lost'],
  },
  agents: {
    ...ofProviders,
    kinds: ['agents are cut off', 'an overwatch starts without its databases', 'a node restarts', 'agents are revoked'],
  },
};

/** For installations with clusters. */
export const clusterThemes: Readonly<Record<string, Theme>> = {
  readiness: {
    kinds: ['a Service is scaled to zero', 'a load balancer fails', 'pods crash again and again', 'a rollout', 'evacuation'],
    overwatches: [1, 1, 2],
    agentShares: [0],
  },
  canaries: { kinds: ['a canary is released'], overwatches: [1, 1, 2], agentShares: [0] },
  objects: {
    kinds: ['a name is added', 'an Ingress changes', 'a load balancer is added', 'Ingresses are deleted and made again'],
    overwatches: [1, 1, 2],
    agentShares: [0],
    hasWildcard: true,
  },
  primaries: {
    kinds: [
      'a person acts while the primary is deleted',
      'failover',
      'a wildcard is switched',
      'a wildcard loses its primary for a while',
      'Ingresses are deleted and made again',
    ],
    overwatches: [1, 2],
    agentShares: [0],
    hasDatabase: true,
  },
  identities: {
    kinds: ['an identity is in the wrong place', 'an Ingress changes', 'a cluster is rebuilt', 'an API server is down'],
    overwatches: [1, 2, 2],
    agentShares: [0],
  },
  reports: {
    kinds: ['an overwatch misses reports', 'the agent of a cluster is away', 'a name is added'],
    overwatches: [2, 2, 2, 2, 2, 3],
    agentShares: [0],
    hasWildcard: true,
  },
};
