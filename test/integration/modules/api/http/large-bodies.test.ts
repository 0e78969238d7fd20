import assert from 'node:assert/strict';
import { test } from 'node:test';
import fastify from 'fastify';
import { z } from 'zod';
import { validateRequests } from '../../../../../src/api/http/large-bodies.ts';
import { countingTime } from '../../../../support/counting-time.ts';

test('validates a large body once and in slices, and names the place of an error', async (context) => {
  const [time, api] = [countingTime(), fastify()];
  context.after(() => api.close());
  validateRequests(time, api);
  let validated = 0;
  const schema = { body: z.strictObject({ names: z.array(z.string().transform(() => ++validated)) }) };
  api.post('/', { schema, bodyLimit: 1_000_000 }, async ({ body }) => ({ last: body.names.at(-1) }));
  const send = async (names: readonly unknown[]) => (await api.inject({ method: 'POST', url: '/', body: { names } })).json();
  const names = new Array(3_000).fill('name');
  assert.deepEqual(await send(names), { last: 3_000 });
  assert(time.slices() >= 25);
  assert.match((await send([...names, 1])).message, /^body\.names\.3000: /);
});
