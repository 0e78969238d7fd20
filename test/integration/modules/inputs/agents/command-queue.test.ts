/** Commands of agents: one at a time per agent, a limited number in total, and only the latest waits. */
import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import type { CommandEnvelope } from '../../../../../src/commands/command.ts';
import type { Outcome } from '../../../../../src/engine/engine.ts';
import { type CommandQueue, createAgentCommandQueue } from '../../../../../src/inputs/agents/command-queue.ts';
import { agentLimits } from '../../../../../src/inputs/agents/limits.ts';

let running: { readonly agent: string; readonly finish: () => Promise<void> }[];
let commands: CommandQueue;
let settled: string[];
beforeEach(() => {
  running = [];
  settled = [];
  commands = createAgentCommandQueue((order) => {
    return new Promise<Outcome>((resolve) => {
      const finish = async () => {
        resolve({ events: [], repeated: false });
        await new Promise((next) => setImmediate(next));
      };
      running.push({ agent: `${order.actor.name}${order.idempotencyKey ?? ''}`, finish });
    });
  });
});

const order = (agent: string, idempotencyKey: string): CommandEnvelope => ({
  command: { kind: 'forgetAgent', agent },
  actor: { kind: 'agent', name: agent },
  idempotencyKey,
});
const submit = (agent: string, key: string) => commands.submit(agent, order(agent, key), () => settled.push(`${agent}${key}`));
const sent = () => running.map(({ agent }) => agent);

test('executes one command per agent at a time, and keeps only the latest waiting one', async () => {
  for (const key of ['1', '2', '3']) submit('a', key);
  assert.deepEqual(sent(), ['a1']);
  await running[0]?.finish();
  assert.deepEqual([sent(), settled, commands.dropped], [['a1', 'a3'], ['a1'], 1]);
});

test('limits the commands in flight, and executes the others in order', async () => {
  for (let number = 0; number < agentLimits.commandsInFlight + 3; number += 1) submit(`a${number}-`, '');
  assert.equal(sent().length, agentLimits.commandsInFlight);
  await running[5]?.finish();
  assert.equal(sent().at(-1), `a${agentLimits.commandsInFlight}-`);
  await running[6]?.finish();
  assert.equal(sent().at(-1), `a${agentLimits.commandsInFlight + 1}-`);
});

test('limits the number of waiting commands', () => {
  const all = agentLimits.commandsInFlight + agentLimits.commandsQueuedMax;
  for (let number = 0; number < all + 7; number += 1) submit(`a${number}`, '');
  assert.deepEqual([sent().length, commands.dropped], [agentLimits.commandsInFlight, 7]);
});

test('executes a command that is submitted while another one settles', async () => {
  commands.submit('a', order('a', '1'), () => submit('a', '2'));
  await running[0]?.finish();
  assert.deepEqual(sent(), ['a1', 'a2']);
});

test('executes no waiting command after a stop, and reports no result', async () => {
  submit('a', '1');
  submit('a', '2');
  commands.stop();
  await running[0]?.finish();
  assert.deepEqual([sent(), settled], [['a1'], []]);
});
