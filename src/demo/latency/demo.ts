/**
 * Runs the latency demo: live in a network of its own, or from a recorded run where that is not possible. It prints nothing; the caller
 * receives all observations through a callback.
 */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import type { AdviceRow } from '../../history/shapes/client-advice.ts';
import { type Child, siblingFile } from '../child.ts';
import { throwIfInterrupted } from '../demo-error.ts';
import { childFailed, createFolder, createProcessGroup, removeFolder } from '../processes.ts';
import { missingForDelays, ownNetwork } from './own-network.ts';
import {
  isLearned,
  missingIn,
  nearestShare,
  type Observation,
  observationsOf,
  type Phase,
  type PlaceRow,
  phases,
  placeRows,
  type StartStep,
  swappedRows,
} from './place-table.ts';
import { replayObservations } from './recorded.ts';

export interface LatencyDemoOptions {
  /** The absolute path of the `opengslb` program. */
  readonly program: string;
  /** Stops the demo, with all processes and files. */
  readonly signal: AbortSignal;
  /** Called at the start. `missing`: what the machine lacks for a live run; then a recorded one follows. */
  readonly onStart: (missing: string | undefined) => void;
  readonly onStep?: (step: StartStep) => void;
  readonly onObservation: (observation: Observation) => void;
  /** If it is set, the nodes of a live run keep running until the signal. Receives the URL of the dashboard's page of clients. */
  readonly onKept?: ((summary: LatencySummary, mapUrl: string) => void) | undefined;
  /** Receives the data directory of the overwatch after a live run that is not kept. */
  readonly onEnd?: (dataFolder: string) => Promise<void>;
}

export interface LatencySummary {
  /** The clients of every place got their nearest region, before the swap and after it. */
  readonly ok: boolean;
  readonly isLive: boolean;
  /** Before the swap. */
  readonly places: readonly PlaceRow[];
  /** After the swap; empty: the run ended before it. */
  readonly swapped: readonly PlaceRow[];
  /** The share of the visits that reached the nearest region; null: the run ended before the phase. */
  readonly shares: Readonly<Record<Phase, number | null>>;
  /** The providers of `geo advice` at the end. */
  readonly advice: readonly AdviceRow[];
  /** Why a live run ended at its time limit; empty: it was complete. */
  readonly missing: readonly string[];
}

export async function runLatencyDemo(options: LatencyDemoOptions): Promise<LatencySummary> {
  const missing = missingForDelays();
  options.onStart(missing);
  const observations = missing === undefined ? await observeLive(options) : await replayObservations();
  if (missing !== undefined) observations.forEach(options.onObservation);
  return summaryOf(observations, missing === undefined);
}

function summaryOf(observations: readonly Observation[], isLive: boolean): LatencySummary {
  const [places, swapped] = [placeRows(observations), swappedRows(observations)];
  return {
    ok: isLearned([...places, ...swapped]),
    isLive,
    places,
    swapped,
    shares: Object.fromEntries(phases.map((phase) => [phase, nearestShare(observations, phase)])) as LatencySummary['shares'],
    advice: observationsOf(observations, 'advised')[0]?.providers ?? [],
    missing: missingIn([...places, ...swapped]),
  };
}

async function observeLive({ program, signal, onStep, onObservation, onKept, onEnd }: LatencyDemoOptions): Promise<readonly Observation[]> {
  const folder = await createFolder();
  const live = createProcessGroup(folder).start([siblingFile('latency/live'), program, folder, ...(onKept ? ['keep'] : [])], ownNetwork);
  const observations: Observation[] = [];
  const advised = new Promise<true>((resolve) =>
    live.onMessage((received) => {
      const message = received as Observation | StartStep;
      if (message.kind === 'step') return onStep?.(message);
      observations.push(message);
      onObservation(message);
      if (message.kind === 'advised') resolve(true);
    }),
  );
  // The kernel ends all processes of the network with the first one.
  const interrupt = () => void live.kill();
  signal.addEventListener('abort', interrupt);
  try {
    const isKept = onKept !== undefined && (await Promise.race([advised, live.ended])) === true;
    if (isKept) onKept(summaryOf(observations, true), `${await offerDashboard(live)}/#/clients`);
    const { code } = await live.ended;
    // Ctrl-C is the normal end of a demo that keeps running.
    if (isKept && signal.aborted) return observations;
    throwIfInterrupted(signal);
    if (code !== 0) throw childFailed('the network of the demo', live);
    await onEnd?.(join(folder, 'overwatch'));
    return observations;
  } finally {
    signal.removeEventListener('abort', interrupt);
    if (live.end === undefined) await live.kill();
    await removeFolder(folder);
  }
}

/** Hands a loopback port of this machine to the live run, and returns its origin. */
async function offerDashboard(live: Child): Promise<string> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await live.sendServer(server);
  server.close();
  return `http://127.0.0.1:${port}`;
}
