/** This overwatch, its agents and the gossip members, in the format of the original. */

import { z } from 'zod';
import { isoTime } from '../../../base/values/scalars.ts';
import { readOperation } from '../operation.ts';

const overwatchNodeSchema = z.strictObject({
  id: z.string(),
  name: z.string(),
  region: z.string(),
  version: z.string(),
  status: z.enum(['online', 'degraded']).describe('`degraded`: not ready.'),
  uptime_seconds: z.int(),
  last_seen: isoTime,
  queries_per_sec: z.number().describe('Mean of the last minutes.'),
  dnssec_enabled: z.boolean(),
});

export const agentNodeSchema = z.strictObject({
  id: z.string(),
  name: z.string(),
  address: z.string(),
  region: z.string(),
  status: z.enum(['online', 'offline', 'pending']).describe('`pending`: no heartbeat yet.'),
  last_seen: isoTime.nullable(),
  target_count: z.int().describe('Number of backends that it reports.'),
  registered_at: isoTime,
});

export const gossipNodeSchema = z.strictObject({
  id: z.string(),
  name: z.string(),
  address: z.string(),
  port: z.int(),
  status: z.enum(['online', 'offline']).describe('`online`: alive or suspect.'),
  state: z.enum(['alive', 'suspect', 'dead', 'left']),
  role: z.enum(['overwatch', 'agent']).nullable().describe('As the member claims, like region and version. null: it claims none.'),
  region: z.string().nullable(),
  version: z.string().nullable(),
});

export const listOverwatchNodes = readOperation({
  path: '/nodes/overwatch',
  summary: 'Get this overwatch (route of the original)',
  responses: { 200: z.strictObject({ nodes: z.array(overwatchNodeSchema), total: z.int(), generated_at: isoTime }) },
});

export const listAgentNodes = readOperation({
  path: '/nodes/agent',
  summary: 'List agents (route of the original)',
  responses: { 200: z.strictObject({ nodes: z.array(agentNodeSchema), total: z.int(), generated_at: isoTime }) },
});

export const listGossipNodes = readOperation({
  path: '/gossip/nodes',
  summary: 'List gossip members (route of the original)',
  responses: {
    200: z.strictObject({
      nodes: z.array(gossipNodeSchema).describe('All members that this node knows, including itself; empty if gossip is disabled.'),
      total: z.int(),
      generated_at: isoTime,
    }),
  },
});

const params = z.strictObject({ id: z.string().min(1).max(300) });

export const getOverwatchNode = readOperation({
  path: '/nodes/overwatch/:id',
  summary: 'Get this overwatch by its name, or as `local` (route of the original)',
  params,
  responses: { 200: z.strictObject({ node: overwatchNodeSchema }) },
});

export const getAgentNode = readOperation({
  path: '/nodes/agent/:id',
  summary: 'Get an agent (route of the original)',
  params,
  responses: { 200: z.strictObject({ node: agentNodeSchema }) },
});

export const getGossipNode = readOperation({
  path: '/gossip/nodes/:id',
  summary: 'Get a gossip member by its name, or this one as `local` (route of the original)',
  params,
  responses: { 200: z.strictObject({ node: gossipNodeSchema }) },
});
