/**
 * The REST API queries and commands that the command line uses, each with a schema for the fields it needs.
 * Additional fields of newer nodes are passed through unchecked.
 */
import { z } from 'zod';
import { listLeases } from '../../api/operations/leases.ts';
import { assertNever } from '../../base/assert-never.ts';
import { type Answer, type NodeClient, unlessUnknown } from './client.ts';

const moment = z.string();
const count = z.number();
const tier = z.string().nullable();

/** Missing: an active tier, SERVFAIL, or an older release of the node. */
const nodata = z.boolean().optional();

const variants = z.array(z.looseObject({ addresses: z.array(z.string()), cname: z.string().optional(), share: z.number() }));
export const familiesShape = z.record(
  z.string(),
  z.looseObject({
    tier,
    nodata,
    variants,
    subset_of: count.optional(),
    regions: z.array(z.looseObject({ region: z.string(), variants })).optional(),
  }),
);
export type Families = z.output<typeof familiesShape>;

const versionShape = z.looseObject({
  version: z.string(),
  /** Missing: the node has an older release. */
  mode: z.string().default('overwatch'),
  node_version: z.string(),
  platform: z.string(),
  event_time_offset_seconds: z.number().default(0),
});
const readyShape = z.looseObject({ ready: z.boolean(), message: z.string().optional() });

const dnssecShape = z.looseObject({
  enabled: z.boolean(),
  message: z.string().optional(),
  zones: z.array(z.looseObject({ zone: z.string(), signing_key_tag: z.number().nullable() })).default([]),
});

/** Missing: the node has an older release. */
const regionNames = z.array(z.string()).default([]);
const dnsNames = z.array(z.looseObject({ name: z.string(), addresses: z.array(z.string()), problem: z.string().optional() })).default([]);

/** The wildcard whose reverse proxies clients receive. */
const behind = z.string().optional();

const serviceShape = z.looseObject({
  name: z.string(),
  behind,
  algorithm: z.string(),
  ttl: z.number(),
  inactive_regions: regionNames,
  unavailable_regions: regionNames,
  dns_names: dnsNames,
  tiers: z.record(z.string(), tier),
  active_fallback_cname: z.string().optional(),
  nodata,
  candidates: z.record(z.string(), count),
  servers: count,
});
const servicesShape = z.looseObject({ services: z.array(serviceShape) });
export type ServiceSummary = z.output<typeof serviceShape>;

export const healthShape = z.looseObject({
  status: z.string(),
  decided_by: z.string(),
  since: moment,
  reason: z.string(),
  causes: z.array(z.number()),
  votes: z.array(z.looseObject({ site: z.string(), ok: z.boolean().nullable(), error: z.string().nullable() })).default([]),
  failing: z.boolean().optional(),
});

/** The name that has the address. Missing: the server is configured by its address. */
const dnsName = z.string().optional();

const candidateShape = z.looseObject({
  address: z.string(),
  family: z.string(),
  tier,
  answers: z.boolean(),
  standby: z.boolean().optional(),
  explanation: z.string(),
  servers: z
    .array(
      z.looseObject({
        address: z.string(),
        port: z.number(),
        dns_name: dnsName,
        region: z.string(),
        agent: z.string().optional(),
        health: healthShape,
        overruled: z.looseObject({ since: moment, text: z.string() }).optional(),
      }),
    )
    .min(1),
});
const clientShape = z.looseObject({
  network: z.string(),
  explanation: z.string(),
  country_database: z.string().optional(),
  families: z.record(
    z.string(),
    z.looseObject({
      region: z.string().nullable(),
      nodata,
      variants,
      scope: z.number(),
      scope_network: z.string(),
      records: z.array(z.string()).default([]),
      selected: z.array(z.string()).optional(),
      selected_cname: z.string().optional(),
    }),
  ),
});
export type AnswersClient = z.output<typeof clientShape>;
/** Undefined: the node was running at that moment. */
export const notRunningShape = z.looseObject({ since: moment, until: moment }).optional();
/** Set if the node recorded other answers at that moment. */
export const recomputedShape = z.looseObject({ version: z.string().nullable() });
export const answersShape = z.looseObject({
  name: z.string(),
  behind,
  algorithm: z.string(),
  ttl: z.number(),
  inactive_regions: regionNames,
  unavailable_regions: regionNames,
  dns_names: dnsNames,
  families: familiesShape,
  /** Missing: the node has an older release. */
  records: z.array(z.string()).default([]),
  cached_seconds: z.number().optional(),
  position: z.number().optional(),
  at: moment.optional(),
  not_running: notRunningShape,
  recomputed: recomputedShape.optional(),
  candidates: z.array(candidateShape),
  client: clientShape.optional(),
  stages: z.array(z.looseObject({ stage: z.string(), family: z.string().optional(), explanation: z.string() })).optional(),
});
export type ServiceAnswers = z.output<typeof answersShape>;
export type AnswersCandidate = z.output<typeof candidateShape>;

