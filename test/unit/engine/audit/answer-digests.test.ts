import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isRejection } from '../../../../src/commands/command.ts';
import { createAttester } from '../../../../src/engine/audit/answer-digests.ts';
import { createEngine } from '../../../../src/engine/engine.ts';
import { openMemoryLog } from '../../../../src/engine/log/memory-log.ts';
import type { NewEvent } from '../../../../src/events/event.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { a, applying, b, checked, configurationOf, configured, oneDomain, order, overridden } from '../../../support/given.ts';

test('records a primary within a minute of its change, and not again', async () => {
  const clock = virtualClock(1);
  const attester = createAttester(clock);
  const recorded: unknown[] = [];
  const engine = createEngine(
    machine.time,
    { clock, random: () => 0, log: openMemoryLog({ node: 'test' }) },
    [({ cause }) => 'event' in cause && cause.event.type === 'primaries.recorded' && recorded.push(cause.event.data.primaries[0]?.A)],
    assert.ifError,
  );
  const settled = () => engine.execute(order({ kind: 'attestAnswers' }));
  const afterMinute = async (...events: readonly NewEvent[]) => {
    for (const event of events) engine.observe(event);
    await settled();
    await clock.moveTo(clock.now() + 60_000);
    await settled();
    return recorded.splice(0);
  };
  engine.start();
  attester.start(engine);
  const domain = oneDomain([a, b], { routing_algorithm: 'failover', failback: 'manual' });
  assert.deepEqual(await afterMinute(...configured(domain), checked(a, 'ok'), checked(b, 'ok')), [a]);
  assert.deepEqual(await afterMinute(), []);
  assert.deepEqual(await afterMinute(overridden(a, 'down')), [b]);
  attester.stop();
  await engine.stop();
});

test('an attestation of many names gives way to commands twice, and then makes them wait', async () => {
  const clock = virtualClock(1);
  const attester = createAttester(clock);
  const types: string[] = [];
  const world = { clock, random: () => 0, log: openMemoryLog({ node: 'test' }) };
  // A slice ends after a few steps.
  let readings = 0;
  const time = { ...machine.time, working: () => (readings += 1) };
  const listeners = [attester.listener, ({ cause }) => 'event' in cause && types.push(cause.event.type)];
  const engine = createEngine(time, world, listeners, assert.ifError);
  engine.start();
  const domains = Array.from({ length: 2_000 }, (_, index) => ({ name: `s${index}.example.com`, regions: ['eu'] }));
  const configuration = configurationOf({ dns: { zones: ['example.com'] }, regions: [{ name: 'eu' }], domains });
  assert(!isRejection(await engine.execute(order(applying(configuration)))));
  attester.start(engine);
  const after = async (seconds: number, meanwhile = async () => {}) => {
    await clock.moveTo(clock.now() + 1_000 * seconds);
    await meanwhile();
    await engine.sync();
    return types.splice(0).includes('node.attested');
  };
  const interrupt = async () => void (await engine.execute(order({ kind: 'recordPrimaries', services: [] })));
  assert.deepEqual([await after(60, interrupt), await after(20, interrupt), await after(20, interrupt)], [false, false, true]);
  await engine.execute(order(applying({ ...configuration, dns: { ...configuration.dns, default_ttl: 7 } })));
  assert.deepEqual([await after(60, interrupt), await after(20), await after(60)], [false, true, false]);
  attester.stop();
  await engine.stop();
});
