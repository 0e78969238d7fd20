/**
 * Returns the fingerprint of an overwatch from its configuration, so that its peers can be configured before it first
 * starts.
 */
import { join } from 'node:path';
import { fingerprintOfOverwatch } from '../../cluster/identity/node-identity.ts';
import type { Host } from '../../platform/host/host.ts';
import { readConfiguration } from './read.ts';

/** Throws if the configuration cannot be read, or the certificate can be neither read nor created. */
export function identityOfConfiguration(host: Host, path: string, environment: NodeJS.ProcessEnv): string {
  // The fingerprints of the peers may still be missing, because the peers need this one first.
  const { configuration } = readConfiguration(host, { path, mode: 'overwatch', environment, requireConsistency: false });
  const { data_dir: folder, identity } = configuration.overwatch;
  return fingerprintOfOverwatch(host, join(host.system.resolve(folder), 'secrets'), identity.node_id ?? host.name, host.time.wall());
}
