/** Failures of the gossip thread: a crash is reported as an error, and no request waits forever. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Gossip } from '../../src/cluster/gossip/host/gossip.ts';
import { openGossipClient, openThreadChannel } from '../../src/cluster/gossip/host/gossip-client.ts';
import type { MemberSettings } from '../../src/cluster/gossip/host/gossip-commands.ts';
import { ownVsn } from '../../src/cluster/gossip/swim/swim-interface.ts';
import { timingPresets } from '../../src/cluster/gossip/swim/timing.ts';
import { transportLimits } from '../../src/cluster/gossip/transport/transport-limits.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { gossipWaiting, makeKey, startTestMember } from '../support/gossip-members.ts';
import { until } from '../support/until.ts';

const settings: MemberSettings = {
  name: 'one',
  bind: { host: '127.0.0.1', port: 0 },
  advertise: { address: '127.0.0.1', port: 0 },
  keys: [makeKey()],
  meta: new Uint8Array(),
  vsn: ownVsn,
  timing: timingPresets.local,
  limits: transportLimits,
  rejoinIntervalMs: 0,
};

/** A worker with this code instead of the gossip thread. `port` is connected to the owner. */
const worker = (lines: string) =>
  new URL(`data:text/javascript,${encodeURIComponent(`import { parentPort as port } from 'node:worker_threads';\n${lines}`)}`);

/** Reports its start, and runs the given code at the first request. */
const starts = (then: string) => {
  const self = '{ name: "one", address: "127.0.0.1", port: 1, incarnation: 1, state: "alive", since: 0 }';
  const started = `{ advertised: { address: "127.0.0.1", port: 1 }, port: 1, self: ${self} }`;
  return worker(`port.on('message', () => { ${then} }); port.postMessage({ type: 'started', started: ${started} });`);
};

async function open(file: URL): Promise<{ gossip: Gossip; failures: Error[] }> {
  const failures: Error[] = [];
  const gossip = await openGossipClient(machine.network, (tell) => openThreadChannel(settings, tell, file), {
    failed: (error) => void failures.push(error),
  });
  return { gossip, failures };
}

describe('a gossip thread that exits', { timeout: 30_000 }, () => {
  for (const [how, then, message] of [
    ['with an uncaught error', 'throw new Error("out of luck")', /^gossip thread crashed: out of luck$/],
    ['with an exit code', 'process.exit(7)', /^gossip thread crashed: exit code 7$/],
  ] as const)
    it(`${how} is reported once and rejects pending requests`, async () => {
      const { gossip, failures } = await open(starts(then));
      const asked = [gossip.counters(), gossip.keys.list(), gossip.leave(1_000)];
      for (const answer of asked) await assert.rejects(answer, { code: 'gossip-thread-died', message });
      await assert.rejects(gossip.counters(), { code: 'gossip-thread-died' });
      gossip.send('two', new Uint8Array(1));
      await gossip.close();
      assert.equal(failures.length, 1);
      assert.match(failures[0]?.message ?? '', message);
    });

  it('during the start fails the start', async () => {
    await assert.rejects(open(worker('throw new Error("no luck at all")')), { code: 'gossip-thread-died', message: /no luck at all/ });
    await assert.rejects(open(worker('')), { code: 'gossip-thread-died', message: /exit code 0$/ });
  });
});

describe('a busy owner', { timeout: 30_000 }, () => {
  it('receives messages up to the inbox limit; the others are counted', async () => {
    const key = makeKey();
    const limits = { inboxMessages: 50 };
    const [busy, other] = [await startTestMember({ key, name: 'busy', limits }), await startTestMember({ key, name: 'other' })];
    try {
      await other.gossip.join([busy.place]);
      await until(
        'they see each other',
        () => other.view('busy')?.state === 'alive' && busy.view('other')?.state === 'alive',
        gossipWaiting,
      );
      const sent = 200;
      // This thread owns both members, so it cannot receive the messages while it sends them.
      for (let index = 0; index < sent; index += 1) other.gossip.send('busy', new TextEncoder().encode(`${index}`));
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_000);
      await until(
        'all are accounted for',
        async () => {
          const { received, dropped } = await busy.gossip.counters();
          return received.user === sent && dropped['inbox-full'] > 0 && busy.texts().length + dropped['inbox-full'] === sent;
        },
        gossipWaiting,
      );
      const { dropped } = await busy.gossip.counters();
      assert.ok(busy.texts().length >= limits.inboxMessages && dropped['inbox-full'] >= sent - 3 * limits.inboxMessages);
    } finally {
      await Promise.all([busy, other].map(({ gossip }) => gossip.close()));
    }
  });
});
