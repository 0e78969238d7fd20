import assert from 'node:assert/strict';
import { test } from 'node:test';
import { agentSummaryText } from '../../../../../src/cli/commands/demo/demo-agents-summary.ts';
import type { AgentSummary, ScenarioSummary } from '../../../../../src/demo/agents/summary.ts';

const reactive: ScenarioSummary = {
  action: 'kill web2 (SIGKILL)',
  requests: 124,
  failedRequests: 14,
  toDnsMs: 849,
  toClientMs: 2_151,
  toLastFailedRequestMs: 2_052,
};
const proactive: ScenarioSummary = {
  action: 'drain web3 on its host',
  requests: 246,
  failedRequests: 0,
  toDnsMs: 44,
  toClientMs: 1_089,
  toLastFailedRequestMs: null,
};
const summary: AgentSummary = {
  ok: true,
  reactive,
  proactive,
  steps: [],
  requests: { total: 410, failed: 14, byServer: { web3: 94, web1: 178 } },
  dns: { answers: 11, failed: 0 },
  seen: [],
};

test('compares both scenarios', () => {
  const words = agentSummaryText(summary);
  assert.match(words, /^action +kill web2 \(SIGKILL\) +drain web3 on its host/m);
  assert.match(words, /^removed from DNS answers +after 0\.849 s +after 0\.044 s/m);
  assert.match(words, /^removed from the client cache +after 2\.151 s +after 1\.089 s/m);
  assert.match(words, /^last failed request +after 2\.052 s +-/m);
  assert.match(words, /^failed requests +14 +0/m);
  assert.match(words, /^410 requests, 14 failed; served by web1 178, web3 94$/m);
  assert.match(words, /crash: 14 failed requests; drain before the stop: none\n$/);
});

test('reports failed requests after a drain', () => {
  const words = agentSummaryText({ ...summary, ok: false, proactive: { ...proactive, failedRequests: 3 } });
  assert.match(words, /3 requests failed although the server was drained before it stopped\n$/);
});

test('reports a failed step', () => {
  const step = { name: 'die', action: '', ok: false, missing: 'not observed', tookMs: 1, toAnswerMs: null };
  const steps = [{ ...step, toLastFailedRequestMs: null, failedRequests: 0 }];
  const words = agentSummaryText({ ...summary, ok: false, proactive: null, steps });
  assert.match(words, /^failed requests +14 +-/m);
  assert.match(words, /step die: not observed\n$/);
});
