/**
 * The effects of events: changed answers and changed server statuses. They are derived by comparing the affected services
 * before and after an event is applied, and are not stored in the log. The most recent changes are derived once for all
 * streams when the engine applies an event. The list is bounded; a stream that is further behind replays the log from the
 * nearest snapshot into a separate state (`past-changes.ts`). Each change follows its event:
 *
 *     event 7 ── changes by event 7 ── deadlines that passed, and their changes ── event 8 ── ...
 *                └────────────────── all at position 7 ─────────────────────┘
 *
 * DNS never answers from the middle of a batch, so a service that several events of one batch affect changes once, with the last of them.
 *
 * The recent changes of many services are derived from a copy of their state, in slices, after DNS has published them. Later
 * changes queue behind them, so the list is the same as if all were derived at once.
 */
import type { z } from 'zod';
import type { Steps } from '../../base/steps.ts';
import type { Listener } from '../../engine/engine.ts';
import type { Time } from '../../platform/host/time.ts';
import { runInSlices } from '../../platform/run-in-slices.ts';
import { answerText } from '../../projections/answers/answer-text.ts';
import { answerOf } from '../../projections/answers/answers.ts';
import { servicesOf } from '../../projections/configuration/configuration.ts';
import type { Services } from '../../projections/evolve.ts';
import { type ShownAnswer, shown } from '../../projections/explain/timeline.ts';
import { detachedServices } from '../../projections/preview.ts';
import { effectiveStatusOf } from '../../projections/servers/effective-status.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import { type Server, serversOf } from '../../projections/servers/registry.ts';
import type { EffectiveStatus } from '../../projections/servers/status.ts';
import type { State } from '../../projections/state.ts';
import { apiLimits } from '../http/limits.ts';
import type { changeSchema } from './message-schema.ts';

export interface ChangeFrame {
  /** The position of the latest event at that time. */
  readonly position: number;
  readonly at: number;
  /** Whether the event caused the change, or a deadline that expired after it. */
  readonly by: 'event' | 'deadline';
  readonly service: string;
  /** Serialized. */
  readonly text: string;
}

export interface RecentChanges {
  readonly listener: Listener;
  /** The index of the first change, and the one after the last. Indexes only increase. */
  readonly oldest: number;
  readonly end: number;
  at(index: number): ChangeFrame | undefined;
  /**
   * The index from which changes follow event `position`, without the changes of that event; undefined if the list
   * does not reach back that far. Changes that are still being derived may not follow it. The first call starts recording.
   */
  indexAfter(position: number): number | undefined;
  /** Whether changes before event `position` are missing from the list so far. */
  isDerivingBefore(position: number): boolean;
  /**
   * Calls `notify` after new changes, and when `isDerivingBefore` changes. `needed`: the index from which the stream has yet to send them.
   * Returns a function that unsubscribes.
   */
  subscribe(notify: () => void, needed: () => number | undefined): () => void;
  /** Calls `notify` whenever answers may have changed, while the engine applies events. It derives nothing. Returns a function that ends it. */
  onTouch(notify: (position: number) => void): () => void;
}

/** Whether a change is later than event `position` and its changes. */
export function follows(frame: ChangeFrame, position: number): boolean {
  return frame.position > position || (frame.position === position && frame.by === 'deadline');
}

/** Collects the services of a batch. After its last event, it returns them by the position of the last event that affects each. */
export function collectBatch(): (position: number, services: Services, isPartial: boolean) => readonly (readonly [number, Services])[] {
  const positions = new Map<string, number>();
  return (position, services, isPartial) => {
    for (const service of services) positions.set(service, position);
    if (isPartial || positions.size === 0) return [];
    const groups = Map.groupBy(positions.keys(), (service) => positions.get(service) as number);
    positions.clear();
    return [...groups].sort(([a], [b]) => a - b);
  };
}

