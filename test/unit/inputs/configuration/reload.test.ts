/** Why a configuration was not read. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { threadProblem } from '../../../../src/inputs/configuration/reload/reload.ts';

test('names a lack of memory, and shows the stack of any other error of the thread', () => {
  const full = Object.assign(new Error('the limit is reached'), { code: 'ERR_WORKER_OUT_OF_MEMORY' });
  assert.deepEqual(threadProblem(full), {
    error: 'cannot read the configuration: the limit is reached',
    remedy: 'free memory and reload again',
  });
  // As a thread sends it: without its message.
  const silent = Object.assign(new Error(''), { stack: `ZodError: [{"path":["publishers"]}]\n${'x'.repeat(5_000)}` });
  const { error, remedy } = threadProblem(silent);
  assert.match(error, /^internal error while reading the configuration: ZodError: .*publishers/);
  assert(error.length < 1_100);
  assert.match(remedy, /^undo the latest change/);
});
