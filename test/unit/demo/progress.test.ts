import assert from 'node:assert/strict';
import { test } from 'node:test';
import { emptyProgress, updateProgress } from '../../../src/demo/progress.ts';
import { warmUp } from '../../../src/demo/scenario.ts';
import { answer, failed, one, served, two } from './entries.ts';

test('counts requests in total and by server', () => {
  const progress = emptyProgress();
  const entries = [
    answer(1, [one, two]),
    served(2, one),
    failed(3, two),
    failed(4, null),
    served(5, two, true),
    answer(6, [one], 'witness'),
  ];
  for (const entry of entries) updateProgress(progress, { kind: 'observed', entry });
  assert.deepEqual([progress.requests, progress.failed], [3, 2]);
  assert.deepEqual(
    progress.servers.map((row) => [row.server.name, row.served, row.failed]),
    [
      ['web1', 1, 0],
      ['web2', 0, 1],
      ['web3', 0, 0],
    ],
  );
  assert.deepEqual(progress.answer, answer(1, [one, two]), 'the answer of the witness is ignored');
});

test('records steps and server statuses', () => {
  const progress = emptyProgress();
  const status = { address: two, status: 'unhealthy', reason: 'connection refused' };
  updateProgress(progress, { kind: 'statuses', statuses: [status] });
  updateProgress(progress, { kind: 'step-began', step: warmUp, at: 7 });
  assert.deepEqual(progress.steps, [{ action: warmUp.action, startedAt: 7, outcome: undefined }]);
  const { name, action, answer: wanted } = warmUp;
  const outcome = { name, action, answer: wanted, startedAt: 7, endedAt: 9, ok: true, missing: null };
  updateProgress(progress, { kind: 'step-ended', outcome });
  updateProgress(progress, { kind: 'stopping' });
  assert.deepEqual(progress.steps[0]?.outcome, outcome);
  assert.deepEqual(
    progress.servers.map(({ status: known }) => known),
    [undefined, status, undefined],
  );
  assert.equal(progress.stopping, true);
});
