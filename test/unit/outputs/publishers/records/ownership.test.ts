/** The names and texts of ownership records. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ownedRecordSet, ownerIn, ownershipName, ownershipText } from '../../../../../src/outputs/publishers/records/ownership.ts';

const zone = 'example.com';
const names = [
  ['example.com', 'A', '_opengslb-a.example.com'],
  ['app.example.com', 'AAAA', 'app._opengslb-aaaa.example.com'],
  ['*.example.com', 'A', '_wildcard._opengslb-a.example.com'],
  ['*.va1.example.com', 'A', '_wildcard.va1._opengslb-a.example.com'],
] as const;

describe('ownership records', () => {
  for (const [name, type, expected] of names) {
    it(`have a name for ${name} ${type}`, () => {
      assert.equal(ownershipName({ name, type }, zone), expected);
      assert.deepEqual(ownedRecordSet(expected, zone), { name, type });
    });
  }

  it('are no other TXT records', () => {
    assert.equal(ownedRecordSet('a-app.example.com', zone), undefined);
    assert.equal(ownerIn('heritage=external-dns,external-dns/owner=default'), undefined);
    assert.equal(ownerIn(ownershipText('site-1')), 'site-1');
  });
});
