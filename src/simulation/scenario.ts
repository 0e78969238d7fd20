/**
 * The scenario of a simulation: the nodes, and what happens to them. `read-scenario.ts` reads it from a YAML file. Each step has one action,
 * which lasts for `for`, or to the end.
 */
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { address, network } from '../base/values/addresses.ts';
import { durationText } from '../base/values/duration.ts';
import { domainName, port, serviceName } from '../base/values/scalars.ts';
import { yamlText } from '../inputs/configuration/yaml/yaml-text.ts';
import { requests } from './people/request-steps.ts';
import { providerFaults } from './publishing/provider-steps.ts';
import { node, positiveTime, server, share, signedTime, time } from './scenario-values.ts';
import { accessLog, logFaults } from './visits/log-steps.ts';

const simulationLimits = {
  durationMsMax: 7 * 86_400_000,
  overwatchesMax: 9,
  agentsMax: 200,
  clustersMax: 9,
  providersMax: 9,
  stepsMax: 10_000,
} as const;

export const descriptionLengthMax = 200;

/** Instead of a name, for steps that work with any configuration. */
export const allServers = 'all';
export const anyServer = 'any';
export const otherServers = 'others';
/** Instead of an address, for an empty status of a load balancer. */
export const noAddress = 'none';

const ingress = z.strictObject({ cluster: node, name: serviceName });
const ingressWithValues = ingress.extend({
  /** The status of its load balancer. Default: the first one of the cluster. */
  address: z.union([z.literal(noAddress), address], 'expected an IP address, or none').optional(),
  /** The annotation `opengslb/weight`. */
  weight: z.int().min(0).max(1_000_000).optional(),
});

const link = z.strictObject({
  from: node,
  /** Default: all others. For a machine, that is its whole uplink. */
  to: z.array(node).min(1).optional(),
  /** Default: all traffic. */
  only: z.enum(['checks', 'gossip', 'peers']).optional(),
  one_way: z.boolean().optional(),
});
export type StepLink = z.output<typeof link>;

/** Packets are still under way when the step ends, and the times of the laws allow for no more than this. */
const linkDelay = positiveTime.refine((ms) => ms <= 5_000, 'expected at most 5s');

const stall = z.strictObject({
  part: z.enum(['disk', 'engine', 'api-server', 'lease-store', 'webhook']),
  /** Whose disk, container engine or API server it is. */
  of: node.optional(),
  /** Default: it does not respond until the end of the step. */
  by: positiveTime.optional(),
});
export type Stall = z.output<typeof stall>;

/** Checks see the failure if they request all of these values. */
const route = z.strictObject({ path: z.string().min(1).optional(), host: domainName.optional(), port: port.optional() });

