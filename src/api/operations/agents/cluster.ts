/**
 * Status of this overwatch and its known agents, in the format of the original, for scripts that wait until all nodes
 * are up.
 */

import { z } from 'zod';
import { isoTime } from '../../../base/values/scalars.ts';
import { numberIn } from '../fields.ts';
import { readOperation } from '../operation.ts';

const count = z.int().nonnegative();
const clusterSchema = z.strictObject({
  cluster_healthy: z.boolean().describe('The node is ready, no agent is stale, and at least `expected_agents` are healthy.'),
  overwatch: z.strictObject({ node_id: z.string(), status: z.enum(['healthy', 'unhealthy']), uptime_seconds: count }),
  agents: z.array(
    z.strictObject({
      agent_id: z.string(),
      region: z.string(),
      status: z.enum(['healthy', 'stale', 'left', 'unknown']),
      last_seen: isoTime.nullable(),
      backend_count: count,
      heartbeat_age_seconds: z.number().nullable(),
      unauthenticated: z.boolean().describe('Whether it is an agent of the original OpenGSLB, which has no identity.'),
    }),
  ),
  expected_agents: count.optional(),
  healthy_agents: count,
  gossip_members: count.describe('Number of live members including this node; 0: gossip is disabled.'),
  backend_summary: z.strictObject({ total: count, healthy: count, unhealthy: count, stale: count, draining: count }),
  generated_at: isoTime,
});

export const getClusterStatus = readOperation({
  path: '/cluster/status',
  summary: 'Get the status of this overwatch and its agents',
  takesTurns: true,
  query: z.strictObject({
    expected_agents: numberIn(0, 99_999, 'expected a number of agents').optional(),
  }),
  responses: { 200: clusterSchema },
});
