/**
 * The gossip of a simulation: carries messages between agents and overwatches, and reports lost members. The protocol of real members has its
 * own simulations (`test/simulation/gossip`); this one has their interface and their timing.
 */
import { hostOf } from '../../base/values/host-port.ts';
import type { Gossip, GossipListeners, GossipOptions, JoinOutcome, MemberUpdate } from '../../cluster/gossip/host/gossip.ts';
import type { StoredKeys } from '../../cluster/gossip/host/gossip-keys.ts';
import type { startGossip } from '../../cluster/gossip/host/start-gossip.ts';
import type { Address } from '../../cluster/gossip/swim/address.ts';
import { type Member, ownVsn, type Sender } from '../../cluster/gossip/swim/swim-interface.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Network, Party } from './network.ts';

const port = 7946;
const latencyMs = 2;
/** Time until a member without an answer counts as failed: a probe, and the suspicion after it. */
const failedAfterMs = 6_000;
const joinTimeoutMs = 10_000;

/** The gossip address of an overwatch, from the documentation range. `index`: from 0 on. */
export const overwatchAddress = (index: number) => `198.51.100.${index + 1}`;

/** Messages are not encrypted here, so one key is as good as another. */
export const storedKeysOf = (key: string): StoredKeys => ({ texts: () => [key], mismatch: undefined, of: (running) => running });

interface Node extends Address {
  readonly party: Party;
  readonly listeners: GossipListeners;
  readonly self: Member;
  /** By name; with the time since when the member does not answer. */
  readonly members: Map<string, { readonly node: Node; silentSince: number | undefined }>;
  isClosed: boolean;
}

export interface SimulatedGossip {
  /** For a node at this address. */
  starterFor(party: Party, address: string): typeof startGossip;
  /** The process of the node was killed. */
  kill(party: Party): void;
  /** Finds lost members; called once a second. */
  probe(): void;
}

export function createGossip(clock: Pick<Clock, 'now' | 'schedule'>, network: Network): SimulatedGossip {
  const nodes = new Map<string, Node>();
  const streams = new Map<number, Node>();
  let lastStream = 0;

  const isConnected = (from: Node, to: Node) => !to.isClosed && nodes.get(to.address) === to && network.isConnected(from.party, to.party);
  const after = (delayMs: number, callback: () => void) => void clock.schedule(clock.now() + delayMs, callback);

  function notify({ listeners, isClosed }: Node, change: MemberUpdate['change'], member: Member): void {
    if (!isClosed) listeners.members?.([{ change, member: { ...member, since: clock.now() } }]);
  }

  function addMember(to: Node, node: Node): void {
    const known = to.members.get(node.self.name);
    if (known?.node === node && known.silentSince === undefined) return;
    to.members.set(node.self.name, { node, silentSince: undefined });
    notify(to, 'joined', node.self);
  }

  function deliver(from: Node, to: Node | undefined, bytes: Uint8Array, stream?: number): void {
    if (to === undefined || from.isClosed || !isConnected(from, to)) return;
    const sender: Sender = { address: from.address, port, ...(stream !== undefined && { stream }) };
    after(latencyMs, () => {
      if (isConnected(from, to)) to.listeners.messages?.([{ from: sender, bytes }]);
    });
  }

  function join(from: Node, text: string): Promise<JoinOutcome> {
    return new Promise((resolve) => {
      const to = nodes.get(hostOf(text));
      if (to === undefined || !isConnected(from, to)) {
        after(joinTimeoutMs, () => resolve({ address: text, joined: undefined, failure: 'it does not answer' }));
        return;
      }
      after(latencyMs, () => {
        addMember(from, to);
        addMember(to, from);
        resolve({ address: text, joined: { address: to.address, port }, failure: undefined });
      });
    });
  }

  function start(party: Party, address: string, { name, meta = new Uint8Array(), listeners }: GossipOptions): Gossip {
    const self: Member = { name, address, port, meta, vsn: ownVsn, incarnation: 1, state: 'alive', since: clock.now() };
    const node: Node = { party, address, port, listeners, self, members: new Map(), isClosed: false };
    nodes.set(address, node);
    const nodeOf = (to: string | Address) => (typeof to === 'string' ? node.members.get(to)?.node : nodes.get(to.address));
    const unused = () => Promise.reject(new Error('not simulated'));
    return {
      name,
      port,
      advertised: { address, port },
      members: () => [self, ...Array.from(node.members.values(), (member) => member.node.self)],
      join: (addresses) => Promise.all(addresses.map((text) => join(node, text))),
      send(to, bytes, { reliable = false, answered = false } = {}) {
        if (!reliable) return deliver(node, nodeOf(to), bytes);
        lastStream += 1;
        if (answered) streams.set(lastStream, node);
        deliver(node, nodeOf(to), bytes, lastStream);
      },
      answer(to, bytes) {
        if (to.stream === undefined) return deliver(node, nodes.get(to.address), bytes);
        deliver(node, streams.get(to.stream), bytes);
        streams.delete(to.stream);
      },
      authenticated() {},
      broadcast() {},
      updateMeta: async () => {},
      async leave() {
        for (const { node: other } of node.members.values()) {
          if (!isConnected(node, other)) continue;
          other.members.delete(name);
          notify(other, 'left', { ...self, state: 'left' });
        }
        return true;
      },
      keys: { list: async () => [], install: unused, use: unused, remove: unused },
      answersUdp: (to) =>
        new Promise((resolve) => {
          const other = nodes.get(to.address);
          const isAnswered = other !== undefined && isConnected(node, other);
          after(isAnswered ? latencyMs : 2_000, () => resolve(isAnswered));
        }),
      counters: unused,
      async close() {
        node.isClosed = true;
      },
    };
  }

  return {
    starterFor: (party, address) => async (options) => start(party, address, options),
    kill(party) {
      for (const node of nodes.values()) if (node.party[0] === party[0]) node.isClosed = true;
    },
    probe() {
      const now = clock.now();
      for (const node of nodes.values()) {
        for (const [name, member] of node.isClosed ? [] : node.members) {
          if (isConnected(node, member.node)) member.silentSince = undefined;
          else member.silentSince ??= now;
          if (member.silentSince === undefined || now - member.silentSince < failedAfterMs) continue;
          node.members.delete(name);
          notify(node, 'failed', { ...member.node.self, state: 'dead' });
        }
      }
    },
  };
}
