/** `opengslb changes` and `opengslb undo`: who changed what, where and why; and a new change that restores the previous values. */

import { createInterface } from 'node:readline/promises';
import { type Command, InvalidArgumentError } from 'commander';
import { getIdentity } from '../../../api/operations/node.ts';
import { listChanges as listOnNode, undoChange } from '../../../api/operations/peers/changes.ts';
import { formatTime } from '../../../base/format-time.ts';
import { shellCommand } from '../../../base/shell-command.ts';
import { entryText, isOfOwnFile, originText } from '../../../history/change-text.ts';
import { differencesOf, differencesOfUndo } from '../../../history/changed-values/change-differences.ts';
import { mergedChanges } from '../../../history/changed-values/merged-changes.ts';
import { automaticMovesNote, undoDoubts } from '../../../history/changed-values/undo-doubts.ts';
import type { Time } from '../../../platform/host/time.ts';
import { type ChangeFilter, fetchChange, fetchChanges, type ShownChange } from '../../client/changes.ts';
import { changeQuery, type NodeClient, nodeCommand } from '../../client/client.ts';
import { type NodeOutcome, noneReachable, requestEach } from '../../client/many-nodes.ts';
import { fetchShifts } from '../../client/moves.ts';
import type { Io } from '../../io.ts';
import { applyToNodes, type ChangeFlags, sending, withGuardFlags } from '../../terminal/change.ts';
import { style } from '../../terminal/colours.ts';
import { confirmationRows } from '../../terminal/confirmations.ts';
import { differenceRows } from '../../terminal/effects/differences.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { momentArgument, nodeMoment } from '../../terminal/moment-flag.ts';
import { commandWith, countUpTo, type NodeFlags, printJson, reportIncomplete, warn } from '../../terminal/node-flags.ts';
import { nodesOf } from '../../terminal/node-selection.ts';
import { askLog, type PastFlags, unlessFile, withPastFlags } from '../../terminal/past.ts';
import { momentOf, plain } from '../../terminal/table.ts';

/** As many as a node lists. */
const listedMax = 1_000;

interface ChangesFlags extends PastFlags, ChangeFilter {
  readonly limit: number;
}

export function changesCommand(io: Io): Command {
  const examples = ['opengslb changes', 'opengslb changes --limit 100', 'opengslb changes --name app.example.com --by admin --since 2h'];
  return withPastFlags(commandWith('changes', 'List who changed what, where and why', ...examples))
    .argument('[id]', 'one change, with its status on each overwatch', unlessFile(io, 'changes', changeId))
    .option('--limit <number>', 'number of changes, newest first', countUpTo(listedMax), 20)
    .option('--name <name>', 'only changes that concern this DNS name')
    .option('--by <name>', 'only changes of this person, token or tool')
    .option('--since <moment>', 'time or duration before now, such as 2h', momentArgument)
    .option('--until <moment>', 'later time', momentArgument)
    .action(async (id: string | undefined, flags: ChangesFlags) => {
      const filter = { name: flags.name, by: flags.by, since: flags.since, until: flags.until };
      if (id !== undefined && Object.values(filter).some((value) => value !== undefined))
        throw new CommandFailure('an id and filters exclude each other', exitCodes.usage, 'use one of them');
      if (id !== undefined) {
        const change = await changeWithId(io, flags, id);
        if (flags.json) return printJson(io, { change });
        return print(io, [...changeLines(change), ...confirmationRows(change.overwatches).map(indented)]);
      }
      const found = await newestChanges(io, flags, filter, Math.min(flags.limit + 1, listedMax));
      const changes = found.slice(0, flags.limit);
      if (flags.json) printJson(io, { changes });
      else
        print(
          io,
          changes.length === 0 ? ['no changes'] : changes.flatMap((change) => [...changeLines(change), ...statusLines(io.time, change)]),
        );
      if (found.length > flags.limit) warn(io, `there are more changes than the newest ${flags.limit}: raise --limit, up to ${listedMax}`);
    });
}

async function newestChanges(io: Io, flags: PastFlags, filter: ChangeFilter, count: number): Promise<readonly ShownChange[]> {
  if (flags.log !== undefined) return (await askLog(io, flags.log, (log) => log.changes(filter, count))).found;
  const period = { since: nodeMoment(io.time, filter.since), until: nodeMoment(io.time, filter.until, 'end') };
  return listChanges(io, await nodesOf(io, flags), count, { ...filter, ...period });
}

