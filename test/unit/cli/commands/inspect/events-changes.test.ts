/** What `events changes` says beside its lines. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { omittedText } from '../../../../../src/cli/commands/inspect/events-changes.ts';

test('advises --name for omitted changes, unless it is set', () => {
  assert.equal(omittedText(9, undefined), '9 earlier changes are not shown; select one name with --name, or a shorter period');
  assert.equal(omittedText(9, 'app.example.com'), '9 earlier changes are not shown; select a shorter period');
});
