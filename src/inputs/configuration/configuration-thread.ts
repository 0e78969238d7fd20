/**
 * Worker thread that reads and validates one configuration and sends it in serialized form. Started only by
 * reload.ts.
 */
import assert from 'node:assert/strict';
import { serialize } from 'node:v8';
import { parentPort, workerData } from 'node:worker_threads';
import { zoneSet } from '../../dns/zones/zones.ts';
import { encodeValue, TooLargeError } from '../../events/encoded-value.ts';
import { type Configuration, configuration as configurationSchema } from '../../events/settings/configuration.ts';
import { reachableListenAddresses } from '../../platform/listen.ts';
import { ConfigurationError } from './problem.ts';
import { type ReadConfiguration, readConfigurationAgain } from './read.ts';
import type { ConfigurationPiece, PackedConfiguration, PreparationProblem, PreparationRequest } from './reload.ts';
import { changesNeedingRestart } from './restart-required.ts';
import { redactSecrets } from './secrets.ts';
import { isPipe } from './source-file.ts';

assert(parentPort !== null, 'runs only as a worker thread');

/** Domains or servers in one piece. */
const pieceLength = 1_000;

const packed = prepareOrProblem(workerData as PreparationRequest);
const buffers = 'pieces' in packed ? [packed.bytes, ...packed.pieces] : [];
parentPort.postMessage(
  packed,
  buffers.map(({ buffer }) => buffer as ArrayBuffer),
);

function prepareOrProblem(request: PreparationRequest): PackedConfiguration | PreparationProblem {
  try {
    return prepare(request);
  } catch (error) {
    if (!(error instanceof TooLargeError)) throw error;
    return { error: `the log cannot store the configuration: ${error.message}`, remedy: 'divide the largest zone or region' };
  }
}

function prepare({ path, redactionKey, started }: PreparationRequest): PackedConfiguration | PreparationProblem {
  const read = readOrProblem(path, started.mode);
  if ('error' in read) return read;
  const { configuration } = read;
  const zones =
    started.mode === 'overwatch'
      ? zoneSet(configuration, reachableListenAddresses(configuration.dns.listen_address))
      : { problems: [], warnings: [] };
  if (zones.problems.length > 0) return { error: zones.problems.join('\n'), remedy: 'correct dns.zones in the configuration' };
  const redacted = redactSecrets(configuration, redactionKey);
  const { bytes, value } = encodeValue(configurationSchema, redacted.configuration);
  const { domains, regions } = value;
  const pieces: ConfigurationPiece[] = [
    ...parts(domains).map((part) => ({ domains: part })),
    ...regions.flatMap(({ servers }, region) => parts(servers).map((part) => ({ region, servers: part }))),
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

function readOrProblem(path: string, mode: Configuration['mode']): ReadConfiguration | PreparationProblem {
  try {
    return readConfigurationAgain({ path, mode, environment: process.env });
  } catch (error) {
    if (error instanceof ConfigurationError)
      return { error: error.message, remedy: isPipe(path) ? 'restart the node' : 'correct the file and reload again' };
    throw error;
  }
}

function parts<T>(all: readonly T[]): T[][] {
  return Array.from({ length: Math.ceil(all.length / pieceLength) }, (_, index) =>
    all.slice(index * pieceLength, (index + 1) * pieceLength),
  );
}
