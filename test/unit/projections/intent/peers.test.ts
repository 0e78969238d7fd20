import assert from 'node:assert/strict';
import { it } from 'node:test';
import { mergeInto, versionOf } from '../../../../src/projections/intent/intent.ts';
import { isRemoved, membersOf } from '../../../../src/projections/intent/peers.ts';

const [first, renewed, ofOther] = ['a', 'b', 'c'].map((digit) => digit.repeat(64));

it('removes a peer with all its certificates, whichever of them the removal names', () => {
  for (const named of [first, renewed]) {
    const entries = [
      { name: first, value: { url: 'https://127.0.0.1:1' } },
      { name: first, setting: 'renewed', value: [renewed] },
      { name: ofOther, value: { url: 'https://127.0.0.1:2' } },
      { name: named, value: null },
    ];
    const changes = entries.map((entry, time) => ({ version: versionOf(time, 'a'), entries: [{ section: 'peer', ...entry }] }));
    const intent = mergeInto(new Map(), changes);
    assert.deepEqual(
      [first, renewed, ofOther].map((each) => isRemoved(intent, each)),
      [true, true, false],
    );
    assert.deepEqual(membersOf({ intent }), [{ url: 'https://127.0.0.1:2', fingerprint: ofOther }]);
  }
});
