import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { publicationOf } from '../../../../../src/cluster/peers/confirmations.ts';
import { createExchange } from '../../../../../src/cluster/peers/exchange.ts';
import { decodeFailure, encodeFailure, PeerError, RemovedError, removedMessage } from '../../../../../src/cluster/peers/operation.ts';
import { createPushQueues } from '../../../../../src/cluster/peers/push-queues.ts';
import { createEngine } from '../../../../../src/engine/engine.ts';
import { openMemoryLog } from '../../../../../src/engine/log/memory-log.ts';
import { confirmationLines } from '../../../../../src/history/change-text.ts';
import { systemClock } from '../../../../../src/platform/clock.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';
import { silentLogger } from '../../../../../src/platform/logger.ts';
import { version } from '../../../../../src/platform/version.ts';
import { a, app, applying, changing, oneDomain, order } from '../../../../support/given.ts';
import { until } from '../../../../support/until.ts';

const originOf = (node: string) => ({ node, id: Buffer.from(node).toString('hex').padEnd(12, '0') });

async function changedDomain(test: TestContext, settings: object = { ttl: 7 }, node = 'fra') {
  const clock = systemClock(machine.time);
  const listeners = [];
  const engine = createEngine(machine.time, { clock, random: () => 0, log: openMemoryLog({ node }) }, listeners, assert.fail);
  engine.start();
  test.after(() => engine.stop());
  await engine.execute(order(applying(oneDomain([a]), { force: true })));
  const { events } = await engine.execute({ ...order(changing('domain', app, settings)), origin: originOf(node) });
  return { parts: { engine, clock, node, logger: silentLogger }, listeners, change: events.at(-1).data.change };
}

it('takes the system time of a peer as evidence only if that peer does not doubt it', async (test) => {
  const { parts } = await changedDomain(test);
  const [compared, doubted] = [[], []];
  let isPlausible = false;
  const clock = {
    ...parts.clock,
    systemNow: () => 5,
    trust: {
      timeBeforeStep: () => 5,
      isPlausible: () => isPlausible,
      compare: (time) => compared.push(time),
      noteDoubted: (time) => doubted.push(time),
    },
  };
  const handlers = new Map();
  const peer = { url: 'ams', request: async ({ path }, message) => handlers.get(path)(message, peer) };
  const exchange = createExchange({
    ...parts,
    clock,
    channel: { peers: () => [peer], serve: ({ path }, handle) => handlers.set(path, handle) },
  });
  await exchange.syncNow();
  isPlausible = true;
  await exchange.syncNow();
  assert.deepEqual({ compared, doubted }, { compared: [5], doubted: [5] });
});

it('fetches and sends what differs in one comparison, with a peer that cannot connect to this node', async (test) => {
  const [fra, ams] = [await changedDomain(test, { ttl: 7 }, 'fra'), await changedDomain(test, { answers: 'all' }, 'ams')];
  const handlers = new Map();
  const serving = createExchange({ ...ams.parts, channel: { peers: () => [], serve: ({ path }, handle) => handlers.set(path, handle) } });
  const peer = { url: 'ams', request: test.mock.fn(async ({ path }, message) => handlers.get(path)(message, { url: 'fra' })) };
  const exchange = createExchange({ ...fra.parts, channel: { peers: () => [peer], serve() {} } });
  ams.listeners.push(serving.listener);
  fra.listeners.push(exchange.listener);
  await exchange.syncNow();
  for (const { parts } of [fra, ams]) {
    const { ttl, answers } = parts.engine.state.configuration.domains.get(app);
    assert.deepEqual([parts.node, ttl, answers], [parts.node, 7, 'all']);
  }
  await exchange.syncNow();
  const operations = peer.request.mock.calls.map((call) => call.arguments[0].path.split('/').at(-1));
  assert.deepEqual(operations, ['compare', 'pull', 'push', 'compare']);
});

