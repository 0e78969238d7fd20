/**
 * Records outages, the availability of services and the errors of their visitors in memory, for the API, messages and the status page.
 * Overwatches ask each other for those errors, because the overwatch on a failed host has no record of that failure.
 */
import { z } from 'zod';
import type { Steps } from '../../../base/steps.ts';
import { hourMs, minuteMs } from '../../../base/values/duration.ts';
import { PeerError, type Peers } from '../../../cluster/peers/operation.ts';
import type { StoppedTime } from '../../../history/availability/availability.ts';
import type { AvailabilityRecord } from '../../../history/availability/availability-record.ts';
import { followAvailability, type LiveAvailability } from '../../../history/availability/live-availability.ts';
import { confirmationMs, lossesAt, lossesIn, servedNameOf, type TimeRange } from '../../../history/availability/losses.ts';
import { lengthText, priceText } from '../../../history/availability/price-text.ts';
import { lossesOfStops, sharedStops, ttlMsOf } from '../../../history/availability/stopped-nameservers.ts';
import type { History } from '../../../history/open-history.ts';
import { settlesWithin } from '../../../platform/clock.ts';
import { runInSlices } from '../../../platform/run-in-slices.ts';
import { servicesOf } from '../../../projections/configuration/configuration.ts';
import type { Facts } from '../../../projections/problems/facts.ts';
import type { Causes } from '../../../projections/situation/causes.ts';
import { addressesMax } from '../../../projections/situation/kinds.ts';
import type { Failure } from '../../../projections/situation/recovery-text.ts';
import type { Node } from '../../node.ts';

const loss = z.array(z.tuple([z.string(), z.number()]).readonly()).readonly();
/** The response has the losses of each service. It is not complete while the peer reads its stored changes. */
const listLosses = {
  path: '/v1/losses',
  request: z.object({ services: z.array(z.string().max(300)).readonly(), from: z.number() }),
  response: z.object({
    losses: z.array(z.array(z.tuple([z.number(), loss.nullable()]).readonly())),
    gaps: z.array(z.object({ from: z.number(), to: z.number(), nameservers: z.int().optional() })).default([]),
    isComplete: z.boolean(),
  }),
  requestBytesMax: 4 * 1024 * 1024,
  responseBytesMax: 16 * 1024 * 1024,
};
/**
 * A recovery message must not wait long for a hung disk, or for a peer that is off. But after a restart, its price needs the first read of
 * the stored changes, which takes seconds on a busy host.
 */
const waitsMs = { disk: 500, price: 5_000, peer: 1_000 } as const;
/** The errors of a crash loop begin long before it is found. */
const lookBackMs = 10 * minuteMs;
const pollMs = 5_000;

export type NodeAvailability = ReturnType<typeof setupAvailability>;

interface AvailabilitySources {
  readonly unusableLogs: () => Facts['unusableLogs'] | Promise<Facts['unusableLogs']>;
  readonly causes: () => Promise<Causes>;
  /** When this overwatch last ran before its start. */
  readonly stoppedAt: number;
}

