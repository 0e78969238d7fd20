/** The drains of regions and addresses, and the shifts of names. */

import { z } from 'zod';
import { exact } from '../../base/values/response-marks.ts';
import { isoTime, serviceName } from '../../base/values/scalars.ts';
import { shiftTargetKinds } from '../../base/values/vocabulary.ts';
import { actor } from '../../events/envelope-parts.ts';
import { commaList } from './fields.ts';
import { readOperation } from './operation.ts';

export const serviceList = z.array(serviceName).min(1).max(1_000);

export const servicesParameter = commaList.pipe(serviceList).optional().describe('Separated by commas. Default: all.');

export const originFields = {
  reason: z.string(),
  actor: actor.optional(),
  node: z.string().optional().describe('The overwatch where it was requested.'),
  change: z.string().optional().describe('Id of its change, for an undo.'),
  started_at: isoTime,
};

const common = {
  next_step: z.strictObject({ percent: z.number(), at: isoTime }).nullable().describe('null: no step is left.'),
  completes_at: isoTime.describe('Time of the last step.'),
  ...originFields,
  expires_at: isoTime.nullable().describe('Expiry by the system clock; null: permanent.'),
};

export const drainSchema = z.strictObject({
  region: z.string(),
  service: z.string().nullable().describe('null: all names that are not listed by themselves.'),
  state: z.enum(['draining', 'drained', 'returning', 'returned']).describe('`returned`: the name has returned while others are drained.'),
  percent: z.number().describe('Share of its clients that the region keeps now, from 0 to 100.'),
  actual_percent: z
    .number()
    .nullable()
    .describe('Share of all clients of a name that the region gets now: the largest of its names. null: more than 200 names.'),
  ...common,
});

export const shiftSchema = z.strictObject({
  service: z.string(),
  id: z.string(),
  to: z.strictObject({ kind: exact(z.enum(shiftTargetKinds)), name: z.string() }),
  state: z
    .enum(['active', 'idle', 'aborted'])
    .describe('`idle`: the target has no healthy server on this overwatch, or awaits the failback, so the shift moves no clients.'),
  percent: z.number().describe('The current step; of an aborted shift, the step that it had reached.'),
  actual_percent: z.number().describe('Share of all clients that the target gets now, also while the shift is paused or aborted.'),
  paused: z
    .strictObject({ reason: z.string() })
    .nullable()
    .describe('Why the target does not get the step from this overwatch. The steps wait meanwhile, so their times are the earliest.'),
  steps: z.array(z.number()),
  every: z.string().nullable().describe('Duration between steps; null: there is one step.'),
  aborted: z.strictObject({ node: z.string(), reason: z.string(), at: isoTime }).nullable(),
  failover: z
    .strictObject({
      fallen_back: z.boolean().describe('Whether this overwatch answers with other servers at present. `paused` has the reason.'),
      returns_at: isoTime.nullable().describe('The end of the `failback_delay`; null: none is running.'),
    })
    .optional()
    .describe('Set if the target is a standby that was chosen as the primary. No failure ends such a shift.'),
  ...common,
});

export const addressDrainSchema = z.strictObject({
  address: z.string(),
  port: z.int().nullable().describe('null: all ports.'),
  service: z.string().nullable().describe('null: all names.'),
  ...originFields,
  expires_at: common.expires_at,
});

const drainList = z.strictObject({
  drains: z.array(drainSchema).describe('Of regions.'),
  addresses: z.array(addressDrainSchema).describe('Drains of addresses.'),
  generated_at: isoTime,
});
const shiftList = z.strictObject({ shifts: z.array(shiftSchema), generated_at: isoTime });

export const listDrains = readOperation({
  path: '/drains',
  summary: 'List drains of regions and addresses',
  responses: { 200: drainList },
});

export const listShifts = readOperation({
  path: '/shifts',
  summary: 'List shifts of names',
  responses: { 200: shiftList },
});
