/** The common form of errors, and what the log output shows of it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pino } from 'pino';
import { describeError, ProgramError } from '../../../src/base/program-error.ts';
import { LogError } from '../../../src/engine/log/log.ts';

test('an error is logged with its class, code, remedy and cause', () => {
  const { stack: _, ...logged } = JSON.parse(
    JSON.stringify(pino.stdSerializers.err(new LogError('log-unavailable', 'cannot write', 'free space', new Error('full')))),
  );
  assert.deepEqual(logged, {
    type: 'LogError',
    name: 'LogError',
    code: 'log-unavailable',
    message: 'cannot write: full',
    remedy: 'free space',
  });
});

test('describeError accepts anything that can be thrown', () => {
  assert.deepEqual(describeError(new ProgramError('failed', 'retry')), { message: 'failed', remedy: 'retry' });
  assert.deepEqual(describeError(new Error('failed')), { message: 'failed', remedy: undefined });
  assert.deepEqual(describeError(null), { message: 'null', remedy: undefined });
});
