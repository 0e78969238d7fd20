/**
 * Takes the reports of a Kubernetes cluster from a peer that is ahead, while the agent does not report here. The names are divided into
 * buckets, and only those with another digest are sent, so a deletion needs no record. While all clusters report, nothing is sent.
 */
import { createHash } from 'node:crypto';
import { z } from 'zod';
import { memoize } from '../../base/memoize.ts';
import type { Follower } from '../../engine/engine.ts';
import { type ClusterName, clusterLimits, clusterName, reportProgress } from '../../events/kubernetes/clusters.ts';
import { entriesOf, wholeEntry } from '../../projections/intent/intent.ts';
import { unlistedClusters } from '../../projections/kubernetes/cluster-terms.ts';
import { isAheadOf, ownProgressOf } from '../../projections/kubernetes/report-progress.ts';
import type { State } from '../../projections/state.ts';
import { type Peers, unanswered } from '../peers/operation.ts';
import type { PeerView } from '../peers/peer-links.ts';
import type { PeerParts } from '../peers/peer-parts.ts';

const limits = { askEveryMs: 1_000, progressMsMax: 2_000, namesMsMax: 30_000, buckets: 256 } as const;

const progressOperation = {
  path: '/v1/cluster-progress',
  request: z.object({}),
  /** `invitation`: a peer with another one may still have the names of a cluster that was forgotten. */
  response: z.array(z.object({ cluster: z.string(), invitation: z.string(), progress: reportProgress })),
  requestBytesMax: 1024,
  responseBytesMax: 1024 * 1024,
};

const namesOperation = {
  path: '/v1/cluster-names',
  request: z.object({ cluster: z.string(), digests: z.array(z.int()).length(limits.buckets) }),
  /** All names of the buckets that differ. */
  response: z.object({
    progress: reportProgress.optional(),
    buckets: z.array(z.int()).max(limits.buckets),
    names: z.array(clusterName).max(clusterLimits.namesMax),
  }),
  requestBytesMax: 8 * 1024,
  responseBytesMax: 64 * 1024 * 1024,
};

const sha256Of = (text: string): Buffer => createHash('sha256').update(text).digest();

/** Reports are replaced, never changed. The order of their fields depends on where they were read. */
const summaryOf = memoize((report: ClusterName) => ({
  bucket: sha256Of(report.name).readUInt8(0),
  digest: sha256Of(JSON.stringify(report, Object.keys(report).sort())).readUIntBE(0, 6),
}));

/** Each node has its own digests of secrets, so peers exchange the values. */
export interface ReportSecrets {
  readonly restore: (report: ClusterName) => ClusterName;
  readonly redact: (reports: readonly ClusterName[]) => ClusterName[];
}

function reportsOf({ clusterNames }: State, cluster: string, { restore }: ReportSecrets): ClusterName[] {
  return Array.from(clusterNames.get(cluster)?.values() ?? [], restore);
}

function digestsOf(reports: readonly ClusterName[]): number[] {
  const digests = new Array<number>(limits.buckets).fill(0);
  for (const { bucket, digest } of reports.map(summaryOf)) digests[bucket] = ((digests[bucket] as number) + digest) % 2 ** 48;
  return digests;
}

function inBuckets(reports: readonly ClusterName[], buckets: readonly number[]): ClusterName[] {
  const wanted = new Set(buckets);
  return reports.filter((report) => wanted.has(summaryOf(report).bucket));
}

const invitationOf = ({ intent }: State, name: string): string =>
  wholeEntry(entriesOf(intent, { section: 'cluster', name }))?.change.id ?? '';

export function serveClusterReports(state: State, channel: Peers, secrets: ReportSecrets): void {
  channel.serve(progressOperation, () =>
    [...state.clusterStatuses].flatMap(([cluster, { progress }]) =>
      progress === undefined ? [] : [{ cluster, invitation: invitationOf(state, cluster), progress }],
    ),
  );
  channel.serve(namesOperation, ({ cluster, digests }) => {
    const reports = reportsOf(state, cluster, secrets);
    const buckets = digestsOf(reports).flatMap((digest, bucket) => (digest === digests[bucket] ? [] : [bucket]));
    return { progress: state.clusterStatuses.get(cluster)?.progress, buckets, names: inBuckets(reports, buckets) };
  });
}

export interface FollowerParts extends PeerParts {
  readonly secrets: ReportSecrets;
}

export function followClusterReports({ engine, clock, exchange, secrets }: FollowerParts): Follower<Promise<void>> {
  const { state } = engine;
  let phase: 'stopped' | 'idle' | 'asking' = 'stopped';
  let cancel = (): void => {};

  async function take({ peer, name }: PeerView, cluster: string): Promise<void> {
    const [own, since] = [reportsOf(state, cluster, secrets), ownProgressOf(state, cluster)];
    const { progress, buckets, names } = await peer.request(namesOperation, { cluster, digests: digestsOf(own) }, limits.namesMsMax);
    if (progress === undefined || phase === 'stopped') return;
    const kept = new Set(names.map((report) => report.name));
    const removed = inBuckets(own, buckets).flatMap((report) => (kept.has(report.name) ? [] : [report.name]));
    const command = { kind: 'takeNames', cluster, peer: name, since, progress, names: secrets.redact(names), removed } as const;
    await engine.execute({ command, actor: { kind: 'system', name: 'overwatch' } }, { mayBuffer: true });
  }

  async function ask(view: PeerView): Promise<void> {
    for (const { cluster, invitation, progress } of await view.peer.request(progressOperation, {}, limits.progressMsMax)) {
      const isWanted = unlistedClusters(state).includes(cluster) && invitation === invitationOf(state, cluster);
      if (isWanted && isAheadOf(progress, ownProgressOf(state, cluster))) await take(view, cluster);
    }
  }

  async function round(): Promise<void> {
    const connected = exchange.views().filter(({ connection }) => connection === 'connected');
    if (unlistedClusters(state).length > 0) await Promise.all(connected.map((view) => ask(view).catch(unanswered)));
    if (phase === 'stopped') return;
    phase = 'idle';
    scheduleRound(limits.askEveryMs);
  }

  function scheduleRound(afterMs: number): void {
    if (phase !== 'idle' || !state.intent.has('cluster') || unlistedClusters(state).length === 0) return;
    phase = 'asking';
    cancel = clock.schedule(clock.now() + afterMs, () => void round());
  }

  return {
    listener: () => scheduleRound(0),
    /** Resolves after the first round. */
    start() {
      phase = 'asking';
      return round();
    },
    stop() {
      phase = 'stopped';
      cancel();
    },
  };
}
