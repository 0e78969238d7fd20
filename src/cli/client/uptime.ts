/** The routes for uptime and incidents, as the command line uses them. */
import { z } from 'zod';
import type { NodeClient } from './client.ts';
import { NodeError } from './node-error.ts';

/** Moments as a node reads them. */
export type PeriodQuery = { readonly from: string; readonly to?: string | undefined };

const period = { from: z.string(), to: z.string() };
const share = z.number().nullable();

const uptimeShape = z.looseObject({
  ...period,
  uptime: share,
  seconds: z.looseObject({ up: z.number(), degraded: z.number(), down: z.number(), maintenance: z.number(), no_data: z.number() }),
  response_ms: z.looseObject({ p50: z.number(), p95: z.number(), p99: z.number() }).nullable(),
});
export type ShownUptime = z.output<typeof uptimeShape>;

const stripsShape = z.looseObject({ ...period, monitors: z.array(z.looseObject({ id: z.string(), uptime: share, strip: z.string() })) });

const incidentsShape = z.looseObject({
  incidents: z.array(z.looseObject({ start: z.string(), end: z.string().nullable(), status: z.string(), cause: z.string() })),
  total: z.number(),
});

/** Undefined: the node rejects the request, as one of an earlier release does. */
export function unlessRejected<T>(response: Promise<T>): Promise<T | undefined> {
  return response.catch((error: unknown) => (error instanceof NodeError && error.kind === 'rejected' ? undefined : Promise.reject(error)));
}

export const uptimeOf = (client: NodeClient, id: string, query: PeriodQuery) =>
  client.request({ path: `/monitors/${encodeURIComponent(id)}/uptime`, query, shape: uptimeShape });

export const incidentsOf = (client: NodeClient, id: string, query: PeriodQuery) =>
  client.request({ path: `/monitors/${encodeURIComponent(id)}/incidents`, query, shape: incidentsShape });

export const listUptime = (client: NodeClient, query: PeriodQuery, steps = 1) =>
  client.request({ path: '/uptime', query: { ...query, steps }, shape: stripsShape });
