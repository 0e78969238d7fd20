/**
 * The overwatches to which an agent reports: those of its configuration, and the peers that they announce, without the removed ones. An
 * announced peer is pinned before the first contact, so the gossip key and a token are not enough to take its place.
 *
 *     the overwatch                                       its announcements
 *     was announced by a trusted one                      count
 *     was the first to answer at a configured address     count
 *     any other, or a removed one                         are ignored
 */
import { z } from 'zod';
import { describeError } from '../../../base/program-error.ts';
import { canonicalAddress } from '../../../base/values/addresses.ts';
import { hostOf } from '../../../base/values/host-port.ts';
import { type MessageOf, peerIdOf } from '../../../cluster/identity/agent-messages.ts';
import type { Logger } from '../../../platform/logger.ts';
import type { Pins, StateFolder } from '../state-folder.ts';

export interface KnownOverwatches {
  /** The configured addresses come first. */
  addresses(): readonly string[];
  /** The name that the overwatch at an announced address must have; undefined: the address is configured. */
  nameAt(address: string): string | undefined;
  enrolled(address: string, overwatch: string): void;
  /**
   * Until the next enrollment at this IP address, the announced address of its overwatch is used too: it may have moved before a peer first
   * announced it. A host name follows a move by itself.
   */
  unreachable(address: string): void;
  /** Whether its announcements count. */
  isTrusted(overwatch: string): boolean;
  /** For an authentic message. Returns false if it cannot be stored. `onRemoved`: a replacement may have the same name and address. */
  receive(message: Announcement, onRemoved?: (overwatch: string) => void): boolean;
}

type Announcement = Pick<MessageOf<'peers'>, 'overwatch' | 'members' | 'removed'>;

export interface KnownOverwatchesOptions {
  readonly folder: Pick<StateFolder, 'read' | 'write'>;
  readonly pins: Pins;
  readonly configured: () => readonly string[];
  readonly logger: Pick<Logger, 'info' | 'warn'>;
}

const file = 'peers.json';
const fileSchema = z.object({
  /** The first overwatch that answered at each configured address. `hasMoved`: its announced address has changed, so both are used. */
  seeds: z.array(z.object({ address: z.string(), name: z.string(), isRemoved: z.boolean(), hasMoved: z.boolean().optional() })),
  /** `sources`: the overwatches that list it, and its id there. */
  announced: z.array(z.object({ name: z.string(), address: z.string(), sources: z.array(z.object({ name: z.string(), id: z.string() })) })),
  removed: z.array(z.string()),
});
type Stored = z.output<typeof fileSchema>;

/** Of each list in the file. */
const itemsMax = 256;

