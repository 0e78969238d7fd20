/**
 * Executes the command of a request, or its dry run: the events that it would append and the answers that it would change.
 * A rejection becomes an error response.
 */

import type { FastifyReply, FastifyRequest } from 'fastify';
import { z } from 'zod';
import { type Command, type CommandEnvelope, isRejection, type Sender } from '../commands/command.ts';
import type { Engine } from '../engine/engine.ts';
import type { Event, NewEvent } from '../events/event.ts';
import { encodeFamilies, familiesSchema } from '../history/answer-shapes.ts';
import { type AnswerChange, isSeen } from '../projections/preview.ts';
import type { Identity } from './http/authentication.ts';
import { staysOnNode } from './http/compatibility.ts';
import { rejectionError } from './http/errors.ts';
import { flag, textLine } from './http/shapes.ts';
import { permitted } from './http/token-limits.ts';
import type { RouteContext } from './route-context.ts';

/** The reason for a change. */
export const reasonText = textLine(1000);

/** Validates only the API's own header. */
export const commandHeaders = z.looseObject({
  'idempotency-key': z
    .string()
    .regex(/^[\x20-\x7e]{1,200}$/, 'expected 1 to 200 printable ASCII characters')
    .optional()
    .describe('A repeated request with the same key has one effect, for 24 hours.'),
});

/** For queries with `force` and `reason`: a forced command requires a reason. */
export function requireReasonWithForce<S extends z.ZodType<{ readonly force: boolean; readonly reason?: string | undefined }>>(
  query: S,
): S {
  const message = 'expected a reason: force requires one';
  return query.refine(({ force, reason }) => !force || reason !== undefined, { path: ['reason'], message });
}

/** Query of a command with a guard. */
export const commandQuery = requireReasonWithForce(
  z.strictObject({
    force: flag.describe('Skips the protection of the last healthy server.'),
    reason: reasonText.optional().describe('Required with `force`; listed with the change.'),
    dry_run: flag.describe('Returns the effect without applying it.'),
  }),
);

/** For the schema of a route whose command has a guard. */
export const guardedCommand = { querystring: commandQuery, headers: commandHeaders };

/** Throws if the token of the client does not permit the command. */
export function commandEnvelope(identity: Identity, key: string | undefined, command: Command): CommandEnvelope {
  return { command: permitted(command, identity.limits, identity.actor.name), ...senderOf(identity, key) };
}

export function senderOf({ actor, byToken }: Identity, key: string | undefined): Sender {
  return { actor, ...(key !== undefined && { idempotencyKey: key }), ...(byToken && { token: actor.name }) };
}

/** Throws a rejection as its error response. */
export async function executeCommand(
  engine: Engine,
  envelope: CommandEnvelope,
): Promise<{ readonly events: readonly Event[]; readonly repeated: boolean }> {
  const outcome = await engine.execute(envelope);
  if (isRejection(outcome)) throw rejectionError(outcome);
  return outcome;
}

export const confirmationsSchema = z
  .array(
    z.strictObject({
      node: z.string(),
      status: z
        .enum(['applied', 'replaced', 'suspended', 'missing'])
        .describe(
          '`replaced`: by a later change. `suspended`: it cannot apply there. `missing`: not confirmed; it follows when reachable.',
        ),
      reason: z.string().optional(),
      cause: z
        .enum(['publishing', 'sender-removed'])
        .optional()
        .describe('Of `missing`: it has the change already, or has removed this node.'),
    }),
  )
  .describe('This node, then each of its peers.');

const sharedChange = z.strictObject({ id: z.string(), overwatches: confirmationsSchema });
type SharedChange = z.output<typeof sharedChange>;

/** For the response of a route that uses `executeChange`. */
export const changeFields = { change: sharedChange.optional().describe('Omitted: the request changed nothing.') };

const changeOfRequest = new WeakMap<FastifyRequest, SharedChange>();

/** Executes a command that all overwatches share, and waits briefly for connected peers. Throws a rejection as its error response. */
export async function executeChange(
  { engine, sharing, compatibility }: Pick<RouteContext, 'engine' | 'sharing' | 'compatibility'>,
  request: FastifyRequest,
  envelope: CommandEnvelope,
): Promise<{ readonly events: readonly Event[]; readonly repeated: boolean; readonly change: SharedChange | undefined }> {
  if (sharing === undefined || staysOnNode(request, envelope, compatibility))
    return { ...(await executeCommand(engine, envelope)), change: undefined };
  await sharing.caughtUp;
  const reason = reasonText.safeParse(Object(request.body).reason ?? Object(request.query).reason).data;
  const outcome = await executeCommand(engine, { ...envelope, origin: sharing.origin, ...(reason !== undefined && { reason }) });
  const last = outcome.events.at(-1);
  const changes = last?.type === 'intent.changed' ? [last.data.change] : last?.type === 'intent.merged' ? last.data.changes : [];
  const recorded = changes.find((each) => each.request?.key === envelope.idempotencyKey);
  const change = recorded && { id: recorded.id, overwatches: [...(await sharing.confirm(recorded))] };
  if (change !== undefined) changeOfRequest.set(request, change);
  return { ...outcome, change };
}

