/** `regions drain` and `shift` with `--wait` on three overwatches, while a client asks all of them. The tests build on each other. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { service, startClients, wordsOf, zone } from './installation.ts';
import { createOverwatches } from './overwatches.ts';

const [eu, us, canary] = ['10.0.9.1', '10.0.9.2', '10.0.9.3'];
const nameservers = ['ns1', 'ns2', 'ns3'] as const;
const installation = createOverwatches(eu, us, canary);
const { world, hosts, init, join, write, run, attempt, json, fail, until, answered, untilAnswered } = installation;

async function untilAllAnswer(...expected: readonly string[]): Promise<void> {
  for (const host of nameservers) await untilAnswered(host, expected);
}

test('no request fails if a region is stopped as soon as the wait of its drain has ended', async () => {
  await init(zone);
  for (const host of ['ns2', 'ns3'] as const) await join(host);
  const serverAt = (address: string, weight = 100) => ({ service, address, port: 80, weight });
  const regions = [
    { name: 'eu', servers: [serverAt(eu)] },
    { name: 'us', servers: [serverAt(us), serverAt(canary, 0)] },
  ].map((region) => ({ ...region, health_check: { interval: '2s', timeout: '1s' } }));
  write('ns1', 'app.yaml', JSON.stringify({ regions, domains: [{ name: service, regions: ['eu', 'us'], ttl: 20 }] }));
  await run('ns1', 'apply app.yaml --wait');
  await untilAllAnswer(eu, us);
  const clients = startClients(installation, nameservers);
  const began = world.now();
  assert.match(await run('ns2', 'regions drain eu --reason work --wait'), /all 3 overwatches.*safe to stop region eu/s);
  assert(world.now() - began >= 20_000, 'the wait outlasts the TTL');
  const repair = fail(eu);
  await world.pass(15_000);
  const { stdout, stderr } = await attempt('ns3', 'regions undrain eu --dry-run');
  assert.match(stdout + stderr, /no healthy server/);
  repair();
  await world.pass(15_000);
  await run('ns3', 'regions undrain eu --wait');
  await untilAllAnswer(eu, us);
  clients.stop();
  assert.deepEqual(clients.failures, []);
});

test('the wait of a shift ends with code 5 when its canary fails, and the repaired canary gets no clients', async () => {
  const shift = hosts.ns1.spawn(wordsOf(`shift ${service} --to ${canary} --steps 90,100 --every 10m --reason release --wait`));
  await until('the canary has clients', async () => (await answered('ns2')).includes(canary));
  const repair = fail(canary);
  await world.until(() => shift.exitCode !== undefined, 60_000);
  assert.match(`${shift.exitCode} ${shift.stderr}`, /^5 .*was aborted at 90 %/s);
  repair();
  await world.pass(15_000);
  for (const host of nameservers) {
    assert.equal((await json(host, 'shift list')).shifts[0].state, 'aborted');
    assert.deepEqual(await answered(host), [eu, us]);
  }
});
