/**
 * Agents without hosts: each has its own certificate, shared key, boot and sequence numbers, and sends the same messages as a
 * real one, with the same functions. They share one gossip member for the enrollment, and one UDP
 * socket for heartbeats, so the overwatch gets all of their messages, but has only one additional member.
 */
import { randomBytes } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { setTimeout } from 'node:timers/promises';
import type { GossipListeners } from '../../../src/cluster/gossip/host/gossip.ts';
import { startGossip } from '../../../src/cluster/gossip/host/start-gossip.ts';
import { keyRing, nonceBytes, parseKey } from '../../../src/cluster/gossip/wire/key-ring.ts';
import { decodeDatagram, encodeDatagram } from '../../../src/cluster/gossip/wire/wire.ts';
import { type Claims, decodeAgentMessage, encodeAuthenticated, encodePlain } from '../../../src/cluster/identity/agent-messages.ts';
import { makeCertificate } from '../../../src/cluster/identity/certificate.ts';
import {
  type AgentIdentity,
  createEnrollment,
  createHello,
  type PendingEnrollment,
  verifyAcceptance,
} from '../../../src/cluster/identity/handshake.ts';
import { machine } from '../../../src/platform/host/machine.ts';

export interface SimulatedAgent {
  readonly name: string;
  readonly service: string;
  readonly address: string;
}

export interface SimulatedAgents {
  /** Sends a heartbeat, with claims if the backend is given. */
  heartbeat(index: number, claimed?: { readonly healthy: boolean }): void;
  /** Number of sent heartbeats, including those with claims. */
  readonly sent: number;
  close(): Promise<void>;
}

export interface SimulatedAgentsOptions {
  readonly agents: readonly SimulatedAgent[];
  /** Gossip key in base64. */
  readonly key: string;
  readonly gossipPort: number;
  readonly token: string;
}

interface Life {
  readonly self: AgentIdentity;
  nonce: Uint8Array;
  introduced: PendingEnrollment | undefined;
  pairKey: Uint8Array | undefined;
  isRegistered: boolean;
}

const boot = Math.floor(Date.now() / 1_000);
const intervalMs = 1_000;
/** Slower than the enrollment limit of the overwatch, so that none is rejected. */
const hellosPerSecond = 300;
const host = '127.0.0.1';

