/**
 * What this host lacks of what a configuration refers to: files, folders, keys and addresses. `config validate` calls it,
 * so that it rejects what a start would reject. It calls the same functions as the start, except those that create or
 * change something. A damaged country database is an error here only: a start continues without it.
 *
 *     setting                         overwatch   agent   must be
 *     overwatch.data_dir              x                   a folder, or creatable; its secrets private and complete
 *     dns.zones                       x                   servable
 *     overwatch.geolocation           x                   a country database, if there is one
 *     api.tls                         x                   a PEM certificate with its key
 *     overwatch.peers                 x                   a matching key and certificate, if there are peers
 *     agent.state_dir                             x       a private folder with valid files, or creatable
 *     agent.identity                              x       a matching key and certificate, or neither
 *     agent.control_socket                        x       a path that fits a socket
 *     gossip                          x           x       stored keys readable; an address to advertise
 *
 * Of a monitor node: `monitor.data_dir` and `api.tls`, as of an overwatch.
 *
 * Too few open files for the checks are a warning. What this user may not read is a warning: the node may run as another user.
 */

import { accessSync, constants, existsSync, statSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { readTls } from '../api/http/server.ts';
import { describeError } from '../base/program-error.ts';
import { openStoredKeys } from '../cluster/gossip/host/gossip-keys.ts';
import { detectedAddress } from '../cluster/gossip/host/start-gossip.ts';
import { agentPaths, overwatchPaths } from '../cluster/identity/node-identity.ts';
import { checkIdentity } from '../cluster/identity/own-certificate.ts';
import { type ConfigurationPath, type ConfigurationProblem, error, warning } from '../commands/settings/problem.ts';
import { configurationProblems } from '../commands/settings/validate.ts';
import { zoneSet } from '../dns/zones/zones.ts';
import { LogError } from '../engine/log/log.ts';
import { nodeOfLog } from '../engine/log/offline-log.ts';
import type { Configuration } from '../events/settings/configuration.ts';
import { countryDatabaseProblems } from '../inputs/configuration/country-database-problems.ts';
import { tlsFileProblems } from '../inputs/configuration/tls-file-problems.ts';
import { capacityProblems } from '../inputs/health/scheduling/capacity.ts';
import { openFilesLimit } from '../platform/file-limit.ts';
import { parseListenAddress } from '../platform/listen.ts';
import { checkSecretsFolder } from '../platform/secrets-folder.ts';
import { peerSettings } from '../projections/intent/peers.ts';
import { openDrains } from './agent/backends/drains.ts';
import { checkControlPath, controlPath } from './agent/control/control-socket.ts';
import { existingStateFolder, openPins } from './agent/state-folder.ts';

export function hostProblems(configuration: Configuration): readonly ConfigurationProblem[] {
  return [
    ...tlsFileProblems(configuration),
    ...countryDatabaseProblems(configuration),
    ...capacityProblems(configuration, openFilesLimit()),
    ...problemsOfMode[configuration.mode](configuration),
  ];
}

const problemsOfMode: Readonly<Record<Configuration['mode'], (configuration: Configuration) => Iterable<ConfigurationProblem>>> = {
  overwatch: overwatchProblems,
  agent: agentProblems,
  *monitor(configuration) {
    if (configuration.monitor !== undefined) yield* dataFolderProblems(['monitor', 'data_dir'], configuration.monitor.data_dir);
    yield* apiProblems(configuration);
  },
};

function* dataFolderProblems(path: ConfigurationPath, dataDir: string): Iterable<ConfigurationProblem> {
  const folder = resolve(dataDir);
  yield* folderProblems(path, folder);
  yield* problemOf(path, () => checkSecretsFolder(join(folder, 'secrets')));
}

function* apiProblems({ api: { enabled, tls } }: Configuration): Iterable<ConfigurationProblem> {
  if (enabled && tls !== undefined) yield* problemOf(['api', 'tls'], () => readTls(tls));
}

function* overwatchProblems(configuration: Configuration): Iterable<ConfigurationProblem> {
  const { overwatch } = configuration;
  const secrets = join(resolve(overwatch.data_dir), 'secrets');
  yield* dataFolderProblems(['overwatch', 'data_dir'], overwatch.data_dir);
  yield* unservableZones(configuration);
  yield* apiProblems(configuration);
  if (peerSettings(overwatch).peers.length > 0) {
    const paths = overwatchPaths(secrets, overwatch.identity.node_id ?? hostname());
    yield* problemOf(overwatch.peers === undefined ? ['overwatch', 'dnssec', 'key_sync'] : ['overwatch', 'peers'], () =>
      checkIdentity(paths),
    );
  }
  yield* gossipProblems(['overwatch', 'gossip'], join(secrets, 'gossip.keys'), overwatch.gossip);
}

function* agentProblems({ agent }: Configuration): Iterable<ConfigurationProblem> {
  if (agent === undefined) return;
  const stateDir = ['agent', 'state_dir'];
  const { cert_path: certPath, key_path: keyPath } = agent.identity;
  yield* folderProblems(stateDir, resolve(agent.state_dir));
  yield* problemOf(stateDir, () => {
    const folder = existingStateFolder(agent.state_dir);
    if (folder === undefined) return;
    openPins(folder);
    openDrains({ folder, changed: () => {} });
  });
  for (const [name, path] of [['cert_path', certPath] as const, ['key_path', keyPath] as const])
    yield* folderProblems(['agent', 'identity', name], dirname(resolve(path)));
  yield* problemOf(['agent', 'identity', 'key_path'], () => checkIdentity(agentPaths(agent)));
  yield* problemOf(['agent', 'control_socket'], () => checkControlPath(controlPath(agent)));
  yield* gossipProblems(['agent', 'gossip'], join(resolve(agent.state_dir), 'gossip.keys'), agent.gossip);
}

/** The server builds its zones by rules of its own; most of them are also rules for the file. */
function* unservableZones(configuration: Configuration): Iterable<ConfigurationProblem> {
  const { problems, warnings } = zoneSet(configuration, configuration.dns.listen_address);
  const zones = ['dns', 'zones'];
  for (const sentence of warnings) yield warning(zones, sentence, 'check dns.zones');
  if (problems.length === 0 || configurationProblems(configuration).some(({ severity }) => severity === 'error')) return;
  for (const sentence of problems) yield error(zones, sentence, 'correct dns.zones');
}

type GossipSettings = Configuration['overwatch']['gossip'] | NonNullable<Configuration['agent']>['gossip'];

function* gossipProblems(path: ConfigurationPath, keyFile: string, gossip: GossipSettings): Iterable<ConfigurationProblem> {
  if (gossip?.encryption_key === undefined) return;
  const { encryption_key: key, bind_address: address = '0.0.0.0:7946', advertise_address: advertised } = gossip;
  yield* problemOf([...path, 'encryption_key'], () => openStoredKeys(keyFile, key));
  const bind = parseListenAddress(address);
  if (bind === undefined) yield error([...path, 'bind_address'], `${address} has no IP address`, 'use an address such as 0.0.0.0:7946');
  else if (advertised === undefined) yield* problemOf([...path, 'advertise_address'], () => detectedAddress(bind));
}

/** The start creates missing folders, so the innermost existing one must allow it. */
function* folderProblems(path: ConfigurationPath, folder: string): Iterable<ConfigurationProblem> {
  yield* problemOf(
    path,
    () => {
      let existing = folder;
      while (!existsSync(existing) && dirname(existing) !== existing) existing = dirname(existing);
      if (!statSync(existing).isDirectory()) throw new Error(`${existing} is not a folder`);
      accessSync(existing, constants.W_OK | constants.X_OK);
    },
    'use a folder that the node can write to',
  );
}

/** The problem for which `work` throws, if it does. `remedy`: for errors that have none. */
function* problemOf(path: ConfigurationPath, work: () => unknown, remedy = 'check the path'): Iterable<ConfigurationProblem> {
  try {
    work();
  } catch (thrown) {
    const { message, remedy: own } = describeError(thrown);
    if (isForbidden(thrown)) yield warning(path, `not checked: ${message}`, "run this command as the node's user, or as root");
    else yield error(path, message, own ?? remedy);
  }
}

function isForbidden(thrown: unknown): boolean {
  if (!(thrown instanceof Error)) return false;
  return ['EACCES', 'EPERM'].includes((thrown as NodeJS.ErrnoException).code ?? '') || isForbidden(thrown.cause);
}

/** Whether the log belongs to another node, which needs the log to be opened. A running node's log is not checked. */
export async function logProblems({ mode, overwatch }: Configuration): Promise<readonly ConfigurationProblem[]> {
  const { node_id: node } = overwatch.identity;
  if (mode !== 'overwatch' || node === undefined) return [];
  try {
    const owner = await nodeOfLog(join(overwatch.data_dir, 'log'));
    if (owner === undefined || owner === node) return [];
    const remedy = `use ${owner}, or set another overwatch.data_dir`;
    return [error(['overwatch', 'identity', 'node_id'], `the log in ${overwatch.data_dir} belongs to node ${owner}`, remedy)];
  } catch (thrown) {
    if (thrown instanceof LogError || isForbidden(thrown)) return [];
    throw thrown;
  }
}
