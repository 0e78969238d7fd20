import assert from 'node:assert/strict';
import { it } from 'node:test';
import { runSteps } from '../../../../src/base/steps.ts';
import { createExchange } from '../../../../src/cluster/peers/exchange.ts';
import { exchangeLimits } from '../../../../src/cluster/peers/intent-protocol.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';
import { a, at, configured, oneDomain, stateOf } from '../../../support/given.ts';

it('confirms a large change with the response to an earlier push, which came too late for its request', async () => {
  const clock = virtualClock(0);
  const responses = [];
  const peer = { url: 'https://127.0.0.1:1', request: () => new Promise((respond) => responses.push(respond)) };
  const engine = { state: stateOf(at(0, ...configured(oneDomain([a])))), examine: async (_command, steps) => runSteps(steps) };
  const logger = { info() {}, warn() {} };
  const exchange = createExchange({ engine, clock, channel: { peers: () => [peer], serve() {} }, node: 'one', logger });
  const entries = Array.from({ length: 101 }, (_, number) => ({ section: 'cordon', name: `web-${number}`, value: null }));
  const change = { id: 'a'.repeat(12), version: `${'1'.repeat(15)}-${'a'.repeat(12)}`, node: 'one', at: 0, entries };
  const statusAfter = async (ms: number) => {
    const confirmed = exchange.confirm(change);
    await new Promise(setImmediate);
    clock.moveTo(clock.now() + ms);
    return (await confirmed)[1]?.status;
  };
  assert.equal(await statusAfter(exchangeLimits.confirmMsMax), 'missing');
  responses[0]({ version: '0.8.0', statuses: [{ status: 'applied' }] });
  await new Promise(setImmediate);
  assert.deepEqual([await statusAfter(exchangeLimits.confirmMsMax), responses.length], ['applied', 1]);
});