const serverShape = z.looseObject({
  service: z.string(),
  address: z.string(),
  port: z.number(),
  dns_name: dnsName,
  region: z.string(),
  weight: z.number(),
  source: z.string(),
  health: healthShape,
});
const serversShape = z.looseObject({ servers: z.array(serverShape) });
export type ShownServer = z.output<typeof serverShape>;

export const overrideShape = z.looseObject({
  service: z.string(),
  address: z.string(),
  port: z.number().nullable(),
  action: z.string(),
  reason: z.string(),
  source: z.string(),
  authority: z.string(),
  created_at: moment,
  expires_at: moment.nullable(),
  /** Missing: the node has an older release. */
  node: z.string().optional(),
  only_this_node: z.boolean().optional(),
  position: z.number(),
});
const overridesShape = z.looseObject({ overrides: z.array(overrideShape) });
export type ShownOverride = z.output<typeof overrideShape>;

/** The response to a dry run. */
export const dryRunShape = z.looseObject({
  events: z.array(z.looseObject({ type: z.string() })),
  changes: z.array(z.looseObject({ service: z.string(), before: familiesShape.nullable(), after: familiesShape.nullable() })),
  /** Recent queries that the change would move. Missing: unknown, or an older release of the node. */
  shift: z.looseObject({ moved: count, moved_at_least: count, queries: count, seconds: count }).optional(),
  /** The effects of a region's loss that would get worse. */
  readiness: z.array(z.string()).optional(),
});
export type DryRun = z.output<typeof dryRunShape>;

const eventShape = z.looseObject({
  position: z.number(),
  at: z.number(),
  node: z.string(),
  type: z.string(),
  v: z.number(),
  data: z.record(z.string(), z.unknown()),
});
export type ShownEvent = z.output<typeof eventShape>;
const eventsShape = z.looseObject({ events: z.array(eventShape), next: count, oldest: count.nullable(), last: count });
export type EventsPage = z.output<typeof eventsShape>;

export const versionOf = (client: NodeClient) => client.request({ path: '/version', shape: versionShape });

export const readyStateOf = (client: NodeClient) => client.request({ path: '/ready', shape: readyShape, alsoStatus: 503 });

const vantagePointsShape = z.looseObject({
  /** Missing: the node has an older release, without this route. */
  vantage_points: z.array(z.looseObject({ name: z.string(), error: z.string().nullable() })).default([]),
});
export type ShownVantagePoint = z.output<typeof vantagePointsShape>['vantage_points'][number];

export const vantagePointsOf = async (client: NodeClient) =>
  (await client.request({ path: '/health/vantage-points', shape: vantagePointsShape, alsoStatus: 404 })).vantage_points;

const delaysShape = z.looseObject({
  /** Missing: the node has an older release, without this route. */
  delays: z.array(z.looseObject({ cause: z.string(), delay_seconds: z.number(), message: z.string(), remedy: z.string() })).default([]),
});
export type ShownDelay = z.output<typeof delaysShape>['delays'][number];

export const checkDelaysOf = async (client: NodeClient) =>
  (await client.request({ path: '/health/delays', shape: delaysShape, alsoStatus: 404 })).delays;

export const webhookShape = z.looseObject({ name: z.string(), waiting: z.number(), error: z.string().nullable() });
export type ShownWebhook = z.output<typeof webhookShape>;
/** Missing: the node has an older release, without this route. */
const webhooksShape = z.looseObject({ webhooks: z.array(webhookShape).default([]) });

export const webhooksOf = async (client: NodeClient) =>
  (await client.request({ path: '/webhooks', shape: webhooksShape, alsoStatus: 404 })).webhooks;

export type ShownLease = Answer<typeof listLeases>['leases'][number];

export const leasesOf = async (client: NodeClient): Promise<ShownLease[]> => (await unlessUnknown(client.call(listLeases)))?.leases ?? [];

export const dnssecOf = (client: NodeClient) => client.request({ path: '/dnssec/status', shape: dnssecShape });

export const servicesOf = async (client: NodeClient) => (await client.request({ path: '/services', shape: servicesShape })).services;

