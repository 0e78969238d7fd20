/** Every answer of an overwatch that starts for the first time with many names, whose first checks are spread over their interval. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unsignedAcknowledgment } from '../../src/commands/settings/validate.ts';
import { lookUp } from '../../src/simulation/world/dns-client.ts';
import { addresses } from './installation.ts';
import { createOverwatches } from './overwatches.ts';

const [primary, ...standbys] = ['10.0.9.1', '10.0.9.2', '10.0.9.3', '10.0.9.4'];
const kinds = [
  { routing_algorithm: 'failover' },
  { routing_algorithm: 'failover', failback: 'delay' },
  { routing_algorithm: 'failover', failback: 'manual' },
  { answers: 'all' },
];
const names = Array.from({ length: 300 }, (_, index) => ({
  name: `site-${index}.example.com`,
  standby: standbys[index % standbys.length],
  settings: kinds[Math.floor(index / standbys.length) % kinds.length],
}));
/** The primary of the last names is checked ten seconds after their standby, which has only a third of the names. */
const watched = [...names.slice(0, 12), ...names.slice(-12)].filter(({ standby }) => standby === standbys[0]);

function given() {
  const overwatches = createOverwatches(primary, ...standbys);
  const { world, hosts, configure } = overwatches;
  const file = {
    overwatch: { dnssec: { enabled: false, security_acknowledgment: unsignedAcknowledgment } },
    dns: { zones: [{ name: 'example.com' }] },
    regions: [
      { name: 'eu', servers: names.map(({ name }) => ({ service: name, address: primary })) },
      { name: 'us', servers: names.map(({ name, standby }) => ({ service: name, address: standby })) },
    ],
    domains: names.map(({ name, settings }) => ({ name, regions: ['eu', 'us'], ...settings })),
  };
  configure(
    'ns1',
    `${Object.entries(file)
      .map(([key, value]) => `${key}: ${JSON.stringify(value)}`)
      .join('\n')}\n`,
  );
  /** For each watched name, its distinct answers in the order of their appearance. */
  async function answersDuring(ms: number): Promise<string[][]> {
    const seen = watched.map(() => new Set<string>());
    const client = hosts.client.start(async (io) => {
      for (; ; await io.time.sleep(200)) {
        for (const [index, { name }] of watched.entries())
          seen[index].add((await lookUp(io, addresses.ns1, name)).addresses.toSorted().join(' '));
      }
    });
    await world.pass(ms);
    client.kill();
    return seen.map((each) => [...each]);
  }
  return { ...overwatches, answersDuring, disturb: (how) => world.servers.disturb([{ address: primary, port: 80 }], how) };
}

const usual = watched.map(({ settings, standby }) => ['answers' in settings ? `${primary} ${standby}` : primary]);

test('no name leaves a slow primary whose check comes later, also across a restart', async () => {
  const { start, stop, disturb, answersDuring } = given();
  disturb({ kind: 'slow', byMs: 1_200 });
  await start('ns1');
  assert.deepEqual(await answersDuring(7_000), usual);
  await stop('ns1');
  await start('ns1');
  assert.deepEqual(await answersDuring(40_000), usual);
});

for (const [what, how] of [
  ['refuses connections', { kind: 'down' }],
  ['is silent', { kind: 'slow', byMs: 60_000 }],
] as const)
  test(`names leave a primary that ${what} before its turn to be checked`, async () => {
    const { start, disturb, answersDuring, world } = given();
    disturb(how);
    await start('ns1');
    await world.pass(6_000);
    const isDelayed = (_: unknown, index: number) => 'failback' in watched[index].settings;
    const answers = (await answersDuring(500)).filter((each, index) => !isDelayed(each, index));
    assert.deepEqual(answers, Array(4).fill([standbys[0]]));
  });