/** Also responses without a body, and those in the form of the original, name the overwatches that follow the change and the others. */
export async function addChangeHeaders(request: FastifyRequest, reply: FastifyReply): Promise<void> {
  const change = changeOfRequest.get(request);
  if (change === undefined) return;
  const nodesWith = (...statuses: readonly string[]) =>
    change.overwatches.flatMap(({ node, status }) => (statuses.includes(status) ? [encodeURI(node)] : [])).join(', ');
  reply.headers({
    'opengslb-change': change.id,
    'opengslb-applied': nodesWith('applied'),
    'opengslb-not-applied': nodesWith('replaced', 'suspended', 'missing'),
  });
}

const change = z.strictObject({
  service: z.string(),
  before: familiesSchema.nullable().describe('null: the service does not exist.'),
  after: familiesSchema.nullable(),
});

export const dryRunSchema = z.strictObject({
  events: z.array(z.strictObject({ type: z.string(), data: z.record(z.string(), z.unknown()), cause: z.int().optional() })),
  changes: z.array(change).describe('Changed DNS answers.'),
  shift: z
    .strictObject({
      moved: z.number().describe('Largest share of the queries whose first address would be another one, from 0 to 1.'),
      moved_at_least: z.number().describe('Lower than `moved` if the regions of some clients are unknown.'),
      queries: z.int().describe('DNS queries that this node answered with addresses of services in the period.'),
      seconds: z.int().describe('Length of the period: at most five minutes.'),
    })
    .optional()
    .describe('Recent queries that the change would move to other servers. Omitted: unknown, as for client networks.'),
  readiness: z
    .array(z.string())
    .optional()
    .describe('What would be worse about the loss of a region, or that this was not compared. Omitted: nothing would be worse.'),
});

type ReadinessPreview = (events: readonly NewEvent[]) => Promise<readonly string[]>;
const readinessPreviews = new WeakMap<Engine, ReadinessPreview>();

/** Adds `readiness` to all dry runs of the engine. It is computed after their turn, so that no command waits for it. */
export function setReadinessPreview(engine: Engine, preview: ReadinessPreview): void {
  readinessPreviews.set(engine, preview);
}

export async function executeDryRun(engine: Engine, envelope: CommandEnvelope): Promise<z.output<typeof dryRunSchema>> {
  return (await executeBoundedDryRun(engine, envelope, Number.POSITIVE_INFINITY)).dryRun;
}

/** Lists at most `changesMax` changed answers, and counts all. */
export async function executeBoundedDryRun(
  engine: Engine,
  envelope: CommandEnvelope,
  changesMax: number,
): Promise<{ readonly dryRun: z.output<typeof dryRunSchema>; readonly changed: number }> {
  const outcome = await engine.dryRun(envelope, changesMax);
  if (isRejection(outcome)) throw rejectionError(outcome);
  const { shift, changes, changed } = outcome;
  const readiness = (await readinessPreviews.get(engine)?.(outcome.newEvents)) ?? [];
  const dryRun = {
    events: outcome.newEvents.map(({ type, data, cause }) => ({ type, data, ...(cause !== undefined && { cause }) })),
    changes: changes.map(encodeChange),
    ...(shift !== undefined && {
      shift: { moved: rounded(shift.moved), moved_at_least: rounded(shift.movedAtLeast), queries: shift.queries, seconds: shift.seconds },
    }),
    ...(readiness.length > 0 && { readiness: [...readiness] }),
  };
  return { dryRun, changed };
}

/** Those that clients see. */
export function encodeChanges(changes: readonly AnswerChange[]): z.output<typeof change>[] {
  return changes.filter(isSeen).map(encodeChange);
}

function encodeChange({ service, before, after }: AnswerChange): z.output<typeof change> {
  return {
    service,
    before: before === undefined ? null : encodeFamilies(before),
    after: after === undefined ? null : encodeFamilies(after),
  };
}

function rounded(share: number): number {
  return Math.round(10_000 * share) / 10_000;
}
