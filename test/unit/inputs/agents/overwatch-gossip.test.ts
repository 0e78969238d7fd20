/** Restart of a failed gossip, with a virtual clock and real gossip members. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Gossip, GossipOptions } from '../../../../src/cluster/gossip/host/gossip.ts';
import { startGossip } from '../../../../src/cluster/gossip/host/start-gossip.ts';
import { agentLimits } from '../../../../src/inputs/agents/limits.ts';
import { openRestartingGossip } from '../../../../src/inputs/agents/overwatch-gossip.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { until } from '../../../support/until.ts';

const options = { name: 'ow', bind: '127.0.0.1:0', key: Buffer.alloc(32, 7).toString('base64'), preset: 'local', thread: false } as const;

test('joins the given members, restarts a failed gossip until it succeeds, and not after it was closed', async () => {
  const clock = virtualClock(0);
  const peer = await startGossip(machine, { ...options, name: 'another', listeners: {} });
  const opened: { readonly gossip: Gossip; readonly listeners: GossipOptions['listeners'] }[] = [];
  const messages: string[] = [];
  let lost = 0;
  let failures = 0;
  const restarting = await openRestartingGossip(
    { ...options, listeners: {} },
    {
      clock,
      join: [`127.0.0.1:${peer.port}`],
      start: async (given) => {
        if (opened.length === 1 && ++failures === 1) throw new Error('the port is in use');
        const gossip = await startGossip(machine, given);
        opened.push({ gossip, listeners: given.listeners });
        return gossip;
      },
      logger: {
        info: (text: unknown) => messages.push(String(text)),
        warn: () => {},
        error: (_of: unknown, text?: string) => messages.push(String(text)),
      } as never,
      lost: () => (lost += 1),
    },
  );
  const [first] = opened;
  assert.equal(restarting.current(), first?.gossip);
  await until(() => peer.members().some(({ name }) => name === 'ow'), { pause: 0 });
  await peer.close();
  await first?.gossip.close();
  first?.listeners.failed?.(new Error('its thread crashed'));
  assert.equal(lost, 1);
  await clock.moveTo(agentLimits.restartDelayMs);
  assert.deepEqual([opened.length, failures], [1, 1], 'the port was in use');
  await clock.moveTo(2 * agentLimits.restartDelayMs);
  await until(() => messages.includes('gossip restarted'), { pause: 0 });
  assert.equal(restarting.current(), opened[1]?.gossip);
  assert.notEqual(restarting.current(), first?.gossip);

  await restarting.close();
  opened[1]?.listeners.failed?.(new Error('after the close'));
  await clock.moveTo(10 * agentLimits.restartDelayMs);
  assert.equal(opened.length, 2);
});

test('looks up a host name again until it is joined, and warns once', async (context) => {
  const clock = virtualClock(0);
  const peer = await startGossip(machine, { ...options, name: 'another', listeners: {} });
  context.after(() => peer.close());
  let lookups = 0;
  async function lookup() {
    if (++lookups === 1) throw new Error('the name does not exist yet');
    // The second result is outdated: nothing listens there.
    return [{ address: lookups === 2 ? '127.0.0.2' : '127.0.0.1', family: 4 }];
  }
  const messages: string[] = [];
  const log = (_details: unknown, text: string) => messages.push(text);
  const restarting = await openRestartingGossip(
    { ...options, listeners: {} },
    {
      clock,
      join: [`peer.test:${peer.port}`],
      start: (given) => startGossip({ ...machine, network: { ...machine.network, lookup } }, given),
      logger: { info: log, warn: log, error: log } as never,
      lost: () => {},
    },
  );
  context.after(() => restarting.close());
  await until(async () => {
    await clock.moveTo(clock.now() + agentLimits.joinMostMs);
    return messages.length > 1 && peer.members().length > 1;
  });
  await clock.moveTo(clock.now() + agentLimits.joinMostMs);
  assert.deepEqual([lookups, messages], [3, ['gossip join failed, retrying', 'gossip joined']]);
});
