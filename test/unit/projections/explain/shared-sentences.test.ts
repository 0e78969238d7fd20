/** The cause of a change to all names must not cost the square of their number. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Event } from '../../../../src/events/event.ts';
import { describeEvent } from '../../../../src/projections/explain/events.ts';

test('reads the names of an event once, however many services it is described for', () => {
  let reads = 0;
  const reset = ['a.example.com', 'b.example.com'];
  const data = {
    get domains() {
      reads += 1;
      return { changed: [], reset };
    },
  };
  const event = { position: 1, at: 1, node: 'test', type: 'configuration.changed', v: 3, data } as unknown as Event;
  const sentences = new Set(reset.map((service) => describeEvent(event, { service })));
  assert.deepEqual([sentences, reads], [new Set(['a.example.com, b.example.com changed']), 1]);
});
