/** A seed gives the same trace of the simulated world in two processes, and on this version of Node and the oldest supported one. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const script = fileURLToPath(new URL('../simulation/first-day.ts', import.meta.url));
/** The path of another version of Node: `.ci/run` sets it. */
const oldest = process.env.OPENGSLB_OLDEST_NODE;

async function traceOn(node: string, env: NodeJS.ProcessEnv = {}): Promise<string[]> {
  const options = { env: { PATH: process.env.PATH, ...env }, maxBuffer: 64 * 1024 * 1024 };
  return (await promisify(execFile)(node, [script, '7'], options)).stdout.split('\n');
}

const trace = await traceOn(process.execPath);

test('gives the same trace in another process, whatever its time zone and language', async () => {
  assert(trace.length > 300);
  assert.deepEqual(await traceOn(process.execPath, { TZ: 'Asia/Kathmandu', LANG: 'tr_TR.UTF-8', FORCE_COLOR: '1' }), trace);
});

const skip = oldest === undefined && 'set OPENGSLB_OLDEST_NODE to the path of another version of Node';

test('gives the same trace on the oldest supported version of Node', { skip }, async () => {
  assert.deepEqual(await traceOn(oldest as string), trace);
});
