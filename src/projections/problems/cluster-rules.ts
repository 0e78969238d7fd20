/** Problems of Kubernetes clusters. None of them removes a name that is served. */

import { shellCommand } from '../../base/shell-command.ts';
import { dayMs } from '../../base/values/duration.ts';
import { providerZoneOf } from '../configuration/provider-zone.ts';
import { clusterTermsOf, invitedAtOf, invitedClusters } from '../kubernetes/cluster-terms.ts';
import type { State } from '../state.ts';
import { type Occurrence, type Rule, rebootMs } from './rule.ts';
import { counted } from './words.ts';

const runbook = 'runbooks/cluster-failing.md';

/** A cloud needs minutes for a new load balancer, and a warning is notified. */
const statusWrittenMs = 5 * 60_000;

export const clusterRules = {
  'cluster-failing': {
    meaning: 'The agent of a Kubernetes cluster cannot read its API server, or has never reported here',
    severities: ['warning'],
    graceMs: rebootMs,
    isCommon: true,
    remedy: 'Read the log of the agent in the cluster. The names of the cluster stay in DNS meanwhile.',
    runbook,
    find: ({ state }) => [...unreadableClusters(state), ...missingClusters(state)],
  },
  'cluster-awaited': {
    meaning: 'A Kubernetes cluster was invited in the last 15 minutes, and has not reported here',
    severities: ['notice'],
    remedy: 'Install the Helm chart of the agent in the cluster.',
    runbook,
    find: ({ state }) => awaitedClusters(state),
  },
  'cluster-names-rejected': {
    meaning: 'A Kubernetes cluster has names or addresses that the overwatch does not accept',
    severities: ['warning'],
    isCommon: true,
    remedy: 'Correct the Kubernetes object, the invitation of the cluster or the name.',
    runbook,
    find: ({ rejectedNames = [] }) =>
      rejectedNames.map(({ cluster, count, first, reason, remedy }) => ({
        subject: cluster,
        title: `Names of cluster ${cluster} are rejected`,
        text: `${counted(count, 'name')} rejected${count === 1 ? ':' : ', such as'} ${first}: ${reason}`,
        remedy,
        command: shellCommand`opengslb agents show ${cluster}`,
      })),
  },
  'cluster-names-waiting': {
    meaning: 'An object of a Kubernetes cluster has no address in its status, and no other cluster serves its name',
    severities: ['warning', 'notice'],
    isCommon: true,
    remedy: 'Check the controller of the load balancer, or set the annotation opengslb/address.',
    runbook,
    find: ({ state, waitingNames = [] }) =>
      Array.from(
        Map.groupBy(waitingNames, ({ cluster }) => cluster),
        ([cluster, names]) => {
          const { name, object, since } = names.reduce((oldest, each) => (each.since < oldest.since ? each : oldest));
          return {
            subject: cluster,
            severity: state.at - since < statusWrittenMs ? 'notice' : 'warning',
            title: `Names of cluster ${cluster} wait for an address`,
            text: `${counted(names.length, 'name')} without an address${names.length === 1 ? ':' : ', such as'} ${name} of ${object}`,
            since,
          };
        },
      ),
  },
  'balancer-unchecked': {
    meaning:
      'The overwatch runs in a Kubernetes cluster, where its checks bypass the load balancer, and no peer checks the load balancer from outside',
    severities: ['warning'],
    graceMs: dayMs,
    remedy: 'Run an overwatch outside this cluster, or restore the connection to it.',
    runbook,
    find: ({ uncheckedBalancers = [] }) =>
      Array.from(
        Map.groupBy(uncheckedBalancers, ({ cluster }) => cluster),
        ([cluster, balancers]) => ({
          subject: cluster,
          title: `A failure of the load balancer of cluster ${cluster} would go unnoticed`,
          text: `the checks of this overwatch bypass ${counted(balancers.length, 'load balancer')}${balancers.length === 1 ? ',' : ', such as'} ${balancers[0]?.endpoint}, and no peer checks from outside`,
          since: Math.min(...balancers.map(({ since }) => since)),
        }),
      ),
  },
} satisfies Record<string, Rule>;

function unreadableClusters({ clusterStatuses }: State): readonly Occurrence[] {
  const unreadable = [...clusterStatuses].filter(([, { problems }]) => problems.length > 0);
  return unreadable.map(([cluster, { problems, since }]) => ({
    subject: cluster,
    title: `Changes in cluster ${cluster} may not reach DNS`,
    text: problems.map(({ reason }) => reason).join('; '),
    remedy: [...new Set(problems.map(({ remedy }) => remedy))].join('; '),
    since,
    command: shellCommand`opengslb agents show ${cluster}`,
  }));
}

/** The time for `helm install`. */
const installationMs = 15 * 60_000;

export function missingClusterRemedy(cluster: string): string {
  return `Install the chart, and let its pods reach the gossip port of this overwatch. Only if no other overwatch has names of this cluster, run "${shellCommand`opengslb agents forget ${cluster} --reason TEXT`}".`;
}

/** After the time for the installation, `missingClusters` has them. */
function awaitedClusters({ configuration, intent, clusterStatuses, at }: State): readonly Occurrence[] {
  return invitedClusters(intent).flatMap((cluster) => {
    const since = invitedAtOf(intent, cluster) ?? at;
    if (clusterStatuses.has(cluster) || since + installationMs <= at) return [];
    const wildcards = clusterTermsOf(intent, cluster)?.names.filter((name) => name.startsWith('*')) ?? [];
    const effect =
      wildcards.length === 0 || providerZoneOf(configuration?.configuration)
        ? ''
        : `; until then, names without an answer below ${wildcards.join(', ')} get SERVFAIL`;
    return {
      subject: cluster,
      title: `Cluster ${cluster} has not reported yet`,
      text: `it is invited, but its agent has not reported yet${effect}`,
      remedy: missingClusterRemedy(cluster),
      since,
      command: shellCommand`opengslb agents show ${cluster}`,
    };
  });
}

/** Its agent may reach the other overwatches, whose answers then differ. */
function missingClusters({ intent, clusterStatuses, trust, at }: State): readonly Occurrence[] {
  return invitedClusters(intent).flatMap((cluster) => {
    const since = (invitedAtOf(intent, cluster) ?? at) + installationMs;
    // Without a pin, the reports are those of a peer.
    if ((clusterStatuses.has(cluster) && trust.has(cluster)) || since > at) return [];
    return [
      {
        subject: cluster,
        title: `Cluster ${cluster} is missing`,
        text: 'it is invited, but its agent has not reported here',
        remedy: missingClusterRemedy(cluster),
        since,
      },
    ];
  });
}
