/** A member that says it is an overwatch, with a certificate to that name, the gossip key, and the token of no service. */
import { randomBytes } from 'node:crypto';
import type { Gossip } from '../../src/cluster/gossip/host/gossip.ts';
import { startGossip } from '../../src/cluster/gossip/host/start-gossip.ts';
import {
  decodeAgentMessage,
  encodeAuthenticated,
  encodePlain,
  type MessageOf,
  type MessageType,
} from '../../src/cluster/identity/agent-messages.ts';
import { makeCertificate, readCertificate } from '../../src/cluster/identity/certificate.ts';
import { createChallenge, type OverwatchIdentity } from '../../src/cluster/identity/handshake.ts';
import { memberNameOf, writeMetadata } from '../../src/cluster/identity/member-metadata.ts';
import { deriveSharedKey } from '../../src/cluster/identity/proofs.ts';
import { machine } from '../../src/platform/host/machine.ts';

export interface FalseOverwatch {
  readonly gossip: Gossip;
  /** `127.0.0.1:port`. */
  readonly place: string;
  /** How often it said welcome. */
  welcomes(): number;
  /** What was said to it beyond greetings and helloes. */
  told(): readonly MessageType[];
}

/** `prove`: what it makes of an agent's proof to have one of its own. */
export async function startFalseOverwatch(key: string, prove: (proof: Uint8Array) => Uint8Array): Promise<FalseOverwatch> {
  const overwatch = 'overwatch-1';
  const certificate = makeCertificate(machine.randomness, { role: 'overwatch', id: overwatch, now: Date.now() });
  const self: OverwatchIdentity = {
    overwatch,
    certificate,
    rotation: null,
    tokens: new Map(),
    nonceKey: randomBytes(32),
    replaceLostCertificate: 'never',
    tokenNameOf: (service) => service,
  };
  const told: MessageType[] = [];
  let welcomes = 0;
  const say = (agent: string, bytes: Uint8Array) => gossip.send(memberNameOf(agent), bytes, { reliable: true });

  function welcome({ agent, agentNonce, certificate: der, proofs }: MessageOf<'enroll'>): void {
    const theirs = readCertificate(der);
    if (theirs === undefined) return;
    // It has its own key pair, so it can seal; only the proofs are out of its reach.
    const sealing = deriveSharedKey(certificate.privateKey, theirs.publicKey, [theirs.fingerprint, certificate.fingerprint]);
    const accepted = proofs.map(({ service, proof }) => ({ service, proof: prove(proof) }));
    say(agent, encodeAuthenticated({ type: 'accept', overwatch, agentNonce, accepted, declined: [] }, sealing));
    welcomes += 1;
  }

  const gossip: Gossip = await startGossip(machine, {
    name: overwatch,
    bind: '127.0.0.1:0',
    key,
    preset: 'local',
    thread: false,
    meta: writeMetadata({ role: 'overwatch', region: 'demo', version: '1' }, Date.now()),
    listeners: {
      messages(batch) {
        for (const { bytes } of batch) {
          const decoded = decodeAgentMessage(bytes);
          if ('rejected' in decoded) continue;
          const { message } = decoded;
          if (message.type === 'hello') say(message.agent, encodePlain(createChallenge(self, message, Date.now())));
          else if (message.type === 'enroll') welcome(message);
          else told.push(message.type);
        }
      },
    },
  });
  return { gossip, place: `127.0.0.1:${gossip.port}`, welcomes: () => welcomes, told: () => told };
}
