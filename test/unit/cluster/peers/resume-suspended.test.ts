import assert from 'node:assert/strict';
import { it } from 'node:test';
import { createResumer } from '../../../../src/cluster/peers/resume-suspended.ts';
import { createEngine, type Listener } from '../../../../src/engine/engine.ts';
import { openMemoryLog } from '../../../../src/engine/log/memory-log.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { versionOf } from '../../../../src/projections/intent/intent.ts';
import { a, app, applying, oneDomain, order } from '../../../support/given.ts';

it('a cordon that is newer than a revocation holds, also if they arrive in the other order', async () => {
  const clock = virtualClock(1_000);
  const listeners: Listener[] = [];
  const engine = createEngine(machine.time, { clock, random: () => 0, log: openMemoryLog({ node: 'fra' }) }, listeners, assert.ifError);
  listeners.push(createResumer(engine, clock).listener);
  engine.start();
  const [agent, fingerprint] = ['web-1', 'a'.repeat(64)];
  const merge = (time: number, section: string, name: string, value: { reason: string; past?: [] }) => {
    const id = String(time).repeat(12);
    const change = { id, version: versionOf(time, id), node: 'ams', at: 0, entries: [{ section, name, value }] };
    return engine.execute(order({ kind: 'mergeIntent', from: 'ams', changes: [change] }));
  };
  await engine.execute(order(applying(oneDomain([a]))));
  const pin = { agent, fingerprint, certificate: 'AAAA', region: 'eu', services: [app], address: `${a}:7946`, legacy: false };
  await engine.execute(order({ kind: 'pinAgent', ...pin }));
  await clock.moveTo(2_000);
  await merge(2, 'cordon', agent, { reason: 'repair' });
  await merge(1, 'revocation', `${agent} ${fingerprint}`, { reason: 'lost key', past: [] });
  await clock.moveTo(3_000);
  assert.deepEqual([engine.state.trust.get(agent)?.revokedBecause, engine.state.cordons.get(agent)?.reason], ['lost key', 'repair']);
  await engine.stop();
});
