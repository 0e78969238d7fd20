/** Signals to a node that is starting: none is lost, and only SIGTERM and SIGINT end the start. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { until } from '../support/until.ts';
import { collectOutput, makeFolder, program } from './overwatch-process.ts';

const skip = process.platform !== 'linux' && 'only Linux says which signals a process catches';

let made: Awaited<ReturnType<typeof makeFolder>>;
before(async () => {
  made = await makeFolder({ addresses: ['127.0.9.23'], port: 9 });
});
after(() => made.remove());

/** Sends the signal as soon as the process handles SIGHUP, before it opens its log. */
async function startAndSignal(signal: NodeJS.Signals) {
  // Node handles a signal only between its tasks, so an earlier start may have created the folder before it ended.
  rmSync(join(made.folder, 'data'), { recursive: true, force: true });
  const child = spawn(process.execPath, [program, 'overwatch', '--config', made.configFile], { stdio: ['ignore', 'pipe', 'pipe'] });
  const ended = collectOutput(child);
  let text = '';
  child.stdout.on('data', (bytes: string) => {
    text += bytes;
  });
  await until('the process handles SIGHUP', () => {
    const caught = /^SigCgt:\s*([0-9a-f]+)$/m.exec(readFileSync(`/proc/${child.pid}/status`, 'utf8'))?.[1] ?? '0';
    return (BigInt(`0x${caught}`) & 1n) === 1n;
  });
  assert(!existsSync(join(made.folder, 'data')));
  child.kill(signal);
  return { child, ended, text: () => text };
}

test('SIGTERM ends a start', { skip }, async () => {
  const { ended } = await startAndSignal('SIGTERM');
  const { code, signal } = await ended;
  assert.deepEqual({ code, signal }, { code: 0, signal: null });
});

test('SIGHUP during a start causes a reload afterwards', { skip }, async () => {
  const { child, ended, text } = await startAndSignal('SIGHUP');
  await until('the reload', () => text().includes('configuration reloaded'));
  child.kill('SIGTERM');
  assert.equal((await ended).code, 0);
});
