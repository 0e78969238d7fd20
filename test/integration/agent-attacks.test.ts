/**
 * Attacks on agent claims by attackers with the gossip key, which every web server has, on a real
 * overwatch with a real agent. All are rejected and recorded, and the honest agent stays in DNS.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { type Claims, encodeAuthenticated, encodePlain } from '../../src/cluster/identity/agent-messages.ts';
import { makeCertificate } from '../../src/cluster/identity/certificate.ts';
import { type AcceptedEnrollment, createEnrollment, createHello } from '../../src/cluster/identity/handshake.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { api } from '../e2e/overwatch-process.ts';
import {
  type AttackedOverwatch,
  type HonestAgent,
  honestBackend,
  makeAgent,
  otherService,
  standing,
  startAttackedOverwatch,
  startHonestAgent,
  tokens,
  weightedService,
} from '../support/attacked-overwatch.ts';
import { startFalseOverwatch } from '../support/false-overwatch.ts';
import { gossipWaiting } from '../support/gossip-members.ts';
import { claimsOf, type HostilePeer, type PeerWords, startHostilePeer } from '../support/hostile-peer.ts';
import { startRelay } from '../support/recording-relay.ts';
import { until } from '../support/until.ts';

const hourMs = 3_600_000;
/** The address to which attackers try to direct clients. */
const loot = '127.0.0.66';

let overwatch: AttackedOverwatch;
let honest: HonestAgent;

before(async () => {
  overwatch = await startAttackedOverwatch();
  honest = await startHonestAgent(overwatch);
});
after(async () => {
  await honest?.close();
  await overwatch?.close();
});

async function withPeer(words: PeerWords, attack: (peer: HostilePeer) => Promise<void>): Promise<void> {
  const peer = await startHostilePeer(overwatch, words);
  try {
    await attack(peer);
  } finally {
    await peer.close();
  }
}

function welcomed(outcome: AcceptedEnrollment | string): AcceptedEnrollment {
  assert(typeof outcome !== 'string', `refused: ${String(outcome)}`);
  return outcome;
}

/** Number of agent starts with heartbeats in the log. */
async function bootsOf(wanted: string): Promise<number> {
  const heartbeats = (await overwatch.events('heartbeat.received')).flatMap(({ data }) => data.heartbeats);
  return new Set(heartbeats.filter(({ agent }) => agent === wanted).map(({ boot }) => boot)).size;
}

/** The message was recorded and counted, and neither clients nor other agents were affected. */
async function wasRefused(agent: string, reason: string, about: 'a message' | 'a claim' = 'a message'): Promise<void> {
  await until(`agent.rejected says that ${agent} was ${reason}`, async () => (await overwatch.rejections(agent, reason)) > 0, {
    ...gossipWaiting,
    instead: async () => (await overwatch.events('agent.rejected')).map(({ data }) => data),
  });
  const counted = await overwatch.metric('overwatch_agent_rejections_total', { reason });
  assert(about === 'a claim' || counted > 0, `no metric counts ${reason}`);
  assert(!(await overwatch.answer()).includes(loot), 'clients are directed to the attacker');
  await honest.wasUndisturbed();
}

