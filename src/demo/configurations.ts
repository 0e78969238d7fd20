/**
 * The configurations of the nodes of all demos, in JSON, which is YAML. Intervals and the TTL are short, so that changes are visible
 * quickly. Paths are relative to the working directory.
 */

import { unsignedAcknowledgment } from '../commands/settings/validate.ts';
import { apiAddressOf, type DemoMachines, type DemoPorts, type DemoSecrets, type Machine, service, ttlSeconds } from './machines.ts';

export const gossipOf = (address: string, { gossipKey }: DemoSecrets) => ({
  bind_address: address,
  encryption_key: gossipKey,
  preset: 'local',
});

/** Its data directory has its name. `settings`: those of the section `overwatch`. */
export function overwatchText(name: string, settings: object, sections: object): string {
  const overwatch = {
    identity: { node_id: name },
    data_dir: name,
    validation: { check_interval: '500ms', check_timeout: '400ms' },
    dnssec: { enabled: false, security_acknowledgment: unsignedAcknowledgment },
    ...settings,
  };
  return JSON.stringify({ mode: 'overwatch', overwatch, ...sections });
}

/** It does not drain at the end, because the client has already stopped. `settings`: those of the section `agent`. */
export function agentText({ name, region = 'demo' }: Pick<Machine, 'name' | 'region'>, { token }: DemoSecrets, settings: object): string {
  const folder = `${name}-agent`;
  const identity = { agent_id: name, region, service_token: token, cert_path: `${folder}/agent.crt`, key_path: `${folder}/agent.key` };
  return JSON.stringify({
    mode: 'agent',
    agent: { identity, state_dir: folder, drain_timeout: '0s', ...settings },
    metrics: { enabled: false },
  });
}

export const quickHeartbeat = { interval: '1s', missed_threshold: 3 };

export interface OverwatchSettings extends Partial<DemoMachines> {
  readonly ports: DemoPorts;
  readonly secrets: DemoSecrets;
  /** Whether it checks the servers itself, or relies on the agents only. */
  readonly validates: boolean;
  readonly peers?: readonly { readonly url: string; readonly fingerprint: string }[];
}

const httpCheck = { type: 'http', path: '/health', failure_threshold: 2, success_threshold: 2 };

/** Every answer contains all healthy servers. */
export function machineOverwatchText(machine: Machine, settings: OverwatchSettings): string {
  const { name, address } = machine;
  const { ports, secrets, validates, webs = [], withoutAgents, regions = [{ name: 'demo' }], peers = [] } = settings;
  const services = [service, ...(settings.otherServices ?? [])];
  const domain = { regions: regions.map((region) => region.name), routing_algorithm: 'round-robin', answers: 'all', ttl: ttlSeconds };
  const servers = withoutAgents ? webs.map((web) => ({ address: web.address, port: ports.web, service })) : [];
  const forAgents = {
    agent_tokens: Object.fromEntries(services.map((each) => [each, secrets.token])),
    gossip: gossipOf(`${address}:${ports.gossip}`, secrets),
  };
  const overwatch = {
    ...(peers.length > 0 && { peer_address: `${address}:${ports.peers}`, peers }),
    ...(!withoutAgents && forAgents),
    ...(!validates && { validation: { enabled: false } }),
  };
  return overwatchText(name, overwatch, {
    dns: { listen_address: `${address}:${ports.dns}` },
    api: { enabled: true, address: apiAddressOf(machine, ports) },
    regions: regions.map((region) => ({ ...region, health_check: httpCheck, servers })),
    domains: services.map((each) => ({ name: each, ...domain })),
  });
}

export interface AgentSettings extends Pick<DemoMachines, 'otherServices'> {
  readonly ports: DemoPorts;
  readonly secrets: DemoSecrets;
  readonly overwatches: readonly Machine[];
  /** Failed checks until it reports its server as unhealthy. Default: 2, as for the overwatches. */
  readonly failureThreshold?: number;
}

export function machineAgentText(machine: Machine, settings: AgentSettings): string {
  const { address } = machine;
  const { ports, secrets, overwatches, failureThreshold = 2, otherServices = [] } = settings;
  const health_check = { ...httpCheck, interval: '500ms', timeout: '400ms', failure_threshold: failureThreshold };
  const overwatch_nodes = overwatches.map((overwatch) => `${overwatch.address}:${ports.gossip}`);
  return agentText(machine, secrets, {
    backends: [service, ...otherServices].map((each) => ({ service: each, address, port: ports.web, health_check })),
    gossip: { ...gossipOf(`${address}:${ports.gossip}`, secrets), overwatch_nodes },
    heartbeat: quickHeartbeat,
  });
}
