/** The id of a log lives as long as its directory. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { openLogId } from '../../../../src/outputs/exporters/log-id.ts';
import { machine } from '../../../../src/platform/host/machine.ts';

test('an id stays until it is replaced or its file is damaged', (context) => {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-log-id-'));
  context.after(() => rmSync(folder, { recursive: true }));
  const log = openLogId(machine, folder);
  const id = log.get();
  assert.deepEqual([log.get(), openLogId(machine, folder).get()], [id, id]);
  log.replace('another one');
  assert.equal(log.get(), id);
  log.replace(id);
  assert.notEqual(log.get(), id);
  assert.equal(openLogId(machine, folder).get(), log.get());
  writeFileSync(join(folder, 'export-id'), 'half an');
  assert.notEqual(openLogId(machine, folder).get(), log.get());
});
