/** Which of two entries wins, in either order of arrival. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { allEntries, mergeInto, versionOf } from '../../../../src/projections/intent/intent.ts';

const change = (time, entry) => ({ id: String(time), version: versionOf(time, 'a'), node: 'fra', at: time, entries: [entry] });

function winnerOf(section, earlier, later) {
  const changes = [earlier, later].map((value, index) => change(index + 1, { section, name: 'x', value }));
  const [one, other] = [changes, changes.toReversed()].map((order) => [...allEntries(mergeInto(new Map(), order))]);
  assert.deepEqual(one, other);
  assert.equal(one.length, 1);
  return one[0].value;
}

it('keeps a peer removed, also against a later entry for it', () => {
  assert.equal(winnerOf('peer', null, { url: 'https://127.0.0.1:1' }), null);
  assert.equal(winnerOf('peer', { url: 'https://127.0.0.1:1' }, null), null);
});

it('lets the later entry of any other subject win, also over a removal', () => {
  assert.deepEqual(winnerOf('cordon', null, { reason: 'new disk' }), { reason: 'new disk' });
  assert.equal(winnerOf('cordon', { reason: 'new disk' }, null), null);
});

it('keeps the greater serial, also against a later one', () => {
  assert.equal(winnerOf('serial', 9, 5), 9);
  assert.equal(winnerOf('serial', 5, 9), 9);
});
