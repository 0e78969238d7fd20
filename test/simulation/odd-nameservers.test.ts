/** Nameservers of a provider that respond in other ways than a primary and its secondaries. The host ns1 is the primary of the name. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AUTHORITATIVE_ANSWER, decode, encode, RECURSION_AVAILABLE } from 'dns-packet';
import { createParties, zoneParty } from '../../src/simulation/parties.ts';
import { createUpdatableZone, recordBodyOf } from '../../src/simulation/publishing/nameserver.ts';
import { startProviderZone } from '../../src/simulation/publishing/provider-zone.ts';
import { addresses, wordsOf } from './installation.ts';
import { createOperator } from './operator.ts';
import { trialOf } from './provider-zones.ts';
import { startReceiver } from './webhook-receiver.ts';

const www = 'www.example.com';
const servfail = 2;

/** `replies.of(index)` may replace the `records` or `flags` of a nameserver. The second one also has an address that no host reaches. */
async function given(first = (_former) => ({})) {
  const { world, hosts, run, attempt } = createOperator(1);
  const others = createParties(trialOf('1m', []).scenario, []);
  const parties = { ...others, addressOf: (party: string) => addresses[party] ?? others.addressOf(party) };
  const provider = createUpdatableZone({ isConditional: true, now: world.now });
  const names = ['p1.example.net', 'p2.example.net'];
  provider.replace('example.com', 'NS', names);
  provider.replace(www, 'A', [addresses.ns1]);
  startProviderZone(world, parties, provider);
  const former = provider.records();
  const replies = { of: (_index: number) => first(former) };
  for (const [index, host] of names.entries()) {
    const address = `203.0.113.${101 + index}`;
    world.network.setName(host, index === 0 ? [address] : [address, '2001:db8::53']);
    world.addMachine({ name: host, addresses: [address] }).start(async ({ network }) => {
      const socket = network.createSocket({ type: 'udp4' }).on('message', (query, sender) => {
        const { id, questions } = decode(query);
        const { records = provider.records(), flags = AUTHORITATIVE_ANSWER, isLost } = replies.of(index);
        const found = records.filter(({ name, type }) => name === questions[0].name && type === questions[0].type);
        const answers = found.map(({ name, type, ttl, content }) => ({ name, ttl, ...recordBodyOf(type, content) }));
        if (!isLost) socket.send(encode({ type: 'response', id, flags, questions, answers }), sender.port, sender.address);
      });
      socket.bind({ address, port: 53 });
      await new Promise(() => {});
    });
  }
  for (const host of ['ns1', 'ns2']) world.servers.add({ address: addresses[host], port: 80 });
  const init = `init --zone example.com --address ${addresses.ns1} ${provider.flags(parties.addressOf(zoneParty)).join(' ')}`;
  await hosts.ns1.run(wordsOf(init), { env: { OPENGSLB_PROVIDER_TOKEN: provider.token } });
  await run('ns1', 'invite overwatch');
  await run('ns2', `join TOKEN --address ${addresses.ns2}`);
  await run('ns1', `add http://${www}/healthz ${addresses.ns1} ${addresses.ns2} --failover`);
  const { url, bodies } = startReceiver(hosts.client);
  await run('ns1', `webhooks add ${url} --template slack`);
  await world.pass(30_000);
  async function chatWithin(ms: number): Promise<string> {
    const { length } = bodies;
    await world.pass(ms);
    return bodies.slice(length).join('\n');
  }
  const failPrimary = () => world.servers.disturb([{ address: addresses.ns1, port: 80 }], { kind: 'down' });
  return { provider, replies, chatWithin, failPrimary, status: () => attempt('ns2', 'status') };
}

test('nameservers that lose the address of a name are an outage', async () => {
  const { provider, replies, chatWithin, status } = await given();
  replies.of = () => ({ records: provider.records().filter(({ type }) => type !== 'A') });
  assert.match(await chatWithin(150_000), /www\.example\.com has no address at nameservers p1\.example\.net/);
  assert.match((await status()).stdout, /0 of 1 name works/);
});

test('SERVFAIL of all nameservers is an outage, and that of one is not', async () => {
  const { replies, chatWithin } = await given();
  replies.of = (index) => (index === 0 ? { flags: servfail } : {});
  assert.equal(await chatWithin(100_000), '');
  replies.of = () => ({ flags: servfail });
  assert.match(await chatWithin(120_000), /All nameservers of the zone respond with SERVFAIL/);
});

test('silence does not end the problem of a secondary that keeps the dead address', async () => {
  const { provider, replies, chatWithin, failPrimary } = await given();
  const records = provider.records();
  replies.of = (index) => (index === 1 ? { records } : {});
  failPrimary();
  assert.match(await chatWithin(100_000), /still goes to ns1 at nameserver p2/);
  replies.of = (index) => (index === 1 ? { isLost: true } : {});
  const during = await chatWithin(200_000);
  replies.of = (index) => (index === 1 ? { records } : {});
  assert.equal(during + (await chatWithin(100_000)), '');
});

test('the problem of a secondary ends a quarter of an hour after it was switched off', async () => {
  const { provider, replies, chatWithin, failPrimary, status } = await given();
  const records = provider.records();
  replies.of = (index) => (index === 1 ? { records } : {});
  failPrimary();
  await chatWithin(100_000);
  replies.of = (index) => (index === 1 ? { isLost: true } : {});
  assert.match(await chatWithin(1_100_000), /Resolved: .*at nameserver p2/);
  assert.doesNotMatch((await status()).stdout, /still goes/);
});

test('an inner view is unknown, and raises no alarm at a failover', async () => {
  const { chatWithin, failPrimary, status } = await given((records) => ({ records, flags: AUTHORITATIVE_ANSWER | RECURSION_AVAILABLE }));
  assert.match((await status()).stdout, /as an inner view does/);
  failPrimary();
  const chat = await chatWithin(100_000);
  assert.match(chat, /now goes to ns2/);
  assert.doesNotMatch(chat, /still goes/);
});
