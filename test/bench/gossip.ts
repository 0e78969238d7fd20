/**
 * Network traffic of a host with an overwatch and an agent, among 100 such hosts with 1,000 services on three hosts each. The gossip of all
 * members is simulated with virtual time, and each message is encoded. Each agent sends heartbeats to each overwatch, and the complete list
 * of its services with a change. The headers of IP, UDP and TCP are included. What a host sends is also what it receives.
 */
import { timingPresets } from '../../src/cluster/gossip/swim/timing.ts';
import { keyRing, nonceBytes, parseKey } from '../../src/cluster/gossip/wire/key-ring.ts';
import type { Message } from '../../src/cluster/gossip/wire/messages.ts';
import { encodeDatagram, encodeStream } from '../../src/cluster/gossip/wire/wire.ts';
import { type Claims, encodeAuthenticated } from '../../src/cluster/identity/agent-messages.ts';
import { createCluster, type SimulatedMember } from '../simulation/gossip/cluster.ts';

const [hosts, services, replicas, settledMs, measuredMs] = [100, 1_000, 3, 60_000, 60_000] as const;
/** Of Constellation Agent, by its documentation. */
const expectedKbPerSecond = 15;
const heartbeatSeconds = 10;
const udpHeaderBytes = 20 + 8;
/** Handshake, data, its acknowledgement and the end: eight packets without options. */
const streamHeaderBytes = 8 * (20 + 20);

const ring = keyRing(parseKey(Buffer.alloc(32, 7).toString('base64'))!);
const nonce = new Uint8Array(nonceBytes);
const datagramBytes = (messages: readonly Message[], crc: boolean) =>
  udpHeaderBytes + encodeDatagram(messages, ring, nonce, { crc }).length;

function gossipBytes(): number {
  const cluster = createCluster(1, 2 * hosts, timingPresets.lan);
  const first = cluster.members[0] as SimulatedMember;
  for (const member of cluster.members) cluster.start(member, member === first ? [] : [first.place]);
  cluster.events.moveTo(settledMs);
  let bytes = 0;
  cluster.onOutput = (_, output) => {
    if (output.type === 'send') bytes += datagramBytes(output.messages, output.crc);
    else if (output.type === 'open') bytes += streamHeaderBytes + encodeStream(output.message, ring, nonce).length;
    else if (output.type === 'reply') bytes += encodeStream(output.message, ring, nonce).length;
  };
  cluster.events.moveTo(settledMs + measuredMs);
  return bytes / hosts;
}

function heartbeatBytes(claims: Claims | null): number {
  const count = { boot: 1_700_000_000, sequence: 100_000, intervalMs: 1_000 * heartbeatSeconds };
  const bytes = encodeAuthenticated({ type: 'heartbeat', agent: 'host-42', ...count, signals: null, claims }, new Uint8Array(32));
  return datagramBytes([{ type: 'user', bytes }], false);
}

const backends = Array.from({ length: (services * replicas) / hosts }, (_, index) => ({
  service: `service-${1_000 + index}.example.com`,
  address: '100.64.0.42',
  port: 20_000 + index,
  weight: 100,
  healthy: true,
  draining: null,
}));
const changeBytes = hosts * heartbeatBytes({ missedThreshold: 3, predictive: null, backends, host: null });
const gossip = gossipBytes() / measuredMs;
const heartbeats = (hosts * heartbeatBytes(null)) / heartbeatSeconds / 1_000;
const total = gossip + heartbeats;
console.log(
  `${hosts} hosts: gossip ${gossip.toFixed(1)} KB/s, heartbeats ${heartbeats.toFixed(1)} KB/s, sent by each host:`,
  `${(total / expectedKbPerSecond).toFixed(2)} times ${expectedKbPerSecond} KB/s; a changed service ${(changeBytes / 1_000).toFixed(0)} KB once`,
);
