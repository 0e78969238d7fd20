/** A closed world leaves nothing in memory, so that many simulations can share a process. A search of the heap needs a small process. */
import assert from 'node:assert/strict';
import { createServer, get } from 'node:http';
import { test } from 'node:test';
import { queryObjects } from 'node:v8';
import { createWorld } from '../../src/simulation/world/world.ts';

class Pending {
  readonly requests: unknown[] = [];
}

/** A request has arrived and gets no response, so both sides have an HTTP parser. */
async function closeDuringRequest(): Promise<void> {
  const world = createWorld({ seed: 1 });
  const pending = new Pending();
  const address = { host: '192.0.2.1', port: 80 };
  world.addMachine({ name: 'web', addresses: [address.host] }).start(async ({ network }) => {
    const server = createServer((request) => void pending.requests.push(request));
    network.adopt(server, 'webhook').listen(address);
    get({ createConnection: () => network.connect(address) });
    await new Promise(() => {});
  });
  await world.until(() => pending.requests.length > 0, 1_000);
  world.close();
}

test('a closed world is freed, although a process has an open request', async () => {
  await closeDuringRequest();
  await new Promise((resolve) => setImmediate(resolve));
  assert.equal(queryObjects(Pending, { format: 'count' }), 0);
});

test('no time passes in a closed world', async () => {
  const world = createWorld({ seed: 1 });
  world.close();
  await assert.rejects(world.pass(1), /closed world/);
});
