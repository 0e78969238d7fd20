/**
 * The operator who moves a zone. The operator repeats `opengslb zones check`, and does only the step that it prints, when that is due.
 * The copy at the provider has no names, so the comparison before `change-ns` is left out.
 */
import { z } from 'zod';
import { commandWords } from '../judge/commands.ts';
import type { End } from '../node-process.ts';
import { providerServers } from '../parties.ts';
import { commandResult, type People } from '../people/people.ts';
import type { Step } from '../scenario.ts';
import type { ScenarioOverwatch } from '../scenario-overwatch.ts';
import type { Stage } from '../stage.ts';
import type { MovingZone } from './moving-zone.ts';
import type { Nameservers } from './nameservers.ts';
import { type OutsideZone, recordLine } from './outside-zones.ts';

type Move = NonNullable<Step['move']>;

export interface Mover {
  /** Replaces the move that is under way. */
  move(move: Move): End;
  /** After the next check, the last step is taken back, unless that has deleted a zone or was in the other direction. */
  stepBack(): undefined;
}

const lines = z.array(z.string());
const printedStep = z.object({
  kind: z.string(),
  text: z.string(),
  safe_at: z.string(),
  due: z.boolean(),
  commands: lines,
  add: lines,
  remove: lines,
});
type PrintedStep = z.output<typeof printedStep>;
const printedCheck = z.object({ zones: z.tuple([z.object({ move: z.object({ next_step: printedStep }).nullable() })]) });

/** Takes a step back on this overwatch. */
type Undo = (on: string) => void;

const checkEveryMs = 4_000;
/** A command on a machine that loses power never ends. */
const checkMsMax = 40_000;

/** Undefined: the zone has these records already, as when a server lags. */
function changeRecords<Zone extends OutsideZone | undefined>(servers: Nameservers<Zone>, { add, remove }: PrintedStep): Undo | undefined {
  const before = servers.current()?.records;
  if (before === undefined) return undefined;
  const added = add.map(recordLine).filter((line) => !before.includes(line));
  const removed = remove.map(recordLine).filter((line) => before.includes(line));
  function replace(old: readonly string[], by: readonly string[]): void {
    const zone = servers.current();
    if (zone !== undefined) servers.set({ ...zone, records: [...new Set([...zone.records.filter((line) => !old.includes(line)), ...by])] });
  }
  replace(removed, added);
  return added.length + removed.length === 0 ? undefined : () => replace(added, removed);
}

/** Undefined: there is nothing to take back. */
function doStep(step: PrintedStep, { on, to }: Move, moving: MovingZone, people: People): Undo | undefined {
  const run = (overwatch: string, command: string): void => void people.run({ on: overwatch, command });
  const command = step.commands.find((line) => line.startsWith('opengslb records '))?.replace('opengslb ', '');
  if (step.kind === 'prepare' && to === 'provider' && moving.provider.current() === undefined) moving.loadAtProvider();
  // A command announces the step, so the records follow after the next check, which no longer prints it.
  if (['add-ds', 'remove-ds', 'remove-old-ds', 'change-ns'].includes(step.kind))
    return command === undefined ? changeRecords(moving.parent, step) : void run(on, command);
  if (!['publish-key-here', 'publish-key-there', 'remove-old-key'].includes(step.kind)) return undefined;
  if (command === undefined) return changeRecords(moving.provider, step);
  run(on, command);
  const isSet = commandWords(command)[1] === 'set';
  return (overwatch) => void (isSet && run(overwatch, `records remove ${moving.zone} DNSKEY`));
}

export function createMover({ world, parties, overwatches, note, isOver }: Stage, people: People, moving: MovingZone): Mover {
  const pass = (ms: number): Promise<undefined> =>
    new Promise((resolve) => world.scheduler.schedule(world.now() + ms, () => resolve(undefined)));
  let current: Move | undefined;
  let last: { readonly kind: string; readonly to: Move['to']; readonly undo: Undo } | undefined;
  let isBackWanted = false;
  let hasTakenBack = false;
  let lastWait: string | undefined;
  /** Another overwatch may have missed a step that was taken back and done again, as the manual warns. */
  let onlyOn: string | undefined;

  /** Undefined: the command fails, or prints no step. */
  async function check({ machine }: ScenarioOverwatch, { to, unsigned }: Move): Promise<PrintedStep | undefined> {
    const flags = [...(to === 'provider' ? ['--to', parties.addressOf(providerServers[0])] : []), ...(unsigned ? ['--unsigned'] : [])];
    const result = await Promise.race([commandResult(machine, ['zones', 'check', moving.zone, '--json', ...flags]), pass(checkMsMax)]);
    const printed = result?.stdout.startsWith('{') ? printedCheck.safeParse(JSON.parse(result.stdout)).data : undefined;
    return printed?.zones[0].move?.next_step;
  }

  function noteWait({ kind, text, due, safe_at: safeAt }: PrintedStep, on: string): void {
    if (due && kind !== 'prepare') return;
    const wait = due ? `${on}: the check prints: ${text}` : `${on}: the step ${kind} is safe from ${safeAt}`;
    if (wait !== lastWait) note(wait);
    lastWait = wait;
  }

  function act(step: PrintedStep, move: Move): void {
    const { on, to } = move;
    if (isBackWanted && last?.to === to) {
      note(`${on}: the operator takes back ${last.kind}`);
      last.undo(on);
      [last, isBackWanted, hasTakenBack, onlyOn] = [undefined, false, true, on];
    } else if (step.due && step.kind === 'stop-old-nameservers') {
      note(`${on}: the move is complete, and the operator deletes the old zone`);
      if (to === 'provider') moving.isRemovedHere = true;
      else moving.provider.set(undefined);
      [current, last] = [undefined, undefined];
    } else {
      const undo = step.due ? doStep(step, move, moving, people) : undefined;
      if (undo === undefined) return void noteWait(step, on);
      note(`${on}: the operator does the step ${step.kind}`);
      last = { kind: step.kind, to, undo };
    }
    moving.checkedBy.clear();
  }

  /** No check sees a request that the parent does not serve yet, so the manual tells the operator to wait for it before turning back, or forward again. */
  function awaitsParent({ to }: Move): boolean {
    const isServed = moving.parent.copies().includes(moving.parent.current());
    hasTakenBack &&= !isServed;
    return hasTakenBack || (last !== undefined && last.to !== to && !isServed);
  }

  async function repeatChecks(move: Move): Promise<void> {
    for (; current === move && !isOver(); await pass(checkEveryMs)) {
      const running = overwatches.filter(({ name, runningSince }) => runningSince() !== undefined && name === (onlyOn ?? name));
      const overwatch = running.find(({ name }) => name === move.on) ?? running[0];
      const isTooEarly = awaitsParent(move);
      const step = overwatch && (await check(overwatch, move));
      if (!overwatch || !step || step.kind === 'check-again' || current !== move || isOver()) continue;
      moving.checkedBy.add(overwatch.name);
      // The manual tells the operator to let a TTL pass that the overwatch has never seen.
      if (!moving.hasUnseenTtl(overwatch.name) && !isTooEarly) act(step, { ...move, on: overwatch.name });
    }
  }

  return {
    move(move) {
      current = move;
      if (move.to === 'overwatches') moving.isRemovedHere = false;
      void repeatChecks(move);
      return () => void (current === move && (current = undefined));
    },
    stepBack: () => void (isBackWanted = true),
  };
}
