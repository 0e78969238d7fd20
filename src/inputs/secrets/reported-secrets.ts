/**
 * The secrets that agents report: in labels for Traefik, and in the check paths of clusters. They become digests before they reach a command,
 * as those of the configuration do. Only the document for Traefik, the checks and the peers receive their values.
 */
import { join } from 'node:path';
import { isSame } from '../../base/plain-data.ts';
import { attributes } from '../../commands/servers/servers.ts';
import type { NewEvent } from '../../events/event.ts';
import type { Host } from '../../platform/host/host.ts';
import { allPendingChecks } from '../../projections/health/pending-checks.ts';
import { isOfCluster } from '../../projections/kubernetes/cluster-names.ts';
import { allServers, type Server } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';
import type { ActiveSecrets } from '../configuration/reload/reload.ts';
import { digestInPath, redactStoredPath } from './check-paths.ts';
import { digestsInLabels, redactStoredLabel } from './label-secrets.ts';
import { openSecretStore, type Replace, type SecretStore, type SecretStoreOptions } from './secret-store.ts';

export interface ReportedSecrets {
  readonly labels: SecretStore;
  readonly checkPaths: SecretStore;
}

interface ReportedSecretsOptions extends Pick<SecretStoreOptions, 'key' | 'clock' | 'logger'> {
  /** The data directory. */
  readonly folder: string;
  readonly state: State;
}

export function openReportedSecrets(host: Host, { folder, state, ...options }: ReportedSecretsOptions): ReportedSecrets {
  return {
    labels: openSecretStore(host, { ...options, path: join(folder, 'secrets', 'labels.json'), used: () => digestsOfLabels(state) }),
    checkPaths: openSecretStore(host, { ...options, path: join(folder, 'secrets', 'check-paths.json'), used: () => digestsOfPaths(state) }),
  };
}

function digestsOfLabels(state: State): readonly string[] {
  return [...state.labels.values()].flatMap((backends) => [...backends.values()].flatMap(({ labels }) => digestsInLabels(labels)));
}

const clusterServers = ({ registry }: State): readonly Server[] => allServers(registry).filter(isOfCluster);

function digestsOfPaths(state: State): readonly string[] {
  const paths = [
    ...[...state.clusterNames.values()].flatMap((names) => Array.from(names.values(), ({ healthPath }) => healthPath)),
    ...clusterServers(state).map(({ healthCheck }) => healthCheck?.path),
    ...Array.from(allPendingChecks(state.pendingChecks), ({ old }) => old.own?.path),
  ];
  return paths.flatMap((path) => digestInPath(path) ?? []);
}

/** The secrets that checks may send: those of the configuration, of clusters, and of commands. */
export function secretsOfChecks(...sources: readonly Readonly<ActiveSecrets>[]): Readonly<ActiveSecrets> {
  let parts: readonly ActiveSecrets['current'][] = [];
  let all: ActiveSecrets['current'] = new Map();
  return {
    get current() {
      const present = sources.map(({ current }) => current);
      if (present.some((part, index) => part !== parts[index])) all = new Map(present.flatMap((part) => [...part]));
      parts = present;
      return all;
    },
  };
}

/** The events that replace the plain secrets in a recovered state. Without them, each checkpoint would repeat those of an absent agent. */
export function redactingEvents(state: State, { labels, checkPaths }: ReportedSecrets): readonly NewEvent[] {
  return [
    ...labels.keep((replace) => redactedLabels(state, replace)),
    ...checkPaths.keep((replace) => [...redactedReports(state, replace), ...redactedChecks(state, replace)]),
  ];
}

function redactedLabels(state: State, replace: Replace): readonly NewEvent[] {
  return [...state.labels].flatMap(([agent, known]): readonly NewEvent[] => {
    const backends = [...known.values()].flatMap((backend) => {
      const labels = backend.labels.map((label) => redactStoredLabel(label, replace));
      return isSame(labels, backend.labels) ? [] : [{ ...backend, labels }];
    });
    return backends.length === 0 ? [] : [{ type: 'labels.changed', data: { agent, backends } }];
  });
}

function redactedReports({ clusterNames, clusterStatuses }: State, replace: Replace): readonly NewEvent[] {
  return [...clusterStatuses].flatMap(([agent, { isListed, problems }]): readonly NewEvent[] => {
    const names = [...(clusterNames.get(agent)?.values() ?? [])].flatMap((report) => {
      const healthPath = report.healthPath && redactStoredPath(report.healthPath, replace);
      return healthPath === report.healthPath ? [] : [{ ...report, healthPath }];
    });
    return names.length === 0 ? [] : [{ type: 'cluster.reported', data: { agent, names, removed: [], isListed, problems: [...problems] } }];
  });
}

function redactedChecks(state: State, replace: Replace): readonly NewEvent[] {
  return clusterServers(state).flatMap(({ service, address, port, region, weight, host, healthCheck, agent }): readonly NewEvent[] => {
    const path = healthCheck?.path && redactStoredPath(healthCheck.path, replace);
    if (path === healthCheck?.path) return [];
    const data = { service, address, port, ...attributes(region, weight, host, { ...healthCheck, path }, agent) };
    return [{ type: 'server.updated', data }];
  });
}
