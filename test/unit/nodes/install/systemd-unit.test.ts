import assert from 'node:assert/strict';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { machineSystemd, systemctlAt } from '../../../../src/nodes/install/machine-systemd.ts';
import { agentSharesFolder, newUnit, type Systemd, startUnit } from '../../../../src/nodes/install/systemd-unit.ts';
import { machine } from '../../../../src/platform/host/machine.ts';

const shipped = readFileSync('config/systemd/opengslb-agent.service', 'utf8');

/** Below /tmp, because all users must be able to reach it. */
function makeHost(context: TestContext) {
  const folder = realpathSync(mkdtempSync('/tmp/opengslb-unit-'));
  context.after(() => rmSync(folder, { recursive: true }));
  const at = (path: string) => join(folder, path);
  for (const name of ['etc', 'lib', 'bin', 'my 100%']) mkdirSync(at(name));
  const command = [at('my 100%/node'), at('my 100%/main.js')];
  for (const path of command) writeFileSync(path, '');
  for (const path of [folder, at('my 100%'), ...command]) chmodSync(path, 0o755);
  writeFileSync(at('systemctl'), '#!/bin/sh\necho "$@" >> "$0.log"\n', { mode: 0o700 });
  const systemctl = systemctlAt(at('systemctl'));
  const host: Systemd = {
    ...machineSystemd,
    unitFolders: [at('etc'), at('lib')],
    programFolders: [at('bin')],
    hiddenFolders: [],
    command,
    systemctl,
  };
  return { at, host };
}

test('starts the unit of a package without a copy, or names the journal', async (context) => {
  const { at, host } = makeHost(context);
  writeFileSync(at('lib/opengslb-agent.service'), shipped);
  await startUnit(machine.files, 'agent', host);
  assert.deepEqual(readdirSync(at('etc')), []);
  assert.equal(readFileSync(at('systemctl.log'), 'utf8'), 'daemon-reload\nenable --now opengslb-agent.service\n');
  await assert.rejects(startUnit(machine.files, 'agent', { ...host, systemctl: systemctlAt('false') }), {
    remedy: /journalctl --unit opengslb-agent/,
  });
  assert.equal(agentSharesFolder(machine.files, host), false);
  writeFileSync(at('etc/opengslb-agent.service'), '[Service]\nStateDirectory=opengslb\n');
  assert.equal(agentSharesFolder(machine.files, host), true);
});

test('writes the paths into the unit, unless systemd finds both Node and the program', async (context) => {
  const { at, host } = makeHost(context);
  symlinkSync(at('my 100%/main.js'), at('bin/opengslb'));
  const words = `"${at('my 100%%/node')}" "${at('my 100%%/main.js')}" agent`;
  assert.deepEqual(newUnit(machine.files, 'agent', host)?.match(/^ExecStart.*(?= --config)/gm), [
    `ExecStartPre=+${words} move-state`,
    `ExecStart=${words}`,
  ]);
  symlinkSync(at('my 100%/node'), at('bin/node'));
  await startUnit(machine.files, 'agent', host);
  assert.equal(readFileSync(at('etc/opengslb-agent.service'), 'utf8'), shipped);
});

test('refuses a program that a unit cannot access', (context) => {
  const { at, host } = makeHost(context);
  assert.throws(() => newUnit(machine.files, 'overwatch', { ...host, hiddenFolders: [at('my 100%')] }), /units cannot access .*my 100%$/);
  chmodSync(at('my 100%'), 0o750);
  assert.throws(() => newUnit(machine.files, 'overwatch', host), /only some users can access .*my 100%$/);
});

test('units lower the OOM score, and have no setting that changes the effect of existing drop-ins or slices', () => {
  for (const mode of ['overwatch', 'agent', 'monitor']) {
    const text = machineSystemd.packagedUnit(`opengslb-${mode}.service`);
    assert.match(text, /^OOMScoreAdjust=-500$/m);
    assert.doesNotMatch(text, /^(?:CPU\w+|Memory\w+|IO\w+|Slice|Nice)=/m);
  }
});

const dropIn = 'etc/opengslb-overwatch.service.d/10-share-host.conf';

/** Only version 2 lists its controllers at the root. */
const withCgroups = (version: 1 | 2) => ({
  ...machine.files,
  existsSync: (path) => (path === '/sys/fs/cgroup/cgroup.controllers' ? version === 2 : existsSync(path)),
});

test('leaves the CPU weight out with control groups of version 1', async (context) => {
  const { at, host } = makeHost(context);
  await startUnit(withCgroups(1), 'overwatch', host);
  assert.deepEqual(readFileSync(at(dropIn), 'utf8').match(/^\w+=.*/gm), ['MemoryMin=256M', 'Slice=-.slice', 'LimitMEMLOCK=256M']);
});

for (const [file, line, isWritten] of [
  ['lib/opengslb-overwatch.service', 'OOMScoreAdjust=-500', true],
  ['etc/opengslb-overwatch.service.d/override.conf', 'MemoryMax=1G\n# MemoryLimit=1G', true],
  ['etc/opengslb-overwatch.service.d/override.conf~', 'MemoryLimit=1G', true],
  ['etc/opengslb-overwatch.service.d/override.conf', 'MemoryLimit=1G', false],
  ['etc/opengslb-overwatch.service.d/override.conf', ' CPUShares = 512', false],
  ['etc/opengslb-overwatch.service', 'Slice=dns.slice', false],
] as const)
  test(`${isWritten ? 'writes the' : 'writes no'} drop-in for an overwatch if ${file} has ${JSON.stringify(line)}`, async (context) => {
    const { at, host } = makeHost(context);
    mkdirSync(dirname(at(file)), { recursive: true });
    writeFileSync(at(file), `[Service]\n${line}\n`);
    await startUnit(withCgroups(2), 'overwatch', host);
    const settings = existsSync(at(dropIn)) && readFileSync(at(dropIn), 'utf8').match(/^\w+=.*/gm);
    assert.deepEqual(settings, isWritten && ['CPUWeight=500', 'MemoryMin=256M', 'Slice=-.slice', 'LimitMEMLOCK=256M']);
  });
