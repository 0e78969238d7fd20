/**
 * Returns the fingerprint of an overwatch from its configuration, so that its peers can be configured before it first
 * starts.
 */
import { hostname } from 'node:os';
import { join, resolve } from 'node:path';
import { fingerprintOfOverwatch } from '../../cluster/identity/node-identity.ts';
import { readConfiguration } from './read.ts';

/** Throws if the configuration cannot be read, or the certificate can be neither read nor created. */
export function identityOfConfiguration(path: string, environment: NodeJS.ProcessEnv): string {
  // The fingerprints of the peers may still be missing, because the peers need this one first.
  const { configuration } = readConfiguration({ path, mode: 'overwatch', environment, requireConsistency: false });
  const { data_dir: folder, identity } = configuration.overwatch;
  return fingerprintOfOverwatch(join(resolve(folder), 'secrets'), identity.node_id ?? hostname(), Date.now());
}
