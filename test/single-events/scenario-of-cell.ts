/** A cell as a simulation: its nodes, its steps in time, and its duration. */
import { durationMs } from '../../src/base/values/duration.ts';
import { runCommandLine } from '../../src/cli/command-line.ts';
import { configuration } from '../../src/events/settings/configuration.ts';
import { scenario } from '../../src/simulation/scenario.ts';
import type { SimulationOptions } from '../../src/simulation/simulation.ts';
import type { Cell } from './cells.ts';
import type { EventStep } from './events.ts';
import { failoverMs, failureThreshold, type PlainName, plainNamesOf, type WrittenFile } from './plain-names.ts';
import type { Site } from './set-ups.ts';

/** By then, each server has passed a check, and the clients and the earlier steps of a row begin. */
export const readyMs = 2_000;
/** Peers and the provider need some seconds beyond the time of a failover. */
const marginMs = 5_000;
/** All clients have their first address after this time. */
const warmingMs = 10_000;

export const siteOf = ({ event, setUp }: Cell): Site => setUp.siteFor(event.needs ?? []);

export const namesOf = ({ file, nodes }: Site, changed: WrittenFile = file): readonly PlainName[] =>
  plainNamesOf(
    changed,
    nodes.agents?.flatMap(({ backends }) => backends),
  );

export const msOf = ({ at = 0 }: EventStep): number => 1_000 * at;

/** The event begins after this time, when the checks have noticed the earlier steps. */
export function earliestMs(cell: Cell): number {
  const [{ check }] = namesOf(siteOf(cell));
  return readyMs + (cell.event.earlier ? failureThreshold * check.intervalMs : 0) + warmingMs;
}

/** The time for which clients are watched: the whole event, and at least the slowest failover that the manual allows. */
export function watchedMs(cell: Cell): number {
  const { steps, cacheSeconds = 0 } = cell.event;
  const [name] = namesOf(siteOf(cell));
  const lastChangeMs = Math.max(...steps.map((step) => msOf(step) + (step.for ? durationMs(step.for as string) : 0)));
  return Math.max(failoverMs(name), lastChangeMs + 1_000 * name.ttlSeconds) + 1_000 * cacheSeconds + marginMs;
}

const isOfScenario = (step: EventStep): boolean => (step.host_off ?? step.drain_and_stop) === undefined;

/** The steps of the event begin at `eventMs`, so none happens in a run that ends earlier. */
export function simulationOf(cell: Cell, eventMs: number, endMs: number): SimulationOptions {
  const { file, nodes } = siteOf(cell);
  const { earlier = [], steps } = cell.event;
  const timed = (all: readonly EventStep[], fromMs: number) =>
    all.filter(isOfScenario).map((step) => ({ ...step, at: `${fromMs + msOf(step)}ms` }));
  return {
    scenario: scenario.parse({ ...nodes, duration: `${endMs}ms`, steps: [...timed(earlier, readyMs), ...timed(steps, eventMs)] }),
    configuration: configuration.parse(file),
    seed: 1,
    commandLine: runCommandLine,
    isJudged: false,
  };
}
