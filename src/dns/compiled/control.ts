/**
 * The control buffer: current table generation, last publication, secrets of cookies, rate limit, NSID, pulse, services in doubt, and epoch and
 * counters of each reader. It outlives tables. Replaced blocks are freed by epoch: a reader stores the current epoch before it reads and 0 before it
 * blocks; the writer retires blocks under the current epoch, then increments it. They are free once every reader is offline or in
 * a later epoch. A returning reader stores its epoch before it reads, so it finds the new block, never the old one.
 */
import { rcodes, types } from '../protocol/codes.ts';
import { cookieSecretsBytes } from '../protocol/cookies.ts';
import { dnsLimits } from '../protocol/limits.ts';

/** One bit for each service. A node that has served more services since its start lets two share a bit, which affects only their TTL. */
const doubtWords = 2 ** 15;

const words = {
  generation: 0,
  epoch: 1,
  publication: 2,
  cookieSecrets: 8,
  rateLimit: 16,
  pulse: 20,
  nsidLength: 32,
  nsid: 33,
  doubts: 224,
  slots: 224 + doubtWords,
} as const;
/** One cache line each, so that workers do not slow each other down. */
const slotWords = 16;

/** Labels of the counters of responses, by type and rcode. */
export const typeLabels: readonly string[] = [...Object.keys(types), 'other', 'none'];
/** All types from this number on are unknown. */
export const knownTypes = types.CAA + 1;
export const labelOfType = Uint8Array.from({ length: knownTypes }, (_, type) => {
  const name = Object.entries(types).find(([, number]) => number === type)?.[0];
  return typeLabels.indexOf(name ?? 'other');
});
const rcodeLabels: readonly string[] = Object.keys(rcodes);
const transports = ['udp', 'tcp'] as const;
const dropReasons = ['short', 'response'] as const;
export const rcodeStride = 8;
export const answeredWords = typeLabels.length * rcodeStride;
/** Words of one worker's counters: responses over UDP, over TCP, then dropped packets over each. */
const countWords = 2 * answeredWords + 2 * dropReasons.length;

export interface Publication {
  /** 1, 2, 3, ... */
  readonly number: number;
  readonly position: number;
  readonly at: number;
}

export interface Control {
  readonly buffer: SharedArrayBuffer;
  readonly words: Int32Array;
  /** Number, position and time of the last publication. */
  readonly publication: BigInt64Array;
  readonly workers: number;
}

export function createControl(workers: number): Control {
  const total = words.slots + workers * slotWords + workers * countWords;
  const control = controlOf(new SharedArrayBuffer(8 * Math.ceil(total / 2)), workers);
  control.words[words.epoch] = 1;
  return control;
}

/** The same control buffer in another thread. */
export function controlOf(buffer: SharedArrayBuffer, workers: number): Control {
  return { buffer, words: new Int32Array(buffer), publication: new BigInt64Array(buffer, words.publication * 4, 3), workers };
}

export function generationOf({ words: shared }: Control): number {
  return Atomics.load(shared, words.generation);
}

export function setGeneration({ words: shared }: Control, generation: number): void {
  Atomics.store(shared, words.generation, generation);
}

export function epochOf({ words: shared }: Control): number {
  return Atomics.load(shared, words.epoch);
}

/** 0 means offline, so no epoch has that number. */
export function nextEpoch({ words: shared }: Control): void {
  const next = (Atomics.load(shared, words.epoch) + 1) | 0;
  Atomics.store(shared, words.epoch, next === 0 ? 1 : next);
}

const slotOf = (worker: number) => words.slots + worker * slotWords;

/** The worker can read blocks from now on, until `leaveEpoch`. */
export function enterEpoch(control: Control, worker: number): void {
  Atomics.store(control.words, slotOf(worker), epochOf(control));
}

/** Called before a worker blocks, and on behalf of a crashed worker. */
export function leaveEpoch({ words: shared }: Control, worker: number): void {
  Atomics.store(shared, slotOf(worker), 0);
}

/** Whether no reader can still use blocks that were retired in `epoch`. */
export function isEpochPast({ words: shared, workers }: Control, epoch: number): boolean {
  for (let worker = 0; worker < workers; worker += 1) {
    const seen = Atomics.load(shared, slotOf(worker));
    // The difference, because epochs wrap around.
    if (seen !== 0 && ((seen - epoch) | 0) <= 0) return false;
  }
  return true;
}

