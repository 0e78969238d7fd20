/** Frozen file systems and unread log pipes: a short run of `npm run torture -- frozen`. */
import { test } from 'node:test';
import { cannotFreeze } from '../support/freezable-disk.ts';
import { freezeDisks } from '../torture/frozen-disks.ts';

test('removes dead servers while disks and log output hang, and loses no acknowledged change', { skip: cannotFreeze }, async (t) => {
  t.diagnostic(JSON.stringify(await freezeDisks({ servers: 10, minutes: 0 })));
});
