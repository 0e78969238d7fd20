/** Lists hosts. `status` loads this file, so it imports nothing that only changes need. */

import { z } from 'zod';
import { isoTime } from '../../../base/values/scalars.ts';
import { flag, someNames } from '../fields.ts';
import { readOperation } from '../operation.ts';

const host = z.strictObject({
  name: z.string().describe('That of its overwatch, of its agent, or of the region that has only this host.'),
  addresses: z.array(z.string()).describe('IPv4 first.'),
  region: z.string().optional().describe('The region that `add` has named after its address. Requests may use `name` in its place.'),
  since: isoTime.describe('Before this time, one of the addresses may have been that of another host.'),
  overwatch: z
    .strictObject({
      addresses: z.array(z.string()).describe('Those in its file.'),
      moves_to: z.array(z.string()).nullable().describe('The addresses that it has not got yet after a change of the host. null: none.'),
    })
    .nullable(),
  agents: z.array(z.string()),
  log_readers: z.array(z.string()).optional().describe('The agents that only read its access logs. Omitted: none.'),
  contents: z
    .strictObject({
      services: z.strictObject(someNames),
      records: z.strictObject(someNames).describe('Static record sets with one of its addresses, such as `mail.example.com A`.'),
      servers: z.record(z.string(), z.int()).describe('The number of its servers with each status.'),
      failing: z.int().describe('The number of its draining servers that do not pass their checks.'),
    })
    .optional()
    .describe('Omitted with `brief`.'),
});

export const listHosts = readOperation({
  path: '/hosts',
  summary: 'List hosts with their addresses',
  takesTurns: true,
  query: z.strictObject({ brief: flag.describe('Leaves out `contents`.') }),
  responses: { 200: z.strictObject({ hosts: z.array(host), generated_at: isoTime }) },
});
