/** `opengslb regions drain` and `undrain`: move the clients of all names, or of some, out of a region and back. */

import type { Command } from 'commander';
import { shellCommand } from '../../../base/shell-command.ts';
import { counted } from '../../../projections/problems/words.ts';
import { namesText } from '../../../projections/waits/drain-status.ts';
import { answerLine } from '../../client/answer-text.ts';
import type { NodeClient } from '../../client/client.ts';
import { type DrainEffect, type DrainPreview, type MovedRegion, type RegionMove, regionCommand } from '../../client/move-changes.ts';
import { NodeError } from '../../client/node-error.ts';
import type { Io } from '../../io.ts';
import { applyToNodes, type ChangeFlags, requireReason, withChangeFlags, withWaitFlag } from '../../terminal/change.ts';
import { style } from '../../terminal/colours.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { drainOf, type FollowedMove, notComplete, notSafe, returnOf } from '../../terminal/follow-move.ts';
import { withIdleFlags } from '../../terminal/idle-wait.ts';
import { commandWith, durationFlag } from '../../terminal/node-flags.ts';
import { serviceNames } from '../../terminal/setting-arguments.ts';
import { columns, plain } from '../../terminal/table.ts';

export interface MoveFlags extends ChangeFlags {
  readonly service?: readonly string[];
  readonly over?: string;
  readonly expiresIn?: string;
}

/** Of each list; `--json` has more. */
const namesShownMax = 5;

export function regionDrainCommand(io: Io): Command {
  const examples = [
    'opengslb regions drain us --reason "power work" --dry-run',
    'opengslb regions drain us --reason "power work" --over 10m',
    'opengslb regions drain us --reason "migration" --name api.example.com --wait',
  ];
  const command = moveCommand(io, 'drain', 'The same as "opengslb drain REGION"', examples);
  return withIdleFlags(withWaitFlag(command, 'follow it until the region is safe to stop'))
    .option('--reason <text>', 'reason, required unless --dry-run is given')
    .option('--expires-in <duration>', 'lifetime, such as 4h; default: until undrained', durationFlag);
}

export function regionUndrainCommand(io: Io): Command {
  const examples = ['opengslb regions undrain us --over 10m', 'opengslb regions undrain us'];
  const command = moveCommand(io, 'undrain', 'The same as "opengslb undrain REGION"', examples);
  return withWaitFlag(command, 'follow it until all clients have returned').option('--reason <text>', 'reason, required with --force');
}

function moveCommand(io: Io, action: RegionMove['action'], description: string, examples: readonly string[]): Command {
  return withChangeFlags(commandWith(action, description, ...examples))
    .argument('<region>', 'region name')
    .option('--service <name>', 'only this name (repeatable, or with commas); default: all', serviceNames)
    .option('--over <duration>', 'duration of a move in steps, such as 10m; default: at once', durationFlag)
    .action((region: string, flags: MoveFlags) => moveRegionOnNodes(io, action, region, flags));
}

/** Throws if one is required, and missing. */
export function moveReason(action: RegionMove['action'], { reason: given, dryRun, force }: MoveFlags): string | undefined {
  const reason = given ?? (dryRun ? 'dry run' : undefined);
  if (action === 'drain' && reason === undefined) throw new CommandFailure('missing reason', exitCodes.usage, 'add --reason "..."');
  requireReason(force === true, reason);
  return reason;
}

/** `given`: by `drain` and `undrain`, which have selected the nodes, and whose wait is stricter. */
export async function moveRegionOnNodes(
  io: Io,
  action: RegionMove['action'],
  region: string,
  flags: MoveFlags,
  given?: { readonly clients: readonly NodeClient[]; readonly followed: FollowedMove },
): Promise<void> {
  const { service: services, over, expiresIn, force = false } = flags;
  const move: RegionMove = { action, region, services, over, reason: moveReason(action, flags), expiresIn, force };
  let rejection: NodeError | undefined;
  let effect: DrainEffect | undefined;
  await applyToNodes(io, flags, {
    ...(given && { clients: given.clients }),
    apply: async (client, key) => {
      const moved = await regionCommand(move).send(client, key);
      effect ??= moved;
      return resultText(move, moved);
    },
    // A guard must not hide the names that it protects.
    preview: (client) =>
      regionCommand(move)
        .preview(client)
        .catch(async (error: unknown) => {
          if (!flags.dryRun || !(error instanceof NodeError) || error.reason !== 'would-empty-service') throw error;
          rejection ??= error;
          return { ...(await regionCommand({ ...move, force: true }).preview(client)), rejected: error.message };
        }),
    previewText: (preview) => previewText(move, preview),
    notes: async () => (effect === undefined ? [] : obstacleTexts(move, effect)),
    failedText: move.action === 'drain' ? notSafe : notComplete,
    follow: async () => given?.followed ?? followed(move),
  });
  if (rejection !== undefined) throw rejection;
}