it('promises a change only to a peer that has not removed this node, whatever the error says', async (test) => {
  const { parts, change } = await changedDomain(test);
  for (const [error, text] of [
    [new RemovedError('no'), `missing on peer (${removedMessage})`],
    [new PeerError('its disk was removed'), 'missing on peer (its disk was removed); it receives the change from its peers later'],
  ]) {
    const peer = { url: 'peer', request: () => Promise.reject(error) };
    const exchange = createExchange({ ...parts, channel: { peers: () => [peer], serve() {} } });
    await exchange.syncNow();
    assert.deepEqual(
      confirmationLines(await exchange.confirm(change)).map((line) => line.text),
      ['applied on fra', text],
    );
  }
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

const enlarged = (change) => ({ ...change, entries: Array(101).fill(change.entries[0]) });

it('examines a large change once while it is published, and once afterwards', async (test) => {
  const { parts, change } = await changedDomain(test);
  const examine = test.mock.method(parts.engine, 'examine');
  let left = 2;
  const exchange = createExchange({
    ...parts,
    channel: { peers: () => [], serve() {} },
    isPublished: () => left === 0,
    namesLeft: () => left,
  });
  const reported = [];
  for (; left >= 0; left -= 1) reported.push((await exchange.confirm(enlarged(change)))[0].names_left);
  assert.deepEqual([reported, examine.mock.callCount()], [[2, 1, undefined], 2]);
});

it('follows the publication of a large change on a peer without sending the change again', async (test) => {
  const { parts, change } = await changedDomain(test);
  const sizes = [];
  const request = async (_operation, { changes }) => {
    const namesLeft = 3 - sizes.push(changes[0].entries.length);
    return { version, statuses: [{ status: sizes.length === 1 ? 'applied' : 'replaced' }], publishing: namesLeft > 0, namesLeft };
  };
  const [peer, large] = [{ request }, JSON.parse(JSON.stringify(enlarged(change)))];
  const send = createPushQueues({ isRemoved: () => false, viewOf: () => ({ name: 'ams' }), succeeded() {} }, parts.clock, 'fra');
  assert.equal((await send(peer, large)).namesLeft, 2);
  await until('the peer has published', async () => !(await send(peer, large)).isPublishing);
  assert.deepEqual([sizes, (await send(peer, large)).status], [[101, 1, 1], { status: 'applied' }]);
});

it('confirms a new zone only when DNS answers with its key', async (test) => {
  const { parts, change } = await changedDomain(test);
  const [name] = parts.engine.state.configuration.zones;
  const engine = { state: { ...parts.engine.state, keys: new Map([[name, []]]) } };
  const added = [{ ...change, entries: [{ section: 'zone', name }] }];
  for (const isServed of [false, true])
    assert.equal((await publicationOf(added, { ...parts, engine, servesKeys: () => isServed })).isPublishing, !isServed);
});

it('exchanges nothing after its removal, also with a peer that does not know of it', async (test) => {
  const { parts, change } = await changedDomain(test);
  const remover = { url: 'remover', request: () => Promise.reject(new RemovedError(removedMessage, { status: 403 })) };
  const other = { url: 'other', request: test.mock.fn(async () => ({ node: 'other', version, now: 0 })) };
  const handlers = [];
  const channel = { peers: () => [remover, other], serve: (_operation, handle) => handlers.push(handle) };
  const exchange = createExchange({ ...parts, channel });
  await exchange.syncNow();
  const missing = ['remover', 'other'].map((node) => ({ node, status: 'missing', reason: removedMessage, cause: 'sender-removed' }));
  assert.deepEqual(await exchange.confirm(change), [{ node: 'fra', status: 'applied' }, ...missing]);
  await exchange.syncNow();
  assert.equal(other.request.mock.callCount(), 1);
  for (const handle of handlers) assert.throws(() => handle({}, other), /fra was taken out of the peers/);
});

it('calls no node unreachable when a full buffer of the log drops changes', async (test) => {
  const [fra, ams] = [await changedDomain(test, { ttl: 7 }, 'fra'), await changedDomain(test, { answers: 'all' }, 'ams')];
  const error = 'no space';
  const full = { state: ams.parts.engine.state, logError: new Error(error), execute: async () => ({ rejected: 'log-unavailable', error }) };
  const handlers = { fra: new Map(), ams: new Map() };
  function exchangeOf(parts, other: 'fra' | 'ams') {
    const request = async ({ path }, message) => handlers[other].get(path)(message, {});
    const peer = { url: other, request: (...args) => request(...args).catch((each) => Promise.reject(decodeFailure(encodeFailure(each)))) };
    const serve = ({ path }, handle) => handlers[parts.node].set(path, handle);
    return createExchange({ ...parts, channel: { peers: () => [peer], serve } });
  }
  const confirming: string[] = [];
  const recovery = { status: () => 'recovering', synced: ({ url }, status) => confirming.push(`${url} ${status}`) };
  const [ofFra, ofAms] = [exchangeOf({ ...fra.parts, recovery }, 'ams'), exchangeOf({ ...ams.parts, engine: full }, 'fra')];
  await ofAms.syncNow();
  await ofFra.syncNow();
  assert.deepEqual(confirming, ['ams complete'], 'a recovery does not wait for the push');
  assert.deepEqual((await ofFra.confirm(fra.change))[1], { node: 'ams', status: 'missing', reason: 'its log is not writable' });
  const seen = [ofFra, ofAms].map((each) => each.views().map(({ connection, isLogWritable }) => `${connection} ${isLogWritable}`));
  assert.deepEqual(seen, [['connected false'], ['connected true']]);
});
