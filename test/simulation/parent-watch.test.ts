/** The check of the delegation of a zone at its provider, with one row for each case. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AUTHORITATIVE_ANSWER, decode, encode } from 'dns-packet';
import { watchParent } from '../../src/outputs/publishers/nameservers/parent-watch.ts';
import { trialOf } from './provider-zones.ts';
import { createTestWorld } from './test-world.ts';

const zone = 'example.com';
const [own, other] = ['ns.provider.example', 'ns.other.example'];
const [parentAddress, otherAddress] = ['198.18.0.1', '198.18.0.2'];
const nsRecords = (names: readonly string[]) => names.map((data) => ({ type: 'NS', name: zone, ttl: 60, data }));

/** `listed`: what the parent lists in each check. `served`: the NS set of the other nameserver. Undefined stands for silence. */
async function checked(listed: readonly (readonly string[] | undefined)[], { served, address = '192.0.2.1', resolved, isPartial } = {}) {
  const { seed, commandLine } = trialOf('1m', []);
  const world = createTestWorld({ seed, commandLine });
  let [round, queries] = [0, 0];
  function listen(at: string, respond: () => object | undefined): void {
    world.addMachine({ name: at, addresses: [at] }).start(async ({ network }) => {
      const socket = network.createSocket({ type: 'udp4' }).on('message', (query, sender) => {
        const [{ id, questions }, sections] = [decode(query), respond()];
        queries += 1;
        if (sections) socket.send(encode({ type: 'response', id, questions, ...sections }), sender.port, sender.address);
      });
      socket.bind({ address: at, port: 53 });
      await new Promise(() => {});
    });
  }
  listen(
    parentAddress,
    () => listed[round] && { authorities: nsRecords(listed[round]), flags: listed[round].length ? 0 : AUTHORITATIVE_ANSWER },
  );
  listen(otherAddress, () => served && { answers: nsRecords(served), flags: AUTHORITATIVE_ANSWER });
  world.network.setName(other, [otherAddress]);
  return world.addMachine({ name: 'overwatch', addresses: ['192.0.2.53'] }).call(async (io) => {
    const createResolver = () => ({ ...io.network.createResolver(), resolveNs: async () => resolved ?? [other] });
    const options = { zone, owner: 'opengslb', clock: world, parents: () => [{ zone: 'com', servers: [parentAddress] }] };
    const watch = watchParent({ ...io, network: { ...io.network, createResolver } }, options);
    for (; round < listed.length; round += 1)
      for (let minute = 0; minute < 11; minute += 1) {
        const found = { sets: [{ name: `www.${zone}`, owner: 'opengslb', values: [address] }], listing: { isPartial } };
        watch.tick(found, [own], new AbortController().signal);
        await io.time.sleep(60_000);
      }
    return { ...watch.current(), queries };
  });
}

test('a zone whose parent lists a nameserver of the provider costs one query in ten minutes', async () => {
  assert.deepEqual(await checked([[other, own].sort()]), { nameservers: [other, own], moved: undefined, queries: 1 });
});

test('a zone has moved if the delegated nameserver has another NS set, until the parent lists the provider again', async () => {
  const moved = async (...listed) => (await checked(listed, { served: [other] })).moved?.message;
  assert.match(await moved([other]), /has moved: its parent delegates it to ns\.other\.example/);
  assert.match(await moved([other], undefined), /has moved/);
  assert.equal(await moved([other], [own]), undefined);
});

test('a zone that loses its delegation is reported', async () => {
  assert.match((await checked([[own], []])).moved.message, /no longer delegated/);
});

for (const [title, listed, options] of [
  ['a silent parent', undefined, {}],
  ['a zone that was never delegated', [], {}],
  ['a secondary that only the parent lists', [other], { served: [own] }],
  ['a delegated nameserver that is silent', [other], {}],
  ['the inner view of a zone', [other], { served: [other], address: '10.0.0.1', resolved: [own] }],
  ['a partial zone of Cloudflare', [other], { served: [other], isPartial: true }],
])
  test(`${title} is no move`, async () => assert.equal((await checked([listed], options)).moved, undefined));

test('servers on loopback cause no query', async () => {
  assert.equal((await checked([[other]], { address: '127.0.0.1' })).queries, 0);
});
