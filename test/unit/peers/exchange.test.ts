import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { createEngine } from '../../../src/engine/engine.ts';
import { confirmationLines } from '../../../src/history/change-text.ts';
import { openMemoryLog } from '../../../src/log/memory-log.ts';
import { createExchange } from '../../../src/peers/exchange.ts';
import { PeerError, RemovedError } from '../../../src/peers/operation.ts';
import { systemClock } from '../../../src/platform/clock.ts';
import { a, app, applying, changing, oneDomain, order } from '../../support/given.ts';

async function changedDomain(test: TestContext) {
  const clock = systemClock();
  const engine = createEngine({ clock, random: () => 0, log: openMemoryLog({ node: 'fra' }) }, [], assert.fail);
  engine.start();
  test.after(() => engine.stop());
  await engine.execute(order(applying(oneDomain([a]), { force: true })));
  const { events } = await engine.execute({ ...order(changing('domain', app, { ttl: 7 })), origin: { node: 'fra', id: '0'.repeat(12) } });
  return { parts: { engine, clock, node: 'fra', logger: console }, change: events.at(-1).data.change };
}

it('promises a change only to a peer that has not removed this node, whatever the error says', async (test) => {
  const { parts, change } = await changedDomain(test);
  const peers = [new RemovedError('no'), new PeerError('its disk was removed')].map((error, index) => ({
    url: `peer-${index}`,
    fingerprint: String(index),
    currentFingerprint: () => String(index),
    request: () => Promise.reject(error),
  }));
  const exchange = createExchange({ ...parts, channel: { peers: () => peers, serve() {} } });
  await exchange.syncNow();
  assert.deepEqual(
    confirmationLines(await exchange.confirm(change)).map(({ text }) => text),
    ['applied on fra', 'missing on peer-0 (no)', 'missing on peer-1 (its disk was removed); it receives the change from its peers later'],
  );
});

it('confirms a change of a domain only when DNS answers with it', async (test) => {
  const { parts, change } = await changedDomain(test);
  let isPublished = false;
  const exchange = createExchange({ ...parts, channel: { peers: () => [], serve() {} }, isPublished: () => isPublished });
  assert.deepEqual(await exchange.confirm(change), [
    { node: 'fra', status: 'missing', reason: 'it is still publishing the names', cause: 'publishing' },
  ]);
  isPublished = true;
  assert.deepEqual(await exchange.confirm(change), [{ node: 'fra', status: 'applied' }]);
});