/** The client for which an answer is explained, and the random value of the selection. */
export interface AnswersQuery {
  /** Undefined: now. */
  readonly at?: string | undefined;
  readonly client?: string | undefined;
  readonly selection?: number | undefined;
}

export const answersOf = (client: NodeClient, service: string, query: AnswersQuery = {}) =>
  client.request({ path: `/services/${encodeURIComponent(service)}/answers`, query: { ...query }, shape: answersShape });

const pathOfServers = (service: string) => `/services/${encodeURIComponent(service)}/servers`;

export const serversOf = async (client: NodeClient, service: string) =>
  (await client.request({ path: pathOfServers(service), shape: serversShape })).servers;

export const overridesOf = async (client: NodeClient) => (await client.request({ path: '/overrides', shape: overridesShape })).overrides;

export interface EventsQuery {
  /** Undefined: the oldest event in the log. */
  readonly from?: number | undefined;
  /** Moments. */
  readonly since?: string | undefined;
  readonly until?: string | undefined;
  readonly limit?: number;
  readonly type?: string | undefined;
  readonly service?: string | undefined;
}

export const eventsOf = (client: NodeClient, query: EventsQuery) =>
  client.request({ path: '/events', query: { ...query }, shape: eventsShape });

const gossipKeysShape = z.looseObject({ keys: z.array(z.looseObject({ fingerprint: z.string(), primary: z.boolean() })) });
const changedKeysShape = gossipKeysShape.extend({ fingerprint: z.string(), changed: z.boolean() });

export const gossipKeysOf = async (client: NodeClient) => (await client.request({ path: '/gossip/keys', shape: gossipKeysShape })).keys;

export const changeGossipKey = (
  client: NodeClient,
  action: 'install' | 'use' | 'remove',
  gossipKey: string,
  { key, force }: CommandOptions,
) =>
  client.request({
    method: 'POST',
    path: '/gossip/keys',
    body: { action, key: gossipKey },
    key,
    query: { force: yes(force) },
    shape: changedKeysShape,
  });

const reloadShape = z.looseObject({
  /** Null: nothing changed. */
  position: z.number().nullable(),
  /** Missing: the node has an older release. */
  replaced_changes: z.array(z.string()).default([]),
  restart_required: z.array(z.string()),
  environment_variables: z.array(z.string()),
});
export const reloadConfiguration = (client: NodeClient, reason: string | undefined, { key, force }: CommandOptions) =>
  client.request({ method: 'POST', path: '/config/reload', query: { reason, force: yes(force) }, key, shape: reloadShape });

/** The target of an override: a service, and an address with or without a port. */
export interface OverrideTarget {
  readonly service: string;
  readonly target: string;
}

/** Options of a command. */
export interface CommandOptions {
  readonly key: string;
  readonly force?: boolean;
}

export const yes = (wanted: boolean | undefined) => (wanted ? true : undefined);

/** A change of a server: omitted fields stay unchanged, or get the node's default. */
export interface ServerAttributes {
  readonly region?: string;
  readonly weight?: number;
  readonly host?: string;
}

/** Undefined: the server was removed. */
const changedServer = serverShape.extend({ repeated: z.boolean() }).optional();
const pathOfServer = ({ service, target }: OverrideTarget) => `${pathOfServers(service)}/${encodeURIComponent(target)}`;

/** The content of a server change, without command options. */
export type ServerChange =
  | {
      readonly kind: 'add';
      readonly service: string;
      readonly body: ServerAttributes & { readonly address: string; readonly port: number };
    }
  | { readonly kind: 'set'; readonly target: OverrideTarget; readonly body: ServerAttributes }
  | { readonly kind: 'remove'; readonly target: OverrideTarget };

function requestOf(change: ServerChange) {
  switch (change.kind) {
    case 'add':
      return { method: 'POST', path: pathOfServers(change.service), body: change.body } as const;
    case 'set':
      return { method: 'PATCH', path: pathOfServer(change.target), body: change.body } as const;
    case 'remove':
      return { method: 'DELETE', path: pathOfServer(change.target) } as const;
    default:
      return assertNever(change);
  }
}

export interface ServerCommandOptions extends CommandOptions {
  readonly reason?: string;
}

export const changeServer = (client: NodeClient, change: ServerChange, { key, force, reason }: ServerCommandOptions) =>
  client.request({ ...requestOf(change), query: { reason, force: yes(force) }, key, shape: changedServer });

export const tryChangeServer = (client: NodeClient, change: ServerChange, { force, reason }: Omit<ServerCommandOptions, 'key'>) =>
  client.request({ ...requestOf(change), query: { reason, force: yes(force), dry_run: true }, shape: dryRunShape });
