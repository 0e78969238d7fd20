/** Security events in their own files: their format, the size limit per type, and disk failures. */
import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { createSecurityEvents } from '../../../../src/engine/audit/security-events.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { initialState } from '../../../../src/projections/state.ts';
import { a, at, events, heartbeat, overridden, pinned, received } from '../../../support/given.ts';

async function folderFor(context: TestContext): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'opengslb-security-'));
  context.after(() => rm(folder, { recursive: true }));
  return join(folder, 'security');
}

const linesIn = async (folder: string, file: string) =>
  (await readFile(join(folder, file), 'utf8'))
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as { position: number; data: Record<string, unknown> });

test('keeps events regardless of the number of heartbeats and of events of other types', async (context) => {
  const folder = await folderFor(context);
  const warnings: string[] = [];
  const { listener, close } = createSecurityEvents(machine.files, {
    folder,
    bytesMax: 10_000,
    warn: (sentence) => warnings.push(sentence),
  });
  const names = Array.from({ length: 500 }, (_, index) => pinned(`thief-${index}`));
  for (const event of events(at(0, overridden(a, 'down'), received(heartbeat(1)), ...names))) {
    listener({ cause: { event }, services: [], at: 0 }, initialState());
    await close();
  }
  assert.deepEqual((await readdir(folder)).sort(), ['agent.pinned.ndjson', 'agent.pinned.older.ndjson', 'override.set.ndjson']);
  assert.deepEqual(
    (await linesIn(folder, 'override.set.ndjson')).map(({ position, data }) => [position, data.address]),
    [[1, a]],
  );
  const pins = [...(await linesIn(folder, 'agent.pinned.older.ndjson')), ...(await linesIn(folder, 'agent.pinned.ndjson'))];
  assert(pins.length > 30 && pins.length < 100, `${pins.length} pins`);
  assert.deepEqual([pins.at(-1)?.data.agent, pins.at(-1)?.data.certificate], ['thief-499', null]);
  assert.deepEqual(warnings, []);
});

test('logs a disk failure once and continues', async (context) => {
  const folder = await folderFor(context);
  await writeFile(folder, 'a file where the folder should be');
  const warnings: string[] = [];
  const { listener, close } = createSecurityEvents(machine.files, { folder, warn: (sentence) => warnings.push(sentence) });
  for (const event of events(at(0, pinned('one'), pinned('two')))) {
    listener({ cause: { event }, services: [], at: 0 }, initialState());
    await close();
  }
  assert.equal(warnings.length, 1);
});
