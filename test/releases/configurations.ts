/**
 * The configurations of a test site: overwatches, agents and a monitor node on loopback, with all files below the folder `$SITE`. Each
 * site has ports of its own, below those of `freePort`, because recorded data contains them.
 */

export const app = 'app.shop.test';
/** Failover with `failback: manual`. */
export const database = 'db.shop.test';
export const nearest = 'near.shop.test';

export const tokens = { admin: 'admin-token-of-the-tests', tool: 'tool-token-of-the-tests', agent: 'agent-token-of-the-tests' };
export const gossipKeys = [Buffer.alloc(32, 1).toString('base64'), Buffer.alloc(32, 2).toString('base64')] as const;

/** Those after `monitor` have files of their own: see `fleet-data.ts` and `uptime-data.ts`. */
const nodes = [
  'overwatch-1',
  'overwatch-2',
  'agent-1',
  'agent-2',
  'agent-3',
  'monitor',
  'overwatch-3',
  'overwatch-4',
  'agent-4',
  'monitor-2',
] as const;
const listeners = ['api', 'metrics', 'dns', 'gossip', 'keySync', 'traefik', 'web', 'closed'] as const;
export type NodeName = (typeof nodes)[number];
export type Listener = (typeof listeners)[number];

/** One for each test file, so that they can run at the same time. */
export const siteNumbers = {
  data: 1,
  interface: 2,
  mixedReleases: 4,
  wayBack: 9,
  everyCommand: 17,
  dsSeen: 18,
  newestRelease: 19,
  rejectedFiles: 20,
  twoHosts: 21,
} as const;

export const portOf = (site: number, node: NodeName, listener: Listener): number =>
  14_000 + site * 100 + nodes.indexOf(node) * 10 + listeners.indexOf(listener);

/** The port of all servers. */
export const webPortOf = (site: number): number => portOf(site, 'overwatch-1', 'web');

export interface Settings {
  readonly site: number;
  /** Fingerprints of the overwatches that share keys and commands. */
  readonly peers?: Readonly<Partial<Record<NodeName, string>>>;
  /** URL of the database. */
  readonly postgres?: string;
  /** Adds publishers, whose nameserver is a closed port. */
  readonly publishes?: boolean;
  /** Adds a name without servers, which `status` reports as a problem. */
  readonly hasEmptyName?: boolean;
  /** The URL of a webhook. */
  readonly pager?: string | undefined;
}

const inSite = (path: string) => `\${SITE}/${path}`;
const check = { type: 'http', path: '/', interval: '1s', timeout: '1s', failure_threshold: 3, success_threshold: 1 };
/** Recorded events outlast the project. */
const century = '36500d';

export function configurationOf(node: NodeName, settings: Settings): object {
  const at = (listener: Listener, of: NodeName = node) => `127.0.0.1:${portOf(settings.site, of, listener)}`;
  const metrics = { enabled: true, address: at('metrics') };
  if (node.startsWith('agent')) return { mode: 'agent', agent: agentSection(node, settings, at), metrics };
  const { postgres } = settings;
  return {
    ...(node === 'monitor' ? monitorSections(settings) : overwatchSections(node, settings, at)),
    ...(postgres !== undefined && { postgres: { url: postgres, events: true, retention: century } }),
    api: {
      enabled: true,
      address: at('api'),
      tokens: [
        { name: 'operator', role: 'admin', kind: 'human', token: tokens.admin },
        { name: 'pipeline', role: 'operator', kind: 'tool', token: tokens.tool },
      ],
    },
    metrics,
    log: { retention: century },
  };
}

type AddressOf = (listener: Listener, node?: NodeName) => string;

