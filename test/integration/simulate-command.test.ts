/** `opengslb simulate` as a process: its exit codes, the command that repeats a violation, and the log that it writes. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { machineIo } from '../../src/cli/machine-io.ts';
import { openReplaySource } from '../../src/engine/log/offline-log.ts';
import { replay } from '../../src/engine/replay.ts';
import { program } from '../e2e/overwatch-process.ts';

let folder: string;
before(() => {
  folder = mkdtempSync(join(tmpdir(), 'opengslb-simulate-'));
});
after(() => rmSync(folder, { recursive: true }));

const run = (...args: readonly string[]) => spawnSync(process.execPath, [program, 'simulate', ...args], { encoding: 'utf8' });

test('writes a log that replay reads, and no file over another', async () => {
  const output = join(folder, 'incident.ndjson');
  const { status, stdout } = run('--scenario', 'full-disk', '--output', output);
  assert.equal(status, 0, stdout);
  assert.match(stdout, /ow-1: disk full\n[\s\S]*end of alerts were not judged.*\nof the guarantees that applied, all \d+ hold\n$/);
  const source = await openReplaySource(machineIo, output, { skipBad: false });
  const { node, timeline } = await replay(source.source).finally(source.close);
  assert.equal(node, 'ow-1');
  assert.ok(timeline.length > 2);
  const again = run('--scenario', 'full-disk', '--output', output);
  assert.deepEqual([again.status, /already exists/.test(again.stderr)], [1, true]);
});

test('writes the line "end"', () => {
  const output = join(folder, 'with-end.ndjson');
  run('--scenario', 'full-disk', '--output', output);
  assert.match(readFileSync(output, 'utf8'), /^\{"end":/m);
});

test('exits with 1 for a violated guarantee, and prints the command that repeats it', () => {
  const file = join(folder, 'late.yaml');
  const steps = [
    '{ at: 3m, for: 3m, down: 192.0.2.1 }',
    '{ at: 5m, for: 8m, late_updates: ow-1 }',
    '{ at: 7m, for: 8m, partition: [ow-1, lease-store] }',
    '{ at: 8m, for: 10m, down: 192.0.2.1 }',
  ];
  const publish = 'publish: { zone: example.com, conditional_updates: false }';
  writeFileSync(file, `duration: 15m\n${publish}\nsteps:\n${steps.map((step) => `  - ${step}\n`).join('')}`);
  const { status, stdout } = run('--scenario', file, '--config', 'config/scenarios/configuration.yaml', '--seed', '2');
  assert.equal(status, 1, stdout);
  assert.match(stdout, /published-records-follow: 192\.0\.2\.1:80 is in the published records/);
  assert.ok(stdout.includes(`opengslb simulate --scenario ${file} --config config/scenarios/configuration.yaml --seed 2`), stdout);
});
