/**
 * A rolling upgrade from 075815ea, whose peers exchange commands instead of intent. Two overwatches and two agents are upgraded one at a time,
 * while a resolver queries both overwatches. On the way, agents, peers and command lines of both releases meet in both directions.
 */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { app, database, type NodeName, siteNumbers } from './configurations.ts';
import { answers, change, isEnrolled, shareNewKey } from './operations.ts';
import { buildCommit, checkout, type Program, secondRelease } from './programs.ts';
import { becomes, openSite, type Site } from './site.ts';
import { agents, drainAndResolve, networksOn, only, overwatches, type Resolver, startPair, useCommandLine } from './upgraded-site.ts';

let old: Program;
let site: Site;
let resolver: Resolver;

/** The overwatch misses a command while it restarts, and gets it from its peer. */
async function restartAndCatchUp(node: NodeName, program: Program, network: string): Promise<void> {
  await resolver.restart(node, program, async () => void (await site.attempt(program, `geo set ${network} west --context both`)));
  const { mappings } = await site.get<{ mappings: { cidr: string }[] }>(node, '/geo/mappings');
  assert(
    mappings.some(({ cidr }) => cidr === network),
    site.output(node),
  );
}

const standby = `/overrides/${database}/127.0.1.11`;
const reasonOn = async (node: NodeName, path = standby) => (await site.request<{ reason: string }>(node, 'GET', path)).body.reason;

/** The earlier release repeats an old clear over a newer override, and shares nothing that has no key. */
async function divergeUnderOldRelease(): Promise<void> {
  await change(site, 'overwatch-1', 'PUT', standby, { action: 'down', reason: 'first' });
  await change(site, 'overwatch-2', 'PUT', '/geo/mappings', { cidr: '127.30.0.0/16', region: 'west' });
  await site.run(old, `overrides clear ${database} 127.0.1.11 --context one`);
  for (const node of overwatches) await change(site, node, 'PUT', standby, { action: 'down', reason: 'disk is corrupt' });
  await site.stop('overwatch-2');
  await site.start(old, 'overwatch-2');
}

before(async () => {
  old = await buildCommit(secondRelease);
  site = await openSite(siteNumbers.secondRelease);
  await startPair(site, old);
  await divergeUnderOldRelease();
  resolver = await drainAndResolve(site, old);
});

after(async () => {
  await resolver?.stop();
  await site?.close();
});

test('a new agent replaces a killed one, and enrolls with old overwatches', async () => {
  // SIGTERM would drain the host.
  await site.stop('agent-1', 'SIGKILL');
  await site.start(checkout, 'agent-1');
  await isEnrolled(site, old, 'agent-1');
  await resolver.assertSameAnswers();
});

test('a new overwatch gets missed commands from an old one, and accepts old and new agents', async () => {
  await restartAndCatchUp('overwatch-1', checkout, '127.20.0.0/16');
  for (const agent of agents) await isEnrolled(site, checkout, agent);
  await resolver.assertSameAnswers();
});

test('a new overwatch keeps its override, although the old one repeated an older clear after it', async () => {
  assert.equal(await reasonOn('overwatch-1'), 'disk is corrupt');
  await site.run(old, `geo set 127.22.0.0/16 west ${only(site, 'overwatch-2')}`);
  await becomes(async () => (await networksOn(site, 'overwatch-1')).includes('127.22.0.0/16'), true);
  assert.equal(await reasonOn('overwatch-1'), 'disk is corrupt');
});