/** A recording has the status of one overwatch only. */
async function changeWithId(io: Io, flags: PastFlags, id: string) {
  if (flags.log === undefined) return (await findChange(await nodesOf(io, flags), id)).change;
  const { origin, found } = await askLog(io, flags.log, async (log) => ({ changes: await log.changes({ id }), node: log.source.node }));
  const [change] = found.changes;
  if (change === undefined) throw new CommandFailure(`${origin} has no change ${id}`, exitCodes.failed, 'list its changes without an id');
  return {
    ...change,
    overwatches: [{ node: found.node, status: change.status, ...(change.status_reason && { reason: change.status_reason }) }],
  };
}

export function undoCommand(io: Io): Command {
  const examples = ['opengslb undo --dry-run', 'opengslb undo --reason "wrong server"'];
  return withGuardFlags(commandWith('undo', 'Restore the values before a change', ...examples))
    .argument('[id]', 'change; default: the newest one that applies', changeId)
    .action(async (id: string | undefined, flags: ChangeFlags & { readonly reason?: string }) => {
      const clients = await nodesOf(io, flags);
      const { change, client: holder } = await findChange(clients, id ?? (await newestToUndo(io, clients)));
      const undo = { params: { id: change.id }, query: changeQuery(flags) };
      if (id === undefined && !flags.dryRun && io.stdin.isTTY && io.stderr.isTTY)
        await confirmUndo(io, holder, change, flags, () => holder.preview(undoChange, undo));
      await applyToNodes(io, change.only_this_node ? { ...flags, onlyThisNode: true } : flags, {
        clients: change.only_this_node ? [holder] : clients,
        ...sending('undone', nodeCommand(undoChange, undo)),
        notes: (client) => abortNotes(client, change),
        affected: () => 'changed',
        summary: { text: `undo of ${headline(change)}`, fields: { undoes: change } },
      });
    });
}

/**
 * The newest change may be one that another person made a moment ago.
 * A script with `--json` may run on a terminal, and expects no other question than this one.
 */
async function confirmUndo(io: Io, client: NodeClient, change: ShownChange, { json }: NodeFlags, dryRun: () => unknown): Promise<void> {
  const identity = await client.call(getIdentity);
  const isOwn = identity.name === change.actor?.name;
  // The clock of this host may be wrong.
  const { generated_at: now } = await client.call(listOnNode, { query: { limit: 1 } });
  const doubts = json ? [] : undoDoubts(change, Date.parse(now)).map(plain);
  if (isOwn && doubts.length === 0) return;
  // A guard rejects the undo before the question, and not after the answer.
  await dryRun();
  const restored = differenceRows(differencesOfUndo(change.entries)).map(indented);
  const toMove = 'To move clients, run "opengslb failover NAME --to HOST --reason TEXT".';
  io.stderr.write(`${[`the newest change is ${headline(change)}`, ...restored, ...doubts, automaticMovesNote, toMove].join('\n')}\n`);
  if (await isAgreed(io, `Undo this change${isOwn ? '' : ` of ${plain(change.actor?.name ?? 'an unknown author')}`}?`)) return;
  throw new CommandFailure('nothing was undone', exitCodes.failed, 'find a change with "opengslb changes", and run "opengslb undo ID"');
}

/** Anything but yes declines, and so does the end of the input. */
async function isAgreed(io: Io, question: string): Promise<boolean> {
  const terminal = createInterface({ input: io.stdin, output: io.stderr, prompt: `${question} [y/N] ` });
  try {
    terminal.prompt();
    for await (const line of terminal) return /^y(?:es)?$/i.test(line.trim());
    return false;
  } finally {
    terminal.close();
  }
}

/** An undo of the end or the replacement of an aborted shift restores its abort too. */
export async function abortNotes(client: NodeClient, { entries }: Pick<ShownChange, 'entries'>): Promise<readonly string[]> {
  const names = entries.flatMap(({ section, name }) => (section === 'shift' ? name : []));
  const shifts = names.length === 0 ? [] : (await fetchShifts(client)).shifts;
  return shifts.flatMap(({ service, aborted }) =>
    aborted !== null && names.includes(service) ? `the shift of ${service} stays aborted: start a new one to move clients` : [],
  );
}

/** The values of the nodes that returned one. Throws if there is none. */
function valuesOf<T>(outcomes: readonly NodeOutcome<T>[]): readonly [T, ...T[]] {
  const [first, ...others] = outcomes.flatMap((outcome) => (outcome.ok ? [outcome.value] : []));
  const errors = outcomes.flatMap((outcome) => (outcome.ok ? [] : [outcome.error]));
  if (first !== undefined) return [first, ...others];
  const rejected = errors.filter(({ kind }) => kind === 'rejected');
  throw rejected.find(({ reason }) => reason !== 'unknown-route') ?? rejected[0] ?? noneReachable(errors);
}