const faults = {
  /** The server refuses connections. */
  down: server.optional(),
  /** Each response takes this much longer. */
  slow: z.strictObject({ server, by: positiveTime }).optional(),
  /** This share of the requests fails. */
  failing: z.strictObject({ server, share }).optional(),
  /** The server is down and works in turn, each for this time. */
  flapping: z.strictObject({ server, every: positiveTime }).optional(),
  /** This share of the requests of clients gets status 500, a maintenance page with 503, or no response, while the checks pass. */
  pages_fail: z
    .strictObject({ server, share, as: z.enum(['error', 'maintenance', 'hang']).optional(), seen_by: route.optional() })
    .optional(),
  /** The server can serve this share of all clients of each name. Further requests wait, and then get status 503. */
  too_small: z
    .strictObject({ server, share: share.refine((value) => value > 0, 'expected at least 1%'), slows_checks: z.boolean().optional() })
    .optional(),
  /** The application restarts behind its proxy, which responds with 502. */
  restart: server.optional(),
  /** Each source may send one check in this time, after a burst. Further ones get status 503, or lose their connection. */
  rate_limit: z
    .strictObject({ server, every: positiveTime, burst: z.int().min(0).max(1_000).optional(), drops: z.boolean().optional() })
    .optional(),
  /** The site redirects requests by name to HTTPS. */
  redirect: server.optional(),
  /** The site asks requests by name for a login, which clients have. */
  login: server.optional(),
  /** Checks over HTTP get status 403, while clients pass. */
  bot_protection: server.optional(),
  /** The server has a certificate that expires after this time. It is renewed at the end of the step. */
  certificate: z.strictObject({ server, expires_in: time }).optional(),
  ...logFaults,
  /** Nothing passes between the two: nodes, addresses, or `overwatches`, `agents`, `servers` and `clients`. */
  partition: z.tuple([node, node], 'expected two parties, such as [ow-1, servers]').optional(),
  /** A firewall rule. The parties are those of a partition. */
  block: link.optional(),
  /** This share of the packets is lost, in each direction. */
  lossy_link: link.extend({ share }).optional(),
  /** Each packet takes this much longer, in each direction. */
  slow_link: link.extend({ by: linkDelay }).optional(),
  /** The checks of the overwatch find no route for IPv6. */
  no_ipv6: node.optional(),
  /** The process of the overwatch or agent is killed. It starts again at the end of the step. */
  crash: node.optional(),
  /** The same in order: an agent drains its servers, and leaves. */
  stop: node.optional(),
  /** The same for its machine, which loses what was not synced. */
  power_cut: node.optional(),
  /** The process does not run, and continues at the end of the step. */
  pause: node.optional(),
  /** The overwatch crashes, and starts without its log at the end of the step. */
  log_lost: node.optional(),
  /** The location databases of the overwatch are deleted, with their copies. The files return at the end of the step. */
  databases_lost: node.optional(),
  /** The disk of the overwatch is full. */
  disk_full: node.optional(),
  /** Something that nodes wait for hangs or is slow. */
  stall: stall.optional(),
  /** The system clock of the overwatch is set. */
  clock_step: z.strictObject({ node, by: signedTime }).optional(),
  ...providerFaults,
  /** The container at this address, or `address:port`, stops. It starts again at the end of the step. */
  container_stopped: server.optional(),
  /** A new container takes its place and its port, and has started at the end of the step. */
  container_replaced: server.optional(),
  /** The container engine on the host of the agent does not run. Its containers continue. */
  engine_down: node.optional(),
  /** The Service of the path `/` has no ready pod. With `minor`, that of another path has none. */
  pods_down: ingress.extend({ minor: z.boolean().optional() }).optional(),
  /** A labelled Ingress is created, for a new name or beside the one that has the name. */
  ingress_added: ingressWithValues.optional(),
  /** The Ingress that the cluster has from the beginning gets these values. */
  ingress_changed: ingressWithValues.optional(),
  /** The Ingresses of the name are deleted, and created again at the end of the step. */
  ingress_deleted: ingress.optional(),
  api_server_down: node.optional(),
  /** The cluster is replaced by an empty one with the same load balancers. Its applications and its Secret return at the end of the step. */
  cluster_rebuilt: node.optional(),
  /** The agent of the cluster is upgraded with a new token of another one. */
  wrong_token: z.strictObject({ cluster: node, of: node }).optional(),
  /** An empty cluster runs an agent with the Secret of this one. */
  secret_copied: node.optional(),
  /** What resolvers return for one of `outside_names`. */
  resolves: z
    .strictObject({
      name: domainName,
      to: z.union([z.enum(['nxdomain', 'failure']), z.array(address).min(1)], 'expected nxdomain, failure, or a list of addresses'),
    })
    .optional(),
  /** The resolver of one overwatch responds with SERVFAIL for all of `outside_names`, or not at all. */
  resolver_fails: z.strictObject({ on: node, silent: z.boolean().optional() }).optional(),
  /** This nameserver of the parent or of the provider keeps its copy of the zone. */
  lagging: node.optional(),
} as const;

const actions = { ...faults, ...requests } as const;

export type ActionName = keyof typeof actions;
export const actionNames = Object.keys(actions) as readonly ActionName[];

