/**
 * Runs the constellation demo, where this machine permits it with a network for each host. It prints nothing; the caller receives all progress
 * through a callback.
 */
import { siblingFile } from '../child.ts';
import { DemoError, throwIfInterrupted } from '../demo-error.ts';
import { ownNetwork } from '../latency/own-network.ts';
import { childFailed, createFolder, createProcessGroup, removeFolder } from '../processes.ts';
import type { ConstellationEvent, ConstellationMessage, ConstellationSummary } from './messages.ts';
import { permitsNamespaces } from './sites.ts';

export interface ConstellationDemoOptions {
  /** The absolute path of the `opengslb` program. */
  readonly program: string;
  /** Stops the demo, with all processes and files. */
  readonly signal: AbortSignal;
  readonly report: (event: ConstellationEvent) => void;
}

/** Time for an orderly stop of all processes, of which each has 5 s. */
const stopTimeoutMs = 15_000;

/** Rejects with a `DemoError` if it cannot run. */
export async function runConstellationDemo({ program, signal, report }: ConstellationDemoOptions): Promise<ConstellationSummary> {
  const hasNetworks = permitsNamespaces();
  const folder = await createFolder();
  const words = [siblingFile('constellation/run'), program, folder, hasNetworks ? 'namespaces' : 'loopback'];
  const run = createProcessGroup(folder).start(words, hasNetworks ? ownNetwork : []);
  let last: ConstellationMessage | undefined;
  run.onMessage((received) => {
    last = received as ConstellationMessage;
    if (last.kind !== 'ended' && last.kind !== 'failed') report(last);
  });
  // The kernel ends all processes of a network with the first one.
  const interrupt = () => void (hasNetworks ? run.kill() : run.stop(stopTimeoutMs));
  signal.addEventListener('abort', interrupt);
  if (signal.aborted) interrupt();
  try {
    await run.ended;
    throwIfInterrupted(signal);
    if (last?.kind === 'failed') throw new DemoError(last.code, last.message, last.remedy);
    if (last?.kind !== 'ended') throw childFailed('the run of the demo', run);
    return last.summary;
  } finally {
    signal.removeEventListener('abort', interrupt);
    await removeFolder(folder);
  }
}
