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

import { constants } from 'node:fs';
import { dirname, join } from 'node:path';
import { readTls } from '../api/http/server.ts';
import { assertNever } from '../base/assert-never.ts';
import { describeError } from '../base/program-error.ts';
import { openStoredKeys } from '../cluster/gossip/host/gossip-keys.ts';
import { detectedAddress } from '../cluster/gossip/host/start-gossip.ts';
import { agentPaths, overwatchPaths } from '../cluster/identity/node-identity.ts';
import { checkIdentity } from '../cluster/identity/own-certificate.ts';
import { type ConfigurationPath, type ConfigurationProblem, error, warning } from '../commands/settings/problem.ts';
import { configurationProblems } from '../commands/settings/validate.ts';
import { zoneSet } from '../dns/zones/zones.ts';
import { LogError } from '../engine/log/log.ts';
import type { HostWithLogs } from '../engine/log/log-storage.ts';
import { nodeOfLog } from '../engine/log/offline-log.ts';
import type { Configuration } from '../events/settings/configuration.ts';
import { countryDatabaseProblems } from '../inputs/configuration/country-database-problems.ts';
import { tlsFileProblems } from '../inputs/configuration/tls-file-problems.ts';
import { capacityProblems } from '../inputs/health/scheduling/capacity.ts';
import type { Files } from '../platform/host/files.ts';
import type { Host } from '../platform/host/host.ts';
import { parseListenAddress } from '../platform/listen.ts';
import { checkSecretsFolder } from '../platform/secrets-folder.ts';
import { peerSettings } from '../projections/intent/peers.ts';
import { openDrains } from './agent/backends/drains.ts';
import { checkControlPath, controlPath } from './agent/control/control-socket.ts';
import { existingStateFolder, openPins } from './agent/state-folder.ts';

export function hostProblems(host: Host, configuration: Configuration): readonly ConfigurationProblem[] {
  return [
    ...tlsFileProblems(host, configuration),
    ...countryDatabaseProblems(host, configuration),
    ...capacityProblems(configuration, host.system.openFilesLimit()),
    ...problemsOfMode(host, configuration),
  ];
}

function problemsOfMode(host: Host, configuration: Configuration): Iterable<ConfigurationProblem> {
  switch (configuration.mode) {
    case 'overwatch':
      return overwatchProblems(host, configuration);
    case 'agent':
      return agentProblems(host, configuration);
    case 'monitor':
      return monitorProblems(host, configuration);
    default:
      return assertNever(configuration.mode);
  }
}

function* monitorProblems(host: Host, configuration: Configuration): Iterable<ConfigurationProblem> {
  if (configuration.monitor !== undefined) yield* dataFolderProblems(host, ['monitor', 'data_dir'], configuration.monitor.data_dir);
  yield* apiProblems(host.files, configuration);
}

function* dataFolderProblems(host: Host, path: ConfigurationPath, dataDir: string): Iterable<ConfigurationProblem> {
  const folder = host.system.resolve(dataDir);
  yield* folderProblems(host.files, path, folder);
  yield* problemOf(path, () => checkSecretsFolder(host, join(folder, 'secrets')));
}

function* apiProblems(files: Files, { api: { enabled, tls } }: Configuration): Iterable<ConfigurationProblem> {
  if (enabled && tls !== undefined) yield* problemOf(['api', 'tls'], () => readTls(files, tls));
}

function* overwatchProblems(host: Host, configuration: Configuration): Iterable<ConfigurationProblem> {
  const { overwatch } = configuration;
  const secrets = join(host.system.resolve(overwatch.data_dir), 'secrets');
  yield* dataFolderProblems(host, ['overwatch', 'data_dir'], overwatch.data_dir);
  yield* unservableZones(configuration);
  yield* apiProblems(host.files, configuration);
  if (peerSettings(overwatch).peers.length > 0) {
    const paths = overwatchPaths(secrets, overwatch.identity.node_id ?? host.name);
    yield* problemOf(overwatch.peers === undefined ? ['overwatch', 'dnssec', 'key_sync'] : ['overwatch', 'peers'], () =>
      checkIdentity(host, paths),
    );
  }
  yield* gossipProblems(host, ['overwatch', 'gossip'], join(secrets, 'gossip.keys'), overwatch.gossip);
}

function* agentProblems(host: Host, { agent }: Configuration): Iterable<ConfigurationProblem> {
  if (agent === undefined) return;
  const stateDir = ['agent', 'state_dir'];
  const { cert_path: certPath, key_path: keyPath } = agent.identity;
  yield* folderProblems(host.files, stateDir, host.system.resolve(agent.state_dir));
  yield* problemOf(stateDir, () => {
    const folder = existingStateFolder(host, agent.state_dir);
    if (folder === undefined) return;
    openPins(folder);
    openDrains({ folder, changed: () => {} });
  });
  for (const [name, path] of [['cert_path', certPath] as const, ['key_path', keyPath] as const])
    yield* folderProblems(host.files, ['agent', 'identity', name], dirname(host.system.resolve(path)));
  yield* problemOf(['agent', 'identity', 'key_path'], () => checkIdentity(host, agentPaths(host, agent)));
  yield* problemOf(['agent', 'control_socket'], () => checkControlPath(host.system, controlPath(agent)));
  yield* gossipProblems(host, ['agent', 'gossip'], join(host.system.resolve(agent.state_dir), 'gossip.keys'), agent.gossip);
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

function* gossipProblems(host: Host, path: ConfigurationPath, keyFile: string, gossip: GossipSettings): Iterable<ConfigurationProblem> {
  if (gossip?.encryption_key === undefined) return;
  const { encryption_key: key, bind_address: address = '0.0.0.0:7946', advertise_address: advertised } = gossip;
  yield* problemOf([...path, 'encryption_key'], () => openStoredKeys(host.files, keyFile, key));
  const bind = parseListenAddress(address);
  if (bind === undefined) yield error([...path, 'bind_address'], `${address} has no IP address`, 'use an address such as 0.0.0.0:7946');
  else if (advertised === undefined) yield* problemOf([...path, 'advertise_address'], () => detectedAddress(host.network, bind));
}

/** The start creates missing folders, so the innermost existing one must allow it. */
function* folderProblems(files: Files, path: ConfigurationPath, folder: string): Iterable<ConfigurationProblem> {
  yield* problemOf(
    path,
    () => {
      let existing = folder;
      while (!files.existsSync(existing) && dirname(existing) !== existing) existing = dirname(existing);
      if (!files.statSync(existing).isDirectory()) throw new Error(`${existing} is not a folder`);
      files.accessSync(existing, constants.W_OK | constants.X_OK);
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
export async function logProblems(host: HostWithLogs, { mode, overwatch }: Configuration): Promise<readonly ConfigurationProblem[]> {
  const { node_id: node } = overwatch.identity;
  if (mode !== 'overwatch' || node === undefined) return [];
  try {
    const owner = await nodeOfLog(host, join(overwatch.data_dir, 'log'));
    if (owner === undefined || owner === node) return [];
    const remedy = `use ${owner}, or set another overwatch.data_dir`;
    return [error(['overwatch', 'identity', 'node_id'], `the log in ${overwatch.data_dir} belongs to node ${owner}`, remedy)];
  } catch (thrown) {
    if (thrown instanceof LogError || isForbidden(thrown)) return [];
    throw thrown;
  }
}
