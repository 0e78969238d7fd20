/** Whether servers have left the answers of all names, or have returned to them. */

import { z } from 'zod';
import { address } from '../../../base/values/addresses.ts';
import { commaList, regionName, textLine } from '../fields.ts';
import { readOperation } from '../operation.ts';
import { servicesParameter } from '../traffic-moves.ts';

const someNames = { count: z.int(), names: z.array(z.string()).describe('The first ones.') };

const finding = z.strictObject({
  cause: z.string().describe('Such as `not-drained`, `answered` or `not-healthy`.'),
  effect: z.string().describe('`fails`: it lasts until an operator acts. `waits`: it may end by itself. `note`: it is no obstacle.'),
  text: z.string(),
  is_example: z.boolean().describe('Whether the text is about a server of the first name, instead of all names.'),
  remedy: z.string(),
  ...someNames,
});

const drainStatus = z.strictObject({
  services: z.int().describe('Number of the selected names with a server in the scope.'),
  addresses: z.strictObject(someNames).describe('Of the scope.'),
  findings: z.array(finding).describe('Why servers of the selected names have not left, or have not returned.'),
  moving: z
    .strictObject({ percent: z.number(), seconds: z.number(), text: z.string() })
    .nullable()
    .describe('The gradual move, slow start or failback delay that ends last.'),
  publishing: z.boolean().describe('Whether DNS does not answer with the latest changes yet.'),
  ttl_seconds: z.int().describe('The longest TTL of the selected names, or an earlier one that resolvers may still apply.'),
  cached_seconds: z.int().describe('For how long from now resolvers may have an earlier answer of the selected names.'),
  others: z
    .strictObject({
      services: z.strictObject(someNames).describe('Names that are not selected and have not left, with their aliases.'),
      records: z.strictObject(someNames).describe('Names of static records, and of published ones that no publisher changes.'),
      cached_seconds: z.int().describe('Of the names that are not selected and have left.'),
    })
    .describe('What else leads to the addresses of a drain.'),
  rest_of_hosts: z
    .array(z.strictObject({ host: z.string(), addresses: z.array(z.string()), targets: z.array(z.string()).describe('Drain these.') }))
    .describe('The other addresses of the hosts of a drain, if clients may still get them: the first three hosts.'),
  publishers: z
    .array(
      z.strictObject({
        name: z.string(),
        is_standby: z.boolean().describe('Whether another overwatch writes, and knows the records.'),
        is_sole_writer: z.literal(true).optional().describe('Clients use only this zone, and this overwatch alone writes it.'),
        cached_seconds: z.int().describe('For how long from now resolvers may have one of the addresses from its earlier records.'),
      }),
    )
    .describe('Those that may have copied the addresses of a drain. One that still has an address is among the findings.'),
  expires_seconds: z.int().nullable().describe('Until the first of the addresses returns, because its drain expires.'),
});

const query = z
  .strictObject({
    direction: z.enum(['drain', 'return']).default('drain'),
    addresses: commaList.pipe(z.array(address).max(100)).optional().describe('Separated by commas.'),
    port: z.coerce.number().int().min(1).max(65_535).optional().describe('Only with `addresses`. Default: all.'),
    agent: textLine(255).optional(),
    region: regionName.optional(),
    services: servicesParameter,
  })
  .superRefine(({ addresses, port, agent, region }, context) => {
    const problem = (field: string, message: string) => context.addIssue({ code: 'custom', path: [field], message });
    if ([addresses, agent, region].filter((each) => each !== undefined).length !== 1)
      problem('addresses', 'expected exactly one of addresses, agent and region');
    if (port !== undefined && addresses === undefined) problem('port', 'expected only with addresses');
  });

export const getDrainStatus = readOperation({
  path: '/drain-status',
  summary: 'Show whether servers have left the answers, or have returned',
  takesTurns: true,
  query,
  responses: { 200: drainStatus },
});
