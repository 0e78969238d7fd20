import assert from 'node:assert/strict';
import { test } from 'node:test';
import { abortNotes } from '../../../../../src/cli/commands/inspect/changes.ts';

test('an undo says that the shift that it restores stays aborted', async () => {
  const shifts = [
    { service: 'a.example', aborted: {} },
    { service: 'b.example', aborted: null },
  ];
  const notes = (name: string) =>
    abortNotes({ call: async () => ({ shifts }) } as never, { entries: [{ section: 'shift', name }] } as never);
  assert.match(String(await notes('a.example')), /^the shift of a.example stays aborted/);
  assert.deepEqual(await notes('b.example'), []);
});