const step = z
  .strictObject({
    /** Time since the beginning. */
    at: time,
    /** Default: to the end. */
    for: positiveTime.optional(),
    ...actions,
  })
  .refine((written) => actionNames.filter((name) => written[name] !== undefined).length === 1, {
    error: `expected one action: ${actionNames.join(', ')}`,
  });

const backend = z.strictObject({ service: serviceName, address, port });

const agent = z.strictObject({
  name: domainName,
  region: z.string().min(1),
  /** The servers on its host. */
  backends: z.array(backend).min(1),
  /** Whether they are containers, which the agent finds by their labels. Default: its configuration lists them. */
  containers: z.boolean().optional(),
});

const host = z.strictObject({
  /** The overwatch and the servers at this address share the machine. */
  address,
  /** A second address of the machine. */
  ipv6: address.refine((text) => text.includes(':'), 'expected an IPv6 address').optional(),
  /** Whether `init` or `join` gets that address too. */
  serves_ipv6: z.boolean().optional(),
  /** Further addresses of the machine, for `hosts set`. */
  spare: z.array(address).max(simulationLimits.agentsMax).optional(),
  /** Whether the first address is that of a NAT gateway without hairpinning. */
  nat: z.boolean().optional(),
});

const cluster = z.strictObject({
  /** `opengslb invite cluster` accepts only one label. */
  name: domainName.refine((name) => !name.includes('.'), 'expected a name without dots, such as eu-1'),
  region: z.string().min(1),
  /** Addresses of its ingress controller, at port 80. Ingresses have the first one. */
  load_balancers: z.array(address).min(1),
  /** The hosts of its Ingresses. Each is a domain, or is below a wildcard. */
  names: z.array(serviceName).min(1),
});

const provider = z.strictObject({
  asn: z.int().min(1).max(4_294_967_295),
  country: z.string().regex(/^[A-Z]{2}$/, 'expected a country code such as DE'),
  /** Its resolver has the first address of the first network. */
  networks: z.array(network).min(1),
});

const ttlSeconds = z.int().min(1).max(172_800).default(30);

const delegation = z.strictObject({
  /** 0: the zone is unsigned there. 1: one key signs everything. 2: one key signs the keys, and another one the other records. */
  provider_keys: z.int().min(0).max(2).default(2),
  /** Whether the parent replaces its DS records by the CDS records of the overwatches. */
  follows_cds: z.boolean().default(false),
  parent_ns_ttl: ttlSeconds,
  ds_ttl: ttlSeconds,
  provider_ns_ttl: ttlSeconds,
  provider_dnskey_ttl: ttlSeconds,
});

