/** The log budget of agents, one test per row of its table, and the load of a typical agent. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Outcome } from '../../../../src/engine/engine.ts';
import { agentLimits, createLogBudget, executeOnBudget } from '../../../../src/inputs/agents/limits.ts';
import { a, at, b, c, events, registered } from '../../../support/given.ts';

const { budgetEvents, budgetBytes, budgetBytesPerSecond, budgetEventsPerSecond, budgetsMax } = agentLimits;
const hour = 3_600;

test('accepts an agent with 50 backends, a heartbeat per second and a change per minute', () => {
  let now = 0;
  const budget = createLogBudget({ now: () => now });
  for (let second = 0; second < 2 * hour; second += 1) {
    now = second * 1_000;
    budget.spend('web-1', 1, 100);
    if (second % 60 === 0) budget.spend('web-1', 3, 50 * 150);
    assert(budget.allows('web-1', 'change'), `after ${second} s`);
  }
});

test('limits an agent that floods the log to its rate, without effect on others', () => {
  let now = 0;
  const budget = createLogBudget({ now: () => now });
  let [events, bytes] = [0, 0];
  for (let step = 0; step < hour * 20; step += 1) {
    now = step * 50;
    if (!budget.allows('flooding', 'change')) continue;
    budget.spend('flooding', 10, 10_000);
    events += 10;
    bytes += 10_000;
  }
  assert(events <= budgetEvents + hour * budgetEventsPerSecond + 10, `${events} events`);
  assert(bytes <= budgetBytes + hour * budgetBytesPerSecond + 10_000, `${bytes} bytes`);
  assert(budget.allows('web-1', 'change'));
});

test('accepts heartbeats beyond the budget for changes, up to a limit', () => {
  const budget = createLogBudget({ now: () => 0 });
  budget.spend('web-1', budgetEvents, 0);
  assert.deepEqual([budget.allows('web-1', 'change'), budget.allows('web-1', 'heartbeat')], [false, true]);
  budget.spend('web-1', budgetEvents, 0);
  assert.equal(budget.allows('web-1', 'heartbeat'), false);
});

test('resets the budget of the least recently active agent when there are too many', () => {
  const budget = createLogBudget({ now: () => 0 });
  for (const agent of ['first', 'second', 'first']) budget.spend(agent, budgetEvents, 0);
  for (let other = 0; other < budgetsMax - 1; other += 1) budget.spend(`other-${other}`, 1, 0);
  assert.deepEqual([budget.allows('first', 'change'), budget.allows('second', 'change')], [false, true]);
});

test('counts the events of commands of agents only', async () => {
  const spent: (string | number)[][] = [];
  const three = events(at(0, registered(a), registered(b), registered(c)));
  const outcomes: Outcome[] = [
    { events: three, repeated: false },
    { events: [], repeated: true },
    { rejected: 'agent-revoked', error: 'it is revoked', remedy: 'none' },
  ];
  for (const outcome of outcomes) {
    const execute = executeOnBudget({ spend: (...all) => void spent.push(all) }, async () => outcome);
    for (const kind of ['agent', 'human', 'system'] as const) {
      assert.equal(await execute({ command: { kind: 'forgetAgent', agent: 'web-1' }, actor: { kind, name: 'web-1' } }), outcome);
    }
  }
  assert.deepEqual(spent, [['web-1', 3, JSON.stringify(three).length]]);
});
