import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pino } from 'pino';
import type { KubernetesClient } from '../../../../../src/inputs/discovery/kubernetes/api-client.ts';
import { createAgentProblems } from '../../../../../src/nodes/agent/kubernetes/agent-problems.ts';
import { startNameReports } from '../../../../../src/nodes/agent/kubernetes/name-reports.ts';
import type { OutgoingNames } from '../../../../../src/nodes/agent/links/outgoing-messages.ts';
import { virtualClock } from '../../../../../src/platform/clock.ts';

/** An API server that never answers, and one enrolled overwatch. */
function given() {
  const clock = virtualClock(0);
  const [lines, sent] = [[] as string[], [] as OutgoingNames[]];
  const logger = pino({}, { write: (line) => void lines.push(JSON.parse(line).msg) });
  const client: KubernetesClient = { namespace: 'opengslb', request: () => new Promise(() => {}), lines: () => assert.fail() };
  const problems = createAgentProblems(logger);
  const reports = startNameReports({
    client,
    clock,
    random: () => 0.5,
    logger,
    problems,
    pod: 'pod',
    assignments: new Map(),
    folder: { path: '', read: () => undefined, write: () => {} },
    links: { sendNames: (message) => sent.push(message) > 0 },
    nextSequence: () => sent.length + 1,
    intervalMs: 10_000,
  });
  reports.enrolled('ns1');
  const link = {
    address: '127.0.0.1:7946',
    name: 'ns1',
    reached: true,
    failures: 0,
    sent: 1,
    acknowledged: 1,
    current: true,
    problem: null,
  };
  const acknowledge = () => reports.receiveAck({ type: 'names-ack', overwatch: 'ns1', boot: 1, sequence: sent.length, unserved: null });
  return { clock, lines, sent, problems, reports, acknowledge, status: () => reports.status([link])[0]! };
}

test('an overwatch that acknowledges no names is a problem and one warning, also if the agent enrolls again', async () => {
  const { clock, lines, reports, acknowledge, status } = given();
  await clock.moveTo(10_000);
  assert.deepEqual([status().current, status().problem], [false, null]);
  reports.enrolled('ns1');
  await clock.moveTo(15_000);
  assert.match(status().problem ?? '', /^127\.0\.0\.1:7946 does not acknowledge the names: check that its disk has space/);
  await clock.moveTo(75_000);
  assert.equal(lines.filter((line) => line === 'names not acknowledged').length, 1);
  acknowledge();
  assert.deepEqual([status().current, status().problem], [true, null]);
  reports.stop();
});

test('reports a problem with the Secret at once, as valid text, and logs it once', () => {
  const { lines, sent, problems, reports, acknowledge } = given();
  acknowledge();
  acknowledge();
  for (const _ of [1, 2]) problems.set('secret', new Error(`denied\nby ${'ü'.repeat(1_000)}`));
  assert.equal(sent.at(-1)?.content.problems[0]?.reason, `denied by ${'ü'.repeat(495)}`);
  assert.deepEqual(lines, ['cannot update Secret, retrying']);
  reports.stop();
});
