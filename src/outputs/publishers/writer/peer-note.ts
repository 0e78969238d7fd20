/**
 * What an overwatch tells its peers for the selection of the writer: over their channel, or as a TXT record while they are cut off.
 *
 *     key=Zm9v,run=5f0c2a9b,count=12,fitness=ready,union=1,held=,works=q83v.7Ea1!x0Qe
 *
 * The record is public, and the addresses behind a proxy are not. So addresses and names are hashes of four characters, keyed with the
 * fingerprint of the author's certificate. `key` is the hash of nothing, by which a reader finds the author among its peers. An address in
 * `works` works in all its names, in all but those after `!`, or only in those after `+`. `lacks` may follow, with
 * the zones whose requests fail.
 */
import { createHmac } from 'node:crypto';

/**
 * How well an overwatch can write, the best first.
 *
 *     ready      nothing below applies
 *     settling   it has started, stalled or been unable to write in the last 30 s, so its health checks may be outdated
 *     behind     it has exchanged no intent since its start
 *     partial    its requests for a zone fail, and those of a peer do not
 *     blind      it reaches no server
 *     failing    its requests for all zones fail, or take more than 4 s
 *     unready    its answers do not depend on current health checks
 *     stopped    it stops, was removed, or has no zone at a provider
 */
export const fitnesses = ['ready', 'settling', 'behind', 'partial', 'blind', 'failing', 'unready', 'stopped'] as const;
export type Fitness = (typeof fitnesses)[number];

export const noteLengthMax = 1_800;
const hashLength = 4;
/** Leaves room for `works`. */
const listedMax = 50;

interface Header {
  /** Changes with each start and stall, so an equal one proves that the author ran in between. */
  readonly run: string;
  /** Increases with each note, so that a renewal changes the text. */
  readonly count: number;
  readonly fitness: Fitness;
  /** Whether the author has been cut off from a peer lately. */
  readonly hasUnion: boolean;
}

/** The names of one address. */
export interface AddressResults {
  readonly working: readonly string[];
  readonly others: readonly string[];
}

export interface OwnNote extends Header {
  /** The addresses of hosts that have returned to the network lately. */
  readonly held: readonly string[];
  readonly results: ReadonlyMap<string, AddressResults>;
  /** The zones whose requests fail. */
  readonly lacking?: readonly string[];
}

export interface PeerNote extends Header {
  /** All that the note states, without its count. */
  readonly content: string;
  readonly hasHeld: boolean;
  holds(address: string): boolean;
  lacks(zone: string): boolean;
  works(service: string, address: string): boolean;
}

function hasher(key: string): (text: string) => string {
  const known = new Map<string, string>();
  return (text) => known.getOrInsertComputed(text, () => createHmac('sha256', key).update(text).digest('base64url').slice(0, hashLength));
}

/**
 * If the room is short, the addresses with the most names come first, and then the shortest lists. An address without its list counts as
 * working in all its names: a further address costs clients a retry, and a missing one may be an outage.
 */
export function encodeNote(key: string, { run, count, fitness, hasUnion, held, results, lacking = [] }: OwnNote): string {
  const hash = hasher(key);
  const head = `key=${hash('')},run=${run},count=${count},fitness=${fitness},union=${Number(hasUnion)}`;
  const start = `${head},held=${held.slice(0, listedMax).map(hash).join('')},works=`;
  const end = lacking.length === 0 ? '' : `,lacks=${lacking.slice(0, listedMax).map(hash).join('')}`;
  const worksLengthMax = noteLengthMax - start.length - end.length;
  const entries = [...results]
    .filter(([, { working }]) => working.length > 0)
    .sort(([, one], [, other]) => other.working.length - one.working.length)
    .slice(0, Math.floor(worksLengthMax / (hashLength + 1)))
    .map(([address, { working, others }]) =>
      others.length <= working.length ? { address, sign: '!', names: others } : { address, sign: '+', names: working },
    )
    .sort((one, other) => one.names.length - other.names.length);
  let room = worksLengthMax - entries.length * (hashLength + 1);
  const texts = entries.map(({ address, sign, names }) => {
    if (names.length > 0) room -= 1 + names.length * hashLength;
    return names.length === 0 || room < 0 ? hash(address) : `${hash(address)}${sign}${names.map(hash).join('')}`;
  });
  return `${start}${texts.join('.')}${end}`;
}

/** Later releases may append fields. */
const pattern =
  /^key=([\w-]{4}),run=(\w+),count=(\d{1,15}),fitness=(\w+),union=([01]),held=([\w-]*),works=([\w.!+-]*)(?:,lacks=([\w-]*))?(?:,|$)/;

const hashesIn = (text: string): ReadonlySet<string> => new Set(text.match(/[\w-]{4}/g));

/** `keys`: the fingerprints of one peer. Undefined: the text is no note of that peer. */
export function decodeNote(keys: readonly string[], text: string): PeerNote | undefined {
  const [, tag, run = '', count, word, union, held = '', works = '', lacks = ''] = pattern.exec(text) ?? [];
  const hash = keys.map(hasher).find((each) => each('') === tag);
  const fitness = fitnesses.find((each) => each === word);
  if (hash === undefined || fitness === undefined) return undefined;
  const heldHashes = hashesIn(held);
  const lists = new Map(
    works
      .split('.')
      .map((entry) => [entry.slice(0, hashLength), { isOnly: entry[hashLength] === '+', names: hashesIn(entry.slice(hashLength)) }]),
  );
  return {
    run,
    fitness,
    count: Number(count),
    hasUnion: union === '1',
    content: text.replace(/,count=\d+/, ''),
    hasHeld: heldHashes.size > 0,
    holds: (address) => heldHashes.has(hash(address)),
    lacks: (zone) => hashesIn(lacks).has(hash(zone)),
    works(service, address) {
      const list = lists.get(hash(address));
      return list !== undefined && list.isOnly === (list.names.size > 0 && list.names.has(hash(service)));
    },
  };
}
