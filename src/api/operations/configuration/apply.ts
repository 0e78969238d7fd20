/** Applies the regions, servers, domains and static records of a file to all overwatches, as one change. */

import { z } from 'zod';
import { serviceName } from '../../../base/values/scalars.ts';
import { domain } from '../../../events/settings/domains.ts';
import { webhook } from '../../../events/settings/monitor-node.ts';
import { region } from '../../../events/settings/regions.ts';
import { zone } from '../../../events/settings/zones.ts';
import { apiLimits } from '../../http/limits.ts';
import {
  commandHeaders,
  commandQuery,
  differenceSchema,
  dryRunSchema,
  executed,
  movedPrimaryFields,
  zoneWarningFields,
} from '../command-fields.ts';
import { commaList, flag } from '../fields.ts';
import { operation } from '../operation.ts';
import { changeSchema } from '../peers/changes.ts';

const replacedChange = changeSchema.pick({ id: true, node: true, at: true, actor: true, reason: true });
const plan = z.strictObject({
  request: z.string().max(64),
  subjects: z.record(z.string(), z.string().max(64)),
  services: z.array(z.string().max(255)).optional().describe('Of the token that made the plan.'),
});
const answer = z.strictObject({
  differences: z.array(
    differenceSchema.extend({
      replaces: replacedChange.optional().describe('The change that it reverts, else the last one of the subject. Omitted: none applies.'),
    }),
  ),
  drift: z.boolean().describe('Whether anything is added, changed or removed.'),
  reverts: z
    .array(z.strictObject({ section: z.string(), name: z.string(), change: replacedChange }))
    .describe('What commands have set and the file reverts, including servers that leave with their name, and shifts.'),
  plan: plan.optional().describe('With `save_plan`. Opaque, and without secrets.'),
  plain_paths: z
    .array(z.string())
    .optional()
    .describe('With `save_plan`. Paths of the file that are no secrets, because commands have set them.'),
  notes: z.array(z.string()).describe('Settings that each overwatch takes from its own configuration file.'),
  unconfirmed: z.array(z.string()).describe('Peers that may have changes which this node has not seen.'),
  changes: dryRunSchema.shape.changes,
  shift: dryRunSchema.shape.shift,
  readiness: dryRunSchema.shape.readiness,
  trial: dryRunSchema.shape.trial,
  ...executed,
  ...zoneWarningFields,
  ...movedPrimaryFields,
});

export const applyConfiguration = operation({
  method: 'POST',
  path: '/config/apply',
  summary: 'Apply regions, servers, names and static records in the form of a configuration file',
  access: 'operator',
  query: commandQuery
    .safeExtend({
      prune: flag.describe('Removes what the file lacks, except what agents added.'),
      prune_names: commaList
        .pipe(z.array(serviceName).max(100))
        .optional()
        .describe('Limits `prune` to these names with their servers and records, separated by commas. `*.example.com`: all below.'),
      shared_nameservers: flag.describe('Gives the added zones the nameservers of the first zone.'),
      add_zones: flag.describe('Adds the zones of the file that the node lacks.'),
      save_plan: flag.describe('Returns `plan` with a dry run.'),
    })
    .refine((query) => query.prune || query.prune_names === undefined, { path: ['prune_names'], message: 'requires prune' })
    .refine((query) => query.dry_run || !query.save_plan, { path: ['save_plan'], message: 'requires dry_run' }),
  headers: commandHeaders,
  body: z.strictObject({
    regions: z.array(region).optional().describe('With their servers. Omitted: regions and servers are not pruned.'),
    domains: z.array(domain).optional().describe('Omitted: names are not pruned.'),
    dns: z.strictObject({ zones: z.array(zone).describe('Records are pruned in these zones only.') }).optional(),
    webhooks: z.array(webhook).max(100).optional().describe('With their secrets. Omitted: webhooks are not pruned.'),
    plan: plan.optional().describe('Of a dry run of the same request. It is rejected if any of its subjects has changed since.'),
  }),
  bodyBytesMax: apiLimits.fileBytesMax,
  responses: { 200: answer },
});
