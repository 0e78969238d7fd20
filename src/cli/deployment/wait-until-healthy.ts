/**
 * Waits until a started container is healthy.
 *
 *     state                                                   result
 *     ended, or about to restart                              problem, with its exit code and last output
 *     runs again, within the first five seconds               wait: the engine has the exit code only while it does not run
 *     runs again, later                                       problem, with its last output
 *     health check: unhealthy                                 problem, with the output of the check
 *     health check: healthy                                   healthy
 *     health check: starting                                  wait, at most as long as all attempts can take
 *     no health check, running for less than five seconds     wait
 *     no health check, running for longer                     healthy
 */
import { z } from 'zod';
import type { EngineClient } from '../../inputs/discovery/docker/engine-client.ts';
import { streamOf } from '../../inputs/discovery/docker/execute.ts';
import { truncateWithEllipsis } from '../../platform/truncate-text.ts';

const pollMs = 250;
/** Programs that cannot start, because of a wrong setting for example, end sooner. */
const stableMs = 5_000;
/** For the work of the engine itself. */
const marginMs = 30_000;

const inspected = z.object({
  RestartCount: z.int().nullish(),
  State: z.object({
    Running: z.boolean(),
    Restarting: z.boolean().nullish(),
    ExitCode: z.int().nullish(),
    Health: z.object({ Status: z.string(), Log: z.array(z.object({ Output: z.string().nullish() })).nullish() }).nullish(),
  }),
  Config: z.object({
    Healthcheck: z
      .object({
        Interval: z.number().nullish(),
        Timeout: z.number().nullish(),
        Retries: z.number().nullish(),
        StartPeriod: z.number().nullish(),
      })
      .nullish(),
  }),
});
export type InspectedContainer = z.output<typeof inspected>;

/** Returns the problem as the end of a sentence; null: healthy, or cancelled. */
export async function waitUntilHealthy(
  engine: EngineClient,
  id: string,
  sleep: (ms: number) => Promise<unknown>,
  signal: AbortSignal,
): Promise<string | null> {
  const startedAt = performance.now();
  while (!signal.aborted) {
    const state = await engine.request({ path: `/containers/${id}/json` }, inspected);
    const result = containerHealthOf(state, performance.now() - startedAt);
    if (result === 'healthy') return null;
    if (result !== 'wait') return `${result}${await lastOutput(engine, id, state)}`;
    await sleep(pollMs);
  }
  return null;
}

/** `healthy`, `wait`, or a problem. */
export function containerHealthOf({ RestartCount: restarts, State: state, Config: config }: InspectedContainer, waitedMs: number): string {
  if (!state.Running || state.Restarting === true) return `ended with exit code ${state.ExitCode ?? 'unknown'}`;
  if ((restarts ?? 0) > 0) return waitedMs < stableMs ? 'wait' : 'ended, and was restarted';
  // Without a health check, Podman 4 sends an empty status.
  const status = state.Health?.Status || 'none';
  if (status === 'healthy') return 'healthy';
  if (status === 'unhealthy') return 'is unhealthy';
  if (status === 'none') return waitedMs >= stableMs ? 'healthy' : 'wait';
  return waitedMs < longestStartMs(config.Healthcheck ?? {}) ? 'wait' : 'did not become healthy in time';
}

/** Zero and missing values are the defaults of the engine. All are in nanoseconds. */
function longestStartMs({ Interval, Timeout, Retries, StartPeriod }: NonNullable<InspectedContainer['Config']['Healthcheck']>): number {
  const milliseconds = (value: number | null | undefined, byDefault: number) => (value || byDefault * 1_000_000) / 1_000_000;
  const attemptMs = milliseconds(Interval, 30_000) + milliseconds(Timeout, 30_000);
  return milliseconds(StartPeriod, 0) + attemptMs * ((Retries || 3) + 1) + marginMs;
}

/** Of the failed health check, else of the program; empty if there is none. */
async function lastOutput(engine: EngineClient, id: string, { RestartCount: restarts, State: state }: InspectedContainer) {
  const ofCheck = state.Running && !restarts ? state.Health?.Log?.at(-1)?.Output : undefined;
  const text = ofCheck ?? (await outputOf(engine, id));
  const line = text.trim().split('\n').at(-1)?.trim() ?? '';
  return line === '' ? '' : `: ${truncateWithEllipsis(line, 300)}`;
}

/** The end of its log, which some log drivers cannot return. */
export async function outputOf(engine: EngineClient, id: string): Promise<string> {
  const bytes = await engine
    .bytes({ path: `/containers/${id}/logs`, query: { stdout: true, stderr: true, tail: 5 } })
    .catch(() => Buffer.alloc(0));
  return streamOf(bytes, 2).trim() || streamOf(bytes, 1);
}
