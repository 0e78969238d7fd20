/**
 * The configurations of each host: its overwatch and its agent. No service is configured on an overwatch: agents add them below the wildcard.
 * Intervals and the TTL are short, so that changes are visible quickly.
 */

import { agentText, gossipOf, overwatchText, quickHeartbeat } from '../configurations.ts';
import type { DemoSecrets } from '../machines.ts';
import { type Host, type Site, services, wildcard, zone } from './hosts.ts';
import type { LeaseStoreServer } from './lease-store.ts';
import type { Nameserver } from './nameserver.ts';

const region = 'demo';
const ttlSeconds = 1;
/** A new leader works at most 10% later. */
const leaseTtl = '3s';

export interface HostSettings {
  readonly site: Site;
  readonly secrets: DemoSecrets;
  readonly leaseStore: LeaseStoreServer;
  /** Undefined: no records are published. */
  readonly nameserver: Nameserver | undefined;
}

export function hostOverwatchText({ name, address }: Host, { site, secrets, leaseStore, nameserver }: HostSettings): string {
  const { ports, network } = site;
  const overwatch = {
    agent_tokens: { [wildcard]: secrets.token },
    gossip: gossipOf(`${address}:${ports.gossip}`, secrets),
    lease: { ttl: leaseTtl },
    leader: {},
  };
  return overwatchText(name, overwatch, {
    dns: { listen_address: `${address}:${ports.dns}`, zones: [zone] },
    api: { enabled: true, address: `${address}:${ports.api}`, allowed_networks: [network] },
    regions: [{ name: region, health_check: { type: 'tcp', failure_threshold: 2, success_threshold: 2 } }],
    domains: [{ name: wildcard, regions: [region], answers: 'all', ttl: ttlSeconds, discover: true }],
    publishers: {
      traefik: { address: `${address}:${ports.traefik}`, allowed_networks: [network] },
      ...(nameserver && { dns_update: [{ zone, policy: 'sync', ...nameserver.settings }] }),
    },
    metrics: { enabled: false },
    ...leaseStore.settings,
  });
}

export function hostAgentText(host: Host, { site, secrets }: HostSettings): string {
  const { name, address } = host;
  const { hosts, ports } = site;
  const own = services.filter((service) => service.hosts.includes(name));
  const backends = [[wildcard, ports.proxy] as const, ...own.map((service) => [service.name, ports[service.port]] as const)];
  const health_check = { type: 'tcp', interval: '500ms', timeout: '400ms', failure_threshold: 2, success_threshold: 1 };
  const overwatch_nodes = hosts.map((each) => `${each.address}:${ports.gossip}`);
  return agentText({ name, region }, secrets, {
    backends: backends.map(([service, port]) => ({ service, address, port, health_check })),
    gossip: { ...gossipOf(`${address}:${ports.agentGossip}`, secrets), overwatch_nodes },
    heartbeat: quickHeartbeat,
  });
}
