/** The schema of the differences between two moments. */
import { z } from 'zod';
import { isoTime } from '../../base/values/scalars.ts';
import { agentStatuses, healthStatuses, statusSources } from '../../base/values/vocabulary.ts';
import { shownAnswerSchema } from './answers.ts';
import { notRunningField, recomputedField } from './moments.ts';

const count = z.int().nonnegative();

const serverValue = z.strictObject({
  status: z.enum(healthStatuses),
  decided_by: z.enum(statusSources),
  region: z.string(),
  weight: z.int(),
});
const overrideValue = z.strictObject({
  action: z.enum(['up', 'down', 'drain']),
  reason: z.string(),
  by: z.string(),
  until: isoTime.nullable(),
});
const agentValue = z.strictObject({
  status: z.enum(agentStatuses),
  region: z.string(),
  cordon: z.string().nullable().describe('Reason of the cordon; null: none.'),
});

const changed = <S extends z.ZodType>(value: S) => ({ before: value.nullable(), after: value.nullable() });
const moment = z.strictObject({ position: count, at: isoTime, ...notRunningField, ...recomputedField });

/** `before` and `after` are null where the subject did not exist. */
export const differencesSchema = z.strictObject({
  from: moment,
  to: moment,
  services: z
    .array(z.strictObject({ service: z.string(), behind: z.string().optional(), ...changed(shownAnswerSchema) }))
    .describe('Names with another answer. `behind` a wildcard, the answer is for its reverse proxies, and not in DNS.'),
  servers: z.array(z.strictObject({ service: z.string(), server: z.string(), ...changed(serverValue) })),
  overrides: z.array(z.strictObject({ service: z.string(), target: z.string(), ...changed(overrideValue) })),
  agents: z.array(z.strictObject({ agent: z.string(), ...changed(agentValue) })),
  settings: z.array(z.strictObject({ path: z.string(), ...changed(z.json()) })).describe('Settings of the configuration; null: not set.'),
  omitted: count.describe('Number of further differences. Each list has a limit.'),
});
