/**
 * The installation that a seed selects. Each feature is off in most of them, so that the others meet often, and most are small, so that
 * many fit into an hour. All names share a few hosts.
 */
import type { Choices } from './choices.ts';
import { randomClusters } from './random-clusters.ts';
import { configurationOf, type RandomInstallation, randomZone } from './scene.ts';
import type { Theme } from './themes.ts';

interface Host {
  readonly region: string;
  readonly address: string;
  /** Undefined: it has none. */
  readonly ipv6: string | undefined;
  readonly agent: string | undefined;
}

const port = 80;
const nodesMax = 4;
const ipv4First = { address_families: 'ipv4_first' };
const webhooks = [{ name: 'operators', url: 'https://hooks.example.com/', problems: true }];
/** The clients of the first region. */
const clientNetwork = '10.200.0.0/16';

interface Shape {
  readonly hasClusters: boolean;
  /** Whether there are two or three hosts, which each run an overwatch and no agent. */
  readonly hasHosts: boolean;
  /** Whether people work on those hosts, which needs `init`. Most of them have both families. */
  readonly hasWork: boolean;
}

export function randomInstallation(choices: Choices, theme: Theme, { hasClusters, hasHosts, hasWork }: Shape): RandomInstallation {
  const { oneOf, chance, perhaps } = choices;
  const isInit = hasClusters || theme.needsInit === true || chance(0.4) || hasWork;
  const regionNames = ['eu', 'us', 'ap'].slice(0, oneOf(theme.hasPlaces ? [2, 3] : [2, 1, 2, 2, 3]));
  const hostShare = hasClusters ? oneOf([0, theme.hasWildcard ? 0.7 : 0, 0.5]) : 1;
  const drawn = randomHosts(choices, regionNames, hasHosts ? 0 : oneOf(theme.agentShares), hasWork);
  const all = hasHosts ? fewHosts(drawn, oneOf([2, 2, 2, 2, 2, 3])) : drawn.filter(() => !hasClusters || chance(hostShare));
  // Each pair of nodes costs time.
  const overwatches = hasHosts ? all.length : oneOf(theme.overwatches);
  const hosts = withAgentsMax(all, nodesMax - overwatches);
  const isMapped = theme.hasPlaces ?? (regionNames.length > 1 && chance(0.4));
  const count = oneOf([theme.hasDatabase ? 2 : 1, 2, 2, 2, 2, 3]);
  const names = [theme.hasWildcard ? '*.apps' : oneOf(['app', '*.apps']), 'db', 'api']
    .slice(0, count)
    .map((label) => `${label}.${randomZone}`);
  const domains = names.map((name) => ({
    ...randomDomain(choices, name, regionNames, isMapped),
    ...(theme.hasDatabase && name.startsWith('db') && { failback: 'manual' }),
    ...(theme.hasDatabase &&
      hasClusters &&
      name.startsWith('*') && { routing_algorithm: 'failover', failback: 'manual', answers: undefined, slow_start: undefined }),
  }));
  const isWeighted = chance(0.25);
  const withOnlyIpv6 = domains.flatMap((domain, index) => (Object(domain).address_families === 'ipv4_first' ? names[index] : []));
  const serversOf = ({ region, address, ipv6, agent }: Host) =>
    (agent === undefined ? [address, ...(ipv6 === undefined ? [] : [ipv6])] : [])
      .flatMap((each) => names.map((service) => ({ service, address: each, ...(isWeighted && { weight: oneOf([0, 50, 100, 100, 200]) }) })))
      // `ipv4_first` has an effect only if a region has no IPv4.
      .filter((server) => region !== 'eu' || ipv6 === undefined || server.address === ipv6 || !withOnlyIpv6.includes(server.service));
  const check = { interval: oneOf(['3s', '5s', '5s', '10s']), timeout: oneOf(['1s', '2s']) };
  const sizes = oneOf([...Array(6).fill(() => ({})), (index: number) => ({ weight: 70 - 20 * index }), () => ({ capacity: '150%' })]);
  const regions = regionNames.map((name, index) => ({
    name,
    health_check: { ...check, path: '/health', ...perhaps(0.2, { interval: '8s', failure_threshold: oneOf([1, 2, 4]) }) },
    servers: hosts.filter(({ region }) => region === name).flatMap(serversOf),
    ...sizes(index),
    ...(isMapped && index === 0 && perhaps(0.3, { nearest: regionNames.slice(-1) })),
    ...(isMapped && index === 0 && perhaps(0.6, { allowed_regions: regionNames.slice(0, -1) })),
  }));
  const hasPublicSpare = regionNames.length === 2;
  const overwatch = {
    ...(hasPublicSpare && !isInit && { public_servers: true }),
    ...perhaps(0.85, { stale: { remove_after: '30s', ...perhaps(0.2, { threshold: '20s' }) } }),
    ...(isMapped && {
      geolocation: { custom_mappings: [{ cidr: clientNetwork, region: 'eu' }], ...(!isInit && perhaps(0.3, { default_region: 'us' })) },
    }),
    // With the default times, no rotation gets past its first stage.
    ...perhaps(0.45, { dnssec: { dnskey_ttl: '5s', ...perhaps(0.7, { key_sync: { poll_interval: '20s', timeout: '5s' } }) } }),
    notifications: { group_wait: '8s', ...perhaps(0.2, { peer_wait: '15s' }) },
  };
  return {
    installation: isInit ? 'init' : 'file',
    overwatches,
    hosts: hasHosts ? hosts.map(({ address, ipv6 }) => ({ address, ...(ipv6 !== undefined && { ipv6 }) })) : [],
    configuration: {
      regions,
      domains,
      ...perhaps(0.3, { webhooks }),
      ...(isInit ? { dns: { zones: [randomZone] }, overwatch } : ownSettings(choices, overwatch)),
    },
    agents: hosts.flatMap(({ agent: name, region, address }) =>
      name === undefined ? [] : { name, region, backends: names.map((service) => ({ service, address, port })) },
    ),
    clusters: hasClusters ? randomClusters(choices, regionNames, names) : [],
    spare_servers: names.map((service) => ({ service, address: hasPublicSpare ? '203.0.113.91' : '10.0.9.1', port })),
    ...(!isInit && perhaps(0.3, { publish: { zone: 'example.com', conditional_updates: true } })),
  };
}

