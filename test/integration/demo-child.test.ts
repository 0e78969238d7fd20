import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { type Child, siblingFile, startChild } from '../../src/demo/child.ts';
import { freePort } from '../../src/demo/ports.ts';
import { until } from '../support/until.ts';

const folder = mkdtempSync(join(tmpdir(), 'opengslb-child-'));
after(() => rmSync(folder, { recursive: true, force: true }));

let scripts = 0;

/** A child that runs this text. */
function run(text: string): Child {
  scripts += 1;
  const file = join(folder, `child-${scripts}.mjs`);
  writeFileSync(file, text);
  return startChild([file], { folder, environment: process.env });
}

test('keeps the output and the exit status', async () => {
  const child = run(`console.log('text'); console.error('error'); process.exitCode = 7;`);
  assert.deepEqual(await child.ended, { code: 7, signal: null });
  assert.deepEqual([child.output(), child.errorOutput()], ['text\n', 'error\n']);
  assert.deepEqual(child.end, { code: 7, signal: null });
});

test('keeps the end of a long error output', async () => {
  const child = run(`process.stderr.write('x'.repeat(100_000) + 'the end');`);
  await child.ended;
  assert.equal(child.errorOutput().length, 4_096);
  assert.match(child.errorOutput(), /xthe end$/);
});

test('stops a child with SIGTERM', async () => {
  const child = run(`process.on('SIGTERM', () => process.exit(3)); setInterval(() => {}, 1e6); process.send('ready');`);
  assert.equal(await child.firstMessage, 'ready');
  assert.deepEqual(await child.stop(), { code: 3, signal: null });
});

test('kills a child after the timeout', async () => {
  const child = run(`process.on('SIGTERM', () => {}); setInterval(() => {}, 1e6); process.send('ready');`);
  await child.firstMessage;
  assert.deepEqual(await child.stop(50), { code: null, signal: 'SIGKILL' });
});

test('returns undefined if the child sends no message', async () => {
  assert.equal(await run('').firstMessage, undefined);
});

test('stops a child in order when its parent is killed', async () => {
  const childFile = join(folder, 'orphan.mjs');
  const marker = join(folder, 'marker');
  writeFileSync(
    childFile,
    `import { writeFileSync } from 'node:fs';
    process.on('SIGTERM', () => process.exit(writeFileSync(${JSON.stringify(marker)}, 'in order')));
    setInterval(() => {}, 1e6);
    process.send(process.pid);`,
  );
  const parent = run(`
    import { startChild } from ${JSON.stringify(new URL('../../src/demo/child.ts', import.meta.url).href)};
    const child = startChild([${JSON.stringify(childFile)}], { folder: ${JSON.stringify(folder)}, environment: process.env });
    process.send(await child.firstMessage);
  `);
  const pid = (await parent.firstMessage) as number;
  process.kill(pid, 0);
  await parent.kill();
  await until('the child ends', () => !isRunning(pid), { withinMs: 10_000, pause: 10 });
  assert.equal(readFileSync(marker, 'utf8'), 'in order');
});

function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}

test('serves the name and the health status of a web server', async () => {
  const port = await freePort(['127.0.0.1']);
  const child = startChild([siblingFile('web-server'), 'web7', '127.0.0.1', String(port)], { folder, environment: process.env });
  try {
    assert.equal(await child.firstMessage, 'listening');
    const answers = await Promise.all(
      ['/', '/health', '/other'].map(async (path) => {
        const response = await fetch(`http://127.0.0.1:${port}${path}`);
        return [response.status, await response.text()];
      }),
    );
    assert.deepEqual(answers, [
      [200, 'web7\n'],
      [200, 'ok\n'],
      [404, 'not found: use / or /health\n'],
    ]);
  } finally {
    await child.stop();
  }
});
