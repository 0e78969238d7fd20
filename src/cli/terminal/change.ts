/**
 * Applies a change to each node of the context. All nodes get the same idempotency key, so a repeated command has no
 * second effect, and peers count it as one change. The output has the result, for each node if they differ, and the overwatches that
 * have applied the change; the exit code is 0 only if all nodes of the context succeeded.
 */

import assert from 'node:assert/strict';
import { type Command, InvalidArgumentError } from 'commander';
import { parseTarget } from '../../api/operations/targets.ts';
import { shellCommand } from '../../base/shell-command.ts';
import { targetText } from '../../projections/servers/endpoint.ts';
import type { WaitScope } from '../../projections/waits/drain-status.ts';
import { type ChangedValues, fetchValues, type Receipt, withReceipts } from '../client/changes.ts';
import type { NodeClient } from '../client/client.ts';
import { type NodeOutcome, noneReachable, requestEach } from '../client/many-nodes.ts';
import type { DryRun } from '../client/node-api.ts';
import type { NodeError } from '../client/node-error.ts';
import { withPeers } from '../client/peers.ts';
import { type Acceptance, confirmationReader } from '../comparison/confirmations.ts';
import { withPeerAdvice } from '../contexts/peer-advice.ts';
import { timeoutOf } from '../contexts/settings.ts';
import { warnOfExpiry } from '../contexts/token-expiry.ts';
import { movedPrimariesIn, movedPrimariesNotes } from '../drains/primary-text.ts';
import { mayBeHost } from '../hosts/named-hosts.ts';
import type { Io } from '../io.ts';
import { style } from './colours.ts';
import { confirmationRows, isOnlyPending, requireApplied, requireMember, waitForAll } from './confirmations.ts';
import { valueRows } from './effects/differences.ts';
import { distinctTexts, previewedValues, previewTable } from './effects/preview-text.ts';
import { briefLines, keyLines, resultText } from './effects/result-text.ts';
import { warnOfZones, zoneWarningsIn } from './effects/zone-warnings.ts';
import { CommandFailure, exitCodes } from './failure.ts';
import { type FollowedMove, followMove, notComplete, notSafe, printStep } from './follow-move.ts';
import type { IdleFlags } from './idle-wait.ts';
import { type NodeFlags, printJson, warn, withNodeFlags } from './node-flags.ts';
import { nodesOf } from './node-selection.ts';
import { type AffectedNames, requireAtProvider } from './provider-effect.ts';
import { isOneRejection, remedyOf } from './remedies.ts';
import { plain } from './table.ts';

export interface ChangeFlags extends NodeFlags, IdleFlags {
  readonly key?: string;
  readonly force?: true;
  readonly reason?: string;
  readonly dryRun?: true;
  readonly wait?: true;
  readonly onlyThisNode?: true;
}

/** What holds after a change: a text that follows its result, the same as fields for `--json`, and notes for standard error. */
export interface Report {
  readonly text: string;
  readonly fields: object;
  readonly notes: readonly string[];
}

export interface Change<Preview extends DryRun = DryRun> {
  /** Sends the command and returns a short result. */
  readonly apply: (client: NodeClient, key: string) => Promise<string>;
  /** The dry run of the command; undefined only if the command has no `--dry-run`. */
  readonly preview?: (client: NodeClient) => Promise<Preview>;
  /** Replaces the table of all events and answers. */
  readonly previewText?: (preview: Preview) => string;
  /** With `--wait`: the drain or shift that the command has started. It receives the nodes and their peers. */
  readonly follow?: ((clients: readonly NodeClient[]) => Promise<FollowedMove | undefined>) | undefined;
  /** Whether standard output stays as without `--wait`, and the steps of `follow` are on standard error. */
  readonly followsAside?: boolean;
  /** The start of every failure while it is followed. Default: that of a drain. */
  readonly failedText?: string;
  /** What else the user has to know about the change, read from a node that has it. */
  readonly notes?: (client: NodeClient, id: string) => Promise<readonly string[]>;
  /** It is read from a node that has accepted the command. */
  readonly report?: (client: NodeClient) => Promise<Report>;
  /** With a zone at its provider, the command succeeds only when the provider has the records of these names. */
  readonly affected?: () => AffectedNames;
  /** While all nodes succeed, the text has their results on one line, and omits the values that the change only adds. */
  readonly isBrief?: true;
  /** Default: the nodes that the flags select. */
  readonly clients?: readonly NodeClient[];
  /** What the command does: a text that is shown first if a node accepts it, and further fields for `--json`. */
  readonly summary?: { readonly text?: string; readonly fields: object; readonly hasDifferences?: true };
  /** Warnings about the values that the change replaces. A dry run has no `id`. */
  readonly warnings?: (values: ChangedValues, id?: string) => readonly string[];
}