export const scenario = z.strictObject({
  /** One sentence for the list of scenarios. */
  description: z.string().max(descriptionLengthMax).default(''),
  /** Configuration of the overwatches, if the command names none: a path from the folder of the scenario, or the settings themselves. */
  configuration: z.union([z.string().min(1), z.record(z.string(), z.unknown())], 'expected a path, or settings').optional(),
  /**
   * `file`: each overwatch has the configuration. `init`: the nodes are set up with `init` and `join`, and its names with `apply`.
   * `random`: the seed selects the configuration, the nodes and one of both, unless the command names a configuration.
   */
  installation: z.enum(['file', 'init', 'random']).default('file'),
  /** Whether the overwatches share changes. Default: if a step or the installation needs that. */
  peers: z.boolean().optional(),
  duration: positiveTime.refine((ms) => ms <= simulationLimits.durationMsMax, 'expected at most 7d').default(600_000),
  /** After `duration`, the faults stay as they are, until everything has been right for this time. */
  hold: time.default(0),
  /** Then everything is repaired, and must be right for this time. Default: nothing is repaired. */
  heal: time.optional(),
  clients: z
    .strictObject({
      /** Each client keeps its addresses for this time, whatever the TTL. */
      cache: time.default(0),
      /** Whether a client tries the next address of an answer if it gets no connection. */
      second_address: z.boolean().default(false),
    })
    .prefault({}),
  /** Their number. They are named `ow-1`, `ow-2`, and so on. */
  overwatches: z.int().min(1).max(simulationLimits.overwatchesMax).default(2),
  /** The machines of the first overwatches, in their order. Default: no overwatch shares its machine with a server. */
  hosts: z.array(host).max(simulationLimits.overwatchesMax).default([]),
  agents: z.array(agent).max(simulationLimits.agentsMax).default([]),
  /** The hosts whose web servers write an access log. */
  access_logs: z.array(accessLog).max(simulationLimits.agentsMax).default([]),
  /** Kubernetes clusters. They need `installation: init`. */
  clusters: z.array(cluster).max(simulationLimits.clustersMax).default([]),
  /** Servers that work, and that a step can add. */
  spare_servers: z.array(backend).max(simulationLimits.agentsMax).default([]),
  /** Names that the resolvers of the overwatches know, for aliases and for servers with a DNS name. */
  outside_names: z
    .array(z.strictObject({ name: domainName, addresses: z.array(address).min(1) }))
    .max(simulationLimits.agentsMax)
    .default([]),
  /** The location databases of the overwatches list these providers, and the agents measure the latency of clients. */
  providers: z.array(provider).max(simulationLimits.providersMax).default([]),
  /** The zone has a parent, and begins at another provider. It needs `installation: init`. */
  delegation: delegation.optional(),
  /** Zone of another provider, where the overwatches publish their answers. */
  publish: z
    .strictObject({
      zone: domainName,
      /** Whether the provider can reject an outdated update, as nameservers with dynamic updates do, and Cloudflare does not. */
      conditional_updates: z.boolean().default(true),
    })
    .optional(),
  /** Whether the zone stays at its provider, which the clients ask. It needs `installation: init`. */
  zone_at_provider: z.boolean().default(false),
  steps: z.array(step).max(simulationLimits.stepsMax).default([]),
  /** The seed selects up to so many further faults and requests. */
  random_steps: z.int().nonnegative().max(simulationLimits.stepsMax).default(0),
});

export type Scenario = z.output<typeof scenario>;
export type Step = Scenario['steps'][number];

export function actionOf(step: Step): ActionName {
  return actionNames.find((name) => step[name] !== undefined) as ActionName;
}

/** Whether it happens to the world. People do the other steps. */
export const isFault = (step: Step): boolean => Object.hasOwn(faults, actionOf(step));

/** The scenario as its file has it. Defaults are left out. */
export function scenarioText(parsed: Scenario): string {
  const defaults = scenario.parse({});
  const own = Object.entries(parsed).filter(([key, value]) => !isDeepStrictEqual(value, Reflect.get(defaults, key)));
  const { configuration, ...rest } = Object.fromEntries(own);
  const written = (key: string, value: unknown): unknown => {
    if (typeof value !== 'number') return value;
    if (key === 'share') return `${Math.round(100 * value)}%`;
    const isTime = ['at', 'for', 'by', 'every', 'expires_in', 'duration', 'hold', 'heal', 'cache'].includes(key);
    return isTime ? `${value < 0 ? '-' : ''}${durationText(Math.abs(value))}` : value;
  };
  // A copy has no object twice, for which YAML would use an alias.
  const copy = JSON.parse(JSON.stringify({ configuration }));
  return yamlText({ description: rest.description, ...copy, ...JSON.parse(JSON.stringify(rest, written)) });
}

/** Undefined: no server runs on the machine of this node. */
export const hostOfNode = (scenario: Pick<Scenario, 'overwatches' | 'hosts'>, node: string): Scenario['hosts'][number] | undefined =>
  scenario.hosts[overwatchNames(scenario).indexOf(node)];

export function overwatchNames({ overwatches }: Pick<Scenario, 'overwatches'>): readonly string[] {
  return Array.from({ length: overwatches }, (_, index) => `ow-${index + 1}`);
}
