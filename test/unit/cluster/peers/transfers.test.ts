/** Intent that no single message or batch can hold. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { mergeReceived } from '../../../../src/cluster/peers/merge-received.ts';
import { PeerError, TooLongError } from '../../../../src/cluster/peers/operation.ts';
import { groupsForMessages, pullChanges } from '../../../../src/cluster/peers/transfers.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';
import { silentLogger } from '../../../../src/platform/logger.ts';

const changeOf = (time: number, ...names: readonly (string | number)[]) => ({
  id: String(time).repeat(12),
  version: `${String(time).padStart(15, '0')}-${'a'.repeat(12)}`,
  node: 'ams',
  at: 0,
  entries: names.map((name) => ({ section: 'cordon', name: String(name), value: { reason: 'x'.repeat(1_000) } })),
});
const namesIn = (changes) => changes.map(({ entries }) => entries.map(({ name }) => name).join(''));

it('fetches fewer buckets at a time until the response fits, and joins the entries of a change', async () => {
  const peerWith = (bucketsMax: number) => ({
    async request(_operation, { buckets }) {
      if (buckets.length > bucketsMax) throw new TooLongError('response too long');
      return { changes: [changeOf(1, ...buckets)] };
    },
  });
  assert.deepEqual(await pullChanges(peerWith(2), [1, 2, 3, 4, 5]), [changeOf(1, 1, 2, 3, 4, 5)]);
  await assert.rejects(pullChanges(peerWith(0), [1, 2]), TooLongError);
});

it('does not repeat a request after another error', async (test) => {
  const request = test.mock.fn(() => Promise.reject(new PeerError('no response')));
  await assert.rejects(pullChanges({ request }, [1, 2]), /no response/);
  assert.equal(request.mock.callCount(), 1);
});

it('sends the oldest changes first, and divides only one that no message can hold', () => {
  const changes = [changeOf(4, ...'fghij'), changeOf(1, 'a'), changeOf(3, ...'cde'), changeOf(2, 'b')];
  assert.deepEqual(groupsForMessages(changes, { messageBytes: 2_500, changeBytesMax: 3_500 }).map(namesIn), [
    ['a', 'b'],
    ['cde'],
    ['fgh'],
    ['ij'],
  ]);
});

it('merges in smaller steps what the log rejects as too large', async () => {
  const merged = [];
  const partsWith = (entriesMax: number) => ({
    engine: {
      async execute({ command: { changes } }) {
        if (namesIn(changes).join('').length > entriesMax) return { rejected: 'change-too-large', error: 'too large' };
        merged.push(namesIn(changes));
        return { events: [] };
      },
    },
    clock: virtualClock(0),
    node: 'fra',
    logger: silentLogger,
  });
  await mergeReceived(partsWith(2), 'ams', [changeOf(3, ...'cde'), changeOf(1, 'a'), changeOf(2, 'b')]);
  assert.deepEqual(merged, [['a', 'b'], ['cd'], ['e']]);
  await assert.rejects(mergeReceived(partsWith(0), 'ams', [changeOf(1, 'a', 'b')]), /fra cannot store changes: too large/);
});
