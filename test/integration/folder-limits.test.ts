/** Limits of the data directory that no setting changes. Large files are sparse. */
import assert from 'node:assert/strict';
import { appendFileSync, mkdtempSync, readdirSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { openLevelStore } from '../../src/engine/log/level-log.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { keepDamaged } from '../../src/platform/synced-files.ts';

function newFolder(context: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-limits-'));
  context.after(() => rmSync(folder, { recursive: true }));
  return folder;
}

test('a folder keeps all its damaged files', (context) => {
  const folder = newFolder(context);
  const kept = [...Array.from({ length: 22 }, (_, index) => 100 + index), 1].map((seconds, index) => {
    const path = join(folder, `${99 - index}.log`);
    writeFileSync(path, '');
    utimesSync(path, seconds, seconds);
    return basename(keepDamaged(machine.files, path) ?? '');
  });
  const names = readdirSync(folder);
  assert.deepEqual(names.filter((name) => name.includes('damaged')).sort(), kept.sort());
  assert.equal(names.length, 23 + 23);
});

test('the messages of LevelDB are emptied when the log frees space', async (context) => {
  const directory = newFolder(context);
  const { store } = await openLevelStore({ directory, node: 'test' });
  appendFileSync(join(directory, 'LOG'), 'compacted\n'.repeat(500_000));
  await store.reclaim(1, 2);
  await store.close();
  assert.ok(statSync(join(directory, 'LOG')).size < 10_000);
});
