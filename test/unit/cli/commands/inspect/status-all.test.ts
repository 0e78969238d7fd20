import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unavailableRemedy } from '../../../../../src/cli/commands/inspect/status-all.ts';

const delay = { cause: 'slots', delay_seconds: 3, message: 'checks are 3s late', remedy: 'raise the limit' };
const node = (endpoint: string, ready: boolean, delays: object[], problems: object[] = []) => ({
  status: { endpoint, ready, delays },
  problems,
});
const [late, punctual] = [node('a', false, [delay]), node('b', true, [])];

test('advises to start or await only nodes without late checks', () => {
  const advice = 'a runs, but its checks are late: raise the limit';
  assert.equal(unavailableRemedy([late, punctual], 0), advice);
  assert.equal(unavailableRemedy([late], 1, 'start them'), `${advice}\n    other nodes: start them`);
  assert.match(unavailableRemedy([late, node('b', false, [])], 0), /other nodes: start them/);
  assert.match(unavailableRemedy([node('a', true, [delay])], 1), /^start them/);
});

test('names the recovery of a node, and not the checks that it delays', () => {
  const recovering = node('a', false, [delay], [{ code: 'node-recovering', remedy: 'Start a peer.' }]);
  assert.equal(unavailableRemedy([recovering], 0), 'a is recovering. Start a peer.');
});
