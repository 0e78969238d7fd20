/**
 * What is certain about the load balancers of clusters (`docs/reference/kubernetes.md`). Each state of a name's objects enters the ledger as
 * a change of the cluster, so the ledger knows which reports an overwatch may have. With one of these reports, an address is a server:
 *
 *     the report            the address                                                   is a server
 *     lacks the name        any                                                           no
 *     has the address       any                                                           yes
 *     has other addresses   has passed as a server so far, and the others never worked    yes
 *     has other addresses   may have been one, and the others may not be usable yet       perhaps
 *     has other addresses   any other                                                     no
 *
 * An empty copy that takes the identity changes no name, and the cluster gets the identity back if the overwatches had one of its names.
 */

import { isDeepStrictEqual } from 'node:util';
import type { Condition } from '../world/servers.ts';
import type { Address, Port, SeenBalancer } from './addresses.ts';
import type { Ledger, ObservingContext, Reader } from './ledger.ts';
import { type ClusterReport, edit } from './subjects.ts';
import { agentReconnectsMs, type Lasting, type Links, type Truth } from './truth.ts';

type Report = ClusterReport | undefined;

export interface ClusterWatch {
  /** Call it after each step, and once a second. */
  update(): void;
  /** Those that the overwatch of the reader may have. */
  reportsOf(reader: Reader, cluster: string, name: string): readonly Report[];
  /** For how long no report of the cluster can have arrived; -1: one may have. Infinity: none since the start of the overwatch. */
  silentMs(cluster: string, overwatch: string): number;
  /** Whether the overwatch receives each change of the name at once. */
  isFollowed(cluster: string, name: string, overwatch: string): boolean;
}

/** A displaced agent waits until the other one is stale, and then for its own next attempt. */
const identityReturnsMs = 90_000;
/** A cluster whose names are kept is accepted with its first attempt. */
const keptIdentityReturnsMs = 15_000;

export function watchClusters(truth: Truth, ledger: Ledger, links: Links, lasting: Lasting): ClusterWatch {
  const recorded = new Map<string, Report>();
  /** Clusters whose copy an overwatch may have accepted, with the names that an overwatch may have lacked since. */
  const displaced = new Map<string, Set<string>>();
  /** Names that may be kept as a cluster reported them before it was rebuilt. */
  const inherited = new Set<string>();
  const everyReport = (cluster: string, service: string) => ledger.valuesOf({ kind: 'cluster-name', service, name: cluster });
  const isHeard = (cluster: string, overwatch: string): boolean => links(cluster, overwatch) > agentReconnectsMs;

  function record(cluster: string, name: string, isFirst: boolean): void {
    const report = truth.clusterOf(cluster).reportOf(name);
    if (isDeepStrictEqual(report, recorded.get(`${cluster} ${name}`))) return;
    recorded.set(`${cluster} ${name}`, report);
    displaced.get(cluster)?.add(name);
    const change = ledger.begin(cluster, [edit('cluster-name', name, cluster, report)]);
    ledger.acknowledge(change);
    for (const overwatch of isFirst ? truth.overwatches : []) change.mustBeOn.set(overwatch, 0);
  }

  function silentMs(cluster: string, overwatch: string): number {
    const ms = lasting(`${cluster} is silent on ${overwatch}`, truth.isSilent(cluster, overwatch) && !truth.clusterOf(cluster).isCopied());
    const runningMs = truth.now() - (truth.runningSince(overwatch) ?? truth.now());
    return ms > runningMs + 1_000 && !truth.wasPaused(overwatch) ? Infinity : Math.min(ms, runningMs);
  }

  function update(isFirst = false): void {
    for (const { name: cluster, names } of truth.clusters) {
      for (const name of names) record(cluster, name, isFirst);
      for (const overwatch of truth.overwatches) silentMs(cluster, overwatch);
      const isHeardByAll = truth.overwatches.map((overwatch) => isHeard(cluster, overwatch)).every(Boolean);
      followIdentity(cluster, names, isHeardByAll);
      for (const name of names) {
        if (truth.clusterOf(cluster).isRebuilt()) inherited.add(`${cluster} ${name}`);
        else if (isHeardByAll && !displaced.has(cluster) && keptReports(cluster, name).length === 0) inherited.delete(`${cluster} ${name}`);
      }
    }
  }

  function followIdentity(cluster: string, names: readonly string[], isHeardByAll: boolean): void {
    const isCopied = truth.clusterOf(cluster).isCopied();
    if (isCopied && !isHeardByAll && !displaced.has(cluster)) displaced.set(cluster, new Set());
    const isKept = names.some((name) => recorded.get(`${cluster} ${name}`) !== undefined && !displaced.get(cluster)?.has(name));
    const aloneMs = lasting(`${cluster} is alone`, !isCopied && isHeardByAll);
    const backMs = lasting(`${cluster} is back`, isKept && isHeardByAll);
    if (aloneMs > identityReturnsMs || backMs > keptIdentityReturnsMs) displaced.delete(cluster);
  }

  /** Those with a load balancer that the rebuilt cluster does not report. */
  function keptReports(cluster: string, name: string): readonly Report[] {
    if (!inherited.has(`${cluster} ${name}`)) return [];
    const present = recorded.get(`${cluster} ${name}`)?.balancers.map(({ address }) => address) ?? [];
    return everyReport(cluster, name).filter((report) => report?.balancers.some(({ address }) => !present.includes(address)));
  }

  update(true);
  return {
    update,
    silentMs,
    isFollowed: (cluster, name, overwatch) =>
      isHeard(cluster, overwatch) && !displaced.has(cluster) && !inherited.has(`${cluster} ${name}`),
    reportsOf(reader, cluster, name) {
      const reports = reader.possible('cluster-name', name, cluster);
      const lacked = displaced.get(cluster);
      if (lacked === undefined) return [...reports, ...keptReports(cluster, name)];
      if (reports.includes(undefined)) lacked.add(name);
      return [...(lacked.has(name) ? [undefined] : []), ...everyReport(cluster, name)];
    },
  };
}

