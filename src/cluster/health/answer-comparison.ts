/**
 * Finds the addresses about which connected overwatches keep disagreeing (`projections/drift/disputed-addresses.ts`).
 *
 * An overwatch with failed servers sends their digest to its peers, and a peer with another digest then asks too. So nothing is sent while
 * all checks pass, and only a digest while the same servers fail everywhere. Answers are requested only for names whose failures differ.
 */
import { z } from 'zod';
import type { Clock } from '../../platform/clock.ts';
import { checkedAnswerOf, disputedAddresses, type NodeAnswer, partialFailuresOf } from '../../projections/drift/disputed-addresses.ts';
import type { KeptViews } from '../../projections/kept-views.ts';
import type { AnswerDifference } from '../../projections/problems/facts.ts';
import { askEach, type Peers } from '../peers/operation.ts';
import type { PeerView } from '../peers/peer-links.ts';
import { toleratedMsOf } from './primary-comparison.ts';

const limits = {
  compareEveryMs: 5_000,
  requestMsMax: 5_000,
  /** A request of a peer counts for this time, and so does a difference that a lost response hides. */
  rememberedMs: 15_000,
  /** An overwatch may need this time to leave its own host. */
  toleratedMsMin: 30_000,
  servicesMax: 1_000,
} as const;

const responseBytesMax = 32 * 1024 * 1024;
const addresses = z.array(z.string().max(45));

/** The response has no `lines` if its digest is the same. */
const compareFailures = {
  path: '/v1/failures',
  request: z.object({ digest: z.string().max(64) }),
  response: z.object({ lines: z.array(z.string().max(360)).optional() }),
  requestBytesMax: 256,
  responseBytesMax,
};

const listAnswers = {
  path: '/v1/checked-answers',
  request: z.object({ services: z.array(z.string().max(300)).max(limits.servicesMax) }),
  response: z.object({
    answers: z.array(z.object({ service: z.string(), answered: addresses, confirmed: addresses, withheld: addresses })),
  }),
  requestBytesMax: 310 * limits.servicesMax,
  responseBytesMax,
};

export interface AnswerComparisonParts {
  readonly views: KeptViews;
  readonly clock: Clock;
  readonly channel: Peers;
  readonly node: string;
  /** Returns the connected peers that have the configuration of this overwatch. */
  readonly equalPeers: () => readonly Pick<PeerView, 'peer' | 'name'>[];
  readonly isJoining: () => boolean;
}

export function createAnswerComparison({ views, clock, channel, node, equalPeers, isJoining }: AnswerComparisonParts) {
  let found = new Map<string, AnswerDifference & { readonly seenAt: number }>();
  let reported: readonly AnswerDifference[] = [];
  let peerDifferedAt = -Infinity;
  let cancel: (() => void) | undefined;
  let isStopped = false;
  const ownAnswers = (services: readonly string[]) => (isJoining() ? [] : services.map((service) => views.of(checkedAnswerOf, service)));

  channel.serve(compareFailures, ({ digest }) => {
    const own = views.ofAll(partialFailuresOf);
    if (digest === own.digest) return {};
    peerDifferedAt = clock.now();
    return { lines: own.lines };
  });
  channel.serve(listAnswers, ({ services }) => ({ answers: ownAnswers([...new Set(services)]) }));

  async function answersInDoubt(): Promise<readonly NodeAnswer[]> {
    const { digest, lines } = views.ofAll(partialFailuresOf);
    if (isJoining() || (digest === '' && clock.now() - peerDifferedAt > limits.rememberedMs)) return [];
    const peers = equalPeers();
    const differing = await askEach(peers, async ({ peer }) => {
      const response = await peer.request(compareFailures, { digest }, limits.requestMsMax);
      return response.lines === undefined ? [] : [...without(lines, response.lines), ...without(response.lines, lines)];
    });
    const known = new Set(differing.map((line) => line.slice(0, line.indexOf(' '))).filter((name) => views.state.health.has(name)));
    const services = [...known].sort().slice(0, limits.servicesMax);
    if (services.length === 0) return [];
    const ofPeers = await askEach(peers, async ({ peer, name }) => {
      const { answers } = await peer.request(listAnswers, { services }, limits.requestMsMax);
      return answers.filter(({ service }) => known.has(service)).map((answer) => ({ ...answer, node: name }));
    });
    return [...ownAnswers(services).map((answer) => ({ ...answer, node })), ...ofPeers];
  }

  async function round(): Promise<void> {
    const byService = Map.groupBy(await answersInDoubt(), ({ service }) => service);
    if (isStopped) return;
    const [earlier, now] = [found, clock.now()];
    found = new Map([...earlier].filter(([, { seenAt }]) => now - seenAt < limits.rememberedMs));
    for (const [service, answers] of byService)
      for (const address of disputedAddresses(answers)) {
        const key = `${service} ${address}`;
        found.set(key, { service, address, answers, since: earlier.get(key)?.since ?? now, seenAt: now });
      }
    reported = [...found.values()].filter(
      ({ service, since, seenAt }) => seenAt - since >= Math.max(limits.toleratedMsMin, toleratedMsOf(views.state, service)),
    );
    cancel = clock.schedule(now + limits.compareEveryMs, () => void round());
  }

  return {
    differences: (): readonly AnswerDifference[] => reported,
    start: (): void => void round(),
    stop(): void {
      isStopped = true;
      cancel?.();
    },
  };
}

function without(lines: readonly string[], others: readonly string[]): readonly string[] {
  const excluded = new Set(others);
  return lines.filter((line) => !excluded.has(line));
}
