/**
 * Compares the digests of sections with each peer, soon after they change and once a minute. One request gives both sides the result. Equal
 * intent does not imply equal answers: files differ, and entries can be suspended.
 */
import { z } from 'zod';
import { isSame } from '../../base/plain-data.ts';
import type { Steps } from '../../base/steps.ts';
import { sectionNames } from '../../base/values/vocabulary.ts';
import { effectsOf, subjectsOf } from '../../commands/intent/intent-effects.ts';
import type { Configured } from '../../commands/intent/intent-values.ts';
import type { Listener } from '../../engine/engine.ts';
import type { Time } from '../../platform/host/time.ts';
import { runInSlices } from '../../platform/run-in-slices.ts';
import { version } from '../../platform/version.ts';
import { comparableSections } from '../../projections/drift/comparable-sections.ts';
import { digestOf, type SectionDigest, sectionsChangedBy } from '../../projections/drift/digests.ts';
import type { ListedSection, SectionName } from '../../projections/drift/sections.ts';
import { overrideName } from '../../projections/intent/intent-subjects.ts';
import { isOnlyHere } from '../../projections/overrides/override-origin.ts';
import type { State } from '../../projections/state.ts';
import { type Peer, unanswered } from './operation.ts';
import type { PeerView } from './peer-links.ts';
import type { PeerParts } from './peer-parts.ts';

const limits = {
  /** Interval between checks for changed digests, and between comparisons without a change. */
  checkEveryMs: 5_000,
  compareEveryMs: 60_000,
  /** The digests of very many names take seconds, and the next check waits so many times as long. */
  pauseFactor: 10,
  /** The peer may have to compute its digests first. */
  requestMsMax: 30_000,
} as const;

const digestsMessage = z.record(z.string().max(40), z.int());
type Digests = z.output<typeof digestsMessage>;

/** Beside the digests of sections, a message has this count. */
const localOverrides = 'local-overrides';

const compare = { path: '/v1/drift', request: digestsMessage, response: digestsMessage, requestBytesMax: 4_096, responseBytesMax: 4_096 };

export interface DriftParts extends Omit<PeerParts, 'engine'> {
  /** With a configuration. */
  readonly state: State;
}

export interface PeerDrift extends PeerView {
  /** Whether each section differs. Undefined: the last comparison failed, or the peer is not connected. */
  readonly differs: ReadonlyMap<SectionName, boolean> | undefined;
  /** The first of the comparisons in a row that found a section to differ. */
  readonly differsSince: ReadonlyMap<SectionName, number>;
  /** The number of overrides that the peer has for itself only. Undefined: unknown. */
  readonly localOverrides?: number | undefined;
}

export interface Suspension {
  readonly section: string;
  readonly name: string;
  readonly reason: string;
}

export interface Drift {
  readonly listener: Listener;
  /** The sections that can be compared with all connected peers. */
  sections(): readonly SectionName[];
  /** Computed in slices, and kept until the section changes. */
  digest(section: ListedSection): Promise<SectionDigest>;
  suspended(): Promise<readonly Suspension[]>;
  peers(): readonly PeerDrift[];
  /** Compares with every connected peer. */
  compareNow(): Promise<void>;
  start(): void;
  stop(): void;
}

