/** A backup and a restore in a simulated process, with a power loss before each of their operations on the disk, and after the last one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Io } from '../../../../../src/cli/io.ts';
import { withNewFile } from '../../../../../src/cli/terminal/new-file.ts';
import { readBackup } from '../../../../../src/engine/backup/read-backup.ts';
import { restoreBackup } from '../../../../../src/engine/backup/restore.ts';
import { completeRestores } from '../../../../../src/engine/backup/staged-restore.ts';
import { readMark } from '../../../../../src/engine/backup/unconfirmed-mark.ts';
import { writeBackup } from '../../../../../src/engine/backup/write-backup.ts';
import { fileChunks } from '../../../../../src/engine/log/ndjson-source.ts';
import { version } from '../../../../../src/platform/version.ts';
import type { Machine } from '../../../../../src/simulation/world/machine.ts';
import { createWorld } from '../../../../../src/simulation/world/world.ts';
import { asNode } from '../../../../support/simulated-storage.ts';

const [folder, file] = ['/var/lib/opengslb', '/root/backup.tar.gz'];
const [secret, token] = [`${folder}/secrets/redaction.key`, `${folder}/credentials/admin.token`];
const nodeUser = 900;
const common = { folder, now: new Date(0), onProgress() {} };

const world = createWorld({ seed: 1 });
const newMachine = () => world.addMachine({ name: `ns${world.machines.length}`, addresses: [`192.0.2.${world.machines.length + 1}`] });

async function changeNode({ disk, call }: Machine, text: string): Promise<void> {
  for (const name of ['secrets', 'credentials']) disk.files.mkdirSync(`${folder}/${name}`, { recursive: true });
  disk.files.lchownSync(`${folder}/secrets`, nodeUser, nodeUser);
  for (const path of [secret, token]) {
    disk.files.writeFileSync(path, text);
    disk.files.lchownSync(path, nodeUser, nodeUser);
  }
  await call(async ({ logs }) => {
    const log = await logs.openOwn(`${folder}/log`, asNode('ow-1'));
    await log.append([{ type: 'node.stopped', data: { reason: text } }], 1, { sync: true });
    await log.close();
  });
}

const backUp = (io: Io) => withNewFile(io, file, (write) => writeBackup(io, { ...common, version, write }));

/** Returns what `observe` finds after each power loss; the last ones follow the complete command. */
async function afterPowerLosses<T>(machine: Machine, command: (io: Io) => Promise<unknown>, observe: () => Promise<T>) {
  const image = machine.disk.copy();
  const found = { interrupted: [] as T[], completed: [] as T[] };
  for (let operations = 0; found.completed.length === 0; operations += 1) {
    for (let repeat = 0; repeat < 4; repeat += 1) {
      machine.disk.restore(image);
      let left = operations;
      const stop = machine.disk.onOperation(() => {
        if (left-- === 0) machine.cutPower();
      });
      const started = machine.start(command);
      await world.until(started.lifetime.isEnded, 60_000);
      stop();
      if (left >= 0) {
        assert.equal(started.exitCode, 0, started.stderr);
        machine.cutPower();
      }
      machine.boot();
      found[left >= 0 ? 'completed' : 'interrupted'].push(await observe());
    }
  }
  return { interrupted: [...new Set(found.interrupted)].sort(), completed: [...new Set(found.completed)] };
}

test('a backup is missing or complete, and stays once the command has ended', async () => {
  const machine = newMachine();
  await changeNode(machine, 'saved');
  const observe = () =>
    machine.call(async (io) => (io.files.existsSync(file) ? (await readBackup(io, fileChunks(io, file), file, {})).events : 0));
  assert.deepEqual(await afterPowerLosses(machine, backUp, observe), { interrupted: [0, 1], completed: [1] });
});

test('a restore leaves the previous data or that of the backup, with its owner and with the current token', async () => {
  const machine = newMachine();
  await changeNode(machine, 'saved');
  await machine.call(backUp);
  await changeNode(machine, 'later');
  const restore = (io: Io) => restoreBackup(io, file, { ...common, force: false, onRestart() {} });
  const observe = () =>
    machine.call(async (io) => {
      completeRestores(io, folder);
      const isKept = io.files
        .readdirSync(folder)
        .some((name) => name.startsWith('before-') && io.files.existsSync(`${folder}/${name}/log/CURRENT`));
      const { end } = await io.logs.openStopped(`${folder}/log`);
      const [secretText, tokenText] = [secret, token].map((path) => `${io.files.readFileSync(path)} of ${io.files.statSync(path).uid}`);
      return `${end.position} events, secret ${secretText}, token ${tokenText}, mark ${readMark(io.files, folder)}, kept ${isKept}`;
    });
  const restored = '1 events, secret saved of 900, token later of 900, mark restored, kept true';
  const unchanged = '2 events, secret later of 900, token later of 900, mark undefined, kept false';
  assert.deepEqual(await afterPowerLosses(machine, restore, observe), { interrupted: [restored, unchanged], completed: [restored] });
});