function overwatchSections(node: NodeName, { site, peers = {}, publishes, hasEmptyName, pager }: Settings, at: AddressOf): object {
  const servers = (service: string, ...hosts: readonly number[]) =>
    hosts.map((host) => ({ service, address: `127.0.1.${host}`, port: webPortOf(site) }));
  const zone = (name: string) => ({ name, nameservers: [{ name: 'ns.shop.test', ...(name === 'shop.test' && { address: '127.0.0.1' }) }] });
  const nameserver = {
    zone: 'shop.test',
    policy: 'sync',
    server: '127.0.0.1',
    port: portOf(site, node, 'closed'),
    names: [app],
    tsig: { name: 'updates', secret: gossipKeys[1] },
  };
  return {
    mode: 'overwatch',
    overwatch: {
      identity: { node_id: node, region: 'east' },
      data_dir: inSite(node),
      agent_tokens: { [app]: tokens.agent },
      gossip: { bind_address: at('gossip'), encryption_key: gossipKeys[0] },
      validation: { check_timeout: '1s' },
      ...(pager && { notifications: { group_wait: '1s', resolve_wait: '2s' } }),
      geolocation: { default_region: 'east', custom_mappings: [{ cidr: '127.8.0.0/16', region: 'west' }] },
      dnssec: {
        bootstrap: node === 'overwatch-1',
        dnskey_ttl: '1s',
        parents: [{ zone: 'test', servers: [at('closed')] }],
        key_sync: {
          listen_address: at('keySync'),
          poll_interval: '1s',
          peers: Object.entries(peers).map(([peer, fingerprint]) => ({ url: `https://${at('keySync', peer as NodeName)}`, fingerprint })),
        },
      },
    },
    dns: {
      listen_address: at('dns'),
      default_ttl: 1,
      workers: 1,
      zones: [
        { ...zone('shop.test'), records: [{ type: 'TXT', text: 'recorded, with a comma' }] },
        zone('rotating.test'),
        zone('other.test'),
      ],
    },
    regions: [
      { name: 'east', health_check: check, servers: [...servers(app, 1, 2, 3), ...servers(database, 11), ...servers(nearest, 21)] },
      { name: 'west', health_check: check, servers: [...servers(database, 12), ...servers(nearest, 22)] },
    ],
    domains: [
      { name: app, regions: ['east', 'west'], answers: 'all' },
      { name: database, regions: ['east', 'west'], routing_algorithm: 'failover', failback: 'manual' },
      { name: nearest, regions: ['east', 'west'], routing_algorithm: 'geolocation' },
      ...(hasEmptyName ? [{ name: 'empty.shop.test', regions: ['west'] }] : []),
    ],
    ...(pager && { webhooks: [{ name: 'pager', url: pager }] }),
    ...(publishes && { publishers: { traefik: { address: at('traefik') }, dns_update: [nameserver] } }),
  };
}

/** The backend of `agent-N` is 127.0.1.10N. */
function agentSection(node: NodeName, { site, peers = {} }: Settings, at: AddressOf): object {
  const overwatches = new Set<NodeName>(['overwatch-1', ...(Object.keys(peers) as NodeName[])]);
  return {
    identity: {
      agent_id: node,
      region: 'east',
      service_token: tokens.agent,
      cert_path: inSite(`${node}/agent.crt`),
      key_path: inSite(`${node}/agent.key`),
    },
    state_dir: inSite(`${node}/state`),
    drain_timeout: '0s',
    heartbeat: { interval: '1s', missed_threshold: 60 },
    backends: [{ service: app, address: `127.0.1.10${node.at(-1)}`, port: webPortOf(site), health_check: check }],
    gossip: {
      bind_address: at('gossip'),
      encryption_key: gossipKeys[0],
      overwatch_nodes: [...overwatches].map((one) => at('gossip', one)),
    },
  };
}

function monitorSections({ site, publishes }: Settings): object {
  const monitor = (id: string, url: string) => ({ id, url, interval: '1s', timeout: '1s' });
  return {
    mode: 'monitor',
    monitor: {
      datacenter: '1',
      node_id: 'monitor',
      data_dir: inSite('monitor'),
      lease: { ttl: '2s', ...(publishes && { store: 'local' }) },
      monitors: [
        monitor('open', `http://127.0.1.1:${webPortOf(site)}/`),
        monitor('closed', `tcp://127.0.0.1:${portOf(site, 'monitor', 'closed')}`),
      ],
    },
  };
}
