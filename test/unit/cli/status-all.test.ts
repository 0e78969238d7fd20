import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stripVTControlCharacters } from 'node:util';
import { lateLines } from '../../../src/cli/commands/status-all.ts';

const delay = { cause: 'slots', delay_seconds: 3, message: 'checks are 3s late', remedy: 'raise the limit' };
const late = { endpoint: 'a', ready: false, delays: [delay] };
const punctual = { endpoint: 'b', ready: true, delays: [] };

test('shows late checks with their node and remedy', () => {
  assert.equal(stripVTControlCharacters(lateLines([late, punctual])), 'warning   a: checks are 3s late: raise the limit');
  assert.equal(lateLines([punctual]), '');
});
