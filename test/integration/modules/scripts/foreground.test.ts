/** Signals and exit codes of `npm run demo`, with real processes. */
import assert from 'node:assert/strict';
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { test } from 'node:test';

const script = new URL('../../../../scripts/foreground.mjs', import.meta.url).href;

/** Counts and reports interrupts, and exits with 40 plus their number on SIGTERM. */
const counting = `
  let count = 0;
  process.on('SIGINT', () => console.log('got', ++count));
  process.on('SIGTERM', () => process.exit(40 + count));
  setTimeout(() => process.exit(1), 10_000);
  console.log('up');
`;

/** The leader of a process group, as in a terminal, that only runs `program` in the foreground. */
function inForeground(program: string): ChildProcessWithoutNullStreams {
  const parent = `import { runNode } from '${script}'; process.exitCode = await runNode(['-e', ${JSON.stringify(program)}]).ended;`;
  return spawn(process.execPath, ['--input-type=module', '-e', parent], { detached: true });
}

/** Waits until the output of the program ends with this line. */
async function until(child: ChildProcessWithoutNullStreams, line: string): Promise<void> {
  let text = '';
  for await (const chunk of child.stdout.iterator({ destroyOnReturn: false })) {
    text += String(chunk);
    if (text.endsWith(`${line}\n`)) return;
  }
  assert.fail(`ended without the line ${line}, after: ${text}`);
}

test('delivers an interrupt of the process group once, and returns the exit code', async () => {
  const child = inForeground(counting);
  await until(child, 'up');
  process.kill(-(child.pid as number), 'SIGINT');
  await until(child, 'got 1');
  // Arrives after a forwarded interrupt, if there is one.
  child.kill('SIGTERM');
  assert.deepEqual(await once(child, 'exit'), [41, null]);
});

test('leaves no process of the program, not even a stopped one, after SIGKILL', {
  skip: process.platform === 'win32',
  timeout: 30_000,
}, async () => {
  const program = `
    require('node:child_process').spawn('sleep', ['60'], { stdio: 'inherit' }).kill('SIGSTOP');
    console.log('up');`;
  const parent = `import { killGroupAtExit, runNode } from '${script}'; killGroupAtExit(runNode(['-e', ${JSON.stringify(program)}]).child); console.log('guarded');`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', parent]);
  await until(child, 'guarded\nup');
  child.kill('SIGKILL');
  // The output ends when the last process that inherited it has exited.
  await once(child.stdout.resume(), 'end');
});

test('distinguishes the duplicate of an interrupt from the next one', async () => {
  const { echoFilter } = (await import(script)) as { echoFilter: () => (signal: string, now: number) => boolean };
  const isFresh = echoFilter();
  assert.deepEqual(
    [isFresh('SIGINT', 0), isFresh('SIGINT', 20), isFresh('SIGTERM', 25), isFresh('SIGINT', 700)],
    [true, false, true, true],
  );
});

test('exits with 128 plus the signal number when the program is killed', async () => {
  const child = inForeground("process.kill(process.pid, 'SIGTERM')");
  assert.deepEqual(await once(child, 'exit'), [143, null]);
});
