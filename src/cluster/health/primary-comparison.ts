/**
 * Compares the primaries of failover services with each peer. They follow from the health checks that a node has seen, so equal intent
 * does not make them equal: a node that was away has missed the failovers of that time.
 *
 * A difference is reported when it has lasted longer than checks need to notice a failure. Not compared are a peer
 * that does not respond, an overwatch that is joining, and a service whose primary is about to change. An overwatch that reaches no
 * server of a service takes the primary of its peers at once: `missed-failover.ts`.
 */

import { createHash } from 'node:crypto';
import { z } from 'zod';
import { isRejection } from '../../commands/command.ts';
import { primariesRecorded } from '../../events/node/node.ts';
import { candidatesWithin } from '../../projections/answers/answers.ts';
import type { Candidate } from '../../projections/answers/candidate-tiers.ts';
import {
  arePrimariesApart,
  awaitsCheck,
  primariesOf,
  primariesOfService,
  type RecordedPrimary,
} from '../../projections/answers/primaries.ts';
import { viewKey } from '../../projections/clients/client-views.ts';
import type { ActiveConfiguration } from '../../projections/configuration/configuration.ts';
import { isUsable } from '../../projections/decision/contest.ts';
import { checkSettingsOf } from '../../projections/health/check-settings.ts';
import { healthOf } from '../../projections/health/health.ts';
import { hasPeerVotes } from '../../projections/health/peer-votes.ts';
import { chosenPrimaryEntry } from '../../projections/intent/primary-entries.ts';
import type { NodePrimaries, PrimaryDifference, PrimaryStatus } from '../../projections/problems/facts.ts';
import { serversOf } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';
import { askEach, unanswered } from '../peers/operation.ts';
import type { PeerView } from '../peers/peer-links.ts';
import type { PeerParts } from '../peers/peer-parts.ts';
import { blindPrimaries, missedFailovers } from './missed-failover.ts';

const limits = {
  compareEveryMs: 3_000,
  requestMsMax: 15_000,
  /** The checks of two nodes are up to an interval apart, and a takeover needs one more. */
  toleratedIntervals: 3,
  toleratedMsMin: 10_000,
  /** Differences for which the peers are asked what they have seen. */
  examinedMax: 1_000,
} as const;

/** The response has no `primaries` if its digest is the same. */
const compare = {
  path: '/v1/primaries',
  request: z.object({ digest: z.string().max(64) }),
  response: z.object({ runningMs: z.number(), primaries: primariesRecorded.data.shape.primaries.optional() }),
  requestBytesMax: 256,
  responseBytesMax: 32 * 1024 * 1024,
};

const dispute = z.object({ service: z.string(), addresses: z.array(z.string()) });
type Dispute = z.output<typeof dispute>;

/** The response has one status for each dispute. */
const examine = {
  path: '/v1/primaries/status',
  request: z.object({ disputes: z.array(dispute).max(limits.examinedMax) }),
  response: z.object({ statuses: z.array(z.object({ healthyMs: z.record(z.string(), z.number()), choice: z.string() })) }),
  requestBytesMax: 1024 * 1024,
  responseBytesMax: 1024 * 1024,
};

export interface ComparisonParts extends PeerParts {
  /** The name of this node. */
  readonly node: string;
  readonly isJoining: () => boolean;
}

export interface PrimaryComparison {
  differences(): readonly PrimaryDifference[];
  start(): void;
  stop(): void;
}

interface PeerPrimaries {
  readonly node: string;
  readonly runningMs: number;
  readonly byService: ReadonlyMap<string, readonly RecordedPrimary[]>;
}

export function createPrimaryComparison({ engine, clock, channel, exchange, node, isJoining }: ComparisonParts): PrimaryComparison {
  const { state } = engine;
  let startedAt = clock.now();
  let found: readonly PrimaryDifference[] = [];
  let reported: readonly PrimaryDifference[] = [];
  let cancel: (() => void) | undefined;
  let isStopped = false;

  channel.serve(compare, ({ digest }) => {
    const primaries = isJoining() ? [] : settledPrimaries(state);
    return { runningMs: clock.now() - startedAt, ...(digest !== digestOf(primaries) && { primaries }) };
  });

  channel.serve(examine, ({ disputes }) => ({ statuses: disputes.map((each) => statusOf(state, each, clock.now())) }));

  const hasLasted = ({ since, toleratedMs }: PrimaryDifference): boolean => clock.now() - since >= toleratedMs;

  /** Returns the differences that have lasted, and those that this node may settle by itself. */
  function record(peers: readonly PeerPrimaries[]): readonly PrimaryDifference[] {
    const now = clock.now();
    const earlier = new Map(found.map(({ service, since }) => [service, since]));
    found = [...state.failoverStates.keys()].flatMap((service): PrimaryDifference[] => {
      const others = peers.flatMap(({ byService, ...peer }): NodePrimaries[] => {
        const primaries = byService.get(service);
        return primaries === undefined ? [] : [{ ...peer, primaries }];
      });
      if (!others.some(({ primaries }) => differs(state, service, primaries))) return [];
      const own = { node, runningMs: now - startedAt, primaries: primariesOfService(state, service) };
      return [{ service, since: earlier.get(service) ?? now, toleratedMs: toleratedMsOf(state, service), nodes: [own, ...others] }];
    });
    return found.filter((each) => hasLasted(each) || blindPrimaries(state, each.service).length > 0);
  }

  async function withStatuses(
    differences: readonly PrimaryDifference[],
    peers: readonly PeerView[],
  ): Promise<readonly PrimaryDifference[]> {
    if (differences.length === 0) return differences;
    const disputes = differences.slice(0, limits.examinedMax).map(disputeOf);
    const statuses = new Map<string, readonly PrimaryStatus[]>([[node, disputes.map((each) => statusOf(state, each, clock.now()))]]);
    const asked = peers.filter(({ name }) => differences.some(({ nodes }) => nodes.some((each) => each.node === name)));
    const ask = async ({ peer, name }: PeerView) =>
      statuses.set(name, (await peer.request(examine, { disputes }, limits.requestMsMax)).statuses);
    await Promise.all(asked.map((view) => ask(view).catch(unanswered)));
    return differences.map((difference, at) => ({
      ...difference,
      nodes: difference.nodes.map((each) => ({ ...each, status: statuses.get(each.node)?.[at] })),
    }));
  }

  async function round(): Promise<void> {
    const connected = exchange.views().filter(({ connection }) => connection === 'connected');
    const own = connected.length === 0 || isJoining() ? [] : settledPrimaries(state);
    const peers = own.length === 0 ? [] : await primariesOfPeers(connected, own);
    const examined = await withStatuses(record(peers), connected);
    if (isStopped) return;
    const followed = await followPeers(engine, examined);
    reported = examined.filter((each) => hasLasted(each) && !followed.has(each.service));
    if (isStopped) return;
    const dueAt = clock.now() + limits.compareEveryMs;
    cancel = clock.schedule(dueAt, () => {
      // A process that was stopped has missed as much as one that was away.
      if (clock.now() - dueAt > limits.toleratedMsMin) startedAt = clock.now();
      void round();
    });
  }

  return {
    differences: () => reported,
    start: () => void round(),
    stop() {
      isStopped = true;
      cancel?.();
    },
  };
}

