/** Statements of the manual that must follow other files. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { test } from 'node:test';
import { read } from '../../house/source.ts';

test('docs/docker.md lists every Compose file', () => {
  const listed = Array.from(read('docs/docker.md').matchAll(/^\| `(\S+)` \|/gm), ([, file]) => file);
  const files = readdirSync('.').filter((file) => file.startsWith('docker-compose'));
  assert.deepEqual(listed.sort(), files.sort());
});

test('the README and docs/performance.md give one ratio to gdnsd', () => {
  const ratiosIn = (page: string) => read(page).match(/[\d.]+(?: to [\d.]+)? times the CPU time of gdnsd/g) ?? [];
  assert.equal(ratiosIn('README.md').length, 1);
  assert.deepEqual(ratiosIn('docs/performance.md'), ratiosIn('README.md'));
});