/** The changes of more services than this are derived in slices. */
const atOnceMax = 256;
/** While DNS publishes, deriving waits: for so long at most, and checks at this interval. */
const [publishMsMax, publishPollMs] = [5_000, 10];
/** Services that may wait in the queue. If changes arrive faster than they are derived, the oldest are derived at once (I9). */
const queuedMax = 500_000;
/** How long a change stays after all streams have sent it, for those that connect again. They are deleted a minute at a time. */
const [keptMs, expiryStepMs] = [600_000, 60_000];

export interface RecentChangesOptions {
  /** Maximum size of the stored changes; when it is exceeded, the oldest half is deleted. */
  readonly bytesMax?: number | undefined;
  /** Whether DNS answers with all changes so far. */
  readonly isPublished?: (() => boolean) | undefined;
}

/** Starts at the current position of the state. */
export function createRecentChanges(
  time: Time,
  state: State,
  { bytesMax = apiLimits.streamChangesBytesMax, isPublished = () => true }: RecentChangesOptions = {},
): RecentChanges {
  let known: Views | undefined;
  const listeners = new Map<() => void, () => number | undefined>();
  const touchListeners = new Set<(position: number) => void>();
  let frames: ChangeFrame[] = [];
  let characters = 0;
  let dropped = 0;
  /** The list contains all changes after this event position. */
  let completeAfter = 0;
  /** Each step stores the changes of one service. */
  const queue: { readonly position: number; readonly steps: Steps<void> }[] = [];
  let queued = 0;
  let isDeriving = false;
  let isNotifying = false;
  const collect = collectBatch();

  /** Not while the engine applies events: a slow client must not delay the engine. */
  function notifySoon(): void {
    if (isNotifying) return;
    isNotifying = true;
    queueMicrotask(() => {
      isNotifying = false;
      for (const notify of listeners.keys()) notify();
    });
  }

  function store(frame: ChangeFrame): void {
    frames.push(frame);
    characters += frame.text.length;
    if (characters > bytesMax) removeWhile(() => characters > bytesMax / 2);
    if ((frames[0]?.at ?? frame.at) >= frame.at - keptMs - expiryStepMs) return;
    const needed = Math.min(...Array.from(listeners.values(), (indexOf) => indexOf() ?? Number.POSITIVE_INFINITY));
    removeWhile(({ at }, index) => index < needed && at < frame.at - keptMs);
  }

  function removeWhile(isSurplus: (frame: ChangeFrame, index: number) => boolean): void {
    let removed = 0;
    for (const frame of frames) {
      if (!isSurplus(frame, dropped + removed)) break;
      characters -= frame.text.length;
      completeAfter = frame.position + 1;
      removed += 1;
    }
    if (removed === 0) return;
    dropped += removed;
    frames = frames.slice(removed);
  }

  /** `by`: undefined for the baseline, which is not reported. */
  function derive(views: Views, services: Services, now: State, by: ChangeFrame['by'] | undefined, position: number): void {
    const { at } = now;
    const isLarge = services.length > atOnceMax;
    const detached = isLarge ? detachedServices(now, services) : undefined;
    const ready = isLarge ? [] : services.map((service) => viewOf(service, now));
    function* steps(): Steps<void> {
      for (const [index, service] of services.entries()) {
        const view = ready[index] ?? viewOf(service, detached as State);
        if (by === undefined) views.set(service, view);
        else for (const frame of framesOf(views, service, view, { position, at, by })) store(frame);
        queued -= 1;
        yield;
      }
    }
    queue.push({ position, steps: steps() });
    queued += services.length;
    if (isLarge && !isDeriving) void deriveLater();
    while (queue.length > 0 && (!isDeriving || queued > queuedMax)) step();
  }

  function step(): void {
    if (queue[0]?.steps.next().done) queue.shift();
    notifySoon();
  }

  function* whilePublished(waitsUntil: number): Steps<void> {
    for (; queue.length > 0 && (isPublished() || time.monotonic() > waitsUntil); yield) step();
  }

  async function deriveLater(): Promise<void> {
    isDeriving = true;
    const waitsUntil = time.monotonic() + publishMsMax;
    while (queue.length > 0) {
      await time.sleep(publishPollMs, { ref: false });
      await runInSlices(time, whilePublished(waitsUntil));
    }
    isDeriving = false;
  }

  return {
    listener({ cause, services, isPartial = false }, now) {
      if (services.length > 0) for (const notify of touchListeners) notify(now.position);
      if (known === undefined) return;
      for (const [position, changed] of collect(now.position, services, isPartial))
        derive(known, changed, now, 'event' in cause ? 'event' : 'deadline', position);
    },
    get oldest() {
      return dropped;
    },
    get end() {
      return dropped + frames.length;
    },
    at: (index) => frames[index - dropped],
    indexAfter(position) {
      if (known === undefined) {
        known = new Map();
        completeAfter = state.position;
        derive(known, allServices(state), state, undefined, state.position);
      }
      if (position < completeAfter) return undefined;
      const first = frames.findIndex((frame) => follows(frame, position));
      return first === -1 ? dropped + frames.length : dropped + first;
    },
    isDerivingBefore: (position) => (queue[0]?.position ?? position) < position,
    subscribe(notify, needed) {
      listeners.set(notify, needed);
      return () => listeners.delete(notify);
    },
    onTouch(notify) {
      touchListeners.add(notify);
      return () => touchListeners.delete(notify);
    },
  };
}

