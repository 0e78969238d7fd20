/** Configurations of overwatches and agents: default settings, except for health checks every two seconds and a TTL of five. */
import type { Machine } from '../../src/demo/machines.ts';
import { addressesOf, db, overwatches, type Site, sites, www, zone } from './sites.ts';

export const ttlSeconds = 5;
export const checkIntervalSeconds = 2;
export const gossipPort = 7946;
const keyPort = 8443;
/** Within the timeout TCP retransmits a lost packet, which takes one second for the first packet of a connection. */
const check = (failureThreshold = 3) =>
  `{ type: http, path: /health, interval: ${checkIntervalSeconds}s, timeout: 2s, failure_threshold: ${failureThreshold}, success_threshold: 2 }`;

export interface Secrets {
  readonly gossipKey: string;
  readonly token: string;
  readonly apiToken: string;
}

/** Names and addresses of the zone's nameservers, for the delegation. */
export const nameservers = Object.fromEntries(overwatches.map((each, index) => [`ns${index + 1}`, addressesOf(each)]));

/** What a scenario adds: settings of overwatches, and machines with a web server. */
export interface Further {
  readonly regions: readonly object[];
  readonly domains: readonly object[];
  readonly mappings: readonly object[];
  readonly machines: readonly Machine[];
  /** Agents on some of these machines, which register their web servers. */
  readonly agents?: readonly FurtherAgent[];
}

export interface FurtherAgent {
  readonly machine: Machine;
  readonly region: string;
  readonly service: string;
}

export interface OverwatchParts extends Secrets {
  readonly folder: string;
  /** Certificate fingerprints of all overwatches, in order; empty if not known yet. */
  readonly fingerprints: readonly string[];
  /** Additional names of the first server. */
  readonly names: readonly string[];
  readonly failureThreshold: number | undefined;
  readonly further: Further;
}

export function overwatchText(
  { name, overwatch }: Site,
  { folder, fingerprints, names, failureThreshold, further, gossipKey, token, apiToken }: OverwatchParts,
): string {
  const peers = fingerprints.map(
    (fingerprint, index) => `{ url: "https://${overwatches[index]?.address}:${keyPort}", fingerprint: ${fingerprint} }`,
  );
  const glue = Object.entries(nameservers).flatMap(([label, addresses]) =>
    addresses.map((address) => `{ name: ${label}.${zone}, address: "${address}" }`),
  );
  const staticServers = ({ servers: [first], name: region }: Site) =>
    [db, ...(region === 'site-1' ? names : [])].flatMap((service) =>
      addressesOf(first).map((address) => `{ service: ${service}, address: "${address}", port: 80 }`),
    );
  const regions = sites.map(
    (each) => `  - { name: ${each.name}, health_check: ${check(failureThreshold)}, servers: [${staticServers(each).join(', ')}] }`,
  );
  for (const region of further.regions) regions.push(`  - { health_check: ${check(failureThreshold)}, ${JSON.stringify(region).slice(1)}`);
  const withAgents = new Set([www, ...(further.agents ?? []).map(({ service }) => service)]);
  const everywhere = `[${sites.map((each) => each.name).join(', ')}]`;
  return `mode: overwatch
overwatch:
  identity: { node_id: ${overwatch.name}, region: ${name} }
  data_dir: ${folder}/${overwatch.name}
  agent_tokens: { ${[...withAgents].map((service) => `${service}: "${token}"`).join(', ')} }
  server_networks: ["10.20.0.0/16", "2001:db8:20::/48"]
  gossip: { bind_address: "${overwatch.address}:${gossipPort}", encryption_key: "${gossipKey}" }
  geolocation: { custom_mappings: ${JSON.stringify(further.mappings)} }
  dnssec:
    bootstrap: ${overwatch === overwatches[0]}
    key_sync: { listen_address: "${overwatch.address}:${keyPort}", peers: [${peers.join(', ')}] }
dns:
  default_ttl: ${ttlSeconds}
  zones: [{ name: ${zone}, nameservers: [${glue.join(', ')}] }]
regions:
${regions.join('\n')}
domains:
  - { name: ${www}, regions: ${everywhere}, answers: all }
  - { name: ${db}, regions: ${everywhere}, routing_algorithm: failover }
${names.map((each) => `  - { name: ${each}, regions: [site-1] }\n`).join('')}${further.domains.map((each) => `  - ${JSON.stringify(each)}\n`).join('')}api:
  enabled: true
  address: "0.0.0.0:8080"
  allowed_networks: [10.20.0.0/16, 127.0.0.0/8]
  tokens: [{ name: world, role: admin, kind: human, token: "${apiToken}" }]
`;
}

export function agentText(
  { machine, region, service }: FurtherAgent,
  { folder, gossipKey, token }: Secrets & { readonly folder: string },
): string {
  const own = `${folder}/agent-of-${machine.name}`;
  const nodes = overwatches.map(({ address }) => `"${address}:${gossipPort}"`).join(', ');
  // `www` and `db` have IPv6 addresses of different machines, so that they can fail separately.
  const backends = (sites.some(({ servers }) => machine === servers[1]) ? addressesOf(machine) : [machine.address]).map(
    (address) => `    - { service: ${service}, address: "${address}", port: 80, health_check: ${check()} }`,
  );
  return `mode: agent
agent:
  identity:
    agent_id: ${machine.name}
    region: ${region}
    service_token: "${token}"
    cert_path: ${own}/agent.crt
    key_path: ${own}/agent.key
  state_dir: ${own}
  backends:
${backends.join('\n')}
  gossip: { bind_address: "${machine.address}:${gossipPort}", encryption_key: "${gossipKey}", overwatch_nodes: [${nodes}] }
metrics: { enabled: false }
`;
}
