/** A full and a read-only disk under load: a short run of `npm run torture`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { canMount, failDisk } from '../torture/failing-disk.ts';

const skip = canMount() ? false : 'needs root to mount a tmpfs';

test('answers DNS while the disk is full and read-only, and loses no acknowledged command or observation', {
  skip,
  timeout: 120_000,
}, async (t) => {
  const found = await failDisk({ seconds: 5 });
  t.diagnostic(JSON.stringify(found));
  assert(found.executed > 30 && found.refused > 30 && found.held > 10 && found.dnsAnswers > 200, JSON.stringify(found));
});