export function withChangeFlags(command: Command): Command {
  return withDryRunFlags(command.option('--force', 'bypass of safety checks'));
}

/** For a change that needs a reason only with `--force`. */
export function withGuardFlags(command: Command): Command {
  return withChangeFlags(command)
    .option('--reason <text>', 'reason, required with --force')
    .hook('preAction', () => requireReason(command.opts().force, command.opts().reason));
}

/** For changes without a guard. */
export function withDryRunFlags(command: Command): Command {
  return withNodeFlags(command)
    .option('--dry-run', 'preview without changes')
    .option('--wait', 'wait until all overwatches have applied it, up to --timeout')
    .option('--key <key>', 'idempotency key of an earlier request', idempotencyKey);
}

/** The request and the dry run of a command, with its result in one word, such as `removed` or `already removed`. */
export function sending<Preview extends DryRun>(
  done: string,
  { send, preview }: { send(client: NodeClient, key: string): Promise<unknown>; preview(client: NodeClient): Promise<Preview> },
): Pick<Change<Preview>, 'apply' | 'preview'> {
  return { apply: async (client, key) => (Object(await send(client, key)).repeated ? `already ${done}` : done), preview };
}

export const untilReturned = 'wait until the servers are healthy, up to --timeout, and have their share';

/** For a drain or shift, `--wait` means more. */
export function withWaitFlag(command: Command, description = 'follow the drain until the server is safe to stop'): Command {
  const option = command.options.find(({ long }) => long === '--wait');
  if (option === undefined) return command.option('--wait', description);
  option.description = description;
  return command;
}

/** For a command that ends a drain, and has one result on standard output also with `--wait`. */
export function followedReturn(follow: Change['follow']): Pick<Change, 'follow' | 'followsAside' | 'failedText'> {
  return { follow, followsAside: true, failedText: notComplete };
}

/** `target`: ADDRESS or ADDRESS:PORT. */
export function serverScope({ service, target }: { readonly service: string; readonly target: string }): WaitScope {
  return { ...(parseTarget(target) ?? { address: target }), services: [service] };
}

export function withLocalFlag(command: Command): Command {
  return command.option('--only-this-node', 'override of the selected overwatch, which its peers do not receive');
}