/** Resolves when every agent is enrolled and its backend is acknowledged. */
export async function startSimulatedAgents({ agents, key, gossipPort, token }: SimulatedAgentsOptions): Promise<SimulatedAgents> {
  const parsed = parseKey(key);
  if (parsed === undefined) throw new Error('the gossip key must have 32 bytes');
  const ring = keyRing(parsed);
  const lives = agents.map(({ name, service }): Life => {
    const certificate = makeCertificate(machine.randomness, { role: 'agent', id: name, now: Date.now() });
    const self = { agent: name, region: 'r', version: '1', certificate, rotation: null, tokens: new Map([[service, token]]) };
    return { self, nonce: randomBytes(16), introduced: undefined, pairKey: undefined, isRegistered: false };
  });
  const byNonce = new Map<string, Life>();
  const nonceText = (nonce: Uint8Array) => Buffer.from(nonce).toString('hex');
  /** One sequence for all agents, which increases for each of them, and identifies the agent of an acknowledgement. */
  let sequence = 0;
  let sent = 0;
  const unacknowledged = new Map<number, Life>();

  function receive(bytes: Uint8Array): void {
    const decoded = decodeAgentMessage(bytes);
    if ('rejected' in decoded) return;
    const { message } = decoded;
    const life = 'agentNonce' in message ? byNonce.get(nonceText(message.agentNonce)) : undefined;
    if (life === undefined) return;
    if (message.type === 'challenge') {
      const mark = { boot, sequence: (sequence += 1) };
      const outcome = createEnrollment(life.self, message, { agentNonce: life.nonce, mark, pinned: undefined, now: Date.now() });
      if ('rejected' in outcome) throw new Error(outcome.rejected);
      life.introduced = outcome;
      gossip.send({ address: host, port: gossipPort }, outcome.bytes);
    } else if (message.type === 'accept' && life.introduced !== undefined) {
      const outcome = verifyAcceptance(life.self, life.introduced, decoded);
      if ('rejected' in outcome) throw new Error(outcome.rejected);
      life.pairKey = outcome.key;
    }
  }

  const name = `bench-${process.pid}-${agents[0]?.name}`;
  const limits = { streamsIn: 1_024, streamsInPerAddress: 1_024 };
  const listeners: GossipListeners = {
    messages(batch) {
      for (const { bytes } of batch) receive(bytes);
    },
  };
  const gossip = await startGossip(machine, { name, bind: `${host}:0`, key, preset: 'local', limits, listeners });
  const [joined] = await gossip.join([`${host}:${gossipPort}`]);
  if (joined?.failure !== undefined) throw new Error(joined.failure);

  const socket = createSocket({ type: 'udp4', recvBufferSize: 4 * 1024 * 1024, sendBufferSize: 4 * 1024 * 1024 });
  socket.bind(0, host);
  await once(socket, 'listening');
  socket.on('message', (datagram) => {
    for (const message of decodeDatagram(datagram, ring).messages) {
      const decoded = message.type === 'user' ? decodeAgentMessage(message.bytes) : undefined;
      if (decoded === undefined || 'rejected' in decoded || decoded.message.type !== 'ack') continue;
      const life = unacknowledged.get(decoded.message.sequence);
      if (life !== undefined) life.isRegistered = true;
      unacknowledged.delete(decoded.message.sequence);
    }
  });

  function claimsOf(index: number, healthy: boolean): Claims {
    const { service, address } = agents[index] as SimulatedAgent;
    return {
      missedThreshold: 1_000,
      predictive: null,
      backends: [{ service, address, port: 80, weight: 1, healthy, draining: null }],
      host: null,
    };
  }

  function heartbeat(index: number, claimed?: { readonly healthy: boolean }): void {
    const life = lives[index] as Life;
    if (life.pairKey === undefined) return;
    const { agent } = life.self;
    const claims = claimed === undefined ? null : claimsOf(index, claimed.healthy);
    const message = { type: 'heartbeat', agent, boot, sequence: (sequence += 1), intervalMs, signals: null, claims } as const;
    if (claims !== null) unacknowledged.set(sequence, life);
    const packet = encodeDatagram([{ type: 'user', bytes: encodeAuthenticated(message, life.pairKey) }], ring, randomBytes(nonceBytes), {
      crc: false,
    });
    socket.send(packet, gossipPort, host);
    sent += 1;
  }

  await repeatedly(
    lives,
    ({ pairKey }) => pairKey === undefined,
    (life) => {
      // A response to an earlier hello is too late.
      byNonce.delete(nonceText(life.nonce));
      life.nonce = randomBytes(16);
      byNonce.set(nonceText(life.nonce), life);
      gossip.send({ address: host, port: gossipPort }, encodePlain(createHello(life.self.agent, life.nonce)));
    },
  );
  const indices = new Map(lives.map((life, index) => [life, index]));
  await repeatedly(
    lives,
    ({ isRegistered }) => !isRegistered,
    (life) => heartbeat(indices.get(life) as number, { healthy: true }),
  );
  return {
    heartbeat,
    get sent() {
      return sent;
    },
    async close() {
      socket.close();
      await gossip.leave(200);
      await gossip.close();
    },
  };
}

/** Repeats an action at a limited rate for all agents that still need it, because messages can be lost. */
async function repeatedly(lives: readonly Life[], wants: (life: Life) => boolean, act: (life: Life) => void): Promise<void> {
  const everyMs = 20;
  const atOnce = Math.max(1, Math.round((hellosPerSecond * everyMs) / 1_000));
  for (;;) {
    const left = lives.filter(wants);
    if (left.length === 0) return;
    for (let from = 0; from < left.length; from += atOnce) {
      for (const life of left.slice(from, from + atOnce)) act(life);
      await setTimeout(everyMs);
    }
    await setTimeout(2_000);
  }
}
