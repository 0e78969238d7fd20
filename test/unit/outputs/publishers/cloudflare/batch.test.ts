/** The operations that change a record set at Cloudflare. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { batchOf } from '../../../../../src/outputs/publishers/cloudflare/batch.ts';
import { a, app, b, c } from '../../../../support/given.ts';

const options = { zone: 'example.com', owner: 'opengslb', proxied: false };

/** The records have the ids r0, r1 and so on. `after` undefined: deleted. */
function operations(before: readonly string[] | undefined, after: readonly string[] | undefined, words: Partial<typeof options> = {}) {
  const key = { name: app, type: 'A' as const };
  const stored = before && { records: before.map((content, at) => ({ id: `r${at}`, content })), ownershipId: 'own' };
  const change = {
    ...key,
    before: before && { ...key, ttlSeconds: 60, values: before, owner: 'opengslb' },
    after: after && { ...key, ttlSeconds: 60, values: after },
  };
  return batchOf(change, stored, { ...options, ...words });
}

const textOf = ({ deletes, patches, posts }: ReturnType<typeof batchOf>) =>
  [
    ...deletes.map(({ id }) => `delete ${id}`),
    ...patches.map(({ id, content }) => `patch ${id} ${content}`),
    ...posts.map(({ type, content }) => (type === 'TXT' ? 'post ownership' : `post ${content}`)),
  ].join(', ');

const rows = [
  ['creates addresses with an ownership record', undefined, [a, b], `post ${a}, post ${b}, post ownership`],
  ['changes an address in place', [a], [b], `patch r0 ${b}`],
  ['confirms a kept address when it deletes another', [a, b], [b], `delete r0, patch r1 ${b}`],
  ['changes one address and deletes another', [a, b], [c], `delete r1, patch r0 ${c}`],
  ['adds an address', [a], [a, b], `patch r0 ${a}, post ${b}`],
  ['deletes the ownership record last', [a], undefined, 'delete r0, delete own'],
] as const;

describe('a batch for Cloudflare', () => {
  for (const [name, before, after, expected] of rows) it(name, () => assert.equal(textOf(operations(before, after)), expected));

  it('writes a comment for new records only', () => {
    const { patches, posts } = operations([a], [b, c]);
    assert.deepEqual(
      [...patches, ...posts].map(({ comment }) => comment),
      [undefined, 'managed by opengslb, owner opengslb'],
    );
  });

  it('has the automatic TTL for proxied names', () => {
    assert.deepEqual(
      operations(undefined, [a], { proxied: true }).posts.map(({ ttl, proxied }) => [ttl, proxied]),
      [
        [1, true],
        [1, undefined],
      ],
    );
  });
});