export async function applyToNodes<Preview extends DryRun>(io: Io, flags: ChangeFlags, change: Change<Preview>): Promise<void> {
  const { apply, preview, follow, notes, clients: given, summary } = change;
  const clients = given ?? (await nodesOf(io, flags));
  const { json = false, wait = false } = flags;
  if (wait && flags.dryRun) throw new CommandFailure('--wait and --dry-run exclude each other', exitCodes.usage, 'use one of them');
  if (flags.onlyThisNode && clients.length > 1)
    throw new CommandFailure(`--only-this-node requires one node, not ${clients.length}`, exitCodes.usage, 'select it with --api URL');
  if (flags.dryRun) {
    assert(preview !== undefined, 'a command with --dry-run needs a preview, so that it never applies the change');
    return showPreview(io, flags, await requestEach(clients, preview), change);
  }
  if (wait && follow !== undefined) await warnOfExpiry(io, flags);
  const key = flags.key ?? io.randomness.uuid();
  const unreachable = flags.force || clients.length === 1 || preview === undefined ? new Map() : await checkLocalGuards(clients, preview);
  const unconfirmed = new Set<string>();
  const sentAt = io.time.monotonic();
  const sent = await requestEach(clients, async (client): Promise<Executed> => {
    if (unreachable.has(client)) throw unreachable.get(client);
    let receipt: Receipt | undefined;
    const result = await apply(
      withReceipts(
        client,
        (received) => (receipt = received),
        (peer) => unconfirmed.add(peer),
      ),
      key,
    );
    return { client, receipt, result };
  }).then((outcomes) => withPeerAdvice(io, flags, clients, outcomes));
  const accepted = sent.flatMap((outcome) => (outcome.ok ? [outcome.value] : []));
  const outcomes = sent.map((outcome) => (outcome.ok ? { ...outcome, value: resultOf(outcome.value, accepted) } : outcome));
  const { client: holder, receipt: { id } = {} } = accepted.find(({ receipt }) => receipt !== undefined) ?? {};
  const values = summary?.hasDifferences ? undefined : await changedValues(accepted);
  const read = confirmationReader(accepted);
  const isAwaited = wait && accepted.length === clients.length;
  const readOnce = async () => (id ? read() : []);
  const overwatches = isAwaited ? await waitForAll(io, read, await timeoutOf(io, flags)) : await readOnce();

  const results = outcomes.map((outcome) => (outcome.ok ? { ...where(outcome), result: outcome.value } : failed(outcome)));
  const told = accepted.find(({ receipt }) => receipt?.change)?.receipt?.change;
  const [ofZones, trial] = [zoneWarningsIn(told ?? {}), told?.trial];
  // A node that had received the change from a peer has seen no move.
  const moved = movedPrimariesIn(accepted.find(({ receipt }) => receipt?.change?.moved_primaries)?.receipt?.change ?? {});
  const report = await reportOf(change, accepted);
  const details = {
    key,
    ...report?.fields,
    results,
    ...(id !== undefined && { change: { id, overwatches, ...values, ...ofZones, trial, ...moved } }),
    ...summary?.fields,
  };
  const head = id === undefined ? '' : `change ${id}${flags.onlyThisNode ? ', only on this node' : ''}: `;
  const shared = confirmationRows(overwatches).map((row, index) => `${index === 0 ? head : '  '}${row}`);
  const lines =
    change.isBrief && report !== undefined && outcomes.every(({ ok }) => ok)
      ? briefLines(outcomes, shared, values, id)
      : [resultText(outcomes), ...shared, ...(values === undefined ? [] : valueRows(values, id)), ...keyLines(key, outcomes)];
  const text = [...summaryLines(summary, outcomes), ...lines, ...(report === undefined ? [] : ['', report.text])].join('\n');
  const followed = wait ? follow : undefined;
  if (followed !== undefined && !change.followsAside && (json || !isOneRejection(outcomes))) printStep(io, json, 'accepted', details, text);
  else if (json) printJson(io, details);
  else if (!isOneRejection(outcomes)) io.stdout.write(`${text}\n`);
  for (const text of (values && change.warnings?.(values, id)) ?? []) warn(io, text);
  warnOfZones(io, [ofZones]);
  warnOfTrial(io, { trial });
  for (const text of [...movedPrimariesNotes(moved), ...(report?.notes ?? [])]) warn(io, text);
  // A change that one node has recorded reaches the others.
  for (const peer of id === undefined ? unconfirmed : []) warn(io, unconfirmedText(peer));
  // The change has applied, whether or not its notes can be read.
  if (notes !== undefined && holder !== undefined && id !== undefined)
    for (const outcome of await requestEach([holder], (client) => notes(client, id)))
      if (outcome.ok) for (const text of outcome.value) warn(io, text);

  const prefix = followed === undefined ? '' : `${change.failedText ?? notSafe}: `;
  failIfAny(outcomes, { retry: retryText(key, outcomes, overwatches.length - accepted.length), wait, prefix });
  requireMember(overwatches, prefix);
  // With a zone at its provider, an overwatch that is off has no clients. The wait judges whether the writer suffices.
  if (wait && !(followed !== undefined && isOnlyPending(overwatches) && (await staysAtProvider(io, clients))))
    requireApplied(overwatches, prefix);
  const [affected, first] = [change.affected?.(), holder ?? accepted[0]?.client];
  if (affected !== undefined && first !== undefined) {
    const { timeoutMs } = await timeoutOf(io, flags);
    await requireAtProvider(io, { holder: first, affected, overwatches, sentAt, withNameservers: wait, timeoutMs });
  }
  const move = await followed?.(await withPeers(clients));
  if (move !== undefined) await followMove(io, clients, { ...move, isAside: change.followsAside === true }, json, flags);
}

async function staysAtProvider(io: Io, clients: readonly NodeClient[]): Promise<boolean> {
  const { getDnssecStatus } = await io.time.waitFor(import('../../api/operations/dnssec.ts'));
  const outcomes = await requestEach(clients, (client) => client.call(getDnssecStatus));
  return outcomes.some((outcome) => outcome.ok && outcome.value.at_provider === true);
}

