/** `opengslb shift`: sends a share of the clients of a name to a region or server, as for a canary; ends and lists shifts. */

import { type Command, InvalidArgumentError, Option } from 'commander';
import { shellCommand } from '../../../base/shell-command.ts';
import { shiftTargetText } from '../../../projections/explain/traffic-moves.ts';
import type { NodeClient } from '../../client/client.ts';
import { type NameMove, nameCommand } from '../../client/move-changes.ts';
import { fetchShifts, type ShownShift } from '../../client/moves.ts';
import type { Io } from '../../io.ts';
import { applyToNodes, type ChangeFlags, requireReason, withChangeFlags, withWaitFlag } from '../../terminal/change.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { completionWords, type FollowedMove, type MoveView, notComplete } from '../../terminal/follow-move.ts';
import { abortText, shiftLines } from '../../terminal/move-rows.ts';
import { commandWith, durationFlag, type NodeFlags, printJson, warn, withNodeFlags } from '../../terminal/node-flags.ts';
import { requestOne } from '../../terminal/node-selection.ts';
import { serviceName } from '../../terminal/setting-arguments.ts';
import { plain } from '../../terminal/table.ts';

interface ShiftFlags extends ChangeFlags {
  readonly to?: string;
  readonly percent?: number;
  readonly steps?: readonly number[];
  readonly every?: string;
  readonly reason?: string;
  readonly expiresIn?: string;
  readonly end?: true;
}

export function shiftCommand(io: Io): Command {
  const examples = [
    'opengslb shift api.example.com --to us --percent 10 --reason "canary"',
    'opengslb shift api.example.com --to us --steps 1,10,50,100 --every 5m --reason "2.4"',
    'opengslb shift list',
    'opengslb shift api.example.com --end',
  ];
  const command = withChangeFlags(commandWith('shift', 'Shift a share of clients, for a canary', ...examples));
  return withWaitFlag(command, 'follow it to the last step; exit code 5 if it is aborted')
    .usage('[options] <name>\n       opengslb shift list [options]')
    .enablePositionalOptions()
    .addCommand(listCommand(io))
    .argument('<name>', 'DNS name', serviceName)
    .option('--to <target>', 'region, host, or address, dns_name or agent of a server')
    .addOption(new Option('--percent <number>', 'share of the clients').argParser(percentOf).conflicts(['steps', 'every']))
    .option('--steps <list>', 'rising shares, such as 1,10,50,100; the last stays', stepsOf)
    .option('--every <duration>', 'duration between steps, such as 5m', durationFlag)
    .option('--reason <text>', 'reason, required unless --end or --dry-run is given')
    .option('--expires-in <duration>', 'lifetime, such as 2h; default: until ended', durationFlag)
    .addOption(new Option('--end', 'end of the shift, also of an aborted one').conflicts(['to', 'percent', 'steps', 'every', 'expiresIn']))
    .action((service: string, flags: ShiftFlags) => run(io, moveOf(service, flags), flags));
}

function listCommand(io: Io): Command {
  return withNodeFlags(commandWith('list', 'List shifts', 'opengslb shift list --json')).action(async (flags: NodeFlags) => {
    const { shifts } = await requestOne(io, flags, fetchShifts);
    if (flags.json) printJson(io, { shifts });
    else io.stdout.write(`${shiftLines(shifts, shifts.length).slice(1).join('\n') || 'no shifts'}\n`);
  });
}

function percentOf(text: string): number {
  const percent = Number(/^(\d+(?:\.\d+)?)%?$/.exec(text.trim())?.[1]);
  if (percent >= 0.01 && percent <= 100) return percent;
  throw new InvalidArgumentError('Expected a percentage from 0.01 to 100. --end ends a shift.');
}

function stepsOf(text: string): readonly number[] {
  const steps = text.split(',').map(percentOf);
  if (steps.every((step, index) => step > (steps[index - 1] ?? 0))) return steps;
  throw new InvalidArgumentError('Expected rising percentages, such as 1,10,50,100.');
}

function moveOf(service: string, flags: ShiftFlags): NameMove {
  const { to, percent, steps, every, expiresIn, force = false, reason = flags.dryRun ? 'dry run' : undefined } = flags;
  requireReason(force, reason);
  if (flags.end) return { service, reason, force, start: undefined };
  const missing = (what: string, remedy: string) => new CommandFailure(`missing ${what}`, exitCodes.usage, `add ${remedy}`);
  if (to === undefined) throw missing('target', '--to REGION or --to SERVER, or --end');
  if (percent === undefined && steps === undefined) throw missing('share', '--percent 10, or --steps 1,10,50,100 --every 5m');
  if (steps !== undefined && steps.length > 1 && every === undefined) throw missing('duration between steps', '--every 5m');
  if (reason === undefined) throw missing('reason', '--reason "..."');
  return { service, reason, force, start: { to, percent, steps: steps && [...steps], every, expires_in: expiresIn } };
}

