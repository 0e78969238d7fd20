/** The selection of the UDP implementation, and the reason for the fallback. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { loadUdp, selectUdp, whyNoBatches } from '../../../../src/native/select-udp.ts';

const unavailableReason = await whyNoBatches();

/** Simulates another machine, as reported by Node. */
async function where(part: 'arch' | 'platform', value: string, ask: () => Promise<void>): Promise<void> {
  const real = process[part];
  Object.defineProperty(process, part, { value });
  try {
    await ask();
  } finally {
    Object.defineProperty(process, part, { value: real });
  }
}

describe('UDP implementation', () => {
  test('uses kernel batches if the self-test passes', { skip: unavailableReason ?? false }, async () => {
    const { udp, fallbackReason } = await selectUdp();
    assert.deepEqual([udp.kind, udp.sharesPorts, fallbackReason], ['linux', true, undefined]);
  });

  test('uses node:dgram otherwise, and returns the reason', async () => {
    for (const [part, value, why] of [
      ['platform', 'sunos', 'batched datagrams require Linux, not sunos'],
      ['arch', 'mips', 'unsupported processor: mips'],
    ] as const) {
      await where(part, value, async () => {
        const { udp, fallbackReason } = await selectUdp();
        assert.deepEqual([udp.kind, udp.sharesPorts], ['plain', false]);
        if (part === 'platform' || process.platform === 'linux') assert.equal(fallbackReason, why);
      });
    }
  });

  test('a worker thread uses the implementation that opened its sockets', async () => {
    assert.equal((await loadUdp('plain')).kind, 'plain');
    assert.equal((await loadUdp('linux')).kind, 'linux');
  });
});
