/**
 * Finds the moment of an event in a run without that event. A short fault matters most if a check meets it, so each event begins just before
 * a check of the primary. A simulation repeats itself, so the checks come at the same times in the run with the event.
 */
import assert from 'node:assert/strict';
import { simulate } from '../../src/simulation/simulation.ts';
import type { Stage } from '../../src/simulation/stage.ts';
import type { Cell } from './cells.ts';
import { primary } from './events.ts';
import { earliestMs, namesOf, simulationOf, siteOf } from './scenario-of-cell.ts';

const leadMs = 500;

export interface SeenCheck {
  /** The time since the beginning of the scenario. */
  readonly ms: number;
  readonly overwatch: string;
  readonly address: string;
}

export interface Phase {
  readonly eventMs: number;
  /** The checks from the beginning of the event on, with at least one of each server by each overwatch that runs. */
  readonly checks: readonly SeenCheck[];
}

/** The returned list grows while the world runs. */
function watchChecks({ world, overwatches }: Stage, from: number): readonly SeenCheck[] {
  const checks: SeenCheck[] = [];
  world.servers.onCheck(({ address }, source) => {
    const overwatch = overwatches.find(({ machine }) => machine.addresses[0] === source)?.name;
    if (overwatch !== undefined) checks.push({ ms: world.now() - from, overwatch, address });
  });
  return checks;
}

async function findPhase(cell: Cell): Promise<Phase> {
  const [{ check }] = namesOf(siteOf(cell));
  const sinceMs = earliestMs(cell) + leadMs;
  const endMs = sinceMs + 2 * check.intervalMs;
  let seen: readonly SeenCheck[] = [];
  await simulate({ ...simulationOf(cell, endMs + 1, endMs), onStage: (stage, from) => void (seen = watchChecks(stage, from)) });
  // The first overwatch can share the host of the primary, so the last one decides after a loss of power.
  const overwatch = seen
    .map((each) => each.overwatch)
    .sort()
    .at(-1);
  const met = seen.find((each) => each.ms >= sinceMs && each.overwatch === overwatch && each.address === primary);
  assert(met, 'an overwatch checks the primary before the event');
  const eventMs = met.ms - leadMs;
  return { eventMs, checks: seen.filter(({ ms }) => ms >= eventMs) };
}

/** Cells with the same site and the same earlier steps share one run. */
export function createPhaseFinder(): (cell: Cell) => Promise<Phase> {
  const phases = new Map<string, Promise<Phase>>();
  return (cell) => phases.getOrInsertComputed(JSON.stringify([siteOf(cell), cell.event.earlier]), () => findPhase(cell));
}
