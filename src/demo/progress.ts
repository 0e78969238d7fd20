/** The state of the demo for display, computed from its progress reports. */
import { assertNever } from '../base/assert-never.ts';
import type { DnsAnswer } from './client-log.ts';
import type { DemoEvent } from './demo.ts';
import type { ServerStatus } from './overwatch-api.ts';
import type { StepOutcome } from './run-steps.ts';
import { type DemoServer, servers } from './servers.ts';

export interface ServerProgress {
  readonly server: DemoServer;
  /** According to the overwatch; undefined: not known yet. */
  status: ServerStatus | undefined;
  served: number;
  failed: number;
}

export interface StepProgress {
  readonly action: string;
  readonly startedAt: number;
  /** Undefined while it runs. */
  outcome: StepOutcome | undefined;
}

export interface DemoProgress {
  readonly servers: readonly ServerProgress[];
  /** In the order in which they began. */
  readonly steps: StepProgress[];
  /** The newest answer that the client received. */
  answer: DnsAnswer | undefined;
  requests: number;
  failed: number;
  /** Whether the client has stopped and the overwatch is stopping. */
  stopping: boolean;
}

export function emptyProgress(demoServers: readonly DemoServer[] = servers): DemoProgress {
  return {
    servers: demoServers.map((server) => ({ server, status: undefined, served: 0, failed: 0 })),
    steps: [],
    answer: undefined,
    requests: 0,
    failed: 0,
    stopping: false,
  };
}

export function updateProgress(progress: DemoProgress, event: DemoEvent): void {
  switch (event.kind) {
    case 'environment-ready':
    case 'replayed':
      return;
    case 'stopping':
      progress.stopping = true;
      return;
    case 'step-began':
      progress.steps.push({ action: event.step.action, startedAt: event.at, outcome: undefined });
      return;
    case 'step-ended': {
      const step = progress.steps.at(-1);
      if (step !== undefined) step.outcome = event.outcome;
      return;
    }
    case 'statuses':
      for (const row of progress.servers) {
        row.status = event.statuses.find(({ address }) => address === row.server.address);
      }
      return;
    case 'observed':
      recordEntry(progress, event.entry);
      return;
    default:
      assertNever(event);
  }
}

function recordEntry(progress: DemoProgress, entry: Extract<DemoEvent, { kind: 'observed' }>['entry']): void {
  if (entry.kind === 'answer' && entry.by === 'client') progress.answer = entry;
  if (entry.kind !== 'request' || entry.direct) return;
  const row = progress.servers.find(({ server }) => server.address === entry.address);
  progress.requests += 1;
  if (entry.error !== null) progress.failed += 1;
  if (row === undefined) return;
  if (entry.error === null) row.served += 1;
  else row.failed += 1;
}
