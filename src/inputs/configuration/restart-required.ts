/** Settings that are read only at start. A reload stores new values, and they apply after the next restart. */

import { valueAt } from '../../base/plain-data.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Logger } from '../../platform/logger.ts';

/** Each entry is a section, or a path in one. */
export const restartRequired = {
  overwatch: [
    'mode',
    'overwatch.data_dir',
    'overwatch.identity.node_id',
    'overwatch.validation.max_concurrent',
    'overwatch.gossip.bind_address',
    'overwatch.gossip.advertise_address',
    'overwatch.gossip.encryption_key',
    'overwatch.gossip.preset',
    'overwatch.gossip.join',
    'overwatch.gossip.probe_interval',
    'overwatch.gossip.probe_timeout',
    'overwatch.gossip.gossip_interval',
    'overwatch.dnssec.key_sync.listen_address',
    'overwatch.peer_address',
    'overwatch.lease',
    'overwatch.leader',
    'overwatch.status_page',
    'postgres',
    'etcd',
    'dns.listen_address',
    'dns.workers',
    'dns.query_log',
    'dns.dnstap',
    'api.enabled',
    'api.address',
    'api.tls',
    'metrics',
    'publishers.traefik.address',
    'logging',
    'log',
    'tailscale',
  ],
  agent: [
    'mode',
    'agent.identity.agent_id',
    'agent.identity.cert_path',
    'agent.identity.key_path',
    'agent.gossip',
    'agent.heartbeat.interval',
    'agent.connections.enabled',
    'agent.drain_file',
    'agent.control_socket',
    'agent.state_dir',
    'metrics',
    'logging',
    'tailscale',
  ],
  monitor: [
    'mode',
    'monitor.datacenter',
    'monitor.node_id',
    'monitor.from_database',
    'monitor.reload_interval',
    'monitor.max_concurrent',
    'monitor.lease',
    'monitor.data_dir',
    'monitor.status_page',
    'postgres',
    'etcd',
    'api.enabled',
    'api.address',
    'api.tls',
    'metrics',
    'logging',
    'log',
  ],
} as const;

/** Returns those settings that differ from the configuration at start. */
export function changesNeedingRestart(mode: keyof typeof restartRequired, started: Configuration, now: Configuration): string[] {
  const at = (configuration: object, path: string) => JSON.stringify(valueAt(configuration, path.split('.')));
  // The listener of the metrics reads its networks from the active configuration.
  const fixed = (of: Configuration) => ({ ...of, metrics: { ...of.metrics, allowed_networks: undefined } });
  return restartRequired[mode].filter((path) => at(fixed(started), path) !== at(fixed(now), path));
}

/** After a reload: a new value in a file such as `/etc/opengslb/environment` has no effect yet. */
export function logVariables(logger: Pick<Logger, 'info'>, variables: readonly string[]): void {
  if (variables.length > 0) logger.info({ variables }, 'environment variables keep their values until restart');
}