/** Call it before the port of peers opens. */
export function setupAvailability(node: Node, channel: Peers, history: History, { causes, unusableLogs, stoppedAt }: AvailabilitySources) {
  const { engine, world, logger } = node;
  const onError = (error: unknown) => logger.error({ err: error }, 'outages cannot be recorded');
  const live = followAvailability(node.host.time, {
    state: engine.state,
    clock: world.clock,
    causes,
    // The stored changes may reach further back than a log whose beginning was deleted.
    oldestAt: () => (world.log.oldest.position > 1 ? 0 : world.log.oldest.at),
    onError,
  });
  node.onChange(live.listener);
  node.onStop(live.stop);
  const recordsSince = readInBackground(node, live, history);
  const gapsIn = (records: readonly AvailabilityRecord[], from: number) =>
    records.flatMap(({ gaps }) => gaps.filter(({ to }) => to > from));
  function inSlices<T>(services: readonly string[], of: (service: string, index: number) => T): Promise<T[]> {
    function* steps(): Steps<T[]> {
      const results: T[] = [];
      for (const [index, service] of services.entries()) yield void results.push(of(service, index));
      return results;
    }
    return runInSlices(node.host.time, steps(), 10);
  }
  channel.serve(listLosses, async ({ services, from }) => {
    const { records, isComplete } = await recordsSince(from, waitsMs.disk);
    return { losses: await inSlices(services, (service) => lossesIn(records, service)), gaps: gapsIn(records, from), isComplete };
  });

  async function askPeers(services: readonly string[], from: number) {
    const none = (error: unknown) => (error instanceof PeerError ? { losses: [], gaps: [], isComplete: false } : Promise.reject(error));
    const peers = channel.peers();
    const responses = await Promise.all(peers.map((peer) => peer.request(listLosses, { services, from }, waitsMs.peer).catch(none)));
    return { responses, missing: peers.filter((_, index) => !responses[index]?.isComplete).map(({ name, url }) => name ?? url) };
  }

  function outagesAmong(stops: readonly TimeRange[]): StoppedTime[] {
    const ttlsMs = stops.length === 0 ? [] : Array.from(servicesOf(engine.state.configuration), (name) => ttlMsOf(engine.state, name));
    const counted = stops.map((each) => ({ ...each, services: ttlsMs.filter((ttlMs) => each.to - each.from > ttlMs).length }));
    return counted.filter(({ services }) => services > 0);
  }

  /** With `addresses`, only the errors at those count. */
  async function servedTime(records: readonly AvailabilityRecord[], names: readonly string[], range: TimeRange, addresses?: string[]) {
    const { responses, missing } = await askPeers(names, range.from);
    const gaps = [gapsIn(records, range.from), ...responses.map((each) => each.gaps)];
    const stops = missing.length > 0 || addresses !== undefined ? [] : sharedStops(gaps);
    const services = await inSlices(names, (name, index) => {
      const all = [lossesIn(records, name), ...responses.map(({ losses }) => losses[index] ?? [])];
      if (stops.length > 0) all.push(lossesOfStops(stops, ttlMsOf(engine.state, name), all));
      return servedNameOf(name, addresses === undefined ? all : all.map((steps) => lossesAt(steps, addresses)), range);
    });
    return { services, missing_overwatches: missing, stops: outagesAmong(stops) };
  }

  /** Returns the sentences about the errors of the worst name. These begin before a failure is found. */
  async function priceOf({ names, addresses }: Failure, foundAt: number): Promise<readonly string[]> {
    const range = { from: foundAt - lookBackMs, to: world.clock.now() };
    const { records } = await recordsSince(range.from, waitsMs.price);
    // A failure keeps only the first of many addresses.
    const isWhole = addresses.length > 0 && addresses.length < 2 * addressesMax;
    const [{ services }, recent] = await Promise.all([
      servedTime(records, names, range, isWhole ? addresses : undefined),
      servedTime(records, names.slice(0, 1), { ...range, from: foundAt }),
    ]);
    const prices = services.map(({ incidents }) => {
      const own = incidents.filter(({ to }) => to === null || Date.parse(to) > foundAt - confirmationMs);
      const sum = (field: 'error_seconds' | 'uncertain_seconds') => own.reduce((total, each) => total + each[field], 0);
      return { error_seconds: sum('error_seconds'), uncertain_seconds: sum('uncertain_seconds') };
    });
    const [worst] = prices.sort((a, b) => b.error_seconds - a.error_seconds || b.uncertain_seconds - a.uncertain_seconds);
    const unknown = (range.to - foundAt) / 1_000 - (recent.services[0]?.known_seconds ?? Infinity);
    return [
      ...(worst !== undefined && worst.error_seconds + worst.uncertain_seconds > 0 ? [priceText(worst)] : []),
      ...(unknown >= 1 ? [`For at least ${lengthText(unknown)}, it is unknown what visitors got`] : []),
    ];
  }

  const startedAt = world.clock.now();
  const mayHaveOutage = stoppedAt > 0 && outagesAmong([{ from: stoppedAt, to: startedAt }]).length > 0;
  /** It is undefined until the peers have been compared. */
  let stopsBeforeStart: readonly StoppedTime[] | undefined = mayHaveOutage ? undefined : [];
  async function compareStops(): Promise<void> {
    const from = Math.max(stoppedAt, startedAt - hourMs);
    const { responses, missing } = await askPeers([], from);
    // A peer that has run all the time spares the read of the stored changes.
    if (responses.some(({ gaps, isComplete }) => isComplete && gaps.length === 0)) stopsBeforeStart = [];
    else if (missing.length === 0) {
      const { records, isComplete } = await recordsSince(from, waitsMs.disk);
      if (isComplete) stopsBeforeStart = outagesAmong(sharedStops([gapsIn(records, from), ...responses.map(({ gaps }) => gaps)]));
    }
  }
  const gaps = () => stopsBeforeStart?.filter(({ to }) => to > world.clock.now() - hourMs) ?? [];

  let cancel = () => {};
  async function refresh(): Promise<void> {
    const stopped = (await unusableLogs()).flatMap((each) => each.stopped ?? []);
    live.noteStoppedLogs(stopped, world.clock.now());
    if (stopsBeforeStart === undefined && world.clock.now() < startedAt + hourMs) await compareStops();
  }
  function poll(): void {
    cancel = world.clock.schedule(world.clock.now() + pollMs, poll);
    refresh().catch(onError);
  }
  node.onStart(poll, () => cancel());
  return { recordsSince, servedTime, priceOf, gaps, forRoutes: { availability: live, servedTime } };
}

/** The time before the start is read again at most once an hour. A caller waits for the disk only as long as it chooses. */
function readInBackground({ world: { clock }, logger }: Node, live: LiveAvailability, history: History) {
  const read = history.queries(() => undefined).availability;
  let past = { from: clock.now(), records: [] as readonly AvailabilityRecord[] };
  let reading = { from: past.from, at: clock.now(), done: Promise.resolve() };
  return async (requested: number, waitMs: number) => {
    if (requested < reading.from || Math.abs(clock.now() - reading.at) >= hourMs) {
      const from = Math.min(requested, reading.from);
      const done = live.recordsSince(from, read).then(
        (records) => void (past = { from, records }),
        (error: Error) => logger.warn({ reason: error.message }, 'cannot read the history of availability'),
      );
      reading = { from, at: clock.now(), done };
    }
    if (requested < past.from && waitMs > 0) await settlesWithin(clock, waitMs, reading.done);
    const { from, records } = past;
    const all = new Set([...records, ...(await live.recordsSince(Infinity, read))]);
    return { records: [...all].sort((a, b) => a.from - b.from), isComplete: from <= requested };
  };
}
