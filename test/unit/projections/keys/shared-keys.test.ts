import assert from 'node:assert/strict';
import { it } from 'node:test';
import { mergeInto, versionOf } from '../../../../src/projections/intent/intent.ts';
import { gossipKeyEntries, keyChangesFor } from '../../../../src/projections/keys/shared-keys.ts';

const key = (digit: string) => digit.repeat(16);

/** Each step: the action, its key, and the keys of its origin afterwards. */
function changesFor(own: string, ...steps: readonly (readonly ['installed' | 'used' | 'removed', string, string])[]): string {
  const changes = steps.map(([action, digit, keys], index) => {
    const entries = gossipKeyEntries({ action, fingerprint: key(digit), keys: [...keys].map(key) }, undefined);
    return { id: '', version: versionOf(index, ''), node: '', at: 0, entries: [...entries] };
  });
  return keyChangesFor(mergeInto(new Map(), changes), [key(own)])
    .map(({ action, fingerprint }) => `${action} ${fingerprint[0]}`)
    .join(', ');
}

it('leads a node that missed two rotations to the last key before it removes any', () => {
  const first = [
    ['installed', '2', '12'],
    ['used', '2', '21'],
    ['removed', '1', '2'],
  ] as const;
  const second = [
    ['installed', '3', '23'],
    ['used', '3', '32'],
    ['removed', '2', '3'],
  ] as const;
  assert.equal(changesFor('1', ...first, ...second), 'installed 3, used 3, removed 1, removed 2');
});

it('changes nothing on a node with a gossip of its own', () => {
  assert.equal(changesFor('9', ['installed', '2', '12'], ['used', '2', '21']), '');
});
