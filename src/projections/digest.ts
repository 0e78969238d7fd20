/**
 * SHA-256 of the canonical encoding of a state. Maps and objects are encoded in key order, so the digest does not
 * depend on the history of the state. Derived data is omitted.
 */

import { createHash, type Hash } from 'node:crypto';
import { runSteps } from '../base/steps.ts';
import { hasChanges } from './configuration/runtime-changes.ts';
import { allEntries, subjectKey } from './intent/intent.ts';
import { detectsOutliers } from './outliers/server-records.ts';
import { endpointText } from './servers/endpoint.ts';
import { type Registry, type Server, serversOf } from './servers/registry.ts';
import type { State } from './state.ts';

/**
 * The digest of a state. The same events up to the same (position, at) give the same digest (I3), also if a checkpoint replaces the first
 * of them: where the last checkpoint is in the log is not part of the digest.
 */
export function digest(state: State): string {
  return runSteps(digestInSteps(state));
}

/** The same in steps, because the digest of a large state takes a second. The state must not change meanwhile. */
export function* digestInSteps(state: State): Generator<undefined, string> {
  const {
    deadlines: _derived,
    networkOwners: _indexed,
    removedNetworks: _counted,
    checkpoint: _place,
    // These affect no answer, and earlier checkpoints lack them.
    emptiedAt: _history,
    takeovers: _forPeers,
    removedServers: _cached,
    removedRecords: _cachedRecords,
    observedZones: _atProvider,
    configuration,
    monitors,
    leases,
    discovered,
    clusterNames,
    clusterStatuses,
    regionDrains,
    addressDrains,
    shifts,
    freezes,
    frozenServices,
    measuredDrains,
    serverRecords,
    comparisons,
    pendingChecks,
    nameChecks,
    replacedServers,
    deletedPrimaries,
    aliasTargets,
    latencyGroups,
    runtimeChanges,
    intent,
    history,
    ...folds
  } = state;
  const hash = createHash('sha256');
  const registry = new Map(Array.from(folds.registry.keys(), (service) => [service, byEndpoint(folds.registry, service)]));
  // The records of other names affect no answer, and earlier checkpoints lack them.
  const compared = new Map([...serverRecords].filter(([service]) => detectsOutliers(configuration, service)));
  const parts = {
    ...folds,
    registry,
    // These describe the recording, and affect no answer.
    version: undefined,
    attested: undefined,
    configuration: configuration && { digest: configuration.digest, position: configuration.position },
    // Earlier TTLs of services affect no answer, and bundles from before they were stored keep their digest.
    keptUntil: { ...folds.keptUntil, answers: undefined },
    // Logs without monitors keep the digest that they had before monitors were added.
    // Those with monitors keep their recorded digest, which does not cover `latest`.
    ...(monitors.size > 0 && { monitors: new Map(Array.from(monitors, ([id, { latest: _latest, ...monitor }]) => [id, monitor])) }),
    ...(leases.size > 0 && { leases }),
    ...(discovered.size > 0 && { discovered }),
    ...(clusterStatuses.size > 0 && { clusterNames, clusterStatuses }),
    ...(regionDrains.size > 0 && { regionDrains }),
    ...(addressDrains.size > 0 && { addressDrains }),
    ...(shifts.size > 0 && { shifts }),
    ...(freezes.size > 0 && { freezes, holds: frozenServices }),
    ...(measuredDrains.size > 0 && { measuredDrains }),
    ...(compared.size > 0 && { serverRecords: compared }),
    ...(comparisons.size > 0 && { comparisons }),
    ...(pendingChecks.size > 0 && { pendingChecks }),
    ...(nameChecks.size > 0 && { nameChecks }),
    ...(replacedServers.size > 0 && { replacedServers }),
    ...(deletedPrimaries.size > 0 && { deletedPrimaries }),
    ...(aliasTargets.size > 0 && { aliasTargets }),
    ...(latencyGroups.length > 0 && { latencyGroups: new Map(latencyGroups.entries()) }),
    ...(hasChanges(runtimeChanges) && { runtimeChanges }),
    // The entries of a subject are in no order.
    ...(intent.size > 0 && {
      intent: new Map(Array.from(allEntries(intent), (entry) => [`${subjectKey(entry)} ${entry.setting}`, entry])),
      history,
    }),
  };
  for (const [name, part] of sorted(hash, 'o', definedEntries(parts))) {
    writeKey(hash, name);
    if (!(part instanceof Map)) write(hash, part);
    else
      for (const [key, inner] of sorted(hash, 'm', [...part])) {
        writeKey(hash, key);
        write(hash, inner);
        yield;
      }
  }
  return hash.digest('hex');
}

/** Independent of how the registry stores the servers. */
function byEndpoint(registry: Registry, service: string): ReadonlyMap<string, Server> {
  return new Map(Array.from(serversOf(registry, service), (server) => [endpointText(server.address, server.port), server]));
}

function write(hash: Hash, value: unknown): void {
  if (value instanceof Map) writeEntries(hash, 'm', [...value]);
  else if (Array.isArray(value)) {
    hash.update(`a${value.length}:`);
    for (const element of value) write(hash, element);
  } else if (typeof value === 'object' && value !== null) writeEntries(hash, 'o', definedEntries(value));
  else hash.update(`${JSON.stringify(value) ?? 'undefined'};`);
}

function writeEntries(hash: Hash, tag: string, entries: Entries): void {
  for (const [key, inner] of sorted(hash, tag, entries)) {
    writeKey(hash, key);
    write(hash, inner);
  }
}

type Entries = [unknown, unknown][];

function definedEntries(value: object): Entries {
  return Object.entries(value).filter(([, inner]) => inner !== undefined);
}

/** Writes the number of entries, and returns them in the order of their keys. */
function sorted(hash: Hash, tag: string, entries: Entries): Entries {
  hash.update(`${tag}${entries.length}:`);
  return entries.sort(([a], [b]) => (String(a) < String(b) ? -1 : 1));
}

function writeKey(hash: Hash, key: unknown): void {
  hash.update(`${JSON.stringify(key)}=`);
}
