import assert from 'node:assert/strict';
import { test } from 'node:test';
import { notesAbout } from '../../../../src/cli/terminal/override-notes.ts';

/** The notes about the last of these changes of one override. null clears it. */
function notesAfter(...actions: readonly (string | null)[]): string {
  const overrideWith = (action: string | null = null) => action && { action, reason: `why ${action}` };
  const changes = actions.map((action, index) => ({
    id: String(index),
    entries: [
      { section: 'override', name: 'a.example 192.0.2.1 human', value: overrideWith(action), previous: overrideWith(actions[index - 1]) },
    ],
  }));
  return notesAbout(String(actions.length - 1), changes.reverse()).join('\n');
}

test('names the undo of an override that replaces another one', () => {
  assert.match(notesAfter('drain', 'up'), /replaces the drain override \("why drain"\).*opengslb undo 1$/);
  assert.deepEqual([notesAfter('up'), notesAfter('drain', 'drain')], ['', '']);
});

test('warns if a cleared override had replaced one that kept the server out', () => {
  assert.match(notesAfter('down', 'up', 'up', null), /^192\.0\.2\.1 of a\.example is live now.*had replaced a down override/);
  assert.deepEqual(
    [notesAfter('drain', null, 'up', null), notesAfter('drain', 'up', 'drain', null), notesAfter('drain', null)],
    ['', '', ''],
  );
});
