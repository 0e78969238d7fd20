/** Properties of the quick check: everything that it accepts, the schema accepts without a change. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { z } from 'zod';
import { catalogue } from '../../../src/events/event.ts';
import { quickCheck } from '../../../src/events/quick-check.ts';
import { factArbitrary } from '../../support/arbitraries.ts';
import { tries } from '../../support/tries.ts';

const definitions = new Map(catalogue.map((definition) => [definition.type as string, definition]));

function assertSound(schema: z.ZodType, value: unknown): void {
  if (!quickCheck(schema)?.(value)) return;
  const parsed = schema.safeParse(value);
  assert(parsed.success, `the quick check accepts what the schema rejects: ${JSON.stringify(value)}`);
  assert.deepEqual(parsed.data, value);
}

/** Event data with one changed value or one additional key. */
const changed = fc
  .tuple(factArbitrary, fc.nat(), fc.oneof(fc.anything(), fc.constant(-1), fc.constant(1.5), fc.constant('X.Example.COM.')))
  .map(([{ type, data }, index, other]) => {
    const keys = [...Object.keys(data), 'extra', '__proto__'];
    const changedData = { ...data };
    Object.defineProperty(changedData, keys[index % keys.length] as string, {
      value: other,
      enumerable: true,
      configurable: true,
      writable: true,
    });
    return { type, data: changedData };
  });

test('the schema accepts unchanged whatever the quick check accepts', () => {
  fc.assert(
    fc.property(factArbitrary, ({ type, data }) => assertSound(definitions.get(type)?.data as z.ZodType, data)),
    tries(2_000),
  );
  fc.assert(
    fc.property(changed, ({ type, data }) => assertSound(definitions.get(type)?.data as z.ZodType, data)),
    tries(10_000),
  );
});

test('the quick check accepts check results, the most frequent events', () => {
  const data = { service: 'app.example.com', address: '192.0.2.1', port: 80, ok: true, status: 200, error: null };
  const timed = { ...data, dnsUs: null, connectUs: 1, tlsUs: null, firstByteUs: 2, totalUs: 3 };
  const check = quickCheck(definitions.get('validation.recorded')?.data as z.ZodType);
  assert.equal(check?.(timed), true);
  assert.equal(check?.({ ...timed, address: '2001:DB8::1' }), false, 'not canonical: the schema converts it');
  assert.equal(check?.({ ...timed, service: 'App.example.com' }), false);
  assert.equal(check?.({ ...timed, status: 99 }), false);
  assert.equal(check?.({ ...timed, totalUs: -1 }), false);
  assert.equal(check?.({ ...timed, totalUs: 1.5 }), false);
  assert.equal(check?.({ ...timed, error: 'x'.repeat(201) }), false);
  assert.equal(check?.({ ...timed, extra: 1 }), false);
  assert.equal(check?.({ ...data }), false, 'a field is missing');
});

test('the quick check accepts heartbeats, which are frequent', () => {
  const check = quickCheck(definitions.get('heartbeat.received')?.data as z.ZodType);
  const heartbeat = { agent: 'web-1', boot: 1, sequence: 2, intervalMs: 10_000 };
  assert.equal(check?.({ heartbeats: [heartbeat, { ...heartbeat, signals: { cpu: 1.5, memory: 2, errorRate: null } }] }), true);
  assert.equal(check?.({ heartbeats: [] }), false);
  assert.equal(check?.({ heartbeats: Array(10_001).fill(heartbeat) }), false);
  assert.equal(check?.({ heartbeats: [heartbeat, { ...heartbeat, sequence: -1 }] }), false);
  assert.equal(check?.({ heartbeats: 'none' }), false);
});

test('the quick check leaves other schemas to zod', () => {
  for (const schema of [
    z.string().regex(/a/),
    z.object({}),
    z.array(z.string().regex(/a/)),
    z.tuple([z.string()]),
    z.string().refine(() => true),
    z.number().multipleOf(2),
    z.string().trim(),
  ]) {
    assert.equal(quickCheck(schema), undefined);
  }
});
