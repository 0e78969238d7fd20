/**
 * Asks peers for their votes while a server of a name with `failback: manual` fails here, and records one `vote.recorded` for each failed
 * check (`projections/health/peer-votes.ts`). A poll lasts from the first failed check to the next success.
 *
 * A vote against the server stands until the peer sends another, so the check that reaches the threshold waits for nothing. But once the
 * votes have kept the server, the failures here prove nothing. Each vote then counts once, or a short restart would fill the threshold.
 *
 * A missing vote is awaited if it could change the outcome, unless the peer
 *
 *     is rejected for its release
 *     was silent or out of reach before the poll began, and still is
 *     has been silent for `silenceMs` of the wait: loss on the own uplink delays votes too, but some messages still arrive
 *     has sent no vote for `undecidedMsMax`
 *
 * After the votes have kept the server beyond its failure threshold, both waits last `disputeMs`. The log has these votes, so a dispute
 * outlasts a restart of this overwatch, and its wait then begins again.
 */
import type { Listener } from '../../engine/engine.ts';
import type { Vote } from '../../events/event.ts';
import { vantagePointsMax } from '../../events/settings/vantage-points.ts';
import { backendKey } from '../../projections/agents/claims.ts';
import type { ActiveConfiguration } from '../../projections/configuration/configuration.ts';
import { isDecided, outcomeOf } from '../../projections/decision/majority.ts';
import { checkSettingsOf, thresholdsOf } from '../../projections/health/check-settings.ts';
import { checkedServerOf } from '../../projections/health/evolve-checks.ts';
import { type BackendHealth, healthOf } from '../../projections/health/health.ts';
import { hasPeerVotes, tallyOf, type VotedServer } from '../../projections/health/peer-votes.ts';
import { undecidedMsMax } from '../../projections/health/votes.ts';
import { channelLimits, OutdatedError, type Peer, PeerError } from '../peers/operation.ts';
import type { PeerView } from '../peers/peer-links.ts';
import type { PeerParts } from '../peers/peer-parts.ts';
import { type Finding, requestVotes, serversInVoteMax } from './vote-requests.ts';

const limits = {
  /** The failures of one site share a request. */
  collectMs: 20,
  /** The interval of further attempts while a failed check awaits its votes. */
  retryMs: 500,
  /** A request may take so much longer than its checks. */
  deliveryMs: 10_000,
  silenceMs: 14_000,
  /** The wait on a path that is known to be bad. It outlasts the restart of a peer, whose vote alone may keep the primary. */
  disputeMs: 120_000,
} as const;

interface Poll {
  readonly server: VotedServer;
  timeoutMs: number;
  threshold: number;
  /** The failed checks whose votes are not recorded yet. */
  uncounted: number;
  /** For how long those have waited, without the time in which this process stood still. */
  waitedMs: number;
  /** Whether the votes have kept the server during this poll. */
  wasOutvoted: boolean;
  /** For how long a silent peer is awaited. */
  waitMs: number;
  readonly findings: Map<Peer, NonNullable<Finding>>;
  /** The peers that were asked since the last failed check, and those whose request is under way. */
  readonly asked: Set<Peer>;
  readonly asking: Set<Peer>;
  /** The peers that cause no wait while they are silent. */
  readonly lost: Set<Peer>;
}

