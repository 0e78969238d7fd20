/**
 * Records the *loss* of each name: the share of its visitors who have errors. Visitors use the answer of half a TTL ago, so each change also
 * writes the steps that will follow, and the next change replaces those. A check or a report describes the time before it, so it replaces
 * that time too.
 */
import { isSame } from '../../base/plain-data.ts';
import type { Steps } from '../../base/steps.ts';
import type { Event } from '../../events/event.ts';
import { lastFailedAddressesOf } from '../../projections/answers/doubt.ts';
import { servicesOf } from '../../projections/configuration/configuration.ts';
import { healthOf } from '../../projections/health/health.ts';
import { passesOn } from '../../projections/outliers/passed-requests.ts';
import { servedAnswersOf } from '../../projections/provider/observed-records.ts';
import { serversOf } from '../../projections/servers/registry.ts';
import { illnessEndsAt } from '../../projections/situation/server-harm.ts';
import type { State } from '../../projections/state.ts';
import { doubtAbout, type Losses, noAddress, type Shares, type Stepped, setFrom, unknownAddress } from './losses.ts';
import { cachedMsOf, expiriesOf, type Failures, failuresAt, servedSharesOf } from './visitor-shares.ts';

/** Evidence replaces at most so much of the past. */
const backdatedMsMax = 120_000;
/** A person's edit at the provider is noticed within this time. */
const editedMsMax = 60_000;
/** An agent notices after about this time that an access log has stopped. */
const stoppedLogMs = 60_000;

/** What the state lacks about a name. Blocks of changes store it. */
export interface Exposure {
  /** By the time from which visitors use them. Null: caches have the answers of a time in which this overwatch did not run. */
  readonly answers: Stepped<Shares | null>;
  failing: Failures;
  failingSince: number;
  /** Since when the served answer has the short TTL of a doubt. Omitted: it has the full one. */
  doubtedSince?: number;
}
export type Exposures = readonly (readonly [service: string, Exposure])[];

export interface LossRecorder {
  /** The names that have been touched since its beginning. */
  readonly changed: ReadonlySet<string>;
  readonly isDue: boolean;
  /** Notes that the answers of these names may just have changed. The event may also be evidence that changes no answer. */
  touch(services: Iterable<string>, event?: Event): void;
  /** Receives all servers whose access log has stopped. No event has that fact, so only the record of a running node knows it. */
  noteStoppedLogs(servers: readonly { readonly service: string; readonly address: string }[], now: number): void;
  /** `hasData`: whether the name has servers, and their status is known. */
  record(hasData: (service: string) => boolean): Steps<void>;
  interrupt(from: number, to: number): void;
  /** The exposures that do not follow from the state. */
  memory(): Exposures;
}

