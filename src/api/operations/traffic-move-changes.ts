/** Starts and ends drains of regions and shifts of names, and shows the progress of a drain. */

import { z } from 'zod';
import { serviceName } from '../../base/values/scalars.ts';
import { shiftStepsMax } from '../../base/values/vocabulary.ts';
import { apiLimits } from '../http/limits.ts';
import { commandOperation, dryRunSchema, executed, reasonText, requireReasonWithForce } from './command-fields.ts';
import { durationUpTo, flag, listedNamesMax, someNames, textLine } from './fields.ts';
import { readOperation } from './operation.ts';
import { drainSchema, serviceList, servicesParameter, shiftSchema } from './traffic-moves.ts';

const period = durationUpTo(apiLimits.expiresInMsMax, 'expected at most 3650d');
export const expiresIn = period.optional().describe('Duration, such as 2h. Default: until it is ended.');
const over = period.optional().describe('Duration, such as 10m, in which clients move in up to 20 steps. Default: at once.');

export const moveQuery = z.strictObject({
  force: flag.describe('Skips the guards.'),
  dry_run: flag.describe('Returns the effect of the complete move without applying it.'),
});

const drainBody = z
  .strictObject({
    services: serviceList.optional().describe('Default: all, also those that are added later.'),
    over,
    reason: reasonText,
    expires_in: expiresIn,
  })
  .refine((body) => (body.expires_in ?? Number.POSITIVE_INFINITY) > (body.over ?? 0), {
    path: ['expires_in'],
    message: 'expected more than over: the drain would expire before it is complete',
  });

const progressQuery = z.strictObject({ services: servicesParameter });

const undrainQuery = requireReasonWithForce(
  moveQuery.extend({
    ...progressQuery.shape,
    over,
    reason: reasonText.optional().describe('Required with `force`.'),
  }),
);

const percent = z.number().min(0.01, 'expected a percentage from 0.01 to 100').max(100, 'expected a percentage from 0.01 to 100');

const shiftBody = z
  .strictObject({
    to: textLine(255).describe('A region of the name, or a server: its address, its `dns_name` or its agent.'),
    percent: percent.optional().describe('Share of the clients that the target receives.'),
    steps: z.array(percent).min(1).max(shiftStepsMax).optional().describe('Rising percentages, instead of `percent`. The last stays.'),
    every: period.optional().describe('Duration between steps, such as 5m.'),
    reason: reasonText,
    expires_in: expiresIn,
  })
  .superRefine(({ percent: single, steps, every, expires_in: expiresInMs = Number.POSITIVE_INFINITY }, context) => {
    const problem = (field: string, message: string) => context.addIssue({ code: 'custom', path: [field], message });
    const later = steps?.slice(1) ?? [];
    if ((single === undefined) === (steps === undefined)) problem('percent', 'expected either percent or steps');
    if (later.some((step, index) => step <= (steps?.[index] ?? 0))) problem('steps', 'expected rising percentages, such as 1, 10, 50, 100');
    if (later.length > 0 && every === undefined) problem('every', 'expected the duration between steps, such as 5m');
    if (steps === undefined && every !== undefined) problem('every', 'expected only with steps');
    if (expiresInMs <= later.length * (every ?? 0)) problem('expires_in', 'expected more than the time until the last step');
  });

const progress = {
  completes_in_seconds: z.number().describe('Until the last step; 0: the move is complete.'),
  ttl_seconds: z.int().describe('How long after the last step resolvers may still have an earlier answer.'),
};
const drainEffect = {
  region: z.string(),
  services: z.int().describe('Number of the names that it applies to and that have servers in the region.'),
  without_other_region: z.strictObject(someNames).describe('Names without a healthy server elsewhere. The region still answers for them.'),
  cannot_leave: z
    .array(z.strictObject({ client_region: z.string(), ...someNames }))
    .describe('Clients whose `allowed_regions` contain no other region with a healthy server, and the names that this concerns.'),
  lost_families: z
    .array(z.strictObject({ family: z.enum(['A', 'AAAA']), independent: z.boolean().describe('As in `address_families`.'), ...someNames }))
    .describe('Names that lose IPv4 or IPv6, because no other region has a healthy server of that family.'),
  without_healthy_server: z.strictObject(someNames).describe('Names without a healthy server in the region, apart from its drain.'),
  ...progress,
};

export const drainResult = z.strictObject({
  ...drainEffect,
  drains: z.array(drainSchema).describe('All drains and returns of the region, after the request.'),
  was_drained: z.int().optional().describe('Of an undrain: for how many of its names the region was drained, or still returning.'),
  ...executed,
});

export const drainProgress = z.strictObject({
  ...drainEffect,
  drained: z.strictObject(someNames).describe('Names for which the region is drained, or being drained.'),
  publishing: z.boolean().describe('Whether DNS does not answer with the latest changes yet, as after a step for many names.'),
  not_drained: z.strictObject(someNames).describe('The others.'),
  drains: z.array(drainSchema).describe('All drains and returns of the region.'),
});

export const drainPreview = dryRunSchema.extend({
  ...drainEffect,
  changed_names: z.int().describe(`Number of changed answers; \`changes\` has the first ${listedNamesMax}.`),
  learned_names: z.int().describe('Number of its names with `learned_latency`, whose measured clients follow their own order of regions.'),
});

export const shiftResult = z.strictObject({ shift: shiftSchema.nullable().describe('null: it has ended.'), ...progress, ...executed });

const regionPath = z.strictObject({ name: z.string().min(1).max(100) });

export const getDrainProgress = readOperation({
  path: '/regions/:name/drain',
  summary: 'Show the progress of the drain of a region',
  takesTurns: true,
  params: regionPath,
  query: progressQuery,
  responses: { 200: drainProgress },
});

export const drainRegion = commandOperation({
  method: 'POST',
  path: '/regions/:name/drain',
  summary: 'Drain a region',
  access: 'operator',
  params: regionPath,
  query: moveQuery,
  body: drainBody,
  responses: { 200: drainResult },
  preview: drainPreview,
});

export const undrainRegion = commandOperation({
  method: 'DELETE',
  path: '/regions/:name/drain',
  summary: 'End the drain of a region',
  access: 'operator',
  rejectsBody: true,
  params: regionPath,
  query: undrainQuery,
  responses: { 200: drainResult },
  preview: drainPreview,
});

export const startShift = commandOperation({
  method: 'PUT',
  path: '/domains/:name/shift',
  summary: 'Shift a share of clients to a region or server',
  access: 'operator',
  params: z.strictObject({ name: serviceName }),
  query: moveQuery,
  body: shiftBody,
  responses: { 200: shiftResult },
});

export const endShift = commandOperation({
  method: 'DELETE',
  path: '/domains/:name/shift',
  summary: 'End the shift of a name',
  access: 'operator',
  rejectsBody: true,
  params: z.strictObject({ name: serviceName }),
  responses: { 200: shiftResult },
});
