import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unavailableRemedy } from '../../../../../src/cli/commands/inspect/status-all.ts';

const delay = { cause: 'slots', delay_seconds: 3, message: 'checks are 3s late', remedy: 'raise the limit' };
const late = { endpoint: 'a', ready: false, delays: [delay] };
const punctual = { endpoint: 'b', ready: true, delays: [] };

test('advises to start or await only nodes without late checks', () => {
  const advice = 'a runs, but its checks are late: raise the limit';
  assert.equal(unavailableRemedy([late, punctual], 0), advice);
  assert.equal(unavailableRemedy([late], 1, 'start them'), `${advice}\n    other nodes: start them`);
  assert.match(unavailableRemedy([late, { ...punctual, ready: false }], 0), /other nodes: start them/);
  assert.match(unavailableRemedy([{ ...late, ready: true }], 1), /^start them/);
});
