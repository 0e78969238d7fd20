import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fromWire, toWire } from '../../../../src/cluster/peers/intent-protocol.ts';

const changeAround = (now) => ({
  at: now - 1_000,
  entries: [
    { section: 'override', name: 'a', value: {}, until: now + 2_000, previous: { value: {}, until: now + 3_000 } },
    { section: 'override', name: 'b', value: {}, previous: { value: null } },
  ],
});

it('converts every time to the clock of the receiver, also the expiry that an undo restores', () => {
  assert.deepEqual(fromWire(toWire([changeAround(900_000)], 900_000), 50_000), [changeAround(50_000)]);
});
