import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { type EnvironmentOptions, openEnvironment } from '../../src/demo/environment.ts';
import { loopbackMachines } from '../../src/demo/machines.ts';
import { systemClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';

const folder = mkdtempSync(join(tmpdir(), 'opengslb-environment-'));
const usual = process.env.TMPDIR;
before(() => {
  process.env.TMPDIR = mkdtempSync(join(folder, 'temporary'));
});
after(() => {
  if (usual === undefined) delete process.env.TMPDIR;
  else process.env.TMPDIR = usual;
  rmSync(folder, { recursive: true, force: true });
});

async function opening(text: string, change: Partial<EnvironmentOptions> = {}) {
  const program = join(folder, 'program.mjs');
  writeFileSync(program, text);
  const { signal } = new AbortController();
  return openEnvironment({ program, clock: systemClock(machine.time), signal, machines: loopbackMachines, ...change });
}

const inside = () => readdirSync(process.env.TMPDIR as string);

// The timeouts prove that a failed start is detected immediately.
test('reports the output of an overwatch that does not start, and cleans up', { timeout: 15_000 }, async () => {
  const environment = opening(`console.error('no such thing'); process.exitCode = 5;`);
  await assert.rejects(environment, { code: 'child-failed', message: 'overwatch ended with code 5', remedy: /no such thing/ });
  assert.deepEqual(inside(), []);
});

test('reports the output of an agent that does not start, and cleans up', { timeout: 15_000 }, async () => {
  const environment = opening(`
    if (process.argv[2] === 'agent') { console.error('no key'); process.exitCode = 6; }
    else { console.log('{"msg":"serving"}'); setInterval(() => {}, 1e6); }
  `);
  await assert.rejects(environment, { code: 'child-failed', message: /ended with code 6$/, remedy: /no key/ });
  assert.deepEqual(inside(), []);
});

test('cleans up when it is interrupted during the start', async () => {
  await assert.rejects(opening('setInterval(() => {}, 1e6);', { signal: AbortSignal.abort() }), { code: 'interrupted' });
  assert.deepEqual(inside(), []);
});