/** Writes to `losses`. `memory`: of the recorder that it continues. `hasRun`: without one, whether the node was running before `from`. */
export function createLossRecorder(
  state: State,
  losses: Map<string, Losses>,
  from: number,
  memory?: Exposures,
  hasRun = false,
): LossRecorder {
  const exposures = new Map(memory?.map(([service, exposure]) => [service, { ...exposure, answers: [...exposure.answers] }]));
  const changed = new Set<string>();
  const allAt = (at: number) => new Map(Array.from(servicesOf(state.configuration), (service) => [service, { at, since: at }]));
  let touched = allAt(from);
  /** The touched names whose answers are the same as before. One lost packet can touch thousands, and answers take long to compute. */
  let unchanged = new Set<string>();
  let isContinued = memory !== undefined;
  let unlogged = new Map<string, readonly string[]>();

  function note(service: string, agoMs: number, now = state.at): void {
    const at = Math.max(now, from, touched.get(service)?.at ?? 0);
    touched.set(service, { at, since: Math.min(at - Math.min(agoMs, backdatedMsMax), touched.get(service)?.since ?? at) });
    changed.add(service);
    unchanged.delete(service);
  }

  /** A record that begins during a failure lacks the answer before the newest change, which caches may still have. */
  function firstAnswers(service: string, at: number, served: Shares): Exposure['answers'] {
    if (isContinued) return [[0, served]];
    if (!hasRun || at > from || failuresAt(state, service, at).length === 0) return [[0, null]];
    return [
      [0, [[unknownAddress, 1]]],
      [(state.changedAt.get(service) ?? at) + cachedMsOf(state, service), served],
    ];
  }

  function update(service: string, at: number, since: number, served: Shares): void {
    const exposure = exposures.getOrInsertComputed(
      service,
      (): Exposure => ({ answers: firstAnswers(service, at, served), failing: [], failingSince: isContinued ? 0 : at }),
    );
    const { answers } = exposure;
    if (!isSame(answers.at(-1)?.[1], served)) setFrom(answers, at + cachedMsOf(state, service, at - (exposure.doubtedSince ?? at)), served);
    const failed = lastFailedAddressesOf(state, service);
    if (served.some(([address]) => failed.includes(address))) exposure.doubtedSince ??= at;
    else delete exposure.doubtedSince;
    while ((answers[1]?.[0] ?? at) < at - backdatedMsMax) answers.shift();
    const failing = failuresAt(state, service, at, unlogged.get(service));
    // Servers that have passed a check since the start were probably in the answers before it too.
    if (answers[0]?.[1] === null && answers[1] && havePassedSince(state, service, failing, answers[1][0] - cachedMsOf(state, service)))
      answers[0] = [0, answers[1][1]];
    const isNews = !isSame(failing, exposure.failing);
    if (isNews) [exposure.failing, exposure.failingSince] = [failing, Math.max(since, exposure.failingSince)];
    const steps = losses.getOrInsertComputed(service, (): Losses => []);
    foresee(steps, Math.max(since, exposure.failingSince), answers, failing);
    for (const end of expiriesOf(state, service, at)) foresee(steps, end, answers, failuresAt(state, service, end, unlogged.get(service)));
  }

  return {
    changed,
    get isDue() {
      return touched.size > 0;
    },
    touch(services, event) {
      for (const service of services) note(service, 0);
      for (const service of event ? revertedEditsIn(state, event) : []) {
        setFrom(exposures.get(service)?.answers ?? [], state.at - editedMsMax + cachedMsOf(state, service), [[unknownAddress, 1]]);
        note(service, editedMsMax);
      }
      const evidence = event && evidenceIn(state, event);
      if (evidence === undefined) return;
      const isUnchanged = event?.type === 'validation.recorded' && (unchanged.has(evidence.service) || !touched.has(evidence.service));
      note(evidence.service, evidence.agoMs);
      if (isUnchanged) unchanged.add(evidence.service);
    },
    noteStoppedLogs(servers, now) {
      const before = unlogged;
      const byName = Map.groupBy(servers, ({ service }) => service);
      unlogged = new Map(Array.from(byName, ([service, own]) => [service, own.map(({ address }) => address)]));
      for (const service of new Set([...before.keys(), ...unlogged.keys()]))
        if (!isSame(before.get(service), unlogged.get(service))) note(service, before.has(service) ? 0 : stoppedLogMs, now);
    },
    *record(hasData) {
      const [due, same] = [touched, unchanged];
      [touched, unchanged] = [new Map(), new Set()];
      for (const [service, { at, since }] of due) {
        const known = same.has(service) ? exposures.get(service)?.answers.at(-1)?.[1] : undefined;
        const served = hasData(service) ? (known ?? servedSharesOf(state, service)) : undefined;
        if (served !== undefined) update(service, at, since, served);
        else {
          exposures.delete(service);
          setFrom(losses.get(service) ?? [], at, null);
        }
        yield;
      }
      isContinued = false;
    },
    interrupt(stoppedAt, startedAt) {
      for (const steps of losses.values()) setFrom(steps, stoppedAt, null);
      for (const service of losses.keys()) changed.add(service);
      exposures.clear();
      touched = allAt(startedAt);
    },
    memory: () =>
      [...exposures].filter(
        ([, { answers, failing, failingSince, doubtedSince }]) =>
          failing.length > 0 || doubtedSince !== undefined || Math.max(failingSince, answers.at(-1)?.[0] ?? 0) > state.at - backdatedMsMax,
      ),
  };
}

