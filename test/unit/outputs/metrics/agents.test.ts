/** Agent metrics of an overwatch, from events applied by a real engine, with a virtual clock. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createEngine, type Listener } from '../../../../src/engine/engine.ts';
import { openMemoryLog } from '../../../../src/engine/log/memory-log.ts';
import type { NewEvent } from '../../../../src/events/event.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import * as given from '../../../support/given.ts';
import { overwatchMetrics } from '../../../support/overwatch-metrics.ts';

const { a, b, agent1, app, heartbeat, checked, claims, cpuPolicy, joined, measuring, pinned, received } = given;
const ofWeb1 = `agent_id="${agent1}"`;

async function running() {
  const clock = virtualClock(1_000);
  const log = openMemoryLog({ node: 'test' });
  const listeners: Listener[] = [];
  const engine = createEngine(machine.time, { clock, random: () => 0, log }, listeners, () => {});
  engine.start();
  await engine.execute(given.order(given.applying(given.oneDomain([]), { force: true })));
  const metrics = overwatchMetrics({ engine, log, clock, version: '1.2.3' });
  listeners.push(metrics.listener);
  /** The samples of one metric, by their labels. */
  const samples = async (name: string): Promise<Record<string, number>> => {
    const lines = (await metrics.render())
      .join('')
      .split('\n')
      .filter((line) => new RegExp(`^opengslb_${name}[{ ]`).test(line));
    return Object.fromEntries(lines.map((line) => [/\{(.*)\}/.exec(line)?.[1] ?? '', Number(line.slice(line.lastIndexOf(' ')))]));
  };
  /** Resolves when they are applied: a command is executed after them. */
  const observe = async (...facts: readonly NewEvent[]) => {
    for (const fact of facts) engine.observe(fact);
    await engine.execute(given.order(given.clearingOverride('192.0.2.99')));
  };
  return { clock, observe, samples };
}

test('exposes registered agents, their authentication and their claims', async () => {
  const { observe, samples } = await running();
  await observe(...joined(agent1, a, b), pinned('eu-0123456789ab', { fingerprint: null, certificate: null, legacy: true }));
  assert.deepEqual(await samples('overwatch_agents_registered'), { '': 2 });
  assert.deepEqual(await samples('overwatch_agent_certs_pinned'), { '': 1 });
  assert.deepEqual(await samples('overwatch_agents_unauthenticated'), { '': 1 });
  assert.deepEqual(await samples('agent_backends_registered_per_agent'), { [ofWeb1]: 2, 'agent_id="eu-0123456789ab"': 0 });
});

test('the heartbeat age grows without events, and a stale agent is counted once', async () => {
  const { clock, observe, samples } = await running();
  await observe(...joined(agent1, a));
  await clock.moveTo(100_000);
  assert.deepEqual(await samples('overwatch_stale_agents_total'), { '': 1 });
  assert.deepEqual(await samples('agent_stale_events_total'), { [ofWeb1]: 1 });
  const [first] = Object.values(await samples('agent_heartbeat_age_seconds'));
  await clock.moveTo(160_000);
  assert.deepEqual(await samples('agent_heartbeat_age_seconds'), { [ofWeb1]: (first as number) + 60 });
  assert.deepEqual(await samples('agent_stale_events_total'), { [ofWeb1]: 1 });
});

test('counts a signal once when it exceeds its threshold', async () => {
  const { observe, samples } = await running();
  await observe(...joined(agent1, a));
  await observe(received(heartbeat(2, { claims: { ...claims(a), predictive: cpuPolicy }, signals: measuring(95) })));
  await observe(received(heartbeat(3, { signals: measuring(96) })));
  const others = { 'signal="memory"': 0, 'signal="error_rate"': 0 };
  assert.deepEqual(await samples('gossip_predictive_signals_total'), { 'signal="cpu"': 1, ...others });
  await observe(received(heartbeat(4, { signals: measuring(10) })), received(heartbeat(5, { signals: measuring(99) })));
  assert.deepEqual(await samples('gossip_predictive_signals_total'), { 'signal="cpu"': 2, ...others });
});

test('counts a veto if a check fails while the agent claims health', async () => {
  const { observe, samples } = await running();
  await observe(...joined(agent1, a, b), received(heartbeat(2, { claims: claims(a, given.claimed(b, { healthy: false })) })));
  await observe(checked(a, 'ok'), checked(b, 'ok'));
  await observe(...[a, a, a, a, a, b, b, b, b, b].map((address) => checked(address, 'failed')));
  assert.deepEqual(await samples('overwatch_vetoes_total'), { [`service="${app}",reason="checks-fail"`]: 1 });
});

test('removes the series of a revoked agent', async () => {
  const { clock, observe, samples } = await running();
  await observe(...joined(agent1, a));
  await clock.moveTo(100_000);
  await observe({ type: 'agent.revoked', data: { agent: agent1, fingerprint: given.fingerprintOf(agent1), reason: 'stolen' } });
  for (const name of ['agent_heartbeat_age_seconds', 'agent_stale_events_total', 'agent_backends_registered_per_agent']) {
    assert.deepEqual(await samples(name), {}, name);
  }
  assert.deepEqual(await samples('overwatch_agents_registered'), { '': 0 });
});