/** Throws `StateFolderError`. */
export function openKnownOverwatches({ folder, pins, configured, logger }: KnownOverwatchesOptions): KnownOverwatches {
  const nothing: Stored = { seeds: [], announced: [], removed: [] };
  let stored = folder.read(file, fileSchema) ?? nothing;
  let written = JSON.stringify(stored);
  const silent = new Set<string>();

  const seeds = () => stored.seeds.filter(({ address }) => configured().includes(address));
  const direct = () => configured().filter((address) => !stored.seeds.some((seed) => seed.isRemoved && seed.address === address));
  /** None if the configuration has no address left from which they were learned. */
  const announced = () => (seeds().length === 0 ? [] : stored.announced);
  const isSeed = (name: string) => seeds().some((seed) => seed.name === name && !seed.isRemoved);
  const isTrusted = (overwatch: string) => isSeed(overwatch) || announced().some(({ name }) => name === overwatch);
  const mayHaveMoved = (name: string) => seeds().some((seed) => seed.name === name && (seed.hasMoved || silent.has(seed.address)));
  const indirect = () => announced().filter(({ name, address }) => (!isSeed(name) || mayHaveMoved(name)) && !direct().includes(address));
  const addresses = () => [...new Set([...direct(), ...indirect().map(({ address }) => address)])];
  const isPinRemoved = (name: string, removed: readonly string[]) => removed.includes(peerIdOf(pins.fingerprintOf(name) ?? ''));

  /** On an unwritable disk the change applies until the agent stops. */
  function change(next: () => Stored): boolean {
    const before = addresses();
    try {
      const { seeds, announced, removed } = next();
      stored = { seeds: seeds.slice(-itemsMax), announced: announced.slice(-itemsMax), removed: removed.slice(-itemsMax) };
      if (JSON.stringify(stored) !== written) folder.write(file, stored);
      written = JSON.stringify(stored);
      return true;
    } catch (error) {
      written = '';
      logger.warn({ reason: describeError(error).message }, 'cannot store overwatches');
      return false;
    } finally {
      const after = addresses();
      for (const node of after) if (!before.includes(node)) logger.info({ node }, 'overwatch added');
      for (const node of before) if (!after.includes(node)) logger.info({ node }, 'overwatch removed');
    }
  }

  function afterAnnouncement({ overwatch: sender, members, removed: ids }: Announcement, onRemoved: (name: string) => void): Stored {
    const removed = [...new Set([...stored.removed, ...ids])];
    const isRemoved = (name: string) =>
      isPinRemoved(name, removed) || announced().some((peer) => peer.name === name && peer.sources.some(({ id }) => removed.includes(id)));
    const gone = new Set([...stored.seeds, ...announced()].map(({ name }) => name).filter(isRemoved));
    for (const name of gone) onRemoved(name);
    const listed = members.filter(({ id, overwatch }) => !removed.includes(id) && overwatch?.name !== sender);
    const peers = new Map<string, Stored['announced'][number]>();
    for (const peer of announced().filter(({ name }) => !gone.has(name))) {
      const sources = peer.sources.filter(({ name, id }) => (name === sender ? listed.some((each) => each.id === id) : !gone.has(name)));
      // A peer stays if all that listed it were removed, unless the sender does not know it.
      const isOrphan = peer.sources.length === 0 || peer.sources.some(({ name }) => gone.has(name));
      const isMember = peer.name === sender || listed.some(({ id }) => id === peerIdOf(pins.fingerprintOf(peer.name) ?? ''));
      if (sources.length > 0 || (isOrphan && (isMember || gone.has(sender)))) peers.set(peer.name, { ...peer, sources });
    }
    for (const { id, overwatch } of gone.has(sender) ? [] : listed) {
      if (overwatch === null) continue;
      const { name, address, fingerprint } = overwatch;
      if (pins.pin(name, Buffer.from(fingerprint).toString('hex'), pins.fingerprintOf(name)) === 'refused') continue;
      const others = peers.get(name)?.sources.filter((source) => source.name !== sender) ?? [];
      peers.set(name, { name, address, sources: [...others, { name: sender, id }].sort((a, b) => (a.name < b.name ? -1 : 1)) });
    }
    const marked = stored.seeds.map((seed) => (gone.has(seed.name) ? { ...seed, isRemoved: true } : seed));
    const moved = announced().flatMap(({ name, address }) => ((peers.get(name)?.address ?? address) === address ? [] : [name]));
    return {
      seeds: marked.map((seed) => (moved.includes(seed.name) ? { ...seed, hasMoved: true } : seed)),
      announced: [...peers.values()],
      removed,
    };
  }

  return {
    addresses,
    isTrusted,
    nameAt: (address) => indirect().find((peer) => peer.address === address)?.name,
    unreachable(address) {
      if (canonicalAddress(hostOf(address)) !== undefined) silent.add(address);
    },
    enrolled(address, name) {
      silent.delete(address);
      if (!direct().includes(address) || stored.seeds.some((seed) => seed.address === address)) return;
      const isSameFleet = seeds().length > 0 || stored.announced.some((peer) => peer.name === name);
      const known = isSameFleet ? stored : { ...nothing, removed: stored.removed };
      change(() => ({ ...known, seeds: [...known.seeds, { address, name, isRemoved: isPinRemoved(name, stored.removed) }] }));
    },
    receive(message, onRemoved = () => {}) {
      const { overwatch } = message;
      if (isTrusted(overwatch)) return change(() => afterAnnouncement(message, onRemoved));
      const remedy = `if it has replaced the overwatch at its address, delete ${file} in agent.state_dir and restart the agent`;
      logger.warn({ overwatch, remedy }, 'peers of unknown overwatch ignored');
      return true;
    },
  };
}
