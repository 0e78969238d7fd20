import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { derivedNames } from '../../../../../src/inputs/discovery/docker/derived-names.ts';
import { openContestedNames } from '../../../../../src/nodes/agent/backends/contested-names.ts';
import { openStateFolder } from '../../../../../src/nodes/agent/state-folder.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';

test('after a restart, the only project does not take a contested name', (t) => {
  const path = mkdtempSync(join(tmpdir(), 'opengslb-contested-'));
  t.after(() => rmSync(path, { recursive: true }));
  const namesAfterStart = (...projects: readonly string[]) => {
    const all = projects.map((name) => ({ name, labels: { 'com.docker.compose.project': name, 'com.docker.compose.service': 'web' } }));
    const contested = openContestedNames(openStateFolder(machine, path), { warn: () => assert.fail() });
    return [...derivedNames(all, { domain: 'test', isListed: () => false, contested }).values()].map(({ name }) => name);
  };
  assert.deepEqual(namesAfterStart('blog'), ['web.test']);
  assert.deepEqual(namesAfterStart('blog', 'payroll'), ['web-blog.test', 'web-payroll.test']);
  assert.deepEqual(namesAfterStart('payroll'), ['web-payroll.test']);
});
