/** The schema of a state at one moment. */
import { z } from 'zod';
import { isoTime } from '../../base/values/scalars.ts';
import { agentStatuses } from '../../base/values/vocabulary.ts';
import { severities } from '../../projections/problems/severities.ts';
import { namesMax } from '../../projections/situation/kinds.ts';
import { detailedCauseSchema } from '../problems/cause-shapes.ts';
import { familiesSchema, statusSchema } from './answers.ts';
import { notRunningField, recomputedField } from './moments.ts';

const count = z.int().nonnegative();

const serverSchema = z.strictObject({
  address: z.string(),
  port: z.int(),
  region: z.string(),
  weight: z.int(),
  agent: z.string().optional().describe('Agent that reports it.'),
  answers: z.boolean().describe('Whether clients receive the address.'),
  health: statusSchema,
});

const serviceSchema = z.strictObject({
  name: z.string(),
  behind: z.string().optional().describe('Wildcard whose reverse proxies clients receive.'),
  algorithm: z.string(),
  ttl: count,
  regions: z.array(z.string()),
  primary: z.string().optional().describe('With a delayed or manual failback, the address of the primary.'),
  problems: z
    .array(
      z.strictObject({
        severity: z.enum(severities),
        text: z.string(),
        command: z.string().optional().describe('Solves it.'),
        of_drain: z.literal(true).optional().describe('It only repeats the drain or return of a region.'),
      }),
    )
    .describe('Most severe first; empty: none.'),
  causes: z.array(z.string()).optional().describe('Keys of its causes. Omitted: none.'),
  families: familiesSchema,
  records_unknown: z.literal(true).optional().describe('The zone at its provider has not been read, so `families` is empty.'),
  servers: z.array(serverSchema),
});

const otherProblemsSchema = z.strictObject({
  severity: z.enum(severities),
  services: count,
  names: z.array(z.string()).describe(`The first ${namesMax}.`),
  text: z.string().describe('The problems of the first.'),
});

export const overviewSchema = z.strictObject({
  position: count.describe('Position of the last event that is applied.'),
  at: isoTime.describe('Time of the state.'),
  ...notRunningField,
  ...recomputedField,
  configuration: z.strictObject({ digest: z.string(), position: count, since: isoTime }).nullable(),
  regions: z.array(z.string()),
  has_capacity: z.literal(true).optional().describe('Set if a region has a `capacity`.'),
  totals: z.strictObject({ services: count, critical: count, warning: count, notice: count }).describe('Names by their worst problem.'),
  only_settings: z
    .int()
    .optional()
    .describe(
      'Number of the names that are wildcards without servers, and only supply the settings of names of Kubernetes clusters. Omitted: none.',
    ),
  only_drained: count.optional().describe('Names without a cause whose problems are all `of_drain`. Omitted: none.'),
  causes: z
    .array(detailedCauseSchema)
    .describe('Failed servers by what they have in common: the worst first, then those of the most names.'),
  cause_totals: z.strictObject({ causes: count, services: count.describe('Names that have a cause.') }),
  other_problems: z
    .array(otherProblemsSchema)
    .optional()
    .describe('Names whose worst problem no cause explains, by its severity; without `only_drained`. Omitted: none.'),
  suspended_changes: z
    .array(
      z.strictObject({
        subject: z.enum(['domain', 'region']),
        name: z.string(),
        reason: z.string(),
        removed: z.boolean().describe('Whether the name or region does not exist without the change.'),
      }),
    )
    .describe('Changes at run time that do not apply, because they do not fit the configuration file.'),
  suspended_records: z
    .array(z.strictObject({ name: z.string().describe('The owner and the type.'), reason: z.string() }))
    .optional()
    .describe('The same for static records. Omitted: none.'),
  matching: count.optional().describe('Number of names that pass the filters. Omitted: there are no filters.'),
  services: z.array(serviceSchema).describe('Those with the worst problems first, then by name.'),
  agents: z.array(
    z.strictObject({
      agent: z.string(),
      region: z.string(),
      services: z.array(z.string()),
      status: z.enum(agentStatuses),
      last_heartbeat: isoTime.nullable(),
      cordon: z.string().nullable().describe('Reason why all of its backends drain; null: not cordoned.'),
    }),
  ),
  overrides: z.array(
    z.strictObject({
      service: z.string(),
      address: z.string(),
      port: z.int().nullable(),
      action: z.enum(['up', 'down', 'drain']),
      reason: z.string(),
      by: z.string(),
      since: isoTime,
      until: isoTime.nullable(),
      position: count,
      only_this_node: z.literal(true).optional().describe('Set if peers do not have it.'),
    }),
  ),
});

/** `problem`: critical or warning. `fine`: not even a notice. */
export const serviceStatuses = ['problem', ...severities, 'fine'] as const;