export function createPeerPolls({ engine, clock, exchange }: PeerParts): { readonly listener: Listener; stop(): void } {
  const { state } = engine;
  const polls = new Map<string, Poll>();
  const requests = new WeakMap<Peer, number>();
  const timers = new Map<() => void, () => void>();
  let isStopped = false;

  const voters = (): readonly PeerView[] => exchange.views().slice(0, vantagePointsMax);

  function runOnceAfter(delayMs: number, task: () => void): void {
    if (isStopped || timers.has(task)) return;
    const run = (): void => {
      timers.delete(task);
      task();
    };
    timers.set(task, clock.schedule(clock.now() + delayMs, run));
  }

  function addFailure({ service, address, port }: VotedServer): void {
    const server = checkedServerOf(state, { service, address, port });
    if (server === undefined) return;
    const { failure: threshold } = thresholdsOf(state.configuration, server);
    const poll = polls.getOrInsertComputed(backendKey(server), () => ({
      ...newPoll({ service, address, port }, voters()),
      ...recordedDispute(healthOf(state.health, service, address, port), threshold),
    }));
    poll.timeoutMs = checkSettingsOf(state.configuration as ActiveConfiguration, server).timeoutMs;
    poll.threshold = threshold;
    poll.uncounted = poll.wasOutvoted ? 1 : Math.min(poll.uncounted + 1, poll.threshold);
    poll.asked.clear();
    runOnceAfter(limits.collectMs, step);
  }

  function record(poll: Poll, health: BackendHealth, peers: readonly PeerView[]): void {
    const votes = peers.map(({ peer, name }): Vote => ({ site: name.slice(0, 100), ...(poll.findings.get(peer) ?? noResponse) }));
    for (const { peer } of peers) updateLost(poll, peer);
    const awaited = peers.filter(({ peer }) => !poll.findings.has(peer) && !poll.lost.has(peer));
    const tally = tallyOf(state, health, votes);
    if (poll.waitedMs < Math.max(poll.waitMs, undecidedMsMax) && !isDecided(tally, awaited.length)) return;
    for (; poll.uncounted > 0; poll.uncounted -= 1) engine.observe({ type: 'vote.recorded', data: { ...poll.server, votes } });
    poll.waitedMs = 0;
    const isKept = outcomeOf(tally) !== 'fails';
    poll.wasOutvoted ||= isKept;
    if (isKept && health.run >= poll.threshold) poll.waitMs = limits.disputeMs;
    for (const [peer, finding] of poll.findings) if (!stands(poll, finding)) poll.findings.delete(peer);
  }

  async function ask(peer: Peer, own: readonly Poll[]): Promise<void> {
    requests.set(peer, (requests.get(peer) ?? 0) + 1);
    for (const { asked, asking } of own) for (const peers of [asked, asking]) peers.add(peer);
    const findings = await findingsOf(peer, own);
    requests.set(peer, (requests.get(peer) ?? 0) - 1);
    for (const [index, poll] of own.entries()) {
      const finding = findings[index];
      poll.asking.delete(peer);
      if (finding && (poll.uncounted > 0 || stands(poll, finding))) poll.findings.set(peer, finding);
      else poll.findings.delete(peer);
    }
    runOnceAfter(limits.collectMs, step);
  }

  function step(): void {
    const peers = voters();
    for (const [key, poll] of polls) {
      const { service, address, port } = poll.server;
      const health = healthOf(state.health, service, address, port);
      if (health?.repeated === undefined) polls.delete(key);
      else if (poll.uncounted > 0) record(poll, health, peers);
    }
    const open = [...polls.values()];
    for (const { peer } of peers) {
      const due = open.filter(({ asked, asking }) => !asked.has(peer) && !asking.has(peer));
      while (due.length > 0 && (requests.get(peer) ?? 0) < channelLimits.requestsPerOperation)
        void ask(peer, due.splice(0, serversInVoteMax));
    }
    if (open.some(({ uncounted }) => uncounted > 0)) runOnceAfter(limits.retryMs, retry);
  }

  function retry(): void {
    for (const poll of polls.values()) {
      if (poll.uncounted === 0) continue;
      poll.waitedMs += limits.retryMs;
      for (const peer of poll.asked) if (!poll.findings.has(peer) && !poll.asking.has(peer)) poll.asked.delete(peer);
    }
    step();
  }

  return {
    listener({ cause }) {
      if (!('event' in cause) || cause.event.type !== 'validation.recorded') return;
      const { data } = cause.event;
      if (!data.ok && hasPeerVotes(state, data.service)) addFailure(data);
      else if (polls.size > 0) polls.delete(backendKey(data));
    },
    stop() {
      isStopped = true;
      for (const cancel of timers.values()) cancel();
    },
  };
}

const noResponse = { ok: null, error: 'no response' } as const;

function newPoll(server: VotedServer, peers: readonly PeerView[]): Poll {
  const lost = new Set(peers.map(({ peer }) => peer).filter(isSilent));
  return {
    server,
    timeoutMs: 0,
    threshold: 0,
    uncounted: 0,
    waitedMs: 0,
    wasOutvoted: false,
    waitMs: limits.silenceMs,
    findings: new Map(),
    asked: new Set(),
    asking: new Set(),
    lost,
  };
}

/** What remains of a poll that began before this process. No peer counts as lost, because the silent one may have kept the server. */
function recordedDispute(health: BackendHealth | undefined, threshold: number): Partial<Poll> {
  if (!health?.repeated?.ok || health.repeated.votes.length === 0) return {};
  return { wasOutvoted: true, ...(health.run >= threshold && { waitMs: limits.disputeMs, lost: new Set<Peer>() }) };
}

/** Whether the vote also counts for later failed checks. A server that worked may have died since. */
function stands({ wasOutvoted }: Poll, { ok }: NonNullable<Finding>): boolean {
  return !ok && !wasOutvoted;
}

function isSilent(peer: Peer): boolean {
  const { silentMs, isRefusing, unansweredMs } = peer.contact();
  return isRefusing || silentMs >= limits.silenceMs || unansweredMs >= undecidedMsMax;
}

function updateLost({ lost, waitedMs, waitMs }: Poll, peer: Peer): void {
  if (!isSilent(peer)) lost.delete(peer);
  else if (waitedMs >= waitMs) lost.add(peer);
}

/** Empty: the peer does not respond. */
async function findingsOf(peer: Peer, polls: readonly Poll[]): Promise<readonly Finding[]> {
  const timeoutMs = Math.max(...polls.map((poll) => poll.timeoutMs)) + limits.deliveryMs;
  try {
    return (await peer.request(requestVotes, { servers: polls.map(({ server }) => server) }, timeoutMs)).findings;
  } catch (error) {
    if (!(error instanceof PeerError)) throw error;
    return error instanceof OutdatedError ? polls.map(() => ({ ok: null, error: 'its release is rejected' })) : [];
  }
}
