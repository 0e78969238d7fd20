/**
 * Applies a change to each node of the context. All nodes get the same idempotency key, so a repeated command has no
 * second effect. The output has one result per node; the exit code is 0 only if all nodes succeeded.
 */

import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { type Command, InvalidArgumentError } from 'commander';
import { parseTarget } from '../../api/http/shapes.ts';
import { serviceName as serviceNameSchema } from '../../events/values/scalars.ts';
import { targetText } from '../../projections/endpoint.ts';
import { answerText } from '../client/answer-text.ts';
import type { NodeClient } from '../client/client.ts';
import { type NodeOutcome, noneReachable, requestEach } from '../client/many-nodes.ts';
import type { DryRun } from '../client/node-api.ts';
import type { NodeError } from '../client/node-error.ts';
import { withPeers } from '../client/peers.ts';
import { CommandFailure, exitCodes } from './failure.ts';
import { type FollowedDrain, followDrain, notSafe, printStep } from './follow-drain.ts';
import { type NodeFlags, printJson, withNodeFlags } from './node-flags.ts';
import { nodesOf } from './node-selection.ts';
import { remedyOf } from './remedies.ts';
import { columns, plain, plainLines, style } from './table.ts';

export interface ChangeFlags extends NodeFlags {
  readonly key?: string;
  readonly force?: true;
  readonly dryRun?: true;
  readonly wait?: true;
}

export interface Change {
  /** Sends the command and returns a short result. */
  readonly apply: (client: NodeClient, key: string) => Promise<string>;
  /** The dry run of the command; undefined only if the command has no `--dry-run`. */
  readonly preview?: (client: NodeClient) => Promise<DryRun>;
  /** With `--wait`: the drain that the command has started. */
  readonly drain?: (clients: readonly NodeClient[]) => Promise<Omit<FollowedDrain, 'json'>>;
}

export function withChangeFlags(command: Command): Command {
  return withDryRunFlags(command.option('--force', 'bypass of safety checks'));
}

/** For changes without a guard. */
export function withDryRunFlags(command: Command): Command {
  return withNodeFlags(command)
    .option('--dry-run', 'preview without changes')
    .option('--key <key>', 'idempotency key of an earlier request', idempotencyKey);
}

export function withWaitFlag(command: Command): Command {
  return command.option('--wait', 'follow the drain until the server is safe to stop');
}

export async function applyToNodes(flags: ChangeFlags, { apply, preview, drain }: Change): Promise<void> {
  const clients = await nodesOf(flags);
  const { json = false, wait = false } = flags;
  if (wait && flags.dryRun) throw new CommandFailure('--wait and --dry-run exclude each other', exitCodes.usage, 'use one of them');
  if (flags.dryRun) {
    assert(preview !== undefined, 'a command with --dry-run needs a preview, so that it never applies the change');
    return showPreview(flags, await requestEach(clients, preview));
  }
  const key = flags.key ?? randomUUID();
  const unreachable = flags.force || clients.length === 1 || preview === undefined ? new Map() : await checkShift(clients, preview);
  const outcomes = await requestEach(clients, (client) => {
    const error = unreachable.get(client);
    return error === undefined ? apply(client, key) : Promise.reject(error);
  });
  const results = outcomes.map((outcome) => (outcome.ok ? { ...where(outcome), result: outcome.value } : failed(outcome)));
  const text = `${resultRows(outcomes)}\n${style.dim(`idempotency key ${key}`)}`;
  if (wait) printStep(json, 'accepted', { key, results }, text);
  else if (json) printJson({ key, results });
  else process.stdout.write(`${text}\n`);
  failIfAny(outcomes, { retry: `repeat the command with --key ${key}; it has no second effect on the other nodes`, wait });
  if (wait && drain !== undefined) await followDrain(await withPeers(clients), { ...(await drain(clients)), json });
}

/**
 * Each node counts its own queries, so `guards.max_shift` could reject a change on some nodes only. Then none gets it. Returns the nodes
 * that did not respond, which are not asked again.
 */
async function checkShift(
  clients: readonly NodeClient[],
  preview: NonNullable<Change['preview']>,
): Promise<ReadonlyMap<NodeClient, NodeError>> {
  const outcomes = await requestEach(clients, preview);
  const errors = outcomes.flatMap((outcome, index) => (outcome.ok ? [] : [[clients[index] as NodeClient, outcome.error] as const]));
  const rejected = errors.find(([, { reason }]) => reason === 'shift-too-large');
  if (rejected !== undefined) throw rejected[1];
  return new Map(errors.filter(([, { kind }]) => kind === 'unreachable'));
}

const where = ({ endpoint, ok }: NodeOutcome<unknown>) => ({ endpoint, ok });

