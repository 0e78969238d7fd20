/**
 * Executes the command of a request, or its dry run: the events that it would append and the answers that it would change.
 * A rejection becomes an error response.
 */
import { z } from 'zod';
import { type Command, type CommandEnvelope, isRejection } from '../../commands/command.ts';
import type { Engine } from '../../engine/engine.ts';
import type { Event } from '../../events/event.ts';
import { encodeFamilies, familiesSchema } from '../../history/answer-shapes.ts';
import { answerText } from '../../projections/answer-text.ts';
import type { AnswerChange } from '../../projections/preview.ts';
import type { Identity } from '../http/authentication.ts';
import { rejectionError } from '../http/errors.ts';
import { flag, textLine } from '../http/shapes.ts';
import { permitted } from '../http/token-limits.ts';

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
    reason: reasonText.optional().describe('Required with `force`; written to the log output of the node.'),
    dry_run: flag.describe('Returns the effect without applying it.'),
  }),
);

/** For the schema of a route whose command has a guard. */
export const guardedCommand = { querystring: commandQuery, headers: commandHeaders };

/** Throws if the token of the client does not permit the command. */
export function commandEnvelope({ actor, limits }: Identity, key: string | undefined, command: Command): CommandEnvelope {
  return { command: permitted(command, limits, actor.name), actor, ...(key !== undefined && { idempotencyKey: key }) };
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
});

export function executeDryRun(engine: Engine, envelope: CommandEnvelope): z.output<typeof dryRunSchema> {
  const outcome = engine.dryRun(envelope);
  if (isRejection(outcome)) throw rejectionError(outcome);
  const { shift } = outcome;
  return {
    events: outcome.newEvents.map(({ type, data, cause }) => ({ type, data, ...(cause !== undefined && { cause }) })),
    changes: outcome.changes.filter(isSeen).map(({ service, before, after }) => ({
      service,
      before: before === undefined ? null : encodeFamilies(before),
      after: after === undefined ? null : encodeFamilies(after),
    })),
    ...(shift !== undefined && {
      shift: { moved: rounded(shift.moved), moved_at_least: rounded(shift.movedAtLeast), queries: shift.queries, seconds: shift.seconds },
    }),
  };
}

function rounded(share: number): number {
  return Math.round(10_000 * share) / 10_000;
}

function isSeen({ before, after }: AnswerChange): boolean {
  return (before && answerText(before)) !== (after && answerText(after));
}
