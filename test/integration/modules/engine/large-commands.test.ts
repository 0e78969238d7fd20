/** Large commands let the event loop run. The tests count slices of a hundred steps, and measure no time. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { createExchange } from '../../../../src/cluster/peers/exchange.ts';
import { push, toWire } from '../../../../src/cluster/peers/intent-protocol.ts';
import { createEngine } from '../../../../src/engine/engine.ts';
import { openMemoryLog } from '../../../../src/engine/log/memory-log.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';
import { silentLogger } from '../../../../src/platform/logger.ts';
import { countingTime } from '../../../support/counting-time.ts';
import { applying, manyDomains, order } from '../../../support/given.ts';

const names = 400;
const first = manyDomains(names);
const { regions } = first;
const domains = first.domains.map((domain) => ({ ...domain, ttl: 7 }));
const apply = {
  ...order({ kind: 'applyFile', file: { regions, domains }, prune: false, force: true }),
  origin: { node: 'fra', id: 'a'.repeat(12) },
};
/** One step for each name and each server needs this number of slices. */
const slicesMin = (3 * names) / 100 - 1;

async function startedEngine(context: TestContext) {
  const [time, clock, log] = [countingTime(), virtualClock(0), openMemoryLog({ node: 'fra' })];
  // These are the counts of slices when the last batch reached the log, and when each of its events was applied.
  const counts = { decided: 0, applied: [] as number[] };
  const { append } = log;
  log.append = (...batch) => {
    Object.assign(counts, { decided: time.slices(), applied: [] });
    return append(...batch);
  };
  const engine = createEngine(time, { clock, random: () => 0, log }, [() => counts.applied.push(time.slices())], assert.ifError);
  engine.start();
  context.after(() => engine.stop());
  await engine.execute(order(applying(first, { force: true })));
  return { engine, time, clock, counts, before: time.slices() };
}

test('decides a reload in slices', async (context) => {
  const { engine, counts, before } = await startedEngine(context);
  await engine.execute(order(applying({ ...first, domains }, { force: true })));
  assert(counts.decided - before >= slicesMin);
});

test('decides and encodes an applied file in slices, and applies all its events at once', async (context) => {
  const { engine, counts, before } = await startedEngine(context);
  await engine.execute(apply);
  assert(counts.decided - before >= slicesMin);
  assert(counts.applied[0] - counts.decided >= slicesMin);
  assert(counts.applied.length > 1);
  assert.equal(counts.applied.at(-1), counts.applied[0]);
});

test("computes the status of a peer's large change in slices, for the log and for the response", async (context) => {
  const { events } = await (await startedEngine(context)).engine.execute(apply);
  const { engine, time, clock, counts } = await startedEngine(context);
  const handlers = new Map();
  const channel = { peers: () => [], serve: ({ path }, handle) => handlers.set(path, handle) };
  createExchange({ engine, clock, channel, node: 'ams', logger: silentLogger });
  const message = { node: 'fra', changes: toWire([events.at(-1).data.change], 0), confirm: false };
  await handlers.get(push.path)(message, { url: 'fra' });
  const merged = time.slices();
  assert(merged - counts.applied[0] >= slicesMin);
  await handlers.get(push.path)(message, { url: 'fra' });
  const repeated = time.slices();
  const { statuses } = await handlers.get(push.path)({ ...message, confirm: true }, { url: 'fra' });
  assert.deepEqual(statuses, [{ status: 'applied' }]);
  assert(time.slices() - repeated >= repeated - merged + slicesMin);
});
