import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { configurationText } from '../../src/demo/configuration.ts';
import { openEnvironment } from '../../src/demo/environment.ts';
import { servers, ttlSeconds } from '../../src/demo/servers.ts';
import { readConfiguration } from '../../src/inputs/configuration/read.ts';
import { systemClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';

const folder = mkdtempSync(join(tmpdir(), 'opengslb-environment-'));
const temporary = join(folder, 'temporary');
const usual = process.env.TMPDIR;
before(() => {
  process.env.TMPDIR = mkdtempSync(temporary);
});
after(() => {
  if (usual === undefined) delete process.env.TMPDIR;
  else process.env.TMPDIR = usual;
  rmSync(folder, { recursive: true, force: true });
});

function programOf(text: string): string {
  const file = join(folder, 'program.mjs');
  writeFileSync(file, text);
  return file;
}

const inside = () => readdirSync(process.env.TMPDIR as string);

// The timeout proves that a failed start is detected immediately.
test('reports the output of an overwatch that does not start, and cleans up', { timeout: 15_000 }, async () => {
  const program = programOf(`console.error('no such thing'); process.exitCode = 5;`);
  const opening = openEnvironment({ program, clock: systemClock(machine.time), withProbe: false, signal: new AbortController().signal });
  await assert.rejects(opening, { code: 'child-failed', message: 'the overwatch ended with code 5', remedy: /no such thing/ });
  assert.deepEqual(inside(), []);
});

test('cleans up when it is interrupted during the start', async () => {
  const program = programOf('setInterval(() => {}, 1e6);');
  const opening = openEnvironment({ program, clock: systemClock(machine.time), withProbe: false, signal: AbortSignal.abort() });
  await assert.rejects(opening, { code: 'interrupted' });
  assert.deepEqual(inside(), []);
});

test('generates a valid configuration', async () => {
  const file = join(folder, 'config.yaml');
  writeFileSync(file, configurationText({ web: 20_001, dns: 20_002, api: 20_003 }), { mode: 0o600 });
  const { configuration, warnings } = await readConfiguration(machine, { path: file, mode: 'overwatch', environment: {} });
  const [domain] = configuration.domains;
  assert.deepEqual([domain?.ttl, domain?.answers], [ttlSeconds, 'all']);
  assert.deepEqual(
    configuration.regions[0]?.servers.map(({ address, port }) => [address, port]),
    servers.map(({ address }) => [address, 20_001]),
  );
  assert.ok(
    warnings.every((warning) => /sign/i.test(warning)),
    warnings.join('; '),
  );
});
