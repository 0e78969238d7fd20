/** Reads and validates the configuration of a reload, and serializes it, so that it can leave its thread in pieces. */

import { serialize } from 'node:v8';
import { chunksOf } from '../../../base/lists.ts';
import { zoneSet } from '../../../dns/zones/zones.ts';
import { encodeValue, TooLargeError } from '../../../events/encoded-value.ts';
import { type Configuration, configuration as configurationSchema } from '../../../events/settings/configuration.ts';
import type { Domain } from '../../../events/settings/domains.ts';
import type { Region } from '../../../events/settings/regions.ts';
import type { Host } from '../../../platform/host/host.ts';
import { reachableListenAddresses } from '../../../platform/listen.ts';
import { ConfigurationError } from '../problem.ts';
import { type ReadConfiguration, readConfigurationAgain } from '../read.ts';
import { changesNeedingRestart } from '../restart-required.ts';
import { type RedactedConfiguration, redactSecrets } from '../secrets.ts';
import { isPipe } from '../source-file.ts';

export interface PreparationRequest {
  readonly path: string;
  readonly redactionKey: Uint8Array;
  /** The configuration at start. */
  readonly started: Configuration;
}

export interface PreparationProblem {
  readonly error: string;
  readonly remedy: string;
}

/** What a reload does not change. */
export interface KeptValues {
  /** Changed settings that require a restart. */
  readonly needRestart: readonly string[];
  /** Environment variables in the configuration: a running process cannot see new values. */
  readonly variables: readonly string[];
}

export interface Findings extends Pick<RedactedConfiguration, 'digest' | 'secrets'>, KeptValues {
  readonly warnings: readonly string[];
}

/** The message of the worker thread. */
export interface PackedConfiguration extends Findings {
  /** Without domains, and its regions without servers. */
  readonly settings: Configuration;
  /** Each a `ConfigurationPiece`, serialized. */
  readonly pieces: readonly Uint8Array[];
  /** The complete configuration as encoded for the log. */
  readonly bytes: Uint8Array;
}

export type ConfigurationPiece =
  | { readonly domains: readonly Domain[] }
  /** `region`: its index. */
  | { readonly region: number; readonly servers: Region['servers'] };

/** Domains or servers in one piece. */
const pieceLength = 1_000;

export function packConfiguration(host: Host, request: PreparationRequest): PackedConfiguration | PreparationProblem {
  try {
    return prepare(host, request);
  } catch (error) {
    if (!(error instanceof TooLargeError)) throw error;
    return { error: `the log cannot store the configuration: ${error.message}`, remedy: 'divide the largest zone or region' };
  }
}

function prepare(host: Host, { path, redactionKey, started }: PreparationRequest): PackedConfiguration | PreparationProblem {
  const read = readOrProblem(host, path, started.mode);
  if ('error' in read) return read;
  const { configuration } = read;
  const zones =
    started.mode === 'overwatch'
      ? zoneSet(configuration, reachableListenAddresses(host.network, configuration.dns.listen_address))
      : { problems: [], warnings: [] };
  if (zones.problems.length > 0) return { error: zones.problems.join('\n'), remedy: 'correct dns.zones in the configuration' };
  const redacted = redactSecrets(configuration, redactionKey);
  const { bytes, value } = encodeValue(configurationSchema, redacted.configuration);
  const { domains, regions } = value;
  const pieces: ConfigurationPiece[] = [
    ...chunksOf(domains, pieceLength).map((part) => ({ domains: part })),
    ...regions.flatMap(({ servers }, region) => chunksOf(servers, pieceLength).map((part) => ({ region, servers: part }))),
  ];
  return {
    settings: { ...value, domains: [], regions: regions.map((region) => ({ ...region, servers: [] })) },
    pieces: pieces.map(serialize),
    bytes,
    digest: redacted.digest,
    secrets: redacted.secrets,
    warnings: [...read.warnings, ...zones.warnings],
    variables: read.variables,
    needRestart: changesNeedingRestart(started.mode, started, configuration),
  };
}

function readOrProblem(host: Host, path: string, mode: Configuration['mode']): ReadConfiguration | PreparationProblem {
  try {
    return readConfigurationAgain(host, { path, mode, environment: host.env });
  } catch (error) {
    if (error instanceof ConfigurationError)
      return { error: error.message, remedy: isPipe(host.files, path) ? 'restart the node' : 'correct the file and reload again' };
    throw error;
  }
}