describe('attacker with only the gossip key', () => {
  it('is rejected with a wrong token', async () => {
    await withPeer({ agent: 'guesser', token: 'a token that was guessed' }, async (peer) => {
      assert.equal(await peer.introduce({ boot: 1, sequence: 1 }), 'wrong-token');
      await wasRefused('guesser', 'wrong-token');
      assert.equal((await overwatch.events('agent.pinned')).filter(({ data }) => data.agent === 'guesser').length, 0);
    });
  });

  it('gets no response under the name of another agent, and cannot use its own response for another name', async () => {
    await withPeer({ agent: 'impostor' }, async (peer) => {
      peer.send(encodePlain(createHello('honest', new Uint8Array(randomBytes(16)))));
      await peer.introduced({ boot: 1, sequence: 1 });
      const [presented, ...others] = peer.heard('challenge');
      assert(presented !== undefined && others.length === 0, 'the response for the name honest is sent to the member with that name');

      const self = {
        ...peer.self,
        agent: 'honest',
        certificate: makeCertificate(machine.randomness, { role: 'agent', id: 'honest', now: Date.now() }),
      };
      const { agentNonce } = presented.message;
      const mark = { boot: 2 ** 40, sequence: 1 };
      const hello = createEnrollment(self, presented.message, { agentNonce, mark, pinned: undefined, now: Date.now() });
      assert('bytes' in hello);
      peer.send(hello.bytes);
      await wasRefused('honest', 'replayed');
    });
  });

  it('cannot take over a name with its own certificate', async () => {
    await withPeer({ agent: 'web-2', member: 'web-2-first' }, async (first) => {
      welcomed(await first.introduce({ boot: 5, sequence: 1 }));
      await withPeer({ agent: 'web-2', member: 'web-2-second' }, async (second) => {
        assert.equal(await second.introduce({ boot: 6, sequence: 1 }), 'fingerprint-mismatch');
        await wasRefused('web-2', 'fingerprint-mismatch');
      });
    });
  });

  it('cannot send messages for an agent without its key', async () => {
    await withPeer({ agent: 'honest', member: 'forger' }, async (peer) => {
      peer.send(peer.heartbeat(new Uint8Array(randomBytes(32)), { boot: 2 ** 40, sequence: 1 }, claimsOf(loot)));
      await wasRefused('honest', 'wrong-mac');
      const leave = { type: 'leave', agent: 'honest', boot: 2 ** 40, sequence: 2 } as const;
      peer.send(encodeAuthenticated(leave, new Uint8Array(randomBytes(32))), true);
      await honest.wasUndisturbed();
      assert.deepEqual(await overwatch.events('agent.left'), []);
    });
  });

  it('cannot send heartbeats before it was accepted', async () => {
    await withPeer({ agent: 'early' }, async (peer) => {
      const { key } = await peer.introduced({ boot: 1, sequence: 1 });
      peer.send(peer.heartbeat(key, { boot: 1, sequence: 2 }, claimsOf(loot)));
      await wasRefused('early', 'agent-unknown');
    });
  });
});

describe('malicious agent', () => {
  it('cannot claim a backend of a service without its token', async () => {
    await withPeer({ agent: 'greedy' }, async (peer) => {
      const { key } = welcomed(await peer.introduce({ boot: 1, sequence: 1 }));
      const claims = claimsOf(loot);
      const backends = claims.backends.map((backend) => ({ ...backend, service: otherService }));
      peer.send(peer.heartbeat(key, { boot: 1, sequence: 2 }, { ...claims, backends }));
      await wasRefused('greedy', 'service-not-proven', 'a claim');
      assert.equal(await overwatch.answer(otherService), 'SERVFAIL');
    });
  });

  it('cannot take over the address of an active agent', async () => {
    const before = (await overwatch.events('server.registered')).find(({ data }) => data.agent === 'honest');
    assert(before !== undefined);
    await withPeer({ agent: 'robber' }, async (peer) => {
      const { key } = welcomed(await peer.introduce({ boot: 1, sequence: 1 }));
      const claims = claimsOf(before.data.address, before.data.port);
      const backends = claims.backends.map((backend) => ({ ...backend, healthy: false, draining: 'mine now' }));
      peer.send(peer.heartbeat(key, { boot: 1, sequence: 2 }, { ...claims, backends }));
      await wasRefused('robber', 'address-held', 'a claim');
    });
  });

  it('is ignored after it was revoked', async () => {
    await withPeer({ agent: 'revoked-one' }, async (peer) => {
      const { key } = welcomed(await peer.introduce({ boot: 1, sequence: 1 }));
      peer.send(peer.heartbeat(key, { boot: 1, sequence: 2 }, claimsOf(loot)));
      await until('it is in DNS', async () => (await overwatch.answer()).includes(loot), gossipWaiting);
      const revoked = await api(`${overwatch.apiUrl}/overwatch/agents/revoked-one/revoke`, 'POST', { reason: 'it was broken into' });
      assert.equal(revoked.status, 200, JSON.stringify(revoked.body));
      await until('DNS does without it', async () => !(await overwatch.answer()).includes(loot), gossipWaiting);
      peer.send(peer.heartbeat(key, { boot: 1, sequence: 3 }, claimsOf(loot)));
      await wasRefused('revoked-one', 'revoked');
      assert.equal(await peer.introduce({ boot: 2, sequence: 1 }), 'revoked');
    });
  });

  it('cannot change anything by repeating messages, or by sending messages from before its restart', async () => {
    await withPeer({ agent: 'web-3' }, async (peer) => {
      const { key } = welcomed(await peer.introduce({ boot: 7, sequence: 1 }));
      const old = peer.heartbeat(key, { boot: 7, sequence: 2 }, claimsOf('127.0.0.14'));
      const changed = peer.heartbeat(key, { boot: 7, sequence: 3 }, { ...claimsOf('127.0.0.14'), backends: [] });
      peer.send(old);
      await until('its backend is in DNS', async () => (await overwatch.answer()).includes('127.0.0.14'), gossipWaiting);
      peer.send(changed);
      await until('its backend is gone', async () => !(await overwatch.answer()).includes('127.0.0.14'), gossipWaiting);
      for (let count = 0; count < 50; count += 1) peer.send(old);
      await wasRefused('web-3', 'replayed');

      welcomed(await peer.introduce({ boot: 8, sequence: 1 }));
      peer.send(peer.heartbeat(key, { boot: 7, sequence: 1_000_000 }, claimsOf('127.0.0.14')));
      await wasRefused('web-3', 'too-old-boot');
      assert.equal(await peer.introduce({ boot: 7, sequence: 2_000_000 }), 'too-old-boot');
      assert(!(await overwatch.answer()).includes('127.0.0.14'));
    });
  });
});

