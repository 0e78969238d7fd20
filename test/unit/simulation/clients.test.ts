/** The caches of simulated clients, and their second address. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clientCount, createClients } from '../../../src/simulation/clients.ts';

const service = 'app.example.com';
const [first, second] = ['10.0.0.1', '10.0.0.2'];
const works = { afterMs: 1, status: 200, error: null };
const refused = { afterMs: 1, status: null, error: 'connection refused' };

/** DNS has a TTL of 8 s. */
function given(habits: object = {}) {
  const world = { answer: [first, second], responses: { [first]: works, [second]: works } };
  const machine = {
    start: () => ({ lifetime: { after: (_ms, work) => work() } }),
    request: ({ address }) => world.responses[address],
  };
  const endpoints = [first, second].map((address) => ({ service, address, port: 80 }));
  const clients = createClients(
    { machine, services: [service], endpoints, habits: { cache: 0, second_address: false, ...habits } },
    async () => (world.answer.length === 0 ? undefined : { rcode: 'NOERROR', addresses: world.answer, ttlSeconds: 8 }),
  );
  const [experience] = clients.experiences;
  let now = 0;
  /** Returns the number of lost requests in each of the seconds. */
  async function pass(seconds: number): Promise<readonly number[]> {
    const losses: number[] = [];
    while (losses.length < seconds) {
      const before = experience.failed + experience.unresolved;
      clients.request((now += 1_000));
      await new Promise(setImmediate);
      losses.push(experience.failed + experience.unresolved - before);
    }
    return losses;
  }
  function failOver(): void {
    world.responses[first] = refused;
    world.answer = [second];
  }
  return { world, experience, pass, failOver };
}

test('the caches of the resolvers expire one after another within the TTL', async () => {
  const { pass, failOver } = given();
  await pass(20);
  failOver();
  assert.deepEqual(await pass(9), [7, 6, 5, 4, 3, 2, 1, 0, 0]);
});

test('a client with a cache keeps its address beyond the TTL, for at most that time more', async () => {
  const { pass, failOver } = given({ cache: 64_000 });
  await pass(100);
  failOver();
  const losses = await pass(64 + 8);
  assert(losses[8] >= clientCount - 2 && losses[40] > 0 && losses[40] < losses[8] && losses.at(-1) === 0, losses.join());
});

test('a client asks again in the next second after a lookup without an address', async () => {
  const { world, experience, pass } = given({ cache: 64_000 });
  world.answer = [];
  await pass(2);
  world.answer = [first];
  assert.deepEqual([await pass(1), experience.unresolved, experience.failed], [[0], 2 * clientCount, 0]);
});

for (const [situation, response, hasHabit, lost] of [
  ['a refused connection', refused, true, 0],
  ['silence', undefined, true, 0],
  ['an error status', { afterMs: 1, status: 503, error: 'status 503, expected 200-299' }, true, clientCount],
  ['an expired certificate', { afterMs: 1, status: null, error: 'certificate has expired' }, true, clientCount],
  ['a refused connection, without `second_address`', refused, false, clientCount],
] as const)
  test(`a client ${lost === 0 ? 'tries the' : 'tries no'} second address after ${situation}`, async () => {
    const { world, pass } = given({ second_address: hasHabit });
    world.responses[first] = response;
    assert.deepEqual(await pass(1), [lost]);
  });
