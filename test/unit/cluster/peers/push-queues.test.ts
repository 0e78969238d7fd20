import assert from 'node:assert/strict';
import { test } from 'node:test';
import { exchangeLimits } from '../../../../src/cluster/peers/intent-protocol.ts';
import { createPushQueues } from '../../../../src/cluster/peers/push-queues.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';

const whole = exchangeLimits.smallEntriesMax + 1;
const entries = Array.from({ length: whole }, (_, index) => ({ section: 'domain', name: `app${index}.example.com`, value: null }));

for (const [what, response, expected] of [
  [
    'one part of a large change to a peer that publishes it',
    { version: '0.8.0', statuses: [{ status: 'applied' }], publishing: true },
    [whole, 1],
  ],
  [
    'no part of a large change to a peer that has published it',
    { version: '0.8.0', statuses: [{ status: 'applied' }], publishing: false },
    [whole],
  ],
  [
    'no part of a large change to a peer that has suspended it',
    { version: '0.8.0', statuses: [{ status: 'suspended' }], publishing: true },
    [whole],
  ],
  [
    'no part of a large change to a peer that has replaced it',
    { version: '0.8.0', statuses: [{ status: 'replaced' }], publishing: true },
    [whole],
  ],
  ['no part of a large change after its push has failed', undefined, [whole]],
]) {
  test(`sends ${what}`, async () => {
    const clock = virtualClock(0);
    const sizes: number[] = [];
    const peer = {
      async request(_operation, { changes }) {
        sizes.push(...changes.map((change) => change.entries.length));
        return response ?? Promise.reject(new Error('connection refused'));
      },
    };
    const send = createPushQueues({ isRemoved: () => false, viewOf: () => ({ name: 'ns2' }), succeeded() {}, failed() {} }, clock, 'ns1');
    const receipts = [1, 2, 3].map(() => send(peer, { version: 'first', at: 0, entries }));
    await clock.moveTo(1);
    await Promise.all(receipts);
    assert.deepEqual(sizes, expected);
  });
}