export function resultText({ action, region }: RegionMove, moved: MovedRegion): string {
  const { repeated, services, was_drained: drained = services, completes_in_seconds: seconds } = moved;
  if (action === 'undrain' && drained === 0 && !repeated)
    return `nothing was drained in ${region} for ${counted(services, 'name')}: no change`;
  const [already, names] = repeated ? ['already ', counted(services, 'name')] : ['', counted(drained, 'name')];
  if (seconds === 0) return `${already}${action}ed for ${names}`;
  return `${already}${action === 'drain' ? 'draining' : 'returning'} for ${names}, complete in ${Math.ceil(seconds)} s`;
}

/** The clients that stay in the region, lose their address family, or cannot return. */
function obstacleTexts({ action, region }: Pick<RegionMove, 'action' | 'region'>, effect: DrainEffect): readonly string[] {
  const { without_other_region: alone, cannot_leave: restricted, lost_families: lost, without_healthy_server: failed } = effect;
  if (action === 'undrain')
    return failed.count === 0 ? [] : [`no healthy server in region ${region} for ${counted(failed.count, 'name')}: ${namesText(failed)}`];
  return [
    ...(alone.count === 0 ? [] : [`no other region for ${counted(alone.count, 'name')}: ${namesText(alone)}`]),
    ...restricted
      .slice(0, namesShownMax)
      .map((of) => `clients of ${of.client_region} may not leave (allowed_regions) for ${counted(of.count, 'name')}: ${namesText(of)}`),
    ...(restricted.length > namesShownMax ? [`clients of ${restricted.length - namesShownMax} more regions may not leave`] : []),
    ...lost.map((of) => {
      const names = `${counted(of.count, 'name')}${of.independent ? ' with independent families' : ''}`;
      return `no ${of.family === 'A' ? 'IPv4' : 'IPv6'} address is left for ${names}: ${namesText(of)}`;
    }),
  ];
}

export function previewText({ action, region }: RegionMove, preview: DrainPreview): string {
  const { services, changed_names: changed, completes_in_seconds: seconds, ttl_seconds: ttlSeconds } = preview;
  const obstacles = obstacleTexts({ action, region }, preview).map((text) => style.bad(plain(text)));
  return [
    `${action} of ${plain(region)}: ${counted(services, 'name')}, ${counted(changed, 'changed answer')}`,
    ...(obstacles.length === 0 && action === 'drain' ? [style.good('all clients can leave')] : obstacles),
    `clients move within ${Math.ceil(seconds) + ttlSeconds} s, including a TTL of ${ttlSeconds} s`,
    ...(action === 'drain' && preview.learned_names > 0 ? [learnedText(region, preview)] : []),
    ...changedAnswerLines(preview),
  ].join('\n');
}

/** The table has one answer for each region, and cannot show where each measured client goes. */
function learnedText(region: string, { learned_names: names, completes_in_seconds: seconds }: DrainPreview): string {
  const when = seconds > 0 ? 'with the last step, all at once' : `instead of the answer for ${plain(region)}`;
  return `for ${counted(names, 'name')} with learned_latency, measured clients get their next measured region ${when}`;
}

export function changedAnswerLines({
  changes,
  changed_names: changed,
}: Pick<DrainPreview, 'changes' | 'changed_names'>): readonly string[] {
  const rows = changes.slice(0, namesShownMax).map(({ service, before, after }) => [plain(service), answerLine(before), answerLine(after)]);
  return [
    ...(rows.length === 0 ? [] : ['', columns(['name', 'answer before', 'answer after'], rows)]),
    ...(changed > rows.length ? [`and ${changed - rows.length} more`] : []),
  ];
}

function followed({ action, region, services }: RegionMove): FollowedMove {
  if (action === 'undrain') return returnOf({ region, services });
  return drainOf({ region, services }, shellCommand`opengslb undrain ${region} ${{ service: services?.join() }}`, {
    toleratesRecords: true,
  });
}
