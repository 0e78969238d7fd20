/** What the operations that execute a command have in common: their query and header, their change, and the response to a dry run. */

import { z } from 'zod';
import { isoTime } from '../../base/values/scalars.ts';
import { warningKinds } from '../../base/values/vocabulary.ts';
import { familiesSchema } from '../../history/shapes/answers.ts';
import { flag, textLine } from './fields.ts';
import type { Operation } from './operation.ts';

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

export const dryRun = flag.describe('Returns the effect without applying it.');

/** Query of a command without a guard. */
export const dryRunQuery = z.strictObject({ dry_run: dryRun });

/** Query of a command with a guard. */
export const commandQuery = requireReasonWithForce(
  z.strictObject({
    force: flag.describe('Skips the protection of the last healthy server.'),
    reason: reasonText.optional().describe('Required with `force`; listed with the change.'),
    dry_run: dryRun,
  }),
);

export const zoneWarningFields = {
  zone_warnings: z
    .array(
      z.strictObject({
        kind: z.enum(warningKinds),
        name: z.string(),
        message: z.string(),
        remedy: z.string(),
        queries: z.int().nullable().describe('DNS queries that this node answered with addresses in at most five minutes. null: unknown.'),
      }),
    )
    .optional()
    .describe('Effects on zones, shifts and servers that may be unintended: the first 50, gravest first. Omitted: there are none.'),
  zone_warnings_omitted: z.int().optional().describe('The number of further ones.'),
};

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
        .enum(['publishing', 'sender-removed', 'not-stored'])
        .optional()
        .describe('Of `missing`: it has the change already, has removed this node, or follows it but cannot write its log.'),
      names_left: z.int().optional().describe('Of `publishing`: the names that are queued there. It can rise when a zone gets its key.'),
    }),
  )
  .describe('This node, then each of its peers.');

export const trialSchema = z
  .array(
    z.strictObject({
      region: z.string(),
      servers: z.int().describe('Servers that the change adds, or whose check it alters.'),
      tried: z.int().describe('Those of them that were checked within the limits of a trial.'),
      passed: z.int(),
      failures: z
        .array(z.strictObject({ service: z.string(), address: z.string(), port: z.int(), error: z.string() }))
        .describe('At most 10.'),
      summary: z.string().describe('The same as one line of text.'),
    }),
  )
  .optional()
  .describe('Results of the new health checks on this node. Omitted: there are none, or the change is forced and no dry run.');

export const movedPrimariesMax = 1_000;

export const movedPrimaryFields = {
  moved_primaries: z
    .array(
      z.strictObject({
        service: z.string(),
        from: z.string(),
        to: z.string(),
        return_to: z.string().describe('The target of the failover that returns the primary: a region or an address.'),
        cause: z
          .enum(['drain', 'removal', 'replacement', 'failback', 'change'])
          .describe('`replacement`: it moves when `to` is healthy. `failback`: that setting is no longer `manual`.'),
      }),
    )
    .optional()
    .describe(
      `With \`failback: manual\`: the first ${movedPrimariesMax} primaries that the change moves for good. Omitted: there are none.`,
    ),
  moved_primaries_omitted: z.int().optional().describe('The number of further ones.'),
};

const values = z.record(z.string(), z.unknown());

export const differenceSchema = z.strictObject({
  section: z.string().describe('The kind of subject, such as `region`, `name`, `server`, `zone`, `record` or `webhook`.'),
  name: z.string(),
  action: z
    .enum(['added', 'changed', 'removed', 'shared', 'left'])
    .describe('`shared`: this node had it already, and now all do. `left`: an applied file lacks it, and it is not pruned.'),
  before: values.optional().describe('At least the settings that change. A subject without settings has `state`, a text for people.'),
  after: values.optional(),
});

export const comparedEntriesMax = 100;

const differenceFields = {
  differences: z
    .array(differenceSchema.extend({ expires_at: isoTime.optional() }))
    .optional()
    .describe(`The values before and after, of the first ${comparedEntriesMax} entries. Omitted: unknown, or listed for an applied file.`),
  differences_omitted: z.int().optional().describe('The number of further entries.'),
};

const sharedChange = z.strictObject({
  id: z.string(),
  overwatches: confirmationsSchema,
  ...differenceFields,
  trial: trialSchema,
  ...zoneWarningFields,
  ...movedPrimaryFields,
});

export type SharedChange = z.output<typeof sharedChange>;

/** For the response of a route that uses `executeChange`. */
export const changeFields = { change: sharedChange.optional().describe('Omitted: the request changed nothing.') };

/** The same for an operation with an idempotency key. */
export const executed = { repeated: z.boolean().describe('Whether the request was executed before.'), ...changeFields };
export const executedSchema = z.strictObject(executed);

export const answerChangeSchema = z.strictObject({
  service: z.string(),
  before: familiesSchema.nullable().describe('null: the name does not exist.'),
  after: familiesSchema.nullable(),
});

export const dryRunSchema = z.strictObject({
  events: z.array(z.strictObject({ type: z.string(), data: z.record(z.string(), z.unknown()), cause: z.int().optional() })),
  ...differenceFields,
  ...zoneWarningFields,
  ...movedPrimaryFields,
  file_notes: z.array(z.string()).optional().describe('Which files define what the change alters. Omitted: none does.'),
  changes: z.array(answerChangeSchema).describe('Changed DNS answers.'),
  shift: z
    .strictObject({
      moved: z.number().describe('Largest share of the queries whose first address would be another one, from 0 to 1.'),
      moved_at_least: z.number().describe('Lower than `moved` if the regions of some clients are unknown.'),
      queries: z.int().describe('DNS queries that this node answered with addresses of names in the period.'),
      seconds: z.int().describe('Length of the period: at most five minutes.'),
    })
    .optional()
    .describe('Recent queries that the change would move to other servers. Omitted: unknown, as for client networks.'),
  readiness: z
    .array(z.string())
    .optional()
    .describe('What would be worse about the loss of a region, or that this was not compared. Omitted: nothing would be worse.'),
  trial: trialSchema,
});

const commandDefaults = { query: commandQuery, headers: commandHeaders, preview: dryRunSchema };

/** An operation that executes a command, with an idempotency key and a dry run. By default, its query is that of a command with a guard. */
export function commandOperation<const O extends Operation>(description: O): Omit<typeof commandDefaults, keyof O> & O {
  return { ...commandDefaults, ...description };
}