/** The change has applied, whether or not its report can be read. */
async function reportOf({ report }: Pick<Change, 'report'>, [first]: readonly Executed[]): Promise<Report | undefined> {
  const [outcome] = report && first ? await requestEach([first.client], report) : [];
  return outcome?.ok ? outcome.value : undefined;
}

const unconfirmedText = (peer: string) =>
  `${peer} is unconfirmed: the command changed nothing here, so another value that was set there would win; repeat the command on that peer, or when it is connected`;

interface Executed extends Acceptance {
  readonly result: string;
}

/** Undefined: nothing has changed. The change has applied, whether or not its values can be read. */
async function changedValues(accepted: readonly Executed[]): Promise<ChangedValues | undefined> {
  const { client, receipt } = accepted.find((each) => each.receipt?.values) ?? accepted.find((each) => each.receipt) ?? {};
  if (client === undefined || receipt === undefined) return undefined;
  if (receipt.values !== undefined) return receipt.values;
  const [outcome] = await requestEach([client], () => fetchValues(client, receipt.id));
  return outcome?.ok ? outcome.value : {};
}

/** For a node that received the change from a peer a moment before the command, the command is no repetition. */
function resultOf({ receipt, result }: Executed, all: readonly Executed[]): string {
  if (!receipt?.repeated) return result;
  const [own] = receipt.overwatches ?? [];
  const isOrigin = ({ receipt: other }: Executed) =>
    other?.id === receipt.id && !other.repeated && other.overwatches?.slice(1).some(({ node }) => node === own?.node);
  return all.find(isOrigin)?.result ?? result;
}

/** A peer is not known by the URL of its API, so only the number of `otherPeers` shows that the nodes without a response are peers. */
function retryText(key: string, outcomes: readonly NodeOutcome<unknown>[], otherPeers: number): string {
  const errors = outcomes.flatMap((outcome) => (outcome.ok ? [] : [outcome.error]));
  if (errors.length <= otherPeers && errors.every(({ kind }) => kind === 'unreachable'))
    return 'The peers named above receive the change without a further command';
  return `Then repeat the command with ${shellCommand`--key ${key}`}; it has no second effect on the other nodes`;
}

/**
 * Each node counts its own queries, and runs its own trial, so these guards could reject a change on some nodes only. Then none gets it.
 * Returns the nodes that did not respond, which are not asked again.
 */
async function checkLocalGuards(
  clients: readonly NodeClient[],
  preview: NonNullable<Change['preview']>,
): Promise<ReadonlyMap<NodeClient, NodeError>> {
  const outcomes = await requestEach(clients, preview);
  const errors = outcomes.flatMap((outcome, index) => (outcome.ok ? [] : [[clients[index] as NodeClient, outcome.error] as const]));
  const rejected = errors.find(([, { reason }]) => reason === 'shift-too-large' || reason === 'check-fails');
  if (rejected !== undefined) throw rejected[1];
  return new Map(errors.filter(([, { kind }]) => kind === 'unreachable'));
}

const summaryLines = (summary: Change['summary'], outcomes: readonly NodeOutcome<unknown>[]) =>
  summary?.text !== undefined && outcomes.some(({ ok }) => ok) ? [summary.text, ''] : [];

const where = ({ endpoint, ok }: NodeOutcome<unknown>) => ({ endpoint, ok });

function failed(outcome: Extract<NodeOutcome<unknown>, { ok: false }>) {
  const { kind, message, remedy, reason } = outcome.error;
  return { ...where(outcome), error: { kind, message, remedy, reason } };
}