function havePassedSince(state: State, service: string, failing: Failures, since: number): boolean {
  const servers = [...serversOf(state.registry, service)].filter((server) => failing.some(([address]) => address === server.address));
  return (
    servers.length > 0 && servers.every(({ address, port }) => (healthOf(state.health, service, address, port)?.lastOkAt ?? 0) >= since)
  );
}

/** The writer reverts an edit as soon as it reads it, so only the write shows that a name had a foreign address. */
function revertedEditsIn(state: State, { type, data }: Event): readonly string[] {
  if (type !== 'records.published') return [];
  return data.changes.flatMap(({ name, before }) => {
    const observed = servedAnswersOf(state, name)?.flat() ?? before;
    const known = new Set([...observed, ...Array.from(serversOf(state.registry, name), ({ address }) => address)]);
    return before.every((address) => known.has(address)) ? [] : name;
  });
}

/** Returns the name whose failures the event may have changed, and how long ago that change has happened. A routine result changes none. */
export function evidenceIn(state: State, { type, data }: Event): { readonly service: string; readonly agoMs: number } | undefined {
  if (type === 'vote.recorded') return { service: data.service, agoMs: 0 };
  if (type === 'validation.recorded' || type === 'look.recorded') {
    const { service, address, port, totalUs } = data;
    const isTurn = type === 'validation.recorded' && healthOf(state.health, service, address, port)?.run === 1;
    // During an illness, a passed check is evidence too: it can make the failure before it a single one.
    return isTurn || illnessEndsAt(state, data) > state.at ? { service, agoMs: Math.round(totalUs / 1_000) } : undefined;
  }
  if (type !== 'requests.counted') return undefined;
  // The first passed request may arrive long after the failed check, so it stands for all the time without other errors.
  const passing = data.servers.find(({ counts, passed }) => passed?.lost === 0 && counts.errors <= passed.served);
  if (passing !== undefined && passesOn(passing)) return { service: data.service, agoMs: passing.counts.spanMs };
  // The first report of a pattern stands for all the time that it covers. Later reports overlap, so each stands for its middle.
  const present = state.comparisons.get(data.service)?.errors?.failing.filter(({ seenAt }) => seenAt === state.at) ?? [];
  const newest = data.servers.find(({ address }) => address === present[0]?.address);
  const spanMs = (newest?.unserved ?? newest?.counts)?.spanMs ?? 0;
  return { service: data.service, agoMs: present[0]?.since === state.at ? spanMs : Math.round(spanMs / 2) };
}

/** Replaces the steps from a time on by those that follow if the failures last. */
function foresee(steps: Losses, from: number, answers: Exposure['answers'], failing: Failures): void {
  for (const [at, answer] of answers) {
    // While nothing fails, it does not matter which answers the caches have.
    const served = answer ?? (failing.length === 0 ? answers.at(-1)?.[1] : null);
    setFrom(steps, Math.max(at, from), served ? lossOf(new Map(served), failing) : null);
  }
}

/** It also has the failing addresses without visitors, which confirm the loss of a peer that answers with them. */
function lossOf(served: ReadonlyMap<string, number>, failing: Failures): Shares {
  const loss = new Map<string, number>();
  for (const [address, share] of [...failing, [noAddress, 1], [unknownAddress, null]] as const) {
    const key = share === null ? unknownAddress : address;
    loss.set(key, (loss.get(key) ?? 0) + Math.round((served.get(address) ?? 0) * (share ?? 1) * 10_000) / 10_000);
    if (share === null && address !== unknownAddress && served.has(address)) loss.set(doubtAbout(address), 0);
  }
  return [...loss.values()].some((share) => share > 0) ? [...loss] : [];
}