describe('stolen agent host', () => {
  const withdrawn = (address: string, port?: number): Claims => {
    const claims = claimsOf(address, port);
    return { ...claims, backends: claims.backends.map((backend) => ({ ...backend, healthy: false, draining: 'mine now' })) };
  };

  it('cannot withdraw a configured server', async () => {
    await withPeer({ agent: 'thief-1' }, async (peer) => {
      const { key } = welcomed(await peer.introduce({ boot: 1, sequence: 1 }));
      peer.send(peer.heartbeat(key, { boot: 1, sequence: 2 }, withdrawn(standing)));
      await wasRefused('thief-1', 'address-held', 'a claim');
    });
  });

  for (const [whose, address] of [
    ['the configuration', standing],
    ['another agent', honestBackend],
  ] as const) {
    it(`cannot withdraw an address of ${whose} with another port`, async () => {
      const agent = `thief-of-${address}`;
      await withPeer({ agent }, async (peer) => {
        const { key } = welcomed(await peer.introduce({ boot: 1, sequence: 1 }));
        peer.send(peer.heartbeat(key, { boot: 1, sequence: 2 }, withdrawn(address, 9_999)));
        await until(
          'its drain is in the log',
          async () => (await overwatch.events('drain.started')).some(({ data }) => data.agent === agent),
          gossipWaiting,
        );
        await honest.wasUndisturbed();
      });
    });
  }

  it('cannot direct clients to networks that agents may not use', async () => {
    await withPeer({ agent: 'thief-2' }, async (peer) => {
      const { key } = welcomed(await peer.introduce({ boot: 1, sequence: 1 }));
      peer.send(peer.heartbeat(key, { boot: 1, sequence: 2 }, claimsOf('169.254.169.254')));
      await wasRefused('thief-2', 'address-not-allowed', 'a claim');
    });
  });

  it('cannot fill the log', async () => {
    await withPeer({ agent: 'thief-5', services: [otherService], token: tokens[otherService] }, async (peer) => {
      const { key } = welcomed(await peer.introduce({ boot: 1, sequence: 1 }));
      let sequence = 1;
      const backends = Array.from({ length: 300 }, (_, index) => {
        return { service: otherService, address: `127.0.${67 + (index >> 8)}.${index & 255}`, port: 80, healthy: true, draining: null };
      });
      const flood = () => {
        sequence += 1;
        const claims = { ...claimsOf(loot), backends: backends.map((backend) => ({ ...backend, weight: sequence })) };
        peer.send(peer.heartbeat(key, { boot: 1, sequence }, claims), true);
      };
      await until(
        'it is over its budget',
        async () => {
          flood();
          return (await overwatch.rejections('thief-5', 'over-budget')) > 0;
        },
        gossipWaiting,
      );
      const before = await overwatch.metric('log_position');
      for (let count = 0; count < 50; count += 1) flood();
      await honest.wasUndisturbed();
      const written = (await overwatch.metric('log_position')) - before;
      assert(written < 1_500, `${written} events of 50 messages with 300 changes each`);
    });
  });

  it('gets at most half of the answers besides one configured server, with two agents, forty addresses and any weight', async () => {
    const steal = async (peer: HostilePeer, from: number) => {
      const { key } = welcomed(await peer.introduce({ boot: 1, sequence: 1 }));
      const [backend] = claimsOf(loot).backends;
      assert(backend !== undefined);
      const backends = Array.from({ length: 20 }, (_, index) => {
        return { ...backend, service: weightedService, address: `127.0.66.${from + index}`, weight: 1_000_000 };
      });
      peer.send(peer.heartbeat(key, { boot: 1, sequence: 2 }, { ...claimsOf(loot), backends }), true);
    };
    const words = { services: [weightedService], token: tokens[weightedService] };
    await withPeer({ agent: 'thief-3', ...words }, async (first) => {
      await steal(first, 1);
      await withPeer({ agent: 'thief-4', ...words }, async (second) => {
        await steal(second, 101);
        const registered = async () => (await overwatch.events('server.registered')).filter(({ data }) => data.service === weightedService);
        await until('all are servers', async () => (await registered()).length === 41, gossipWaiting);
        let stolen = 0;
        for (let count = 0; count < 1_000; count += 1) if ((await overwatch.answer(weightedService)) !== standing) stolen += 1;
        assert(stolen > 400 && stolen < 600, `${stolen} of 1000`);
      });
    });
  });
});

