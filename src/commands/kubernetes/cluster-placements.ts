/**
 * Decides which servers each Kubernetes cluster has for one name. The first row that matches applies:
 *
 *     the name                                                          the cluster has
 *     is outside the invitation, or the cluster has none                no servers
 *     is no domain and cannot be derived; see `derived-domains.ts`      no servers
 *     is behind a wildcard, or its domain lacks the cluster's region    no servers
 *     has configured servers, and the invitation does not list it       no servers
 *     belongs to another namespace; see below                           no servers
 *     has no permitted address: not resolved yet, or a mistake          the servers that it had, as far as they are permitted
 *     any other                                                         a server for each permitted address that no other server has;
 *                                                                       earlier servers stay until the new servers pass their checks:
 *                                                                       `former-load-balancers.ts`
 *
 * Namespaces with the same name count as one owner in all clusters. A name belongs to the namespaces to which agents assign the name.
 * Without an assignment, the name belongs to the namespace that already has servers for it. Without such servers, the name belongs to its
 * namespace in the alphabetically first cluster that reports a load balancer.
 */

import { createMemo } from '../../base/memoize.ts';
import { shellCommand } from '../../base/shell-command.ts';
import { canonicalAddress } from '../../base/values/addresses.ts';
import type { ClusterName, SourceProblem } from '../../events/kubernetes/clusters.ts';
import type { ActiveConfiguration } from '../../projections/configuration/configuration.ts';
import { matchesAny } from '../../projections/configuration/wildcards.ts';
import { isOfCluster } from '../../projections/kubernetes/cluster-names.ts';
import { type ClusterTerms, clusterTermsOf } from '../../projections/kubernetes/cluster-terms.ts';
import { sharedWeight } from '../../projections/servers/dns-names.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import { type Server, serversOf } from '../../projections/servers/registry.ts';
import { templateOf } from '../configuration/derived-domains.ts';
import type { Configured } from '../intent/intent-values.ts';
import { isInNetworks, serverNetworks } from '../servers/server-networks.ts';
import { keptLoadBalancers } from './former-load-balancers.ts';

export interface LoadBalancer {
  readonly address: string;
  readonly port: number;
  readonly weight: number;
}

export interface Placement {
  readonly cluster: string;
  readonly report: ClusterName;
  readonly region: string;
  readonly servers: readonly LoadBalancer[];
  /** Why it has fewer servers than it reports, or others. */
  readonly problem: SourceProblem | undefined;
}

/** Reports that are not in the state yet. Undefined as a value: the name is deleted. */
export interface PendingReports {
  readonly cluster: string;
  readonly names: ReadonlyMap<string, ClusterName | undefined>;
}

interface Applicant {
  readonly cluster: string;
  readonly report: ClusterName;
  readonly terms: ClusterTerms | undefined;
  /** Whether its namespace has servers for the name in this cluster. */
  readonly isHolder: boolean;
}

/** One for each cluster that has the name. */
export function placementsOf(state: Configured, name: string, pending?: PendingReports): readonly Placement[] {
  const servers = [...serversOf(state.registry, name)];
  const applicants = applicantsOf(state, name, servers, pending);
  const problems = new Map(applicants.map((each) => [each, nameProblem(state.configuration, each, servers)]));
  const eligible = applicants.filter((each) => problems.get(each) === undefined);
  const taken = new Map(servers.map((server) => [endpointText(server.address, server.port), isOfCluster(server) ? server.agent : null]));
  return applicants.map((applicant): Placement => {
    const { cluster, report, terms } = applicant;
    const problem = problems.get(applicant) ?? ownerProblem(applicant, eligible);
    if (terms === undefined || problem !== undefined) return { cluster, report, region: '', servers: [], problem };
    const own = servers.filter((server) => server.agent === cluster && isOfCluster(server));
    const found = loadBalancersOf(state, applicant, terms, own, taken);
    for (const { address, port } of found.servers) taken.set(endpointText(address, port), cluster);
    return { cluster, report, region: terms.region, ...found };
  });
}