/** What a node has accepted. `shift`: null after an end. */
interface Accepted {
  readonly shift: ShownShift | null;
  readonly ttl_seconds: number;
}

function run(io: Io, move: NameMove, flags: ShiftFlags): Promise<void> {
  const accepted: Accepted[] = [];
  return applyToNodes(io, flags, {
    apply: async (client, key) => {
      const result = await nameCommand(move).send(client, key);
      accepted.push(result);
      const { shift, repeated } = result;
      if (shift === null) return 'no shift any more';
      const later = shift.steps.filter((step) => step > shift.percent);
      const then = later.length === 0 || shift.aborted ? '' : `, then ${later.join(', ')} %`;
      return `${repeated ? 'already ' : ''}${shift.state}: ${shift.percent} % to ${shiftTargetText(shift.to)}${actualText(shift)}${then}`;
    },
    preview: nameCommand(move).preview,
    failedText: notComplete,
    follow: async () => followed(io, move.service, accepted),
  });
}

function followed(io: Io, service: string, accepted: readonly Accepted[]): FollowedMove {
  const shift = accepted[0]?.shift ?? undefined;
  const ttlSeconds = Math.max(...accepted.map((each) => each.ttl_seconds));
  const words =
    shift === undefined
      ? completionWords('end of the shift', `no client of ${service} is shifted`)
      : completionWords('shift', `${shift.steps.at(-1)} % ${shareText(shift)}`, shellCommand`opengslb shift ${service} --end`);
  const notePause = pauseNotes(io);
  return {
    words,
    async viewOf(client) {
      const { shifts, generated_at: now } = await fetchShifts(client);
      const shown = shifts.find((each) => each.service === service);
      notePause(client, shown);
      return { ttlSeconds, ...viewOf(service, shown, shift, now) };
    },
  };
}

function pauseText({ service, percent, paused }: ShownShift): string {
  return plain(`the shift of ${service} is paused at the step of ${percent} %: ${paused?.reason}`);
}

/** Returns a function that tells once for each overwatch that the shift has paused there, and that it continues. */
function pauseNotes(io: Io): (client: NodeClient, shift: ShownShift | undefined) => void {
  const paused = new Set<string>();
  return ({ endpoint }, shift) => {
    if (shift === undefined || shift.aborted !== null || shift.next_step === null) return;
    if (!shift.paused) {
      if (paused.delete(endpoint)) warn(io, `the shift of ${shift.service} continues, at ${endpoint}`);
    } else if (!paused.has(endpoint)) {
      paused.add(endpoint);
      warn(io, `${pauseText(shift)}, at ${endpoint}; waiting until it continues`);
    }
  };
}

const shareText = ({ service, to }: ShownShift) => `of the clients of ${service} receive ${shiftTargetText(to)}`;
/** As when the target also keeps the clients of its own region. */
const actualText = ({ percent, actual_percent: actual }: ShownShift) =>
  Math.abs(actual - percent) < 1 ? '' : `, which gets ${actual} % of all clients`;
const planOf = (shift: ShownShift | undefined) => JSON.stringify([shift?.to, shift?.steps]);

/** Overwatches that are not peers give the same shift different ids, so its target and steps identify it. */
function viewOf(
  service: string,
  shift: ShownShift | undefined,
  expected: ShownShift | undefined,
  now: string,
): Omit<MoveView, 'ttlSeconds'> {
  if (planOf(shift) !== planOf(expected)) {
    const text = shift === undefined ? `${service} has no shift` : `${service} has another shift (${shift.reason})`;
    return { problem: { text, remedy: 'list the changes with "opengslb changes"' } };
  }
  if (shift === undefined) return {};
  if (shift.aborted !== null) {
    const remedy = `clients return within one TTL. Repair the target and start a new shift, or run "${shellCommand`opengslb shift ${service} --end`}"`;
    return { problem: { text: abortText(shift), remedy, exitCode: exitCodes.aborted } };
  }
  const seconds = Math.max(1, (Date.parse(shift.completes_at) - Date.parse(now)) / 1_000);
  const text = shift.paused ? `is the step at which the shift of ${service} is paused` : `${shareText(shift)}${actualText(shift)}`;
  if (shift.next_step !== null) return { moving: { seconds, percent: shift.percent, text } };
  if (shift.state === 'active' && !shift.paused) return {};
  // An abort may follow, so this counts only at the end.
  const idle = shift.paused ? pauseText(shift) : `${shiftTargetText(shift.to)} has no healthy server, and receives no clients`;
  return { problem: { text: idle, remedy: `show the reason with "${shellCommand`opengslb explain ${service}`}"`, mayPass: true } };
}
