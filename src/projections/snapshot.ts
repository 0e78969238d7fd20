/**
 * Encodes a state for snapshots, and decodes it. The format is a sequence of MessagePack values, one for each field or
 * part of a map, so that a large state can be encoded in small steps. Maps keep their order, which is visible in lists
 * of servers. Derived data (deadlines, indexes and lookup tables) is not stored but computed again. The input
 * is trusted: the caller verifies a hash first.
 */

import { Decoder, Encoder, ExtensionCodec } from '@msgpack/msgpack';
import { chunksOf } from '../base/lists.ts';
import { rebuildOwners } from './clients/network-owners.ts';
import { activeConfigurationOf } from './configuration/configuration.ts';
import { completeConfiguration } from './configuration/runtime-changes.ts';
import { putServer, type Registry, type Server, serversOf } from './servers/registry.ts';
import { initialState, type MutableState, type State } from './state.ts';
import { setPendingDeadlines } from './timers.ts';

/** Map entries per piece: a few milliseconds of work. */
const entriesInPiece = 64;

const mapExtension = 0;
const extensionCodec = new ExtensionCodec();
const encoder = new Encoder({ extensionCodec, ignoreUndefined: true });
/** A new decoder each time, because a decoder keeps a reference to its last input. */
const createDecoder = () => new Decoder({ extensionCodec });
extensionCodec.register({
  type: mapExtension,
  encode: (value) => (value instanceof Map ? encoder.encode([...value].flat(1)) : null),
  decode: (bytes) => fill(new Map(), createDecoder().decode(bytes) as unknown[]),
});

/** The fields of a state without derived data. */
type Folds = Omit<State, 'deadlines' | 'networkOwners' | 'removedNetworks' | 'configuration' | 'registry'>;
type Active = NonNullable<State['configuration']>;
/** The configuration file as JSON: it is large and encoded in one piece, and the engine writes JSON several times faster. */
type StoredConfiguration = Pick<Active, 'digest' | 'position' | 'at'> & { readonly json: string };

/**
 * Encodes the state at the time of the call, in pieces. Later events do not affect the pieces, because data that
 * projections change in place is copied first.
 */
export function encodeInPieces(state: State): Iterable<Uint8Array> {
  const { deadlines: _derived, networkOwners: _indexed, removedNetworks: _counted, configuration, registry, latencies, ...folds } = state;
  // The values of latencies are never changed, and copying a hundred thousand of them would stall the thread.
  return pieces({ ...(copied(folds) as Folds), latencies: new Map(latencies) }, configuration, copied(registry) as Registry);
}

function* pieces(folds: Folds, configuration: Active | undefined, registry: Registry): Generator<Uint8Array> {
  // A separate encoder, because the other one would keep a buffer of this size.
  if (configuration !== undefined) yield new Encoder({ ignoreUndefined: true }).encode(['configuration', stored(configuration)]);
  for (const services of chunksOf([...registry.keys()], entriesInPiece)) {
    yield encoder.encode(['registry', ...services.flatMap((service) => [...serversOf(registry, service)])]);
  }
  for (const [name, value] of Object.entries(folds)) {
    // Undefined values are omitted: MessagePack would encode them as nil.
    if (value === undefined) continue;
    if (!(value instanceof Map)) {
      yield encoder.encode([name, value]);
      continue;
    }
    for (const entries of chunksOf([...value], entriesInPiece)) yield encoder.encode([name, ...entries.flat(1)]);
  }
}

function stored({ file, digest, position, at }: Active): StoredConfiguration {
  return { digest, position, at, json: JSON.stringify(file.configuration) };
}

function restored({ json, ...rest }: StoredConfiguration): Active {
  return activeConfigurationOf({ configuration: JSON.parse(json), ...rest });
}

/**
 * Projections change maps, their entries, and the lists in those. Deeper data comes from events, which are immutable,
 * so it is shared.
 */
function copied(value: unknown, depth = 0): unknown {
  if (value instanceof Map) return new Map(Array.from(value, ([key, inner]) => [key, copied(inner, 1)]));
  if (Array.isArray(value)) return value.slice();
  if (typeof value !== 'object' || value === null || depth > 1) return value;
  const copy: Record<string, unknown> = { ...value };
  for (const key in copy) if (typeof copy[key] === 'object') copy[key] = copied(copy[key], 2);
  return copy;
}

export function encodeState(state: State): Uint8Array {
  return Buffer.concat([...encodeInPieces(state)]);
}

/** Decodes the output of `encodeInPieces` and computes the derived data again. */
export function decodeState(bytes: Uint8Array): MutableState {
  const state = initialState();
  // The configuration comes first, so that names can share its strings.
  const known = (name: unknown) => state.configuration?.domains.get(name as string)?.name ?? name;
  for (const piece of createDecoder().decodeMulti(bytes)) {
    const [name, ...values] = piece as [keyof State, ...unknown[]];
    if (name === 'configuration') state.configuration = restored(values[0] as StoredConfiguration);
    else if (name === 'registry') for (const server of values) putServer(state.registry, restoredServer(server as Server, known));
    else if (state[name] instanceof Map) fill(state[name], values, known);
    else Object.assign(state, { [name]: values[0] });
  }
  completeConfiguration(state);
  setPendingDeadlines(state);
  rebuildOwners(state.networkOwners, state.latencies);
  return state;
}

/** Undefined values were omitted. */
function restoredServer({ service, host, healthCheck, agent, dnsName, ...server }: Server, known: (name: unknown) => unknown): Server {
  return { service: known(service) as string, host, healthCheck, agent, dnsName, ...server };
}

function fill(map: Map<unknown, unknown>, flat: readonly unknown[], known = (key: unknown) => key): Map<unknown, unknown> {
  for (let index = 0; index < flat.length; index += 2) map.set(known(flat[index]), flat[index + 1]);
  return map;
}
