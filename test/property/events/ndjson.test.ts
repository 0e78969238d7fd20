/** Lines are validated by compiled schemas, which must agree with the schemas that validate appended events. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { catalogue } from '../../../src/events/event.ts';
import { readStoredLine } from '../../../src/events/ndjson.ts';
import { openCatalogue } from '../../../src/events/versions.ts';
import { factArbitrary } from '../../support/arbitraries.ts';
import { tries } from '../../support/tries.ts';

const versions = openCatalogue(catalogue);
const otherValue = fc.oneof(fc.jsonValue(), fc.constantFrom(-1, 1.5, 'X.Example.COM.', '2001:DB8::1', 'x'.repeat(201)));

/** Event data with one changed value or one additional key. */
const changed = fc.tuple(factArbitrary, fc.nat(), otherValue).map(([{ type, data }, index, other]) => {
  const keys = [...Object.keys(data), 'extra', '__proto__'];
  return { type, data: { ...data, [keys[index % keys.length] as string]: other } };
});

test('a line is accepted exactly if the schema of its event accepts the data', async () => {
  await fc.assert(
    fc.property(changed, ({ type, data }) => {
      const version = versions.byType(type)?.at(-1) ?? assert.fail(type);
      const line = JSON.stringify({ position: 1, at: 0, node: 'ow-1', type, v: version.v, data });
      assert.equal('event' in readStoredLine(line), version.data.safeParse(JSON.parse(line).data).success, line);
    }),
    tries(10_000),
  );
});
