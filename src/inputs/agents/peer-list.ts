/** Asks each peer where its gossip listens, and announces the result to the agents. The channel has proven the certificates. */
import { z } from 'zod';
import { hostOf, joinHostPort } from '../../base/values/host-port.ts';
import { peerIdOf } from '../../cluster/identity/agent-messages.ts';
import { identityLimits } from '../../cluster/identity/limits.ts';
import { type Operation, type Peer, type Peers, unanswered } from '../../cluster/peers/operation.ts';
import type { Runtime } from '../../engine/runtime.ts';
import { changesSection, wholeEntry } from '../../projections/intent/intent.ts';
import type { Agents } from './agents.ts';

const shortText = z
  .string()
  .regex(/^\P{Cc}+$/u)
  .refine((text) => Buffer.byteLength(text) <= identityLimits.overwatchBytesMax);
/** `host`: null: it listens on all addresses, so that of its URL applies. `keys`: fingerprints of its gossip keys. */
const description = z.object({ name: shortText, host: shortText.nullable(), port: z.int().min(1).max(65_535), keys: z.array(z.string()) });
type Description = z.output<typeof description>;

/** Each side describes itself, so a connection in one direction is enough. A node without gossip does not serve it. */
const describe: Operation<Description, Description> = {
  path: '/gossip',
  request: description,
  response: description,
  requestBytesMax: 8_192,
  responseBytesMax: 8_192,
};

const askEveryMs = 10_000;
const responseMsMax = 5_000;

/** `keys`: fingerprints of the gossip keys of this node. `isUnconfirmed`: it has lost data, so its list may lack later peers. */
export function announcePeers(
  node: Runtime,
  channel: Peers,
  agents: Agents,
  keys: () => readonly string[],
  isUnconfirmed: () => boolean,
): void {
  const { state } = node.engine;
  const { clock, log } = node.world;
  const described = new WeakMap<Peer, Description>();
  let cancel: (() => void) | undefined;

  function own(): Description {
    const { bind_address: bind = '', advertise_address: advertise } = node.configuration.overwatch.gossip ?? {};
    const isAnywhere = advertise === undefined && ['', '0.0.0.0', '::'].includes(hostOf(bind));
    const { address, port } = agents.gossip.advertised;
    return { name: log.node, host: isAnywhere ? null : address, port, keys: [...keys()] };
  }

  function announce(): void {
    // Agents would leave the peers that it lacks.
    if (isUnconfirmed()) return;
    const members = channel.peers().map((peer) => {
      const known = described.get(peer);
      const overwatch = known && {
        name: known.name,
        address: known.host === null ? `${new URL(peer.url).hostname}:${known.port}` : joinHostPort(known.host, known.port),
        fingerprint: Buffer.from(peer.currentFingerprint(), 'hex'),
      };
      return { id: peerIdOf(peer.fingerprint), overwatch: overwatch ?? null };
    });
    const removals = [...(state.intent.get('peer')?.values() ?? [])]
      .flatMap((entries) => wholeEntry(entries) ?? [])
      .filter(({ name, value }) => value === null && /^[0-9a-f]{64}$/.test(name))
      .sort((a, b) => (a.change.version < b.change.version ? 1 : -1));
    const removed = removals.slice(0, identityLimits.removedPeersMax).map(({ name }) => peerIdOf(name));
    agents.announcer.announce({ members: members.slice(0, identityLimits.peersMax), removed });
  }

  /** A peer without a common key has a gossip of its own, with other agents. */
  function receive(peer: Peer, received: Description): void {
    if (received.keys.some((key) => keys().includes(key))) described.set(peer, received);
    if (cancel !== undefined) announce();
  }

  /** The exchange of intent reports peers that cannot be reached. */
  async function ask(peer: Peer): Promise<void> {
    const response = await peer.request(describe, own(), responseMsMax).catch(unanswered);
    if (response !== undefined) receive(peer, response);
  }

  function askAfter(ms: number): void {
    cancel?.();
    cancel = clock.schedule(clock.now() + ms, () => {
      askAfter(askEveryMs);
      announce();
      for (const peer of channel.peers()) void ask(peer);
    });
  }

  channel.serve(describe, (received, peer) => {
    receive(peer, received);
    return own();
  });
  node.onChange(({ cause }) => {
    if (cancel === undefined || !('event' in cause)) return;
    if (cause.event.type === 'configuration.applied' || changesSection(cause.event, 'peer')) askAfter(0);
  });
  node.onStart(
    () => askAfter(0),
    () => {
      cancel?.();
      cancel = undefined;
    },
  );
}