/** What this file reads of the context of `observe-addresses.ts`. */
interface NameContext extends ObservingContext {
  readonly clusters: ClusterWatch;
  readonly domains: readonly unknown[];
}

const port = 80;
const promptMs = 100;
const hasPassed = (address: Address | undefined): boolean => address !== undefined && address.passingMs > address.returnsMs;

/** One for each address that a cluster has had for the name. `before`: the addresses of the last observation. */
export function balancerPortsOf(context: NameContext, before: readonly Address[]): readonly Port[] {
  const { truth, ledger, reader, clusters, service } = context;
  return truth.clusters.flatMap(({ name: cluster, region }) => {
    const all = ledger.valuesOf({ kind: 'cluster-name', service, name: cluster }).flatMap((report) => report?.balancers ?? []);
    const reports = all.length === 0 ? [] : clusters.reportsOf(reader, cluster, service);
    return Array.from(new Set(all.flatMap(({ address }) => address ?? [])), (address) => {
      const server = { address, port, region, weight: 50, health_check: { path: '/', host: service } };
      const own = before.find((each) => each.address === address);
      const values = reports.flatMap((report) => listingsBy(report, address, before, truth));
      const balancer = observeBalancer(context, cluster, address, reports, own);
      return { server, balancer, agent: undefined, values: values.map((isListed) => (isListed ? server : undefined)) };
    });
  });
}

function listingsBy(report: Report, address: string, before: readonly Address[], truth: Truth): readonly boolean[] {
  if (report === undefined) return [false];
  const others = report.balancers.map((each) => each.address);
  if (others.includes(address)) return [true];
  const seen = (text: string | undefined) => before.find((each) => each.address === text);
  if (hasPassed(seen(address)) && others.every((other) => other === undefined || !truth.hasServer({ address: other, port }))) return [true];
  const isReplaced = seen(address)?.mayBeListed === false || others.every((other) => (seen(other)?.usableMs ?? -1) >= 0);
  return isReplaced ? [false] : [true, false];
}

function observeBalancer(context: NameContext, cluster: string, address: string, all: readonly Report[], before?: Address): SeenBalancer {
  const { truth, clusters, overwatch, service, hasStarted } = context;
  const reports = all.filter((report) => report !== undefined);
  const ownOf = ({ balancers }: ClusterReport) => balancers.filter((each) => each.address === address);
  const mayBeReplaced = reports.some((report) => ownOf(report).length === 0);
  const isDrainedBy = (report: ClusterReport): boolean => ownOf(report).length > 0 && ownOf(report).every(({ isDrained }) => isDrained);
  // An address that is only kept has the weight that it had, or that of its successor.
  const mayDrain = (report: ClusterReport): boolean =>
    (ownOf(report).length > 0 ? ownOf(report) : [...report.balancers, { isDrained: before?.balancer?.mayBeDrained !== false }]).some(
      ({ isDrained }) => isDrained,
    );
  const status = truth.clusterOf(cluster).statusOf(service);
  // A server that is added again begins without results.
  const isKnown = !hasStarted && !context.domains.includes(undefined) && !all.includes(undefined);
  const hasServed = isKnown && (hasPassed(before) || before?.balancer?.hasServed === true);
  // The status 404 passes a check while the agent may confirm the name.
  const isEmpty = status === 404 && hasServed && clusters.silentMs(cluster, overwatch) > agentReconnectsMs;
  return {
    cluster,
    condition: conditionBy(status, isEmpty),
    isUp: truth.conditionOf({ address, port }, promptMs) === 'works',
    mayBeDrained: reports.some(mayDrain),
    mayBeUnready: reports.some(({ isReady }) => !isReady),
    isOut: reports.length > 0 && reports.every((report) => !report.isReady || isDrainedBy(report)),
    mayBeReplaced,
    isDeleted: truth.clusterOf(cluster).reportOf(service) === undefined && clusters.isFollowed(cluster, service, overwatch),
    hasServed,
    isEmpty,
  };
}

function conditionBy(status: number, isEmpty: boolean): Condition {
  if (status === 200) return 'works';
  return status === 404 && !isEmpty ? 'unsteady' : 'fails';
}