describe('clock differences', () => {
  for (const [words, offMs] of [
    ['an hour ahead', hourMs],
    ['an hour behind', -hourMs],
  ] as const) {
    it(`an agent whose clock is ${words} is accepted`, async () => {
      const agent = `clock-${offMs > 0 ? 'ahead' : 'behind'}`;
      const now = Date.now() + offMs;
      await withPeer({ agent, certificate: makeCertificate(machine.randomness, { role: 'agent', id: agent, now }) }, async (peer) => {
        const boot = Math.floor(now / 1_000);
        const { key } = welcomed(await peer.introduce({ boot, sequence: 1 }));
        const address = offMs > 0 ? '127.0.0.15' : '127.0.0.16';
        peer.send(peer.heartbeat(key, { boot, sequence: 2 }, claimsOf(address)));
        await until('its backend is in DNS', async () => (await overwatch.answer()).includes(address), gossipWaiting);
        // The agent's clock is corrected, and its next start has a higher boot number.
        welcomed(await peer.introduce({ boot: boot + 1, sequence: 1 }));
        await honest.wasUndisturbed();
      });
    });
  }

  it('a certificate from the distant future is rejected', async () => {
    const certificate = makeCertificate(machine.randomness, { role: 'agent', id: 'time-traveller', now: Date.now() + 72 * hourMs });
    await withPeer({ agent: 'time-traveller', certificate }, async (peer) => {
      assert.equal(await peer.introduce({ boot: 1, sequence: 1 }), 'certificate-invalid');
      await wasRefused('time-traveller', 'certificate-invalid');
    });
  });
});

describe('messages captured from an agent', () => {
  it('are rejected while it runs and after its restart', async () => {
    const relay = await startRelay(overwatch.gossipPort);
    const place = await makeAgent({ name: 'watched', key: overwatch.key, overwatchNode: relay.place });
    try {
      const first = await place.start();
      await until('it is heard', async () => (await bootsOf('watched')) === 1, gossipWaiting);
      await until('some of it was captured', () => relay.captured.length > 4, gossipWaiting);
      const captured = relay.captured.slice();
      const resend = () => {
        for (const datagram of captured) relay.send(datagram);
      };
      resend();
      await wasRefused('watched', 'replayed');
      await first.end('SIGKILL');

      const second = await place.start();
      await until('its second start is heard', async () => (await bootsOf('watched')) === 2, { ...gossipWaiting, withinMs: 30_000 });
      resend();
      await wasRefused('watched', 'too-old-boot');
      await second.end('SIGKILL');
    } finally {
      await relay.close();
      await place.remove();
    }
  });
});

describe('false overwatch with the gossip key and without tokens', () => {
  for (const [words, prove] of [
    ['creates random proofs', () => new Uint8Array(randomBytes(32))],
    ["returns the agent's own proofs", (proof: Uint8Array) => proof],
  ] as const) {
    it(`that ${words} receives no claims`, async () => {
      const impostor = await startFalseOverwatch(overwatch.key, prove);
      const place = await makeAgent({ name: 'careful', key: overwatch.key, overwatchNode: impostor.place });
      const agent = await place.start();
      try {
        await until('the agent was welcomed by it', () => impostor.welcomes() > 0, gossipWaiting);
        // The agent retries, so it had time to send claims.
        await until('the agent tries again', () => impostor.welcomes() > 1, { ...gossipWaiting, withinMs: 30_000 });
        assert.match(agent.output(), /false-overwatch/);
        assert.deepEqual(impostor.told(), [], 'the false overwatch received claims');
        assert(!existsSync(join(place.folder, 'state', 'overwatches.json')), 'the false overwatch was pinned');
      } finally {
        await agent.end('SIGKILL');
        await impostor.gossip.close();
        await place.remove();
      }
    });
  }
});
