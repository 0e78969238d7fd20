/** The wait that the other tests rely on. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../support/until.ts';

test('returns the first value that is neither undefined nor false, and pauses between looks', async () => {
  const values = [undefined, false, 0, 1];
  let pauses = 0;
  assert.equal(await until('a value', async () => values.shift(), { pause: async () => (pauses += 1) }), 0);
  assert.equal(pauses, 2);
});

test('fails with what was awaited and what there is instead', async () => {
  const waiting = { withinMs: 5, pause: 0, instead: () => ['down'] };
  await assert.rejects(
    until('the server is up', () => false, waiting),
    { message: 'not within 5 ms: the server is up; instead: ["down"]' },
  );
});

test('quotes the condition if nothing describes it', async () => {
  const replies: string[] = [];
  await assert.rejects(
    until(() => replies.length > 0, { withinMs: 5 }),
    /not within 5 ms: .*replies\.length/,
  );
});
