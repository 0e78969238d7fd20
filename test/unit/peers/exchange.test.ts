import assert from 'node:assert/strict';
import { it } from 'node:test';
import { createEngine } from '../../../src/engine/engine.ts';
import { openMemoryLog } from '../../../src/log/memory-log.ts';
import { createExchange } from '../../../src/peers/exchange.ts';
import { systemClock } from '../../../src/platform/clock.ts';
import { a, app, applying, changing, oneDomain, order } from '../../support/given.ts';

it('confirms a change of a domain only when DNS answers with it', async (test) => {
  const clock = systemClock();
  const engine = createEngine({ clock, random: () => 0, log: openMemoryLog({ node: 'fra' }) }, [], assert.fail);
  engine.start();
  test.after(() => engine.stop());
  await engine.execute(order(applying(oneDomain([a]), { force: true })));
  let isPublished = false;
  const channel = { peers: () => [], serve() {} };
  const exchange = createExchange({ engine, clock, channel, node: 'fra', logger: console, isPublished: () => isPublished });
  const { events } = await engine.execute({ ...order(changing('domain', app, { ttl: 7 })), origin: { node: 'fra', id: '0'.repeat(12) } });
  const { change } = events.at(-1).data;
  assert.deepEqual(await exchange.confirm(change), [{ node: 'fra', status: 'missing', reason: 'it is still publishing the names' }]);
  isPublished = true;
  assert.deepEqual(await exchange.confirm(change), [{ node: 'fra', status: 'applied' }]);
});