/** Holders first. */
function applicantsOf(
  { clusterNames, intent }: Configured,
  name: string,
  servers: readonly Server[],
  pending?: PendingReports,
): Applicant[] {
  const clusters = [...new Set([...clusterNames.keys(), ...(pending === undefined ? [] : [pending.cluster])])].sort();
  const applicants = clusters.flatMap((cluster): Applicant[] => {
    const stored = clusterNames.get(cluster)?.get(name);
    const report = cluster === pending?.cluster && pending.names.has(name) ? pending.names.get(name) : stored;
    if (report === undefined) return [];
    const isHolder = stored?.namespace === report.namespace && servers.some(({ agent }) => agent === cluster);
    return [{ cluster, report, terms: clusterTermsOf(intent, cluster), isHolder }];
  });
  return applicants.sort((one, other) => Number(other.isHolder) - Number(one.isHolder));
}

const inviteAgain = (cluster: string, flag: string) =>
  `add ${flag} to "${shellCommand`opengslb invite cluster --name ${cluster} --replace`}"`;

function nameProblem(active: ActiveConfiguration, applicant: Applicant, servers: readonly Server[]): SourceProblem | undefined {
  const { cluster, report, terms } = applicant;
  const { name } = report;
  if (terms === undefined) return { reason: `cluster ${cluster} is not invited`, remedy: 'run "opengslb invite cluster"' };
  if (!matchesAny(name, terms.names))
    return {
      reason: 'the name is outside the invitation of the cluster',
      remedy: `correct the host, or ${inviteAgain(cluster, '--names')}`,
    };
  const template = !active.domains.has(name) || active.derived.has(name) ? templateOf(active, name) : name;
  if (typeof template !== 'string') return template;
  const domain = active.domains.get(template);
  if (domain?.behind !== undefined) return { reason: `the name is served by the proxies of ${domain.behind}`, remedy: 'use another host' };
  if (!domain?.regions.includes(terms.region))
    return { reason: `${template} does not have the region ${terms.region}`, remedy: 'add it to the regions of that name' };
  if (!terms.names.includes(name) && !servers.every(isOfCluster))
    return {
      reason: 'the name has servers outside of clusters',
      remedy: `to share it, ${inviteAgain(cluster, shellCommand`--names ${name}`)}`,
    };
  return undefined;
}

function ownerProblem({ report }: Applicant, eligible: readonly Applicant[]): SourceProblem | undefined {
  const assigned = eligible.filter((each) => each.report.isAssigned);
  const serving = eligible.filter((each) => each.isHolder || each.report.addresses.length + each.report.dnsNames.length > 0);
  const owners = assigned.length > 0 ? assigned : serving.slice(0, 1);
  const [owner] = owners;
  if (owner === undefined || owners.some((each) => each.report.namespace === report.namespace)) return undefined;
  return {
    reason: `the name belongs to the namespace ${owner.report.namespace} in cluster ${owner.cluster}`,
    remedy: 'use the same namespace in all clusters, or assign the name with the value "assign" of the chart in each',
  };
}

