/** When the first merge happens, and what waits for it. `evidence.test.ts` tests its content. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { createEngine } from '../../../src/engine/engine.ts';
import { openMemoryLog } from '../../../src/engine/log/memory-log.ts';
import { type FirstMergeParts, openFirstMerge } from '../../../src/migrations/first-merge.ts';
import { virtualClock } from '../../../src/platform/clock.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { versionOf } from '../../../src/projections/intent/intent.ts';
import { a, app, applying, b, oneDomain, order, settingOverride, unchecked } from '../../support/given.ts';

const setAt = 86_400_000;
const origin = { node: 'one', id: 'a'.repeat(12) };
const entries = [{ section: 'override', name: `${app} ${a} human`, value: null }];
const olderClear = { id: 'b'.repeat(12), version: versionOf(setAt - 1_000, 'b'.repeat(12)), node: 'two', at: setAt - 1_000, entries };

/** An earlier release has set an override. */
async function upgraded(test: TestContext) {
  const [clock, log] = [virtualClock(setAt), openMemoryLog({ node: 'one' })];
  const engine = createEngine(machine.time, { clock, random: () => 0, log }, [], assert.ifError);
  engine.start();
  test.after(engine.stop);
  await engine.execute(order(applying(oneDomain([a, b], {}, unchecked))));
  await engine.execute(order(settingOverride(a, 'down', { reason: 'newer' })));
  await clock.moveTo(setAt + 1_000);
  const parts = { engine, clock, origin, channel: { peers: () => [], serve() {} }, logger: { info() {}, error() {} } };
  return {
    engine,
    log,
    reasons: () => [...(engine.state.overrides.get(app)?.values() ?? [])].map(({ reason }) => reason),
    /** Starts the node, which then receives the clear. */
    async start(isUpgrade: boolean, read: FirstMergeParts['log'] = log) {
      const { start, stop, beforeMerge } = await openFirstMerge(machine.time, { ...parts, log: read }, isUpgrade);
      start();
      const merged = beforeMerge([olderClear]).then((changes) => engine.execute(order({ kind: 'mergeIntent', from: 'two', changes })));
      return { merged, stop };
    },
  };
}

it('holds back merges but no local change while it reads, and is repeated after a crash', async (test) => {
  const { engine, log, reasons, start } = await upgraded(test);
  const endless = { [Symbol.asyncIterator]: () => ({ next: () => new Promise<never>(() => {}) }) };
  const { stop } = await start(true, { oldest: log.oldest, read: () => endless });
  await engine.execute({ ...order(settingOverride(b, 'up', { reason: 'local' })), origin });
  await nextTurn();
  assert.deepEqual(reasons(), ['newer', 'local']);
  stop();
  await (await start(false)).merged;
  assert.deepEqual(reasons(), ['newer', 'local']);
  await (await start(false, { oldest: log.oldest, read: () => assert.fail('the log is read again') })).merged;
});

it('keeps an override without evidence against an older clear from a longer log', async (test) => {
  const { engine, reasons, start, log } = await upgraded(test);
  const oldest = { position: engine.state.position + 1, at: setAt + 500 };
  await (await start(true, { oldest, read: (options) => log.read(options) })).merged;
  assert.deepEqual(reasons(), ['newer']);
});