function failed(outcome: Extract<NodeOutcome<unknown>, { ok: false }>) {
  const { kind, message, remedy, reason } = outcome.error;
  return { ...where(outcome), error: { kind, message, remedy, reason } };
}

function resultRows(outcomes: readonly NodeOutcome<string>[]): string {
  const rows = outcomes.map((outcome) =>
    outcome.ok
      ? [outcome.endpoint, style.good(plain(outcome.value)), '']
      : [outcome.endpoint, style.bad(outcome.error.kind), plainLines(outcome.error.message)],
  );
  return columns(['node', 'result', outcomes.every(({ ok }) => ok) ? '' : 'error'], rows);
}

function showPreview(flags: ChangeFlags, outcomes: readonly NodeOutcome<DryRun>[]): void {
  if (flags.json)
    printJson({ dry_run: outcomes.map((outcome) => (outcome.ok ? { ...where(outcome), ...outcome.value } : failed(outcome))) });
  else {
    const shifts = outcomes.flatMap((outcome) =>
      outcome.ok && outcome.value.shift ? [`${outcome.endpoint} ${shiftText(outcome.value.shift)}`] : [],
    );
    const table = columns(['node', 'new events', 'answer before', 'answer after'], outcomes.flatMap(previewRows));
    process.stdout.write(`${[table, ...(shifts.length === 0 ? [] : ['', ...shifts])].join('\n')}\n`);
  }
  failIfAny(outcomes);
}

function previewRows(outcome: NodeOutcome<DryRun>): string[][] {
  const { endpoint } = outcome;
  if (!outcome.ok) return [[endpoint, style.bad(plain(outcome.error.message)), '', '']];
  const { events, changes } = outcome.value;
  const eventTypes = events.length === 0 ? 'none' : events.map(({ type }) => plain(type)).join(', ');
  if (changes.length === 0) return [[endpoint, eventTypes, 'unchanged', '']];
  return changes.map(({ service, before, after }) => [endpoint, eventTypes, `${plain(service)}: ${answerText(before)}`, answerText(after)]);
}

/** Each node counts its own queries. */
function shiftText({ moved, moved_at_least: least, queries, seconds: period }: NonNullable<DryRun['shift']>): string {
  const during = `the last ${period < 90 ? `${period} seconds` : `${Math.round(period / 60)} minutes`}`;
  if (queries === 0) return `answered no queries in ${during}`;
  const percent = (share: number) => Math.round(100 * share);
  const share = percent(least) === percent(moved) ? `${percent(moved)} %` : `${percent(least)} to ${percent(moved)} %`;
  return `moves ${share} of the queries of ${during} (${queries})`;
}

interface FailureOptions {
  /** What to do if only some nodes failed. */
  readonly retry?: string;
  /** Whether the command reports if the server can stop. */
  readonly wait?: boolean;
}

/** Successful changes are kept; the exit code reports a partial failure. */
function failIfAny(outcomes: readonly NodeOutcome<unknown>[], { retry: retryRemedy, wait = false }: FailureOptions = {}): void {
  const errors = outcomes.flatMap((outcome) => (outcome.ok ? [] : [outcome.error]));
  const [first] = errors;
  if (first === undefined) return;
  if (errors.length === outcomes.length && errors.every(({ kind }) => kind !== 'rejected')) throw noneReachable(errors);
  if (outcomes.length === 1) throw first;
  const retry = errors.length < outcomes.length ? retryRemedy : undefined;
  const remedies = [...new Set(errors.map(remedyOf))].join('; or ');
  const isUnsafe = wait && errors.every(({ kind }) => kind !== 'rejected');
  throw new CommandFailure(
    `${wait ? `${notSafe}: ` : ''}change failed on ${errors.length} of ${outcomes.length} nodes`,
    isUnsafe ? exitCodes.unreachable : exitCodes.failed,
    retry === undefined ? remedies : `${remedies}. Then ${retry}`,
  );
}

export function requireReason(force: boolean, reason: string | undefined): void {
  if (force && reason === undefined) throw new CommandFailure('--force requires a reason', exitCodes.usage, 'add --reason "..."');
}

/** Argument parsers. Commander reports an `InvalidArgumentError` as wrong usage. */
export function serviceName(text: string): string {
  const parsed = serviceNameSchema.safeParse(text);
  if (parsed.success) return parsed.data;
  throw new InvalidArgumentError('Expected a DNS name such as app.example.com or *.example.com.');
}

export function serverTarget(text: string): string {
  const parsed = parseTarget(text);
  if (parsed !== undefined) return targetText(parsed.address, parsed.port);
  throw new InvalidArgumentError('Expected ADDRESS or ADDRESS:PORT, with an IPv6 address in brackets.');
}

export function idempotencyKey(text: string): string {
  if (/^[\x20-\x7e]{1,200}$/.test(text)) return text;
  throw new InvalidArgumentError('Expected 1 to 200 printable ASCII characters.');
}
