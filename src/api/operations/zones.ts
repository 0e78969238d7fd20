/** The zones of an overwatch, their delegation, and the origin of an answer that a resolver gave. */

import { z } from 'zod';
import { exact } from '../../base/values/response-marks.ts';
import { domainName, isoTime } from '../../base/values/scalars.ts';
import { checkResults, findingKinds, origins, stepKinds } from '../../dns/delegation/findings.ts';
import { commandOperation, commandQuery, executedSchema } from './command-fields.ts';
import { flag } from './fields.ts';
import { operation, readOperation } from './operation.ts';

/** Load-balanced names that a list shows of each zone. */
export const namesShown = 20;

const nameservers = z.array(z.strictObject({ name: z.string(), addresses: z.array(z.string()) }));
const result = exact(z.enum(checkResults)).describe('`unknown`: no difference was found, but a server could not be asked.');

export const listZones = readOperation({
  path: '/zones',
  summary: 'List zones with their nameservers',
  responses: {
    200: z.strictObject({
      zones: z.array(
        z.strictObject({
          name: z.string(),
          nameservers,
          signed: z.boolean(),
          waits_for_key: z.boolean().describe('Whether it is answered with SERVFAIL, because this node has no key for it yet.'),
          names: z.array(z.string()).describe(`The first ${namesShown} load-balanced names, without wildcards.`),
          name_count: z.int().describe('Number of all these names.'),
          check_repeated: z.boolean().describe('Whether the node checks the delegation by itself.'),
          last_check: z.strictObject({ result, at: isoTime }).nullable().describe('null: none since the start.'),
        }),
      ),
      generated_at: isoTime,
    }),
  },
});

const zoneChange = {
  path: '/zones/:zone',
  access: 'admin',
  rejectsBody: true,
  params: z.strictObject({ zone: domainName }),
} as const;

export const addZone = commandOperation({
  ...zoneChange,
  method: 'PUT',
  summary: 'Add a zone',
  query: commandQuery.safeExtend({ shared_nameservers: flag.describe('Gives a new zone the nameservers of the first zone.') }),
  responses: {
    200: executedSchema.extend({
      signed: z.boolean(),
      waits_for_key: z.boolean().describe('Whether the overwatch that creates keys has not sent one yet.'),
      parent_records: z.array(z.string()).describe('NS and glue. Empty: this node serves the parent, or the zone stays at its provider.'),
      warnings: z.array(z.string()).optional().describe('Only for a zone that stays at its provider: what its trial has found.'),
    }),
  },
});

export const removeZone = commandOperation({
  ...zoneChange,
  method: 'DELETE',
  summary: 'Remove a zone that was added at run time',
  responses: { 200: executedSchema.extend({ warnings: z.array(z.string()).describe('Consequences for its delegation.') }) },
});

const move = z.strictObject({
  direction: z.enum(['in', 'out']),
  resolvers: z.string().describe('What resolvers get now.'),
  may_be_leaving: z.boolean().describe('Whether the zone may be moving out instead, for which the check needs a destination.'),
  next_step: z.strictObject({
    kind: z.enum(stepKinds),
    text: z.string().describe('What to do, and where.'),
    safe_at: isoTime.describe('Before this time, the step can make lookups fail.'),
    due: z.boolean().describe('Whether that time has come.'),
    commands: z.array(z.string()).describe('To run before any record is changed.'),
    add: z.array(z.string()).describe('Records to enter there.'),
    remove: z.array(z.string()).describe('Records to delete there.'),
  }),
});

const checked = z.strictObject({
  zone: z.string(),
  result,
  parent: z.string().nullable().describe('Name of the parent zone; null: not found.'),
  parent_servers: z.array(z.string()).describe('Addresses of the parent that responded.'),
  nameservers: nameservers.describe('As this node serves them.'),
  findings: z
    .array(
      z.strictObject({
        kind: z.enum(findingKinds),
        severity: exact(z.enum(['critical', 'warning', 'unknown', 'notice'])).describe('The first two are differences.'),
        message: z.string(),
        remedy: z.string().describe('What to do, and where.'),
        add: z.array(z.string()).describe('Records to enter there.'),
        remove: z.array(z.string()).describe('Records to delete there.'),
      }),
    )
    .describe('The worst first.'),
  move: move.nullable().describe('null: the zone is not moving.'),
  checked_at: isoTime,
});