/** Called by the writer only. The number is written last, so a reader that reads it twice unchanged has read one publication. */
export function setPublication({ publication }: Control, { number, position, at }: Publication): void {
  Atomics.store(publication, 0, 0n);
  Atomics.store(publication, 1, BigInt(position));
  Atomics.store(publication, 2, BigInt(Math.trunc(at)));
  Atomics.store(publication, 0, BigInt(number));
}

export function publicationOf({ publication }: Control): Publication {
  for (;;) {
    const number = Atomics.load(publication, 0);
    const [position, at] = [Atomics.load(publication, 1), Atomics.load(publication, 2)];
    if (number === Atomics.load(publication, 0)) return { number: Number(number), position: Number(position), at: Number(at) };
  }
}

const doubtWordOf = (service: number): number => words.doubts + ((service >> 5) & (doubtWords - 1));

/** `service`: its number. Called by the writer only. */
export function setDoubtIn({ words: shared }: Control, service: number, isDoubted: boolean): void {
  if (isDoubted) Atomics.or(shared, doubtWordOf(service), 1 << service);
  else Atomics.and(shared, doubtWordOf(service), ~(1 << service));
}

export function isDoubtedIn({ words: shared }: Control, service: number): boolean {
  return (shared[doubtWordOf(service)]! & (1 << service)) !== 0;
}

/** The secrets that `createServerCookies` reads. */
export function cookieSecretsIn({ buffer }: Control): DataView {
  return new DataView(buffer, 4 * words.cookieSecrets, cookieSecretsBytes);
}

/** The name that queries with the NSID option get; undefined: none. */
export function nsidIn({ buffer, words: shared }: Control): Uint8Array | undefined {
  const length = Atomics.load(shared, words.nsidLength);
  return length === 0 ? undefined : new Uint8Array(buffer, 4 * words.nsid, length);
}

/** The length is written last, and the name of a running node never changes, so no reader sees half of one. */
export function setNsidIn({ buffer, words: shared }: Control, name: string | undefined): void {
  const { written } = new TextEncoder().encodeInto(name ?? '', new Uint8Array(buffer, 4 * words.nsid, dnsLimits.nsidBytesMax));
  Atomics.store(shared, words.nsidLength, written);
}

/** The time of the last pulse (`pulse.ts`), followed by its name in wire form. */
export const pulseWords = { seconds: words.pulse, name: words.pulse + 1 } as const;

/** Words of the rate limit: its mode, and how many responses a client network gets in a second. */
export const rateLimitWords = {
  mode: words.rateLimit,
  /** Responses that are identical. */
  identical: words.rateLimit + 1,
  /** All responses. */
  network: words.rateLimit + 2,
} as const;
/** `enforcePublic` is the default: `report` for private and loopback sources, and `enforce` for all others. */
export const rateLimitModes = { off: 0, report: 1, enforce: 2, enforcePublic: 3 } as const;

/** Position of a worker's counters. */
export function countsAt({ workers }: Control, worker: number): number {
  return words.slots + workers * slotWords + worker * countWords;
}

/** Position of its counters of dropped packets, by transport (0: UDP, 1: TCP) and reason. */
export const droppedAt = 2 * answeredWords;

export interface TableCounts {
  readonly answered: readonly {
    readonly transport: 'udp' | 'tcp';
    readonly type: string;
    readonly rcode: string;
    readonly count: number;
  }[];
  readonly dropped: readonly {
    readonly transport: 'udp' | 'tcp';
    readonly reason: 'short' | 'response';
    readonly count: number;
  }[];
}

/** Counts of one worker since its start; each wraps around at 2^32. */
export function countsOf(control: Control, worker: number): TableCounts {
  const from = countsAt(control, worker);
  const count = (at: number) => control.words[from + at]! >>> 0;
  const answered = transports.flatMap((transport, second) =>
    typeLabels.flatMap((type, typeIndex) =>
      rcodeLabels.map((rcode, rcodeIndex) => ({
        transport,
        type,
        rcode,
        count: count(second * answeredWords + typeIndex * rcodeStride + rcodeIndex),
      })),
    ),
  );
  const dropped = transports.flatMap((transport, second) =>
    dropReasons.map((reason, index) => ({ transport, reason, count: count(droppedAt + second * dropReasons.length + index) })),
  );
  return { answered: answered.filter(({ count: times }) => times > 0), dropped: dropped.filter(({ count: times }) => times > 0) };
}
