/** With real nodes: a protection moves no manual primary for a restart, and a person can fail over while all checks are blocked. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addresses, service, zone } from './installation.ts';
import { createOperator } from './operator.ts';
import { play, primary, service as site, standby } from './shared-hosts.ts';

const { web1, web2 } = addresses;

async function running(settings: string) {
  const operator = createOperator(1);
  operator.configure(
    'ns1',
    `dns: { zones: [{ name: ${zone}, nameservers: [{ name: ns1.${zone}, address: ${addresses.ns1} }] }] }
regions:
  - { name: eu, servers: [{ service: ${service}, address: ${web1}, port: 80 }] }
  - { name: us, servers: [{ service: ${service}, address: ${web2}, port: 80 }] }
domains: [{ name: ${service}, regions: [eu, us], routing_algorithm: failover, ${settings} }]
api: { enabled: true }
`,
  );
  await operator.start('ns1');
  await operator.untilAnswered('ns1', [web1]);
  const disturb = (kind, ...some) =>
    operator.world.servers.disturb(
      some.map((address) => ({ address, port: 80 })),
      { kind },
    );
  /** Returns after the first check of the primary that the disturbance fails. */
  async function untilChecked(): Promise<void> {
    let isChecked = false;
    operator.world.servers.onCheck(({ address }) => void (isChecked ||= address === web1));
    for (let steps = 0; !isChecked && steps < 400; steps += 1) await operator.world.pass(100);
    assert(isChecked);
  }
  await operator.world.pass(5_000);
  return { ...operator, disturb, untilChecked, answer: () => operator.dig('ns1', service) };
}

test('a manual primary keeps its role through a restart of 15 s, and loses it within 23 s of an outage', async () => {
  const { disturb, untilChecked, world, answer } = await running('failback: manual');
  const end = disturb('restarting', web1);
  await untilChecked();
  await world.pass(15_000);
  end();
  await world.pass(60_000);
  assert.equal(await answer(), web1);
  disturb('down', web1);
  await untilChecked();
  await world.pass(23_000);
  assert.equal(await answer(), web2);
});

test('a primary that retries have removed is back within 5 s after its restart', async () => {
  const { disturb, untilChecked, world, answer } = await running('ttl: 30');
  const end = disturb('restarting', web1);
  await untilChecked();
  await world.pass(12_000);
  assert.equal(await answer(), web2);
  end();
  await world.pass(5_000);
  assert.equal(await answer(), web1);
});

for (const failback of ['auto', 'delay', 'manual']) {
  test(`failover --to holds behind a bot protection, also across a restart, with failback: ${failback}`, async () => {
    const { disturb, world, run, answer, stop, start } = await running(`failback: ${failback}, when_all_unhealthy: last_healthy`);
    disturb('bots', web1, web2);
    await world.pass(60_000);
    assert.equal(await answer(), web1);
    await run('ns1', `failover ${service} --to us --reason test`);
    assert.equal(await answer(), web2);
    await stop('ns1');
    await start('ns1');
    await world.pass(300_000);
    assert.equal(await answer(), web2);
    await run('ns1', `failover ${service} --to eu --reason test`);
    assert.equal(await answer(), web1);
  });
}

test('with SERVFAIL as the fallback, the rejection of failover --to has a command after which it holds', async () => {
  const { disturb, world, run, attempt, answer } = await running('failback: manual');
  disturb('bots', web1, web2);
  await world.pass(95_000);
  const failover = `failover ${service} --to us --reason test`;
  assert.equal(await answer(), 'SERVFAIL');
  await run('ns1', /"opengslb (names set [^"]*)"/.exec((await attempt('ns1', failover)).stderr)[1]);
  await run('ns1', failover);
  assert.equal(await answer(), web2);
});

test('the chat hears that a manual primary has died behind a bot protection, with the command that moves its clients', async () => {
  const messages: string[] = [];
  const steps = [
    { at: '20s', bot_protection: 'all' },
    { at: '70s', down: primary },
    { at: '110s', run: { on: 'ow-2', command: `failover ${site} --to ${standby} --reason test` } },
  ];
  const { violations, timeline } = await play(
    { scenario: { duration: '130s', steps }, domain: { failback: 'manual' } },
    { onWebhook: (body) => messages.push(body) },
  );
  assert.deepEqual(violations, []);
  assert.match(messages.join(), /The primary of www.example.com is dead, and its standby may work.*opengslb failover www.example.com --to/);
  for (const overwatch of ['ow-1', 'ow-2'])
    assert.match(JSON.stringify(timeline.findLast((each) => each.overwatch === overwatch).to), new RegExp(standby));
});