test('an old overwatch gets the changes of a new one, also without a key, but no local override', async () => {
  const node = 'overwatch-1';
  const server = `/services/spare.shop.test/servers/127.0.1.4:${site.webPort}`;
  await change(site, node, 'POST', '/domains', { name: 'spare.shop.test', regions: ['west'] });
  await change(site, node, 'PATCH', '/domains/spare.shop.test', { ttl: 77 });
  await change(site, node, 'POST', '/services/spare.shop.test/servers', { address: '127.0.1.4', port: site.webPort });
  await change(site, node, 'PATCH', server, { weight: 30 });
  await change(site, node, 'PUT', `/overrides/${app}/127.0.1.101?only_this_node=true`, { action: 'up', reason: 'local' });
  await restartAndCatchUp('overwatch-2', old, '127.21.0.0/16');
  assert.match(JSON.stringify(await site.get('overwatch-2', '/domains/spare.shop.test')), /"ttl":77/);
  assert.match(JSON.stringify(await site.get('overwatch-2', '/services/spare.shop.test/servers')), /"weight":30/);
  assert.equal(await reasonOn('overwatch-2', `/overrides/${app}/127.0.1.101`), 'unknown-override');
  assert.equal((await site.request(node, 'DELETE', `/overrides/${app}/127.0.1.101?only_this_node=true`)).status, 204);
  assert.doesNotMatch(site.output('overwatch-2'), /missed command rejected/);
  await resolver.assertSameAnswers();
});

test('no change returns to the overwatch that it came from, and sync of both releases finds nothing', async () => {
  const { changes } = await site.get<{ changes: unknown[] }>('overwatch-1', '/changes');
  await site.run(old, `geo set 127.23.0.0/16 west ${only(site, 'overwatch-2')}`);
  await becomes(async () => (await networksOn(site, 'overwatch-1')).includes('127.23.0.0/16'), true);
  assert.equal((await site.get<{ changes: unknown[] }>('overwatch-1', '/changes')).changes.length, changes.length + 1);
  assert.match(await site.run(checkout, 'sync --dry-run --context both'), /no command of the last 24 hours is missing on 2 nodes/);
  await site.run(old, 'sync --context both');
  await resolver.assertSameAnswers();
});

test('old and new overwatches get DNSSEC keys from each other', async () => {
  await shareNewKey(site, 'rotating.test', 'overwatch-1', 'overwatch-2');
  await shareNewKey(site, 'other.test', 'overwatch-2', 'overwatch-1');
  await resolver.assertSameAnswers();
});

test('each command line reads and changes the overwatch of the other release', async () => {
  await useCommandLine(site, old, 'overwatch-1');
  await useCommandLine(site, checkout, 'overwatch-2');
  // The old overwatch has lost an override, until its upgrade.
  const differences = async (program: Program) =>
    (await site.attempt(program, 'status --all --context both')).stdout.match(/^override \S+ \S+/gm)?.join();
  for (const program of [old, checkout]) await becomes(() => differences(program), `override ${database} 127.0.1.11`);
  await resolver.assertSameAnswers();
});

test('a drained agent stays drained after an orderly stop and its upgrade', async () => {
  await site.stop('agent-2');
  await site.start(checkout, 'agent-2');
  await isEnrolled(site, checkout, 'agent-2');
  await resolver.assertSameAnswers();
});

test('the last overwatch is upgraded, and no answer has failed or changed', async (context) => {
  await resolver.restart('overwatch-2', checkout);
  for (const agent of agents) await isEnrolled(site, checkout, agent);
  await resolver.assertSameAnswers();
  context.diagnostic(`${resolver.answered()} answers`);
});

test('the upgraded overwatches converge: no newer override is lost, and changes without a key are shared', async () => {
  for (const node of overwatches) {
    await becomes(() => reasonOn(node), 'disk is corrupt');
    await becomes(
      () => networksOn(site, node),
      [20, 21, 22, 23, 30].map((part) => `127.${part}.0.0/16`),
    );
  }
  await site.run(old, 'status --all --context both');
  assert.match(await site.run(checkout, 'sync --dry-run --context one'), /no change is missing on 2 nodes/);
  await resolver.assertSameAnswers();
});

test('the upgraded nodes still react to changes', async () => {
  await resolver.stop();
  await site.run(checkout, 'drain off --config agent-2.yaml');
  await site.run(checkout, 'drain on --config agent-1.yaml');
  await answers(site, overwatches, app, 1, 102);
});