function randomHosts({ oneOf, chance }: Choices, regions: readonly string[], agentShare: number, hasWork: boolean): readonly Host[] {
  const ipv6Share = oneOf(hasWork ? [1, 1, 1, 1, 0.5, 0] : [0, 0, 0, 0, 0.5, 1]);
  return regions.flatMap((region, index) =>
    Array.from({ length: regions.length === 1 ? oneOf([2, 3]) : oneOf([1, 1, 2]) }, (_, number) => ({
      region,
      address: `10.0.${index + 1}.${number + 1}`,
      ipv6: chance(ipv6Share) ? `fd00:${index + 1}::${number + 1}` : undefined,
      agent: chance(agentShare) ? `web-${region}-${number + 1}` : undefined,
    })),
  );
}

/** The hosts of the further agents are left out, unless their region would have none. Then the file lists them. */
function withAgentsMax(hosts: readonly Host[], count: number): readonly Host[] {
  const isFirst = ({ region }: Host, index: number): boolean => hosts[index - 1]?.region !== region;
  const firsts = hosts.filter(isFirst);
  const further = [...new Set([...firsts, ...hosts])].filter(({ agent }) => agent !== undefined).slice(count);
  const kept = hosts.filter((host) => firsts.includes(host) || !further.includes(host));
  return kept.map((host) => (further.includes(host) ? { ...host, agent: undefined } : host));
}

/** Each region keeps its first host. */
function fewHosts(hosts: readonly Host[], count: number): readonly Host[] {
  const further = hosts.filter(({ region }, index) => hosts[index - 1]?.region === region);
  const dropped = further.slice(Math.max(0, count - (hosts.length - further.length)));
  return hosts.filter((host) => !dropped.includes(host));
}

function randomDomain({ oneOf, perhaps }: Choices, name: string, regions: readonly string[], isMapped: boolean): object {
  const failover = () => ({
    routing_algorithm: 'failover',
    ...oneOf([{}, { failback: 'manual' }, { failback: 'manual' }, { failback: 'manual' }, { failback: 'delay', failback_delay: '1m' }]),
    ...perhaps(0.2, { failover_between: 'regions', ...oneOf([{}, {}, { min_healthy_share: 0.6 }, { overflow: 'proportional' }]) }),
  });
  const spread = () => ({
    routing_algorithm: oneOf([
      'round-robin',
      'round-robin',
      'weighted',
      'sticky',
      'latency',
      ...(isMapped ? ['geolocation', 'learned_latency', 'learned_latency'] : []),
    ]),
    ...perhaps(0.3, { answers: oneOf([2, 'all']) }),
    ...perhaps(0.1, { slow_start: '30s' }),
  });
  return {
    name,
    regions,
    ttl: oneOf([5, 10, 30]),
    ...(regions.length === 2 && { public: true }),
    ...(name.startsWith('db') ? failover : oneOf([spread, failover, spread, spread, spread]))(),
    ...perhaps(0.2, { when_all_unhealthy: oneOf(['servfail', 'nodata', 'all', 'last_healthy']) }),
    ...oneOf([{}, {}, {}, {}, {}, ipv4First, ipv4First, { fallback_cname: 'status.example.net' }, { address_families: 'independent' }]),
    ...perhaps(0.1, { aliases: [name.replace(/^[^.]+/, '$&-alias').replace('*-alias.', 'alias-')] }),
  };
}

/** A written file has each of the remaining settings of `init`, or not, and sometimes opts out of a default. */
function ownSettings({ perhaps, chance }: Choices, overwatch: object): object {
  const nameservers = [{ name: `ns.${randomZone}`, address: '198.18.0.1' }];
  return {
    dns: {
      zones: [{ name: randomZone, nameservers }],
      return_last_healthy: chance(0.8),
      ...perhaps(0.15, { address_families: 'together' }),
    },
    overwatch: { ...overwatch, ...perhaps(0.3, { validation: { success_threshold: 1 } }) },
    guards: perhaps(0.1, { min_healthy_servers: 2 }),
  };
}

/** A written file that only says which servers each name has, and whether they share the clients. */
export function withDefaultsOnly({ oneOf, perhaps }: Choices, { publish: _publish, ...selected }: RandomInstallation): RandomInstallation {
  const written = configurationOf(selected.configuration);
  const regions = written.regions.map(({ name, servers }) => ({
    name,
    servers: servers.map(({ service, address }) => ({ service, address })),
  }));
  const domains = written.domains.map(({ name, regions: used, failback }) => ({
    name,
    regions: used,
    ...(failback === 'manual' ? { routing_algorithm: 'failover', failback } : oneOf([{}, {}, { routing_algorithm: 'failover' }])),
  }));
  const zones = [{ name: randomZone, nameservers: [{ name: `ns.${randomZone}`, address: '198.18.0.1' }] }];
  return {
    ...selected,
    installation: 'file',
    configuration: { regions, domains, ...perhaps(0.8, { dns: { zones } }) },
    spare_servers: selected.spare_servers.map((server) => ({ ...server, address: '10.0.9.1' })),
  };
}
