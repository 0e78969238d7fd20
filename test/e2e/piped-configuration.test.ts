/** Configurations from pipes and from mounts without modes, and reloads that a running node must reject. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { chmod, readFile, writeFile } from 'node:fs/promises';
import { type TestContext, test } from 'node:test';
import {
  api,
  collectOutput,
  freePort,
  makeFolder,
  program,
  resolve,
  type StartOptions,
  startOverwatchProcess,
} from './overwatch-process.ts';

async function configFileOf(t: TestContext): Promise<string> {
  const made = await makeFolder({ addresses: ['127.0.9.1'], port: await freePort('127.0.9.1') });
  t.after(() => made.remove());
  return made.configFile;
}

/** Starts a node, changes its file, and returns the error of the reload. */
async function rejectedReload(path: string, options: StartOptions, change?: () => Promise<void>): Promise<string> {
  const node = await startOverwatchProcess(path, options);
  try {
    await change?.();
    const { status, body } = await api<{ error: string }>(`${node.apiUrl}/config/reload`, 'POST');
    assert.equal(status, 422);
    assert.match(await resolve(node.dnsPort), /127\.0\.9\.1|SERVFAIL/);
    return body.error;
  } finally {
    await node.end('SIGTERM');
  }
}

test('reports the line of a problem in standard input', async (t) => {
  const child = spawn(process.execPath, [program, 'config', 'validate', '-']);
  child.stdin.end(`unknown: 1\n${await readFile(await configFileOf(t), 'utf8')}`);
  assert.match((await collectOutput(child)).stderr, /^-:1:1: unknown: unknown key/m);
});

test('starts from a pipe, and rejects a reload', async (t) => {
  const command = ['bash', '-c', 'exec "$@" 3< <(cat "$0")', await configFileOf(t), process.execPath, program];
  assert.match(await rejectedReload('/dev/fd/3', { command }), /is a pipe, which cannot be read again/);
});

test('ignores file modes in a reload too, and keeps serving after a file that nests too deeply', async (t) => {
  const path = await configFileOf(t);
  await chmod(path, 0o777);
  const error = await rejectedReload(path, { form: ['overwatch', '--ignore-file-modes'] }, () => writeFile(path, '{"a":'.repeat(100_000)));
  assert.match(error, /has a problem:\n.*nests deeper than 64 levels/);
});
