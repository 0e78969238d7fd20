import assert from 'node:assert/strict';
import { test } from 'node:test';
import { agentSteps } from '../../../../src/demo/agents/scenario.ts';
import type { DemoEnvironment } from '../../../../src/demo/environment.ts';
import { loopbackMachines } from '../../../../src/demo/machines.ts';

const steps = agentSteps(loopbackMachines);
const [one, two, three] = loopbackMachines.webs.map(({ address }) => address) as [string, string, string];

test('starts and ends each scenario with all three servers', () => {
  assert.deepEqual(
    steps.map(({ scenario, name, answer }) => [scenario, name, answer]),
    [
      [null, 'warm-up', [one, two, three]],
      ['reactive', 'die', [one, three]],
      ['reactive', 'return', [one, two, three]],
      ['proactive', 'drain', [one, two]],
      ['proactive', 'direct', null],
      ['proactive', 'stop', [one, two]],
      ['proactive', 'end', [one, two, three]],
    ],
  );
});

test('stops a server after its drain, and ends the drain after the restart', async () => {
  const done: string[] = [];
  const note = (action: string) => async (machine: { readonly name: string }) => void done.push(`${action} ${machine.name}`);
  const environment = {
    client: { start: () => done.push('start'), requestDirectly: async (address: string) => void done.push(`ask ${address}`) },
    killWeb: note('kill'),
    startWeb: note('start'),
    drain: note('drain'),
    endDrain: note('end'),
  } as unknown as DemoEnvironment;
  for (const step of steps) await step.run(environment);
  assert.deepEqual(done, ['start', 'kill web2', 'start web2', 'drain web3', `ask ${three}`, 'kill web3', 'start web3', 'end web3']);
});

test('completes the direct step with a direct response of web3', () => {
  const direct = steps.find(({ name }) => name === 'direct');
  const request = { kind: 'request', startedAt: 1, at: 2, address: three, server: 'web3', error: null, direct: true } as const;
  assert.equal(direct?.isObserved([request]), true);
  assert.equal(direct?.isObserved([{ ...request, direct: false }]), false);
  assert.equal(direct?.isObserved([{ ...request, server: null, error: 'refused' }]), false);
});