type DerivedChange = z.output<typeof changeSchema>;

/** The previous status of a service. */
interface ServiceView {
  readonly text: string;
  readonly shown: ShownAnswer | null;
  readonly servers: ReadonlyMap<string, { readonly server: Server; readonly effectiveStatus: EffectiveStatus }>;
}

const nothing: ServiceView = { text: '', shown: null, servers: new Map() };

export type Views = Map<string, ServiceView>;

export const allServices = (state: State): Services => [...new Set([...servicesOf(state.configuration), ...state.registry.keys()])];

/** Replaces the view of a service. Returns what changed: servers first, then the resulting answer. */
export function framesOf(views: Views, service: string, after: ServiceView, when: Omit<ChangeFrame, 'service' | 'text'>): ChangeFrame[] {
  const { position, at, by } = when;
  const before = views.get(service) ?? nothing;
  if (after.shown === null && after.servers.size === 0) views.delete(service);
  else views.set(service, after);
  const changes = serverChanges(before, after);
  if (before.text !== after.text) changes.push({ kind: 'answer', service, from: before.shown, to: after.shown } as DerivedChange);
  return changes.map((change) => ({ position, at, by, service, text: JSON.stringify({ change, position, at }) }));
}

export function viewOf(service: string, state: State): ServiceView {
  const own = answerOf(state, service);
  // DNS answers with the wildcard, whose changes are reported as its own.
  const answer = own?.behind === undefined ? own : undefined;
  const servers = [...serversOf(state.registry, service)].map(
    (server) => [endpointText(server.address, server.port), { server, effectiveStatus: effectiveStatusOf(state, server) }] as const,
  );
  return {
    text: answer === undefined ? '' : answerText(answer),
    shown: answer === undefined ? null : shown(answer),
    servers: new Map(servers),
  };
}

function serverChanges(before: ServiceView, after: ServiceView): DerivedChange[] {
  const changes: DerivedChange[] = [];
  for (const name of new Set([...before.servers.keys(), ...after.servers.keys()])) {
    const [was, is] = [before.servers.get(name), after.servers.get(name)];
    const server = (is ?? was)?.server;
    if (server === undefined || was?.effectiveStatus.status === is?.effectiveStatus.status) continue;
    const { service, address, port } = server;
    const [from, to] = [was?.effectiveStatus.status ?? null, is?.effectiveStatus.status ?? null];
    changes.push({ kind: 'server', service, address, port, from, to, reason: is?.effectiveStatus.reason ?? null });
  }
  return changes;
}
