/** The entries of the messages `connections` and `checks` (ADR 58), and how lists of entries are split into datagrams. */
import { connectionNetworksMax, measurementStates } from '../../events/agents/connections.ts';
import { identityLimits } from './limits.ts';
import { address, boolean, decimal, integer, listOf, network, nullable, oneOf, text, wireRecord } from './wire-fields.ts';

const port = integer(1, 65_535);
const count = integer(0, Number.MAX_SAFE_INTEGER);
const durationMs = integer(0, identityLimits.intervalMsMax);

const counts = wireRecord({
  newTotal: count,
  countingSince: count,
  newPerSecond: decimal(1e9),
  quietMs: count,
  open: count,
  isConfirmed: boolean,
  networks: listOf(wireRecord({ network, new: count, open: count }), connectionNetworksMax),
});

/** See `Measurement` in `events/agents/connections.ts`. `ageMs`: when it is sent. `intervalMs`: until the next one. */
export const measuredEndpoint = wireRecord({
  address,
  port,
  state: oneOf(measurementStates),
  reason: nullable(text(1, 1_000)),
  at: count,
  ageMs: durationMs,
  intervalMs: durationMs,
  counts: nullable(counts),
});

export const sourcePortsMax = 250;

export const checkedEndpoint = wireRecord({ address, port, isDraining: boolean, sourcePorts: listOf(port, sourcePortsMax) });

/** For everything in a datagram except its list. */
const headerBytes = identityLimits.agentBytesMax + 64;

/** Portions that fit a datagram. `bytesOf`: an upper bound. */
export function* portionsOf<T>(entries: Iterable<T>, bytesOf: (entry: T) => number): Generator<readonly T[]> {
  let portion: T[] = [];
  let bytes = headerBytes;
  for (const entry of entries) {
    if (portion.length > 0 && bytes + bytesOf(entry) > identityLimits.datagramBytesMax) {
      yield portion;
      portion = [];
      bytes = headerBytes;
    }
    portion.push(entry);
    bytes += bytesOf(entry);
  }
  if (portion.length > 0) yield portion;
}
