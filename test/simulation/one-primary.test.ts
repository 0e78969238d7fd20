/** Clients of a name with `failback: manual` use one server through a typo, a power cut, a failure and a full disk. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createOverwatches } from './overwatches.ts';

const db = 'db.example.com';
const [eu, us, typo] = ['10.0.9.1', '10.0.9.2', '10.0.9.3'];
const { world, hosts, dig, attempt, run, write, init, join, fail, untilDig } = createOverwatches(eu, us);

function apply(primary: string, flags = '', ofStandby = '10s') {
  const regions = Object.entries({ eu: primary, us }).map(([name, address]) => ({
    name,
    health_check: { interval: name === 'eu' ? '2s' : ofStandby, timeout: '1s' },
    servers: [{ service: db, address, port: 80 }],
  }));
  const domains = [{ name: db, regions: ['eu', 'us'], routing_algorithm: 'failover', failback: 'manual', ttl: 1 }];
  write('ns1', 'db.yaml', JSON.stringify({ regions, domains }));
  return attempt('ns1', `apply db.yaml --prune ${flags}`);
}

/** The answers of the next seconds, without repetitions. */
async function answersDuring(seconds: number): Promise<string[]> {
  const seen: string[] = [];
  for (let passed = 0; passed < seconds; passed += 1) {
    await world.pass(1_000);
    seen.push(await dig('ns1', db));
  }
  return seen.filter((each, index) => each !== seen[index - 1]);
}

test('a typo in the address of the primary moves no client, and apply names what would', async () => {
  await init('example.com');
  await apply(eu);
  assert.deepEqual(await answersDuring(12), [eu]);
  for (const flags of ['--dry-run', '--wait']) {
    const { code, stderr } = await apply(typo, flags);
    assert.match(`${code} ${stderr}`, /^0 .*the primary of db\.example\.com moves from 10\.0\.9\.1 to 10\.0\.9\.3 when that is healthy/s);
  }
  assert.deepEqual(await answersDuring(80), [eu]);
  assert.doesNotMatch((await apply(eu)).stderr, /primary/);
  assert.deepEqual(await answersDuring(5), [eu]);
});

test('a standby that boots first after a power cut gets no clients', async () => {
  const [bootEu, bootUs] = [fail(eu), fail(us)];
  assert.deepEqual(await answersDuring(40), [eu]);
  bootUs();
  assert.deepEqual(await answersDuring(45), [eu]);
  bootEu();
  assert.deepEqual(await answersDuring(70), [eu]);
});

test('a replaced primary that fails is left without waiting for the next check of the standby', async () => {
  await apply(typo, '', '5m');
  await world.pass(12_000);
  const repair = fail(eu);
  assert.deepEqual(await answersDuring(8), [eu, us]);
  repair();
  await apply(eu);
  assert.deepEqual(await answersDuring(5), [us]);
});

test('servers remove names the move of the primary', async () => {
  for (const flags of ['--dry-run', '']) {
    const { stderr } = await attempt('ns1', `servers remove ${db} ${us}:80 ${flags}`);
    assert.match(stderr, /moves from 10\.0\.9\.2 to 10\.0\.9\.1, .*"opengslb failover db\.example\.com --to 10\.0\.9\.2"/);
  }
  assert.equal((await apply(eu, '--force --reason back')).code, 0);
});

test('an overwatch with a full disk follows the choice of its peer', async () => {
  await join('ns2');
  await untilDig('ns2', db, eu);
  const free = hosts.ns2.disk.fill();
  await world.pass(12_000);
  await run('ns1', `failover ${db} --to us`);
  await world.pass(20_000);
  assert.deepEqual([await dig('ns1', db), await dig('ns2', db)], [us, us]);
  free();
  await world.pass(40_000);
  assert.deepEqual([await dig('ns1', db), await dig('ns2', db)], [us, us]);
});
