/**
 * Asks each peer once a second for the takeovers of names with `failback: manual`, and records those that this overwatch follows
 * (`adopted-takeovers.ts`). Without such a name, nothing is sent.
 */
import { createHash } from 'node:crypto';
import { z } from 'zod';
import type { Follower } from '../../engine/engine.ts';
import { takeoversAdopted } from '../../events/traffic-moves/primaries.ts';
import type { Clock } from '../../platform/clock.ts';
import { generationOf } from '../../projections/decision/succession.ts';
import { hasOnePrimary } from '../../projections/traffic-moves/traffic-moves.ts';
import { type Peer, unanswered } from '../peers/operation.ts';
import type { PeerView } from '../peers/peer-links.ts';
import type { PeerParts } from '../peers/peer-parts.ts';
import { type Absence, adoptedTakeovers, keyOfView, type Offer, offersOf, type PeerTakeovers } from './adopted-takeovers.ts';

const limits = {
  askEveryMs: 1_000,
  requestMsMax: 5_000,
  /** A timer that is later shows that the process was paused. */
  lateMsMax: 2_000,
  /** An overwatch that has answered its old primary for longer after its return is one side of a partition. */
  returnMsMax: 60_000,
} as const;

/** The response has no `offers` if its digest is the same. Its times are by the clock `now`. */
const listTakeovers = {
  path: '/v1/takeovers',
  request: z.object({ digest: z.string().max(64) }),
  response: z.object({
    now: z.int(),
    absences: z.array(z.object({ from: z.int(), until: z.int() })),
    offers: z.array(takeoversAdopted.data.omit({ peer: true }).required({ primaries: true }).strip()).optional(),
  }),
  requestBytesMax: 256,
  responseBytesMax: 32 * 1024 * 1024,
};

export interface TakeoverParts extends PeerParts {
  readonly isJoining: () => boolean;
  /** The last time at which this node ran before its start. */
  readonly stoppedAt: number;
}

/** Call it before the port of peers opens. */
export function createTakeoverFollower({ engine, clock, channel, exchange, isJoining, stoppedAt }: TakeoverParts): Follower<Promise<void>> {
  const { state } = engine;
  const isManual = (service: string): boolean => hasOnePrimary(state.configuration?.domains.get(service));
  const manual = new Set([...state.failoverStates.keys()].filter(isManual));
  const asking = new Set<Peer>();
  /** The last response of each peer since the return of this node; null: the request has failed. */
  let responses = new WeakMap<Peer, PeerTakeovers | null>();
  let absences: Absence[] = [{ from: stoppedAt, until: clock.now() }];
  let cached: { readonly offers: Offer[]; readonly digest: string } | undefined;
  let cancel: (() => void) | undefined;
  let isStopped = false;

  function own(): NonNullable<typeof cached> {
    const offers = cached?.offers ?? offersOf(state);
    cached ??= { offers, digest: digestOf(offers) };
    return cached;
  }

  channel.serve(listTakeovers, ({ digest }) => ({
    now: clock.now(),
    absences,
    ...(!isJoining() && digest !== own().digest && { offers: own().offers }),
  }));

  async function ask(view: PeerView): Promise<void> {
    const ofThisReturn = responses;
    asking.add(view.peer);
    const response = await takeoversOfPeer(view, own().digest, clock);
    asking.delete(view.peer);
    ofThisReturn.set(view.peer, response);
    if (isStopped || isJoining() || ofThisReturn !== responses) return;
    const all = exchange.views().map(({ peer }) => responses.get(peer));
    const known = all.flatMap((each) => each ?? []);
    // A peer that has not responded yet may contradict a takeover that this node has missed.
    const adopted = adoptedTakeovers(state, known, all.includes(undefined) ? [] : absences);
    for (const data of adopted) engine.observe({ type: 'takeovers.adopted', data });
    if (adopted.length > 0) await engine.sync();
  }

  async function round(dueAt: number): Promise<void> {
    const now = clock.now();
    absences = absences.filter(({ until }) => now - until < limits.returnMsMax);
    if (now - dueAt > limits.lateMsMax) {
      absences.push({ from: dueAt - limits.askEveryMs, until: now });
      responses = new WeakMap();
    }
    cancel = clock.schedule(now + limits.askEveryMs, () => void round(now + limits.askEveryMs));
    if (manual.size > 0) await Promise.all(exchange.views().flatMap((view) => (asking.has(view.peer) ? [] : ask(view))));
  }

  return {
    listener({ cause, services }) {
      if ('event' in cause && cause.event.type.startsWith('intent.')) cached = undefined;
      for (const service of services) {
        if (manual.has(service) || isManual(service)) cached = undefined;
        if (isManual(service)) manual.add(service);
        else manual.delete(service);
      }
    },
    /** Resolves when each peer has responded or failed once. */
    start() {
      absences = [{ from: stoppedAt, until: clock.now() }];
      return round(clock.now());
    },
    stop() {
      isStopped = true;
      cancel?.();
    },
  };
}

function digestOf(offers: readonly Offer[]): string {
  const lines = offers.map((each) =>
    [keyOfView(each), each.after, generationOf(each.takeovers), each.primaries.A, each.primaries.AAAA].join(),
  );
  return createHash('sha256').update(lines.sort().join('\n')).digest('hex');
}

/** Returns the response with the times of the own clock; null: there is none. */
async function takeoversOfPeer({ peer, name }: PeerView, digest: string, clock: Clock): Promise<PeerTakeovers | null> {
  const askedAt = clock.now();
  const response = await peer.request(listTakeovers, { digest }, limits.requestMsMax).catch(unanswered);
  // If the process was paused during the request, the response is outdated.
  if (response === undefined || clock.now() - askedAt > limits.requestMsMax) return null;
  const { now, absences, offers = [] } = response;
  const here = (at: number): number => Math.max(0, clock.now() - Math.max(0, now - at));
  const converted = offers.map((each) => ({ ...each, takeovers: each.takeovers.map((step) => ({ ...step, at: here(step.at) })) }));
  return {
    name,
    absences: absences.map(({ from, until }) => ({ from: here(from), until: here(until) })),
    offers: new Map(converted.map((each) => [keyOfView(each), each])),
  };
}
