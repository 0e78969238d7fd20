/** When an agent reports that a backend fails only by timeouts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { timedOutIndexesOf } from '../../../../../src/events/agents/heartbeats.ts';
import { isTimeout } from '../../../../../src/events/health/check-errors.ts';
import { drainsByTimeout } from '../../../../../src/inputs/discovery/docker/container-claim.ts';
import { createAgentReport } from '../../../../../src/nodes/agent/reports/agent-report.ts';
import { hostDescriptionOf } from '../../../../../src/nodes/agent/reports/host-description.ts';
import { virtualClock } from '../../../../../src/platform/clock.ts';
import { a, app, b, configurationOf } from '../../../../support/given.ts';

const timeout = 'no answer within 2s (waiting for the answer)';
const errors = { '.': null, t: timeout, x: 'command exited with 1: not writable' };

/** The second backend has one result of `signs` each second. Returns the indexes in the last claims that were announced as changed. */
async function reportedAfter(signs: string, drain: string | null) {
  const health_check = { type: 'command', command: ['true'], interval: '1s', timeout: '1s' };
  const agent = {
    identity: { region: 'eu', service_token: 'a token of all services' },
    backends: [a, b].map((address) => ({ service: app, address, port: 80, health_check })),
    gossip: { encryption_key: Buffer.alloc(32, 1).toString('base64'), overwatch_nodes: ['127.0.0.1:7946'] },
  };
  const clock = virtualClock(0);
  const left = [...signs];
  async function command({ address }) {
    const error = address === a ? null : errors[left.shift()];
    return { ok: error === null, error, status: null, totalUs: 1 };
  }
  let host = null;
  const report = createAgentReport(
    { env: {} },
    {
      configuration: configurationOf({ mode: 'agent', agent }),
      clock,
      checks: command,
      drains: { list: () => [], reasonOf: () => drain },
      containers: { backends: () => [], restarts: () => [] },
      changed: () => void ({ host } = report.claims()),
    },
  );
  while (left.length > 0) await clock.moveTo(clock.now() + 500).then(() => new Promise(setImmediate));
  await report.stop();
  return host === null ? [] : timedOutIndexesOf(host);
}

const table = [
  ['only timeouts', '.ttt', [1]],
  ['a success that is below the threshold', '.ttt.', [1]],
  ['an explicit failure before the timeouts', '.xttt', []],
  ['an explicit failure after the timeouts', '.tttx', []],
  ['an explicit failure from which it has recovered', '.x..ttt', [1]],
  ['timeouts since its first check', 'tttt', []],
  ['timeouts during a drain', '.ttt', [], 'reboot'],
];
for (const [name, signs, expected, drain = null] of table)
  test(`a backend with ${name} is ${expected.length > 0 ? '' : 'not '}reported as timed out`, async () =>
    assert.deepEqual(await reportedAfter(signs, drain), expected));

test('neither the output of a command nor one of several failed checks passes for a timeout', () => {
  const both = (second) => `2 of 2 checks failed: #1 command: ${timeout}; #2 command: ${second}`;
  const texts = [timeout, both(timeout), both(errors.x), `command exited with 1: ${timeout}`, null];
  assert.deepEqual(texts.map(isTimeout), [true, true, false, false, false]);
});

test('a container drains by a timeout of its own health check, unless it was replaced', () => {
  const unhealthy = (output, name = 'web') => drainsByTimeout({ name, health: 'unhealthy', lastCheck: { output } }, true, true);
  const exceeded = 'Health check exceeded timeout (5s)';
  assert.deepEqual([unhealthy(exceeded), unhealthy('not writable'), unhealthy(exceeded, 'web.previous')], [true, false, false]);
});

test('a long list of backends fits into capabilities', () => {
  const late = Array.from({ length: 30 }, (_, index) => 970 + index);
  const host = hostDescriptionOf({}, [], undefined, 0, [], late);
  assert.deepEqual([timedOutIndexesOf(host), host.capabilities.every(({ length }) => length <= 64)], [late, true]);
});
