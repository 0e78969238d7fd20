/** An overwatch that cannot use IPv6 follows the checks of its peer. */
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { createOverwatches } from './overwatches.ts';

const [one, one6, two, two6] = ['10.0.9.1', 'fd00::1', '10.0.9.2', 'fd00::2'];
const [name, manual] = ['www.example.com', 'db.example.com'];
const { world, hosts, run, init, join, dig, fail, stop, start, problemsOf } = createOverwatches(one, one6, two, two6);

const answerOf = (asked = name) => dig('ns1', asked, 'AAAA');
const problemText = async () => JSON.stringify(await problemsOf('ns1'));
let regainIpv6 = () => {};

before(async () => {
  await init('example.com', '--server-network 10.0.9.0/24 --server-network fd00::/64');
  await join('ns2');
  await run('ns1', `add http://${name}/ ${one},${one6} ${two},${two6}`);
  await run('ns1', `add http://${manual}/ ${one},${one6} ${two},${two6} --failover failback=manual`);
  regainIpv6 = hosts.ns1.loseIpv6();
  await world.pass(20_000);
});

test('keeps the servers healthy, and blames only itself', async () => {
  assert.deepEqual([await answerOf(), await answerOf(manual)], [`${one6} ${two6}`, one6]);
  assert.doesNotMatch(await run('ns1', 'servers list'), /unhealthy|unknown/);
  assert.deepEqual(await problemsOf('ns1'), ['family-unusable', 'delegation-unchecked']);
});

test('removes a server that fails for the peer, and returns it', async () => {
  const repair = fail(one6);
  await world.pass(15_000);
  assert.equal(await answerOf(), two6);
  assert.match(await run('ns1', `explain ${name}`), /status 503.*\(check on ns2\)/);
  repair();
  await world.pass(20_000);
  assert.equal(await answerOf(), `${one6} ${two6}`);
});

test('keeps its answers while the peer is away, or has no IPv6 either', async () => {
  await stop('ns2');
  await world.pass(20_000);
  assert.equal(await answerOf(), `${one6} ${two6}`);
  await start('ns2');
  const regain = hosts.ns2.loseIpv6();
  await world.pass(40_000);
  assert.equal(await answerOf(), `${one6} ${two6}`);
  assert.doesNotMatch(await problemText(), /family-unusable/);
  regain();
});

test('uses its own checks again when the route returns', async () => {
  await world.pass(20_000);
  assert.deepEqual(await problemsOf('ns1'), ['family-unusable', 'delegation-unchecked']);
  regainIpv6();
  await world.pass(10_000);
  assert.doesNotMatch(await problemText(), /family-unusable/);
});
