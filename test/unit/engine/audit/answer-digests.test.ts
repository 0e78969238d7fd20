import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createAttester } from '../../../../src/engine/audit/answer-digests.ts';
import { createEngine } from '../../../../src/engine/engine.ts';
import { openMemoryLog } from '../../../../src/engine/log/memory-log.ts';
import type { NewEvent } from '../../../../src/events/event.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { a, b, checked, configured, oneDomain, order, overridden } from '../../../support/given.ts';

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
