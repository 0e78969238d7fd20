/**
 * Makes samples of connections. The kernel counts from the start of a connection, so the sampler remembers the counters of the
 * previous sample. An idle connection is not sampled again; otherwise, idle connections would outnumber the active ones.
 */
import { randomInt } from 'node:crypto';
import { createKeyTable } from './key-table.ts';
import type { TcpInfo, TcpInfoStatus, TcpSamples } from './tcp-info.ts';

/** Limit of tracked connections, and of samples in one poll (I9). Others are left out. */
const connectionsMax = 262_144;
const rttUsMax = 10_000_000;
/** A connection that one side has closed is not found, but its final counters follow when the other side closes it as well. */
const closingMs = 10_000;

/** A connection with counters since its start. The readers use one object for all connections. */
export interface Connection {
  /** Unique number of the connection, in two words. */
  idHigh: number;
  idLow: number;
  localPort: number;
  /** The remote address, most significant word first. */
  readonly remote: [number, number, number, number];
  /** Lowest round-trip time; 0 and the largest number mean none. */
  rttUs: number;
  sentSegments: number;
  retransmittedSegments: number;
  acknowledgedSegments: number;
  isClosed: boolean;
}

export const emptyConnection = (): Connection => ({
  idHigh: 0,
  idLow: 0,
  localPort: 0,
  remote: [0, 0, 0, 0],
  rttUs: 0,
  sentSegments: 0,
  retransmittedSegments: 0,
  acknowledgedSegments: 0,
  isClosed: false,
});

export interface Sampler {
  /** Starts a poll at this time. */
  begin(nowMs: number): void;
  add(connection: Connection): void;
  /** Number of open connections that this poll found. */
  readonly connections: number;
  /** Removes the connections that two polls did not find, after some time. */
  removeMissing(): void;
  /** The samples since the last call, valid until the next one. */
  take(): TcpSamples;
}

export function createSampler(minConnectionAgeMs: number): Sampler {
  const table = createKeyTable(connectionsMax, randomInt(2 ** 32));
  const column = () => new Uint32Array(connectionsMax);
  const [sent, retransmitted, acknowledged, foundIn] = [column(), column(), column(), column()];
  const [firstFoundMs, lastFoundMs] = [new Float64Array(connectionsMax), new Float64Array(connectionsMax)];
  let poll = 0;
  let now = 0;
  let connections = 0;
  let [filling, taken] = [createColumns(), createColumns()];

  const entryOf = ({ idHigh, idLow, isClosed }: Connection): number => {
    const known = table.find(idHigh, idLow);
    if (known !== -1 || isClosed) return known;
    const entry = table.add(idHigh, idLow);
    if (entry === -1) return -1;
    sent[entry] = retransmitted[entry] = acknowledged[entry] = 0;
    firstFoundMs[entry] = now;
    return entry;
  };

  return {
    begin(nowMs) {
      poll += 1;
      now = nowMs;
      connections = 0;
    },
    get connections() {
      return connections;
    },
    add(connection) {
      const entry = entryOf(connection);
      if (!connection.isClosed) {
        connections += 1;
        if (entry === -1) return;
        foundIn[entry] = poll;
        lastFoundMs[entry] = now;
        if (now - firstFoundMs[entry]! < minConnectionAgeMs) return;
      }
      const { rttUs, sentSegments, retransmittedSegments, acknowledgedSegments } = connection;
      const isKnown = entry !== -1;
      const newlyAcknowledged = (acknowledgedSegments - (isKnown ? acknowledged[entry]! : 0)) >>> 0;
      // The counter of a reset connection can be one lower than before.
      if (newlyAcknowledged === 0 || newlyAcknowledged === 0xffff_ffff || rttUs === 0 || rttUs > rttUsMax) return;
      const { count } = filling;
      if (count === connectionsMax) return;
      filling.count += 1;
      filling.localPort[count] = connection.localPort;
      for (let word = 0; word < 4; word++) filling.remoteAddress[count * 4 + word] = connection.remote[word]!;
      filling.rttUs[count] = rttUs;
      filling.sentSegments[count] = sentSegments - (isKnown ? sent[entry]! : 0);
      filling.retransmittedSegments[count] = retransmittedSegments - (isKnown ? retransmitted[entry]! : 0);
      filling.acknowledgedSegments[count] = newlyAcknowledged;
      if (!isKnown) return;
      sent[entry] = sentSegments;
      retransmitted[entry] = retransmittedSegments;
      acknowledged[entry] = acknowledgedSegments;
    },
    removeMissing() {
      const isMissing = (entry: number) => foundIn[entry]! < poll - 1 && lastFoundMs[entry]! < now - closingMs;
      for (let entry = 0; entry < table.end; entry++) if (table.has(entry) && isMissing(entry)) table.remove(entry);
    },
    take() {
      [filling, taken] = [taken, filling];
      filling.count = 0;
      return taken;
    },
  };
}

type Columns = { -readonly [Name in keyof TcpSamples]: TcpSamples[Name] };

/** The system provides the memory when it is first written, so unused entries cost nothing. */
function createColumns(size = connectionsMax): Columns {
  const column = () => new Uint32Array(size);
  return {
    count: 0,
    localPort: new Uint16Array(size),
    remoteAddress: new Uint32Array(4 * size),
    rttUs: column(),
    sentSegments: column(),
    retransmittedSegments: column(),
    acknowledgedSegments: column(),
  };
}

export const noSamples: TcpSamples = createColumns(0);

/** A reader of all connections. `read` adds them to the sampler, and never rejects. */
export function pollWith(
  { kind, sampler }: { readonly kind: 'linux' | 'windows'; readonly sampler: Sampler },
  read: () => Promise<TcpInfoStatus>,
  stop: () => void = () => {},
): TcpInfo {
  let isClosed = false;
  let current: Promise<TcpInfoStatus> | undefined;
  return {
    kind,
    async poll() {
      if (isClosed) return { status: { state: 'off' }, samples: noSamples, connections: 0 };
      sampler.begin(performance.now());
      current = read();
      const status = await current;
      return { status, samples: sampler.take(), connections: sampler.connections };
    },
    async close() {
      isClosed = true;
      stop();
      await current;
    },
  };
}
