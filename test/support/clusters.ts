/** An overwatch without sockets, with invited Kubernetes clusters whose reports a test writes. */

import type { ReceiveNames } from '../../src/commands/agents/agent-commands.ts';
import type { Command } from '../../src/commands/command.ts';
import type { ClusterName } from '../../src/events/kubernetes/clusters.ts';
import { availableAddresses } from '../../src/projections/answers/answer-differences.ts';
import type { ClusterTerms } from '../../src/projections/kubernetes/cluster-terms.ts';
import { clusterTokenName } from '../../src/projections/kubernetes/cluster-token.ts';
import { a, configurationOf, pinned } from './given.ts';
import { clusterNameOf } from './kubernetes/cluster-name.ts';
import { overwatchState } from './traffic-moves.ts';

export const apps = '*.apps.example.com';
export const shop = 'shop.apps.example.com';

type Input = Parameters<typeof configurationOf>[0];
type Domains = NonNullable<Input['domains']>;

/** Without health checks, unless `rest` has a section `overwatch`. */
export function withWildcard(settings: Partial<Domains[number]> = {}, domains: Domains = [], rest: Input = {}) {
  return configurationOf({
    overwatch: { validation: { enabled: false } },
    dns: { zones: [{ name: 'example.com' }] },
    regions: [{ name: 'eu' }, { name: 'us' }],
    domains: [{ name: apps, regions: ['eu', 'us'], answers: 'all', ...settings }, ...domains],
    ...rest,
  });
}

export const hostOfCluster = (words: Partial<ClusterName> = {}): ClusterName =>
  clusterNameOf(shop, { addresses: [a], port: 443, check: 'https', ...words });

export function inviting(cluster: string, terms: Partial<ClusterTerms> = {}, replaces = false): Command {
  return { kind: 'inviteCluster', cluster, terms: { region: cluster, names: [apps], dns_suffixes: [], ...terms }, replaces };
}

export function reporting(agent: string, words: Partial<ReceiveNames>): Command {
  return {
    kind: 'receiveNames',
    agent,
    kinds: ['Ingress', 'HTTPRoute', 'Service'],
    names: [],
    removed: [],
    range: null,
    problems: [],
    ...words,
  };
}

export const pinnedCluster = (cluster: string) => pinned(cluster, { region: cluster, services: [clusterTokenName(cluster)] });

/** With the clusters `eu` and `us`. */
export function withClusters(configuration = withWildcard(), terms: Partial<ClusterTerms> = {}) {
  const node = overwatchState(configuration);
  for (const cluster of ['eu', 'us']) {
    node.execute(inviting(cluster, terms));
    node.record(pinnedCluster(cluster));
  }
  return {
    ...node,
    report: (cluster: string, ...names: Partial<ClusterName>[]) => node.execute(reporting(cluster, { names: names.map(hostOfCluster) })),
    reconcile: () => node.execute({ kind: 'reconcileClusters' }),
    answered: (name = shop) => availableAddresses(node.state, name).sort(),
  };
}