/** Returns the services in which this node takes the primary of a peer. */
async function followPeers(engine: ComparisonParts['engine'], differences: readonly PrimaryDifference[]): Promise<ReadonlySet<string>> {
  const { state } = engine;
  // A choice may have arrived during the requests.
  const missed = differences.flatMap((each) => (isSettled(state, each.service) ? missedFailovers(state, each) : []));
  const commands = Array.from(
    Map.groupBy(missed, ({ peer }) => peer),
    ([peer, ofPeer]) => {
      const command = { kind: 'adoptPrimaries', peer, cause: 'blind', primaries: ofPeer.map(({ primary }) => primary) } as const;
      return engine
        .execute({ actor: { kind: 'system', name: 'peer' }, command }, { mayBuffer: true })
        .then((outcome) => (isRejection(outcome) ? [] : command.primaries));
    },
  );
  return new Set((await Promise.all(commands)).flat().map(({ service }) => service));
}

/** Of those that respond. A peer does not send them if they are the `expected` ones. */
export function primariesOfPeers(peers: readonly PeerView[], expected: RecordedPrimary[]): Promise<readonly PeerPrimaries[]> {
  const digest = digestOf(expected);
  return askEach(peers, async ({ peer, name }) => {
    const { runningMs, primaries = expected } = await peer.request(compare, { digest }, limits.requestMsMax);
    return [{ node: name, runningMs, byService: Map.groupBy(primaries, ({ service }) => service) }];
  });
}

function disputeOf({ service, nodes }: PrimaryDifference): Dispute {
  const addresses = nodes.flatMap(({ primaries }) => primaries.flatMap(({ A, AAAA }) => [A ?? [], AAAA ?? []].flat()));
  return { service, addresses: [...new Set(addresses)] };
}

function statusOf(state: State, { service, addresses }: Dispute, now: number): PrimaryStatus {
  const healthy = candidatesWithin(state, service, undefined).filter((each) => isUsable(each) && addresses.includes(each.address));
  return {
    healthyMs: Object.fromEntries(healthy.map((each) => [each.address, now - seenSince(state, service, each)])),
    choice: chosenPrimaryEntry(state.intent, service)?.change.version ?? '',
  };
}

/** A status does not change while it waits for votes, so only the checks show that this overwatch was cut off. */
function seenSince(state: State, service: string, { address, since, servers }: Candidate): number {
  if (!hasPeerVotes(state, service)) return since;
  return Math.max(since, ...servers.map(({ server }) => healthOf(state.health, service, address, server.port)?.lastFailedAt ?? 0));
}

function isSettled(state: State, service: string): boolean {
  return !awaitsCheck(state, service) && state.failoverStates.get(service)?.choice === undefined;
}

function settledPrimaries(state: State): RecordedPrimary[] {
  return primariesOf(state).filter(({ service }) => isSettled(state, service));
}

function digestOf(primaries: readonly RecordedPrimary[]): string {
  const lines = primaries.map(({ service, allowed, A, AAAA }) => `${service} ${viewKey(allowed)} ${A} ${AAAA}`);
  return createHash('sha256').update(lines.sort().join('\n')).digest('hex');
}

function differs(state: State, service: string, theirs: NodePrimaries['primaries']): boolean {
  const isApart = (own: (typeof theirs)[number]): boolean =>
    theirs.some((view) => viewKey(view.allowed) === viewKey(own.allowed) && arePrimariesApart(state, service, own, view));
  return isSettled(state, service) && primariesOfService(state, service).some(isApart);
}

/** Returns how far apart the checks of two nodes may notice the same change. */
export function toleratedMsOf({ configuration, registry }: State, service: string): number {
  const intervals = Array.from(
    serversOf(registry, service),
    (server) => checkSettingsOf(configuration as ActiveConfiguration, server).intervalMs,
  );
  return intervals.reduce((most, intervalMs) => Math.max(most, limits.toleratedIntervals * intervalMs), limits.toleratedMsMin);
}
