/** What most commands read from a node. */

import type { dryRunSchema } from '../../api/operations/command-fields.ts';
import type { listCheckDelays } from '../../api/operations/delays.ts';
import { listEvents } from '../../api/operations/events.ts';
import type { listVantagePoints } from '../../api/operations/health.ts';
import type { listLeases } from '../../api/operations/leases.ts';
import { getReadyState, getVersion } from '../../api/operations/node.ts';
import type { RequestOf } from '../../api/operations/operation.ts';
import { listOverrides } from '../../api/operations/overrides.ts';
import type { listServices } from '../../api/operations/services.ts';
import type { listWebhooks } from '../../api/operations/webhooks/webhooks.ts';
import type { familiesSchema } from '../../history/shapes/answers.ts';
import type { Answer, NodeClient } from './client.ts';
import type { Received } from './read-response.ts';

export type Families = Received<typeof familiesSchema>;
export type DryRun = Received<typeof dryRunSchema>;
export type ServiceSummary = Answer<typeof listServices>['services'][number];
export type ShownOverride = Answer<typeof listOverrides>['overrides'][number];
export type EventsPage = Answer<typeof listEvents>;
export type ShownEvent = EventsPage['events'][number];
export type ShownVantagePoint = Answer<typeof listVantagePoints>['vantage_points'][number];
export type ShownDelay = Answer<typeof listCheckDelays>['delays'][number];
export type ShownWebhook = Answer<typeof listWebhooks>['webhooks'][number];
export type ShownLease = Answer<typeof listLeases>['leases'][number];

export const fetchVersion = (client: NodeClient): Promise<Answer<typeof getVersion>> => client.call(getVersion);

/** The fields that overwatches and monitor nodes have in common. */
const readyState = getReadyState.responses[200].pick({ ready: true, message: true });
const getReadyStateOfAnyNode = { ...getReadyState, responses: { 200: readyState, 503: readyState } };

export const fetchReadyState = (client: NodeClient): Promise<Answer<typeof getReadyStateOfAnyNode>> => client.call(getReadyStateOfAnyNode);

export const fetchOverrides = async (client: NodeClient): Promise<Answer<typeof listOverrides>['overrides']> =>
  (await client.call(listOverrides)).overrides;

export type EventsQuery = NonNullable<RequestOf<typeof listEvents>['query']> & { readonly since?: string | undefined };

export const fetchEvents = (client: NodeClient, query: EventsQuery): Promise<Answer<typeof listEvents>> =>
  client.call(listEvents, { query });

/** The target of an override: a service, and an address with or without a port. */
export interface OverrideTarget {
  readonly service: string;
  readonly target: string;
}
