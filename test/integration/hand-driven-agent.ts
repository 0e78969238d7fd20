/**
 * An agent that a test controls completely: a real gossip member with a certificate, which sends
 * valid and invalid messages on request, and stores what it receives.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import type { TestContext } from 'node:test';
import type { Gossip } from '../../src/cluster/gossip/host/gossip.ts';
import { startGossip } from '../../src/cluster/gossip/host/start-gossip.ts';
import {
  type AgentMessage,
  type Claims,
  type Decoded,
  decodeAgentMessage,
  encodeAuthenticated,
  encodePlain,
  isAuthentic,
  type Mark,
  type MessageOf,
  type Rotation,
} from '../../src/cluster/identity/agent-messages.ts';
import { makeCertificate, type OwnCertificate } from '../../src/cluster/identity/certificate.ts';
import { createEnrollment, createHello, verifyAcceptance } from '../../src/cluster/identity/handshake.ts';
import { memberNameOf, writeMetadata } from '../../src/cluster/identity/member-metadata.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { until } from '../support/until.ts';

export const gossipKey = Buffer.alloc(32, 7).toString('base64');

export interface HandOptions {
  readonly agent: string;
  readonly tokens: Readonly<Record<string, string>>;
  /** The name of the overwatch and its gossip port. */
  readonly overwatch: { readonly name: string; readonly port: number };
  readonly boot?: number;
  readonly certificate?: OwnCertificate;
  readonly rotation?: Rotation;
  readonly region?: string;
  /** Gossip port. Default: a free one. */
  readonly port?: number;
}

export interface HandDrivenAgent {
  readonly gossip: Gossip;
  readonly certificate: OwnCertificate;
  /** All received messages that could be decoded. */
  readonly heard: readonly AgentMessage[];
  /** Enrolls at the overwatch, and resolves with the result. */
  introduce(): Promise<'welcomed' | MessageOf<'reject'>['reason']>;
  /** Sends a heartbeat with the shared key, and returns its bytes, so that they can be sent again. Default: the next sequence number. */
  heartbeat(more?: {
    readonly claims?: Claims | null;
    readonly mark?: Mark;
    readonly intervalMs?: number;
    readonly agent?: string;
  }): Uint8Array;
  /** Sends a report of latencies. */
  latencies(networks: MessageOf<'latency'>['networks']): void;
  leave(): void;
  send(bytes: Uint8Array): void;
  /** Waits for the acknowledgement of a message. */
  acknowledged(mark: Mark): Promise<void>;
  /** Boot and sequence number of the latest message. */
  mark(): Mark;
  close(): Promise<void>;
}

export function claimsOf(backends: readonly Partial<Claims['backends'][number]>[], missedThreshold = 3): Claims {
  const usual = { service: 'app.example.com', address: '127.0.1.1', port: 80, weight: 100, healthy: true, draining: null };
  return { missedThreshold, predictive: null, host: null, backends: backends.map((backend) => ({ ...usual, ...backend })) };
}

export async function handDrivenAgent(test: TestContext, options: HandOptions): Promise<HandDrivenAgent> {
  const { agent, tokens, overwatch, boot = 1, rotation = null, region = 'eu', port = 0 } = options;
  const certificate = options.certificate ?? makeCertificate(machine.randomness, { role: 'agent', id: agent, now: Date.now() });
  const heard: AgentMessage[] = [];
  const decoded: Decoded[] = [];
  const gossip = await startGossip(machine, {
    name: memberNameOf(agent),
    bind: `127.0.0.1:${port}`,
    key: gossipKey,
    preset: 'local',
    thread: false,
    meta: writeMetadata({ role: 'agent', region, version: '1.2.3' }, Date.now()),
    listeners: {
      messages: (batch) => {
        for (const { bytes } of batch) {
          const message = decodeAgentMessage(bytes);
          decoded.push(message);
          if ('message' in message) heard.push(message.message);
        }
      },
    },
  });
  let closed = false;
  const close = async () => {
    if (!closed) await gossip.close();
    closed = true;
  };
  test.after(close);
  const [joined] = await gossip.join([`127.0.0.1:${overwatch.port}`]);
  assert.equal(joined?.failure, undefined);

  const place = { address: '127.0.0.1', port: overwatch.port };
  const send = (bytes: Uint8Array) => gossip.send(place, bytes, { reliable: true, answered: true });
  let sequence = 0;
  let key: Uint8Array = randomBytes(32);
  const next = (): Mark => ({ boot, sequence: ++sequence });

  return {
    gossip,
    certificate,
    heard,
    send,
    close,
    mark: () => ({ boot, sequence }),
    async introduce() {
      const self = { agent, region, version: '1.2.3', certificate, rotation, tokens: new Map(Object.entries(tokens)) };
      const agentNonce = new Uint8Array(randomBytes(16));
      const from = heard.length;
      const sendHello = () => send(encodePlain(createHello(agent, agentNonce)));
      sendHello();
      // A real agent repeats its hello too, because the stream closes before an overwatch that is busy with its start has answered.
      const repeating = setInterval(sendHello, 3_000);
      const findChallenge = () => heard.slice(from).find((message) => message.type === 'challenge');
      const present = await until('a challenge', findChallenge).finally(() => clearInterval(repeating));
      assert(present.type === 'challenge');
      const introduced = createEnrollment(self, present, { agentNonce, mark: next(), pinned: undefined, now: Date.now() });
      assert('bytes' in introduced, JSON.stringify(introduced));
      send(introduced.bytes);
      const answer = await until('an answer to the hello', () =>
        decoded.find((one) => 'message' in one && ['accept', 'reject'].includes(one.message.type) && heard.indexOf(one.message) >= from),
      );
      assert('message' in answer);
      if (answer.message.type === 'reject') return answer.message.reason;
      const welcomed = verifyAcceptance(self, introduced, answer);
      assert('key' in welcomed, JSON.stringify(welcomed));
      ({ key } = welcomed);
      return 'welcomed';
    },
    heartbeat({ claims = null, mark = next(), intervalMs = 1_000, agent: name = agent } = {}) {
      const bytes = encodeAuthenticated({ type: 'heartbeat', agent: name, ...mark, intervalMs, signals: null, claims }, key);
      send(bytes);
      return bytes;
    },
    latencies: (networks) => send(encodeAuthenticated({ type: 'latency', agent, ...next(), networks }, key)),
    leave: () => send(encodeAuthenticated({ type: 'leave', agent, ...next() }, key)),
    async acknowledged({ boot: ofBoot, sequence: of }) {
      await until(`an acknowledgement of ${of}`, () => {
        const ack = decoded.find((one) => 'message' in one && one.message.type === 'ack' && one.message.sequence === of);
        if (ack === undefined || !('message' in ack) || ack.message.type !== 'ack') return undefined;
        assert.deepEqual([ack.message.boot, isAuthentic(ack, key)], [ofBoot, true]);
        return true;
      });
    },
  };
}
