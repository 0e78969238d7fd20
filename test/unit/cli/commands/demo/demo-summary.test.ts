import assert from 'node:assert/strict';
import { test } from 'node:test';
import { summaryText } from '../../../../../src/cli/commands/demo/demo-summary.ts';
import type { DemoSummary } from '../../../../../src/demo/summary.ts';

const step = {
  name: 'kill',
  action: 'kill web2 (SIGKILL)',
  ok: true,
  missing: null,
  tookMs: 4_000,
  toAnswerMs: 2_109,
  toLastFailedRequestMs: 2_052,
  failedRequests: 14,
};
const summary: DemoSummary = {
  ok: true,
  steps: [step],
  requests: { total: 282, failed: 14, byServer: { web3: 94, web1: 174 } },
  dns: { answers: 7, failed: 0 },
  seen: [],
  replay: { events: 95, answered: [], agrees: true },
};

test('shows the measurements of each step', () => {
  const words = summaryText(summary);
  assert.match(words, /^kill web2 \(SIGKILL\) +yes +after 2\.109 s +after 2\.052 s +14$/m);
  assert.match(words, /^282 requests, 14 failed; served by web1 174, web3 94$/m);
  assert.match(words, /^7 DNS answers, 0 failed queries$/m);
  assert.match(words, /^replay of 95 events: matches the answers/m);
  assert.match(words, /^all steps completed$/m);
});

test('reports a failed step', () => {
  const words = summaryText({
    ...summary,
    ok: false,
    replay: null,
    steps: [{ ...step, ok: false, missing: 'not observed' }],
  });
  assert.match(words, /^kill web2 \(SIGKILL\) +no /m);
  assert.match(words, /step kill: not observed\n$/);
  assert.doesNotMatch(words, /replay/);
});

test('reports a replay that does not match', () => {
  const words = summaryText({ ...summary, ok: false, replay: { events: 95, answered: [], agrees: false } });
  assert.match(words, /does not match the answers/);
  assert.match(words, /the replay does not match the client log\n$/);
});