function showPreview<Preview extends DryRun>(
  io: Io,
  flags: ChangeFlags,
  outcomes: readonly NodeOutcome<Preview>[],
  { summary, previewText, warnings }: Change<Preview>,
): void {
  const previews = outcomes.flatMap((outcome) => (outcome.ok ? [outcome.value] : []));
  if (flags.json)
    printJson(io, {
      dry_run: outcomes.map((outcome) => (outcome.ok ? { ...where(outcome), ...outcome.value } : failed(outcome))),
      ...summary?.fields,
    });
  // The error of a single node is the failure of the command, which a table would only repeat.
  else if ((outcomes.length > 1 && !isOneRejection(outcomes)) || outcomes[0]?.ok) {
    const shifts = outcomes.flatMap((outcome) =>
      outcome.ok && outcome.value.shift ? [`${outcome.endpoint} ${movedQueriesText(outcome.value.shift)}`] : [],
    );
    const table = previewText === undefined ? previewTable(outcomes) : distinctTexts(outcomes, previewText);
    const notes = [
      ...previewedValues(outcomes),
      ...shifts,
      ...new Set(outcomes.flatMap((outcome) => (outcome.ok ? [...trialLines(outcome.value), ...readinessLines(outcome.value)] : []))),
    ];
    io.stdout.write(`${[...summaryLines(summary, outcomes), table, ...(notes.length === 0 ? [] : ['', ...notes])].join('\n')}\n`);
  }
  for (const text of new Set(previews.flatMap((preview) => warnings?.(preview) ?? []))) warn(io, text);
  warnOfZones(io, previews);
  for (const note of movedPrimariesNotes(...previews)) warn(io, note);
  failIfAny(outcomes);
}

/** Each node counts its own queries. */
export function movedQueriesText({ moved, moved_at_least: least, queries, seconds: period }: NonNullable<DryRun['shift']>): string {
  const during = `the last ${period < 90 ? `${period} seconds` : `${Math.round(period / 60)} minutes`}`;
  if (queries === 0) return `answered no queries in ${during}`;
  const percent = (share: number) => Math.round(100 * share);
  const share = percent(least) === percent(moved) ? `${percent(moved)} %` : `${percent(least)} to ${percent(moved)} %`;
  return `moves ${share} of the queries of ${during} (${queries})`;
}

export function readinessLines({ readiness = [] }: Pick<DryRun, 'readiness'>): readonly string[] {
  return readiness.map((sentence) => `${style.odd('readiness:')} ${plain(sentence)}`);
}

type WithTrial = { readonly trial?: DryRun['trial'] | undefined };

export function trialLines({ trial = [] }: WithTrial): readonly string[] {
  return trial.map(({ passed, servers, summary }) => (passed < servers ? style.odd(plain(summary)) : plain(summary)));
}

/** Of a change that was accepted. */
export function warnOfTrial(io: Io, { trial = [] }: WithTrial): void {
  for (const { passed, servers, summary } of trial) if (passed < servers) warn(io, summary);
}

interface FailureOptions {
  /** What to do if only some nodes failed. */
  readonly retry?: string;
  readonly wait?: boolean;
  /** Of the message. */
  readonly prefix?: string;
}

/** Successful changes are kept; the exit code reports a partial failure. */
function failIfAny(
  outcomes: readonly NodeOutcome<unknown>[],
  { retry: retryRemedy, wait = false, prefix = '' }: FailureOptions = {},
): void {
  const errors = outcomes.flatMap((outcome) => (outcome.ok ? [] : [outcome.error]));
  const [first] = errors;
  if (first === undefined) return;
  if (errors.length === outcomes.length && errors.every(({ kind }) => kind !== 'rejected')) throw noneReachable(errors);
  if (outcomes.length === 1 || (prefix === '' && isOneRejection(outcomes))) throw first;
  if (isOneRejection(outcomes)) throw new CommandFailure(`${prefix}${first.message}`, exitCodes.failed, remedyOf(first));
  const retry = errors.length < outcomes.length ? retryRemedy : undefined;
  const remedies = [...new Set(errors.map(remedyOf))].join('; or ');
  const isUnsafe = wait && errors.every(({ kind }) => kind !== 'rejected');
  throw new CommandFailure(
    `${prefix}change failed on ${errors.length} of ${outcomes.length} nodes`,
    isUnsafe ? exitCodes.unreachable : exitCodes.failed,
    retry === undefined ? remedies : `${remedies}. ${retry}`,
  );
}

export function requireReason(force: boolean | undefined, reason: string | undefined): void {
  if (force && reason === undefined) throw new CommandFailure('--force requires a reason', exitCodes.usage, 'add --reason "..."');
}

export function serverTarget(text: string): string {
  const parsed = parseTarget(text);
  if (parsed !== undefined) return targetText(parsed.address, parsed.port);
  if (mayBeHost(text)) return text;
  throw new InvalidArgumentError('Expected ADDRESS or ADDRESS:PORT, with an IPv6 address in brackets, or the name of a host.');
}

export function idempotencyKey(text: string): string {
  if (/^[\x20-\x7e]{1,200}$/.test(text)) return text;
  throw new InvalidArgumentError('Expected 1 to 200 printable ASCII characters.');
}
