/**
 * The configurations of the demo's overwatches and agents. The overwatches have no static servers: agents register them.
 * Intervals and the TTL are short, so that changes are visible quickly.
 */
import { service, unsignedAcknowledgment } from '../servers.ts';
import { type AgentMachines, type AgentPorts, apiAddressOf, type DemoSecrets, type Machine, ttlSeconds } from './machines.ts';

export interface OverwatchSettings extends Pick<AgentMachines, 'regions' | 'otherServices'> {
  readonly ports: AgentPorts;
  readonly secrets: DemoSecrets;
  /** Whether it checks the servers itself, or relies on the agents only. */
  readonly validates: boolean;
  readonly peers?: readonly { readonly url: string; readonly fingerprint: string }[];
}

/** Every answer contains all healthy servers. Paths are relative to the working directory. */
export function machineOverwatchText(machine: Machine, settings: OverwatchSettings): string {
  const { name, address } = machine;
  const { ports, secrets, validates, regions = [{ name: 'demo' }], peers = [] } = settings;
  const services = [service, ...(settings.otherServices ?? [])];
  const domain = { regions: regions.map((region) => region.name), routing_algorithm: 'round-robin', answers: 'all', ttl: ttlSeconds };
  const check = { type: 'http', path: '/health', failure_threshold: 2, success_threshold: 2 };
  const peerLines = peers.length === 0 ? '' : `\n  peer_address: ${address}:${ports.peers}\n  peers: ${JSON.stringify(peers)}`;
  return `mode: overwatch
overwatch:
  identity: { node_id: ${name} }
  data_dir: ${name}${peerLines}
  agent_tokens: { ${services.map((each) => `${each}: "${secrets.token}"`).join(', ')} }
  gossip: { bind_address: ${address}:${ports.gossip}, encryption_key: "${secrets.gossipKey}", preset: local }
  validation: { enabled: ${validates}, check_interval: 500ms, check_timeout: 400ms }
  dnssec:
    enabled: false
    security_acknowledgment: ${unsignedAcknowledgment}
dns:
  listen_address: ${address}:${ports.dns}
api:
  enabled: true
  address: ${apiAddressOf(machine, ports)}
regions:
${regions.map((region) => `  - ${JSON.stringify({ ...region, health_check: check })}`).join('\n')}
domains:
${services.map((each) => `  - ${JSON.stringify({ name: each, ...domain })}`).join('\n')}
`;
}

export interface AgentSettings extends Pick<AgentMachines, 'otherServices'> {
  readonly ports: AgentPorts;
  readonly secrets: DemoSecrets;
  readonly overwatches: readonly Machine[];
  /** Failed checks until it reports its server as unhealthy. Default: 2, as for the overwatches. */
  readonly failureThreshold?: number;
}

/** No drain at the end, because the client has already stopped. */
export function machineAgentText({ name, address, region = 'demo' }: Machine, settings: AgentSettings): string {
  const { ports, secrets, overwatches, failureThreshold = 2, otherServices = [] } = settings;
  const check = `{ type: http, path: /health, interval: 500ms, timeout: 400ms, failure_threshold: ${failureThreshold}, success_threshold: 2 }`;
  const backendLine = (each: string) => `    - { service: ${each}, address: ${address}, port: ${ports.web}, health_check: ${check} }`;
  const nodes = overwatches.map((overwatch) => `"${overwatch.address}:${ports.gossip}"`).join(', ');
  return `mode: agent
agent:
  identity:
    agent_id: ${name}
    region: ${region}
    service_token: "${secrets.token}"
    cert_path: ${name}/agent.crt
    key_path: ${name}/agent.key
  state_dir: ${name}
  backends:
${[service, ...otherServices].map(backendLine).join('\n')}
  gossip: { bind_address: ${address}:${ports.gossip}, encryption_key: "${secrets.gossipKey}", overwatch_nodes: [${nodes}], preset: local }
  heartbeat: { interval: 1s, missed_threshold: 3 }
  drain_timeout: 0s
metrics: { enabled: false }
`;
}
