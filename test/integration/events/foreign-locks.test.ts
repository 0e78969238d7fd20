/** Linux lists locks without a living process too, as those of systemd are. Their inode number may be that of the lock file of a log. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { closeSync, mkdtempSync, openSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { ClassicLevel } from 'classic-level';
import { rejectOpenLog } from '../../../src/engine/log/machine/stopped-copy.ts';

test('only a lock of the kind that LevelDB takes marks a log as in use', async (context) => {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-locks-'));
  context.after(() => rmSync(folder, { recursive: true }));
  const database = new ClassicLevel(folder);
  await database.open();
  await assert.rejects(rejectOpenLog(folder), /in use/);
  await database.close();

  const descriptor = openSync(join(folder, 'LOCK'), 'r');
  context.after(() => closeSync(descriptor));
  execFileSync('flock', ['0'], { stdio: [descriptor] });
  await assert.doesNotReject(rejectOpenLog(folder));
});
