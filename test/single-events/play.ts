/**
 * Plays one cell. The real nodes and plain failover run in the same world, and each has a crowd of clients with the same habits. The judge of
 * the simulation does not run.
 */
import assert from 'node:assert/strict';
import { withChange } from '../../src/simulation/applied-file.ts';
import { resolversOf } from '../../src/simulation/clients.ts';
import { simulate } from '../../src/simulation/simulation.ts';
import type { Stage } from '../../src/simulation/stage.ts';
import type { Cell } from './cells.ts';
import { createCrowd } from './crowd.ts';
import type { EventStep } from './events.ts';
import { drainAndStop, switchOff } from './hosts.ts';
import { createPhaseFinder, type Phase } from './phase.ts';
import { startPlainNameservers } from './plain-nameservers.ts';
import type { Figures } from './record.ts';
import { msOf, namesOf, simulationOf, siteOf, watchedMs } from './scenario-of-cell.ts';
import { lossText, messageText, timelineText } from './timeline.ts';

export interface Played {
  readonly figures: Figures;
  readonly timeline: string;
}

const lossNotedEveryMs = 10_000;

/** Adds plain failover, both crowds and the actions of the table to a simulation that has just begun. */
function measure(cell: Cell, phase: Phase, stage: Stage, from: number) {
  const { now, schedule } = stage.world.scheduler;
  const site = siteOf(cell);
  const eventAt = from + phase.eventMs;
  const only = cell.event.needs?.includes('IPv6') ? 'AAAA' : undefined;
  const plain = startPlainNameservers(stage, from, phase.checks, only ?? 'A');
  const crowds = [resolversOf(stage, only), plain.resolve].map((resolve) => createCrowd(stage, cell.event, resolve));
  let lostBefore = [0, 0];
  let message: number | null = null;
  let isDrainOpen = false;
  // A loss is rounded up to a tenth of a second, so that a single failed request shows.
  const losses = (): readonly number[] => crowds.map((crowd, index) => Math.ceil(10 * (crowd.lostSeconds() - lostBefore[index])) / 10);
  let noted = lossText(losses());

  function begin({ host_off: dark, deploy, drain_and_stop: drained }: EventStep): void {
    if (dark !== undefined) switchOff(stage, dark);
    if (deploy !== undefined) plain.load(namesOf(site, { ...site.file, ...withChange(site.file, deploy) }));
    if (drained === undefined) return;
    plain.drain(drained);
    isDrainOpen = true;
    void drainAndStop(stage, drained).then((isSafe) => (isDrainOpen = !isSafe));
  }

  plain.load(namesOf(site));
  schedule(eventAt - 1, () => (lostBefore = crowds.map((crowd) => crowd.lostSeconds())));
  for (const step of cell.event.steps) schedule(eventAt + msOf(step), () => begin(step));
  return {
    eventAt,
    onSecond(afterMs: number): void {
      for (const crowd of crowds) crowd.request(afterMs);
      const text = lossText(losses());
      if (now() > eventAt && afterMs % lossNotedEveryMs === 0 && text !== noted) stage.note((noted = text));
    },
    onWebhook(body: string): void {
      stage.note(messageText(body));
      if (now() >= eventAt) message ??= Math.round((now() - eventAt) / 1_000);
    },
    figures(): Figures {
      // A drain that never permits the stop costs clients nothing, and must not pass for that reason.
      assert(!isDrainOpen, 'the drain prints "safe to stop" in time');
      const [lost, ofPlain] = losses();
      return { lost, plain: ofPlain, message };
    },
  };
}

async function play(cell: Cell, phase: Phase): Promise<Played> {
  let measuring: ReturnType<typeof measure> | undefined;
  const report = await simulate({
    ...simulationOf(cell, phase.eventMs, phase.eventMs + watchedMs(cell)),
    onStage: (stage, from) => void (measuring = measure(cell, phase, stage, from)),
    onSecond: (afterMs) => measuring?.onSecond(afterMs),
    onWebhook: (body) => measuring?.onWebhook(body),
  });
  return { figures: measuring!.figures(), timeline: timelineText(report, measuring!.eventAt) };
}

export function createPlayer(): (cell: Cell) => Promise<Played> {
  const phaseOf = createPhaseFinder();
  return async (cell) => play(cell, await phaseOf(cell));
}
