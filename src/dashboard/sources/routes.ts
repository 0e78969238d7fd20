/**
 * The operations of the API by method and path, such as `GET /peers`, so that the compiler checks each call. Only their types are
 * imported: a page talks to the node that served it, and needs no schemas, which would delay its start.
 */
import type { z } from 'zod';
import {
  type AnyRequest,
  filledPath,
  type Operation,
  queryText,
  type RequestArgument,
  type RequestOf,
  type ResponseOf,
} from '../../api/operations/operation.ts';

type In<Module> = Extract<Module[keyof Module], Operation>;
type Described =
  | In<typeof import('../../api/operations/api-tokens.ts')>
  | In<typeof import('../../api/operations/configuration/host-list.ts')>
  | In<typeof import('../../api/operations/configuration/hosts.ts')>
  | In<typeof import('../../api/operations/configuration/names.ts')>
  | In<typeof import('../../api/operations/configuration/records.ts')>
  | In<typeof import('../../api/operations/servers.ts')>
  | In<typeof import('../../api/operations/configuration/status-page.ts')>
  | In<typeof import('../../api/operations/webhooks/webhooks.ts')>
  | In<typeof import('../../api/operations/webhooks/webhook-changes.ts')>
  | In<typeof import('../../api/operations/zones.ts')>
  | In<typeof import('../../api/operations/agents/agent-changes.ts')>
  | In<typeof import('../../api/operations/agents/agents.ts')>
  | In<typeof import('../../api/operations/agents/cluster.ts')>
  | In<typeof import('../../api/operations/answers.ts')>
  | In<typeof import('../../api/operations/client-advice.ts')>
  | In<typeof import('../../api/operations/original-api/latency.ts')>
  | In<typeof import('../../api/operations/original-api/nodes.ts')>
  | In<typeof import('../../api/operations/configuration/domains-and-regions.ts')>
  | In<typeof import('../../api/operations/configuration/primaries.ts')>
  | In<typeof import('../../api/operations/connections.ts')>
  | In<typeof import('../../api/operations/delays.ts')>
  | In<typeof import('../../api/operations/drains/drain-decay.ts')>
  | In<typeof import('../../api/operations/drains/drain-status.ts')>
  | In<typeof import('../../api/operations/events.ts')>
  | In<typeof import('../../api/operations/history/availability.ts')>
  | In<typeof import('../../api/operations/history/periods.ts')>
  | In<typeof import('../../api/operations/history/regions.ts')>
  | In<typeof import('../../api/operations/history/state.ts')>
  | In<typeof import('../../api/operations/history/story.ts')>
  | In<typeof import('../../api/operations/history/traffic.ts')>
  | In<typeof import('../../api/operations/history/what-if.ts')>
  | In<typeof import('../../api/operations/agents/host-drains.ts')>
  | In<typeof import('../../api/operations/monitors/monitors.ts')>
  | In<typeof import('../../api/operations/monitors/pauses.ts')>
  | In<typeof import('../../api/operations/monitors/uptime.ts')>
  | In<typeof import('../../api/operations/webhooks/mutes.ts')>
  | In<typeof import('../../api/operations/node.ts')>
  | In<typeof import('../../api/operations/override-changes.ts')>
  | In<typeof import('../../api/operations/overrides.ts')>
  | In<typeof import('../../api/operations/peers/changes.ts')>
  | In<typeof import('../../api/operations/peers/drift.ts')>
  | In<typeof import('../../api/operations/peers/peers.ts')>
  | In<typeof import('../../api/operations/peers/relay.ts')>
  | In<typeof import('../../api/operations/problems.ts')>
  | In<typeof import('../../api/operations/publishers.ts')>
  | In<typeof import('../../api/operations/readiness.ts')>
  | In<typeof import('../../api/operations/freezes/freeze-changes.ts')>
  | In<typeof import('../../api/operations/freezes/freezes.ts')>
  | In<typeof import('../../api/operations/traffic-move-changes.ts')>
  | In<typeof import('../../api/operations/traffic-moves.ts')>;
type Operations = { [O in Described as `${O['method']} ${O['path']}`]: O };

export type Route = keyof Operations;
export type RequestTo<R extends Route> = RequestOf<Operations[R]>;
export type ResponseTo<R extends Route> = ResponseOf<Operations[R]>;

/** Rejects with a `RequestError`. */
export type Call = <R extends Route>(route: R, ...request: RequestArgument<RequestTo<R>>) => Promise<ResponseTo<R>>;

/** A command that has a dry run. */
export type ChangeRequest = {
  [R in Route]: Operations[R] extends { preview: z.ZodType } ? { readonly route: R } & RequestTo<R> : never;
}[Route];

/** `path`: after `/api/v1`, with the query. */
export function requestTargetOf(route: Route, { params, query }: AnyRequest = {}): { readonly method: string; readonly path: string } {
  const [method, path] = route.split(' ') as [string, string];
  return { method, path: `${filledPath(path, params)}${queryText(query)}` };
}