export const checkDelegation = readOperation({
  path: '/zones/:zone/delegation',
  summary: 'Compare the delegation of a zone with its nameservers',
  params: z.strictObject({ zone: domainName }),
  responses: { 200: checked },
});

const destination = z.strictObject({
  nameservers: z.array(z.strictObject({ name: z.string().max(255), addresses: z.array(z.union([z.ipv4(), z.ipv6()])).max(64) })).max(32),
  keys: z
    .array(
      z.strictObject({
        flags: z.int().min(0).max(65_535),
        algorithm: z.int().min(0).max(255),
        key_tag: z.int().min(0).max(65_535),
        public_key: z.base64().max(2_000),
        signs_keys: z.boolean().describe('Whether the DNSKEY records have a valid signature of this key.'),
        everywhere: z.boolean().describe('Whether all nameservers publish it.'),
      }),
    )
    .max(64),
  ds_requests: z
    .array(z.strictObject({ type: z.enum(['CDS', 'CDNSKEY']), tags: z.array(z.int().min(0).max(65_535)).max(64).nullable() }))
    .max(4_096)
    .optional()
    .describe('The key tags in each set of CDS or CDNSKEY records. Empty: it requests the removal; null: the query failed.'),
  key_ttl_seconds: z.int().min(0),
  problem: z.string().max(1_000).nullable().describe('Why the nameservers cannot take the zone yet.'),
});

export const checkMove = operation({
  method: 'POST',
  path: '/zones/:zone/move-check',
  summary: 'Check a delegation, and select the next step of a given move',
  access: 'viewer',
  params: z.strictObject({ zone: domainName }),
  body: z.strictObject({
    unsigned: z.boolean().default(false).describe('Whether the zone moves without a DS record.'),
    destination: destination
      .refine(({ nameservers, problem }) => nameservers.length > 0 || problem !== null, 'needs a nameserver or a problem')
      .optional()
      .describe('What the nameservers serve to which the zone leaves. The node sends no query to them. Default: the zone moves here.'),
  }),
  responses: { 200: checked },
});

export const listZoneRecords = readOperation({
  path: '/zones/:zone/records',
  summary: 'List the records of a zone as DNS serves them',
  takesTurns: true,
  params: z.strictObject({ zone: domainName }),
  responses: {
    200: z.strictObject({
      zone: z.string(),
      complete: z.boolean().describe('False: names may be missing, because the node lacks its data or the list of a cluster.'),
      nameservers,
      port: z.int().describe('DNS port at the addresses of the nameservers.'),
      record_sets: z
        .array(
          z.strictObject({
            name: z.string().describe('With the final dot.'),
            type: z.string(),
            ttl: z.int(),
            data: z.array(z.string()).describe('As in a zone file. Empty: the name has no address at present.'),
            source: z.string().describe('`static`, `load-balanced`, `alias`, or `nested-zone` for the delegation to a zone of this node.'),
            target: z.string().optional().describe('Of an alias.'),
            others: z.array(z.string()).optional().describe('Types and data that only some clients receive.'),
          }),
        )
        .describe('Without keys and signatures.'),
      generated_at: isoTime,
    }),
  },
});

export const findOrigins = readOperation({
  path: '/names/:name/origins',
  summary: 'Find when this node last answered a name with given addresses',
  params: z.strictObject({ name: domainName }),
  query: z.strictObject({
    answers: z.string().max(8_000).default('').describe('Addresses or targets of a CNAME, separated by commas.'),
  }),
  responses: {
    200: z.strictObject({
      name: z.string(),
      current: z.array(z.string()).describe('What any client may receive now.'),
      answers: z.array(
        z.strictObject({
          answer: z.string(),
          origin: exact(z.enum(origins)).describe(
            '`cached` and `expired`: an earlier answer, within its TTL or after it. `unknown`: the log cannot tell.',
          ),
          until: isoTime.nullable().describe('When it left the answers; null: it has not, or that is not in the log.'),
          text: z.string(),
        }),
      ),
      generated_at: isoTime,
    }),
  },
});