/** Of all nodes, because one may have changes for itself only. */
async function listChanges(io: Io, clients: readonly NodeClient[], count: number, filter?: ChangeFilter): Promise<readonly ShownChange[]> {
  const outcomes = await requestEach(clients, (client) => fetchChanges(client, count, filter));
  const [first, ...others] = valuesOf(outcomes);
  for (const outcome of outcomes)
    if (!outcome.ok) reportIncomplete(io, `the changes of ${outcome.endpoint} are not listed: ${outcome.error.message}`);
  return mergedChanges(first, others.flat()).slice(0, count);
}

async function findChange(clients: readonly NodeClient[], id: string) {
  const outcomes = await requestEach(clients, async (client) => ({ change: await fetchChange(client, id), client }));
  return valuesOf(outcomes)[0];
}

const hasExpired = (time: Time, { entries }: ShownChange) =>
  entries.every(({ expires_at: end }) => end !== undefined && Date.parse(end) <= time.wall());

/** A reload and a change of an API token are final too, but are selected: their rejection is safer than the undo of an earlier change. */
const isSelectable = ({ section, previous }: ShownChange['entries'][number]): boolean =>
  previous !== undefined || /api-token$|^token-/.test(section);

async function newestToUndo(io: Io, clients: readonly NodeClient[]): Promise<string> {
  const listed = await listChanges(io, clients, listedMax);
  const applying = listed.filter((change) => change.status !== 'replaced' && change.way !== 'upgrade' && !hasExpired(io.time, change));
  const index = applying.findIndex(({ entries }) => entries.every(isSelectable));
  const found = applying[index];
  if (found === undefined) throw new CommandFailure('there is no change to undo', exitCodes.failed, 'list changes with "opengslb changes"');
  const skipped = applying.slice(0, index).find(({ actor, way }) => actor?.kind !== 'system' || way === 'start');
  if (skipped !== undefined) {
    const what = skipped.entries.slice(0, 1).map(entryText).join();
    warn(io, `the newer change ${skipped.id} (${what}) cannot be undone, so the older change ${found.id} is selected`);
  }
  return found.id;
}

function headline(change: ShownChange): string {
  const { id, at, reason, undoes, only_this_node: isLocal } = change;
  const who = `${originText(change)}${isLocal && !isOfOwnFile(change) ? ', only on this node' : ''}`;
  const why = `${undoes === undefined ? '' : `, undo of ${undoes}`}${reason === undefined ? '' : `: ${reason}`}`;
  return `${style.strong(plain(id))}  ${momentOf(at).replace(/\.\d+Z$/, 'Z')}  ${plain(`${who}${why}`)}`;
}

function changeLines(change: ShownChange): readonly string[] {
  const { id, entries, entry_count: count } = change;
  const more = count - entries.length;
  const period = shellCommand`opengslb diff --since ${formatTime(Date.parse(change.at) - 1)} --until ${change.at}`;
  const unlisted = isOfOwnFile(change) ? `${more} more: ${period}` : `${more} more are not stored any longer`;
  const rest = 'overwatches' in change ? unlisted : `${more} more: ${shellCommand`opengslb changes ${id}`}`;
  const conflict = change.conflict === undefined ? [] : [`conflict: ${change.conflict}`];
  return [
    headline(change),
    ...[...differenceRows(differencesOf(entries)), ...(more > 0 ? [plain(rest)] : []), ...conflict.map(plain)].map(indented),
  ];
}

function statusLines(time: Time, change: ShownChange): readonly string[] {
  const { status, status_reason: reason } = change;
  if (status === 'applied' && reason === undefined) return hasExpired(time, change) ? [indented(style.dim('expired'))] : [];
  const text = plain(reason === undefined ? status : `${status}${status === 'replaced' ? '' : ':'} ${reason}`);
  return [indented(status === 'replaced' ? style.dim(text) : style.odd(text))];
}

const indented = (line: string) => `  ${line}`;
const print = (io: Io, lines: readonly string[]) => void io.stdout.write(`${lines.join('\n')}\n`);

function changeId(text: string): string {
  if (/^[0-9a-f]{12}$/.test(text)) return text;
  throw new InvalidArgumentError('Expected the 12 hex digits of a change, as "opengslb changes" lists them.');
}