export function createDrift(time: Time, { state, clock, channel, exchange }: DriftParts): Drift {
  const digests = new Map<ListedSection, Promise<SectionDigest>>();
  const results = new WeakMap<Peer, { readonly own: Digests; readonly theirs: Digests; readonly at: number }>();
  const since = new WeakMap<Peer, ReadonlyMap<SectionName, number>>();
  const running = new WeakMap<Peer, Promise<void>>();
  let suspended: Promise<readonly Suspension[]> | undefined;
  let isStopped = false;
  let cancel: (() => void) | undefined;

  function digest(section: ListedSection): Promise<SectionDigest> {
    return digests.getOrInsertComputed(section, () => runInSlices(time, digestOf(state, section)));
  }

  /** `peer`: omitted for all peers. */
  function sections(peer?: Peer): readonly SectionName[] {
    const views = exchange.views().filter((view) => (peer === undefined ? view.connection === 'connected' : view.peer === peer));
    return comparableSections(sectionNames, [version, ...views.map((view) => view.version ?? version)]);
  }

  async function ownDigests(peer?: Peer): Promise<Digests> {
    const own: Digests = { [localOverrides]: countLocalOverrides(state) };
    for (const section of sections(peer)) own[section] = (await digest(section)).digest;
    return own;
  }

  function record(peer: Peer, own: Digests, theirs: Digests): void {
    const at = clock.now();
    const differing = commonTo(own, theirs).filter((name) => own[name] !== theirs[name]);
    results.set(peer, { own, theirs, at });
    since.set(peer, new Map(differing.map((name) => [name, since.get(peer)?.get(name) ?? at])));
  }

  async function compareWith(peer: Peer, isForced: boolean): Promise<void> {
    const own = await ownDigests(peer);
    const last = results.get(peer);
    const isCurrent = last && clock.now() - last.at < limits.compareEveryMs && isSame(own, last.own);
    if (isCurrent && !isForced) return;
    const theirs = await peer.request(compare, own, limits.requestMsMax).catch(unanswered);
    if (theirs === undefined) results.delete(peer);
    else record(peer, own, theirs);
  }

  async function compareAll(isForced: boolean): Promise<void> {
    const rounds = exchange.views().map(({ peer, connection }) => {
      // It may return with another file.
      if (connection !== 'connected') return void results.delete(peer);
      return running.getOrInsertComputed(peer, () => compareWith(peer, isForced).finally(() => running.delete(peer)));
    });
    await Promise.all(rounds);
  }

  async function check(): Promise<void> {
    const begun = clock.now();
    if (exchange.views().length > 0) await ownDigests();
    if (isStopped) return;
    const pauseMs = Math.max(limits.checkEveryMs, limits.pauseFactor * (clock.now() - begun));
    cancel = clock.schedule(clock.now() + Math.min(pauseMs, limits.compareEveryMs), () => void check());
    await compareAll(false);
  }

  channel.serve(compare, async (theirs, peer) => {
    const own = await ownDigests(peer);
    record(peer, own, theirs);
    return own;
  });

  return {
    listener({ cause, services }) {
      if (services.length > 0) digests.delete('answer');
      for (const section of sectionsChangedBy(cause, state)) {
        digests.delete(section);
        suspended = undefined;
      }
    },
    sections,
    digest,
    suspended: () => (suspended ??= runInSlices(time, suspensionsOf(state as Configured))),
    peers: () =>
      exchange.views().map((view) => {
        const result = view.connection === 'connected' ? results.get(view.peer) : undefined;
        const differs =
          result && new Map(commonTo(result.own, result.theirs).map((name) => [name, result.own[name] !== result.theirs[name]]));
        return {
          ...view,
          differs,
          differsSince: (result && since.get(view.peer)) ?? new Map(),
          localOverrides: result?.theirs[localOverrides],
        };
      }),
    compareNow: () => compareAll(true),
    start: () => void check(),
    stop() {
      isStopped = true;
      cancel?.();
    },
  };
}

/** A later release may have other sections. */
const commonTo = (own: Digests, theirs: Digests): readonly SectionName[] => sectionNames.filter((name) => name in own && name in theirs);

function countLocalOverrides(state: State): number {
  if (!state.intent.has('local-override')) return 0;
  const overrides = [...state.overrides.values()].flatMap((ofService) => [...ofService.values()]);
  return overrides.filter((override) => isOnlyHere(state, overrideName(override))).length;
}

/** Without shared overrides that one for this node hides on purpose. */
function* suspensionsOf(state: Configured): Steps<readonly Suspension[]> {
  const { suspended } = yield* effectsOf(state, [], subjectsOf(state.intent));
  return Array.from(suspended, ([key, reason]) => {
    const separator = key.indexOf(' ');
    return { section: key.slice(0, separator), name: key.slice(separator + 1), reason };
  }).filter(({ section, name }) => section !== 'override' || !isOnlyHere(state, name));
}