/** `taken`: the cluster of each server by its endpoint; null: it is of none. */
function loadBalancersOf(
  state: Configured,
  { cluster, report, isHolder }: Applicant,
  terms: ClusterTerms,
  own: readonly Server[],
  taken: ReadonlyMap<string, string | null | undefined>,
): Pick<Placement, 'servers' | 'problem'> {
  const { port, weight } = report;
  const problemOf = (address: string): SourceProblem | undefined => {
    if (!isPermitted(state.configuration, terms, address))
      return {
        reason: `${address} is outside the networks of the cluster`,
        remedy: `correct it, or ${inviteAgain(cluster, '--networks')}`,
      };
    const holder = taken.get(endpointText(address, port));
    if (holder === undefined || holder === cluster) return undefined;
    const whose = holder === null ? 'a server outside of clusters' : `the load balancer of cluster ${holder}`;
    return { reason: `${address} is ${whose}`, remedy: 'remove that, or set the annotation opengslb/address' };
  };
  const accepted = (written: readonly string[], dnsNames: readonly string[]) => {
    const resolved = dnsNames.map((dnsName) => addressesOf(state, cluster, terms, dnsName));
    const reported = [...new Set([...written, ...resolved.flatMap((each) => ('reason' in each ? [] : each))])];
    const problem = [...resolved.flatMap((each) => ('reason' in each ? each : [])), ...reported.map(problemOf)].find(Boolean);
    return { problem, addresses: reported.filter((address) => problemOf(address) === undefined) };
  };
  const { addresses, problem } = accepted(report.addresses, report.dnsNames);
  const earlier = isHolder ? own.filter(({ address }) => isPermitted(state.configuration, terms, address)) : [];
  if (addresses.length === 0) return { problem, servers: earlier };
  const ofSpares = accepted(report.spares?.filter(isAddress) ?? [], spareNamesOf(report));
  const spares = ofSpares.addresses.filter((address) => !addresses.includes(address));
  const former = keptLoadBalancers(state, report, earlier, { addresses, spares });
  const formerAddresses = former.map(({ address }) => address);
  const servers = [
    ...addresses.map((address) => ({ address, port, weight: sharedWeight(weight, addresses, address) })),
    ...spares.map((address) => ({ address, port, weight: 0 })),
    ...former.map((server) => ({ ...server, weight: sharedWeight(weight, formerAddresses, server.address) })),
  ];
  return { problem: problem ?? ofSpares.problem, servers };
}

type Targets = Pick<ClusterName, 'dnsNames' | 'spares'>;

const isAddress = (target: string): boolean => canonicalAddress(target) !== undefined;
const spareNamesOf = ({ spares = [] }: Targets): readonly string[] => spares.filter((target) => !isAddress(target));
export const hostNamesOf = (report: Targets): readonly string[] => [...report.dnsNames, ...spareNamesOf(report)];

function addressesOf({ dnsNames }: Configured, cluster: string, terms: ClusterTerms, dnsName: string): readonly string[] | SourceProblem {
  if (!hasSuffix(terms, dnsName))
    return {
      reason: `the load balancer has the host name ${dnsName}, which is not permitted`,
      remedy: inviteAgain(cluster, '--dns-suffix'),
    };
  return (
    dnsNames.get(dnsName)?.addresses ?? { reason: `${dnsName} has no address yet`, remedy: 'wait, or check the resolvers of the overwatch' }
  );
}

/** The host names of load balancers that this node may look up. */
export function* loadBalancerNames({ clusterNames, intent }: Pick<Configured, 'clusterNames' | 'intent'>): Iterable<string> {
  for (const [cluster, reports] of clusterNames) {
    const terms = clusterTermsOf(intent, cluster);
    if (terms === undefined || terms.dns_suffixes.length === 0) continue;
    for (const report of reports.values()) yield* hostNamesOf(report).filter((dnsName) => hasSuffix(terms, dnsName));
  }
}

function hasSuffix({ dns_suffixes: suffixes }: ClusterTerms, dnsName: string): boolean {
  return suffixes.some((suffix) => dnsName === suffix || dnsName.endsWith(`.${suffix}`));
}

const ordinaryNetworks = ['0.0.0.0/0', '::/0'];

/** Thousands of names have the same few addresses, and comparing networks takes longer than everything else. */
const permitted = createMemo<ClusterTerms, { readonly file: object; readonly addresses: Map<string, boolean> }>();
const permittedMax = 50_000;

function isPermitted({ configuration, file }: ActiveConfiguration, terms: ClusterTerms, address: string): boolean {
  let known = permitted.get(terms);
  if (known?.file !== file || known.addresses.size >= permittedMax) known = permitted.keep(terms, { file, addresses: new Map() });
  return known.addresses.getOrInsertComputed(address, () =>
    isInNetworks(address, terms.networks ?? [...ordinaryNetworks, ...serverNetworks(configuration)]),
  );
}
