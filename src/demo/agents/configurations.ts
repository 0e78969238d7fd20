/**
 * The configurations of the demo's overwatches and agents. The overwatches have no static servers: agents register them.
 * Intervals and the TTL are short, so that changes are visible quickly.
 */
import { service, unsignedAcknowledgment } from '../servers.ts';
import { type AgentPorts, type DemoSecrets, type Machine, ttlSeconds } from './machines.ts';

export interface OverwatchSettings {
  readonly ports: AgentPorts;
  readonly secrets: DemoSecrets;
  /** Whether it checks the servers itself, or relies on the agents only. */
  readonly validates: boolean;
}

/** Every answer contains all healthy servers. Paths are relative to the working directory. */
export function overwatchText({ name, address }: Machine, { ports, secrets, validates }: OverwatchSettings): string {
  return `mode: overwatch
overwatch:
  identity: { node_id: ${name} }
  data_dir: ${name}
  agent_tokens: { ${service}: "${secrets.token}" }
  gossip: { bind_address: ${address}:${ports.gossip}, encryption_key: "${secrets.gossipKey}", preset: local }
  validation: { enabled: ${validates}, check_interval: 500ms, check_timeout: 400ms }
  dnssec:
    enabled: false
    security_acknowledgment: ${unsignedAcknowledgment}
dns:
  listen_address: ${address}:${ports.dns}
api:
  enabled: true
  address: 127.0.0.1:${ports.api}
regions:
  - name: demo
    health_check: { type: http, path: /health, failure_threshold: 2, success_threshold: 2 }
domains:
  - name: ${service}
    regions: [demo]
    routing_algorithm: round-robin
    answers: all
    ttl: ${ttlSeconds}
`;
}

export interface AgentSettings {
  readonly ports: AgentPorts;
  readonly secrets: DemoSecrets;
  readonly overwatches: readonly Machine[];
  /** Failed checks until it reports its server as unhealthy. Default: 2, as for the overwatches. */
  readonly failureThreshold?: number;
}

/** No drain at the end, because the client has already stopped. */
export function agentText({ name, address }: Machine, { ports, secrets, overwatches, failureThreshold = 2 }: AgentSettings): string {
  const nodes = overwatches.map((overwatch) => `"${overwatch.address}:${ports.gossip}"`).join(', ');
  return `mode: agent
agent:
  identity:
    agent_id: ${name}
    region: demo
    service_token: "${secrets.token}"
    cert_path: ${name}/agent.crt
    key_path: ${name}/agent.key
  state_dir: ${name}
  backends:
    - service: ${service}
      address: ${address}
      port: ${ports.web}
      health_check: { type: http, path: /health, interval: 500ms, timeout: 400ms, failure_threshold: ${failureThreshold}, success_threshold: 2 }
  gossip: { bind_address: ${address}:${ports.gossip}, encryption_key: "${secrets.gossipKey}", overwatch_nodes: [${nodes}], preset: local }
  heartbeat: { interval: 1s, missed_threshold: 3 }
  drain_timeout: 0s
metrics: { enabled: false }
`;
}
