/**
 * Runs the latency demo: live in a network of its own, or from a recorded run where that is not possible. It prints nothing; the caller
 * receives all observations through a callback.
 */
import { join } from 'node:path';
import { siblingFile } from '../child.ts';
import { throwIfInterrupted } from '../demo-error.ts';
import { childFailed, createFolder, createProcessGroup, removeFolder } from '../processes.ts';
import { missingForDelays, ownNetwork } from './own-network.ts';
import { isLearned, missingIn, type Observation, type PlaceRow, placeRows, type StartStep } from './place-table.ts';
import { recordedRun, replayObservations } from './recorded.ts';

export interface LatencyDemoOptions {
  /** The absolute path of the `opengslb` program. */
  readonly program: string;
  /** Stops the demo, with all processes and files. */
  readonly signal: AbortSignal;
  /** Called at the start. `missing`: what the machine lacks for a live run; then a recorded one follows. */
  readonly onStart: (missing: string | undefined) => void;
  readonly onStep?: (step: StartStep) => void;
  readonly onObservation: (observation: Observation) => void;
  /** Receives the data directory of the overwatch after a live run. */
  readonly onEnd?: (dataFolder: string) => Promise<void>;
}

export interface LatencySummary {
  /** The clients of every place got their nearest region at the end. */
  readonly ok: boolean;
  readonly isLive: boolean;
  readonly places: readonly PlaceRow[];
  /** Why a live run ended at its time limit; empty: it was complete. */
  readonly missing: readonly string[];
}

export async function runLatencyDemo(options: LatencyDemoOptions): Promise<LatencySummary> {
  const missing = missingForDelays();
  options.onStart(missing);
  const observations = missing === undefined ? await observeLive(options) : await replayObservations(recordedRun);
  if (missing !== undefined) observations.forEach(options.onObservation);
  const rows = placeRows(observations);
  return { ok: isLearned(rows), isLive: missing === undefined, places: rows, missing: missingIn(rows) };
}

async function observeLive({ program, signal, onStep, onObservation, onEnd }: LatencyDemoOptions): Promise<readonly Observation[]> {
  const folder = await createFolder();
  const live = createProcessGroup(folder).start([siblingFile('latency/live'), program, folder], ownNetwork);
  const observations: Observation[] = [];
  live.onMessage((received) => {
    const message = received as Observation | StartStep;
    if (message.kind === 'step') return onStep?.(message);
    observations.push(message);
    onObservation(message);
  });
  // The kernel ends all processes of the network with the first one.
  const interrupt = () => void live.kill();
  signal.addEventListener('abort', interrupt);
  try {
    const { code } = await live.ended;
    throwIfInterrupted(signal);
    if (code !== 0) throw childFailed('the network of the demo', live);
    await onEnd?.(join(folder, 'data'));
    return observations;
  } finally {
    signal.removeEventListener('abort', interrupt);
    await removeFolder(folder);
  }
}
