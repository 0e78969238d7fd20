/**
 * One of two overwatches of the newest release is upgraded, and both make changes that depend on each other. Then all nodes are upgraded,
 * and go back one at a time. A resolver queries both overwatches meanwhile.
 */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../support/until.ts';
import { app, type NodeName, siteNumbers } from './configurations.ts';
import { answers, change, isHealthy, shareNewKey } from './operations.ts';
import { checkout, type Program } from './programs.ts';
import { type Installation, installNewestRelease } from './rolling-upgrade.ts';
import { becomes, openSite, type Site } from './site.ts';
import { agents, networksOn, only, overwatches, type Resolver } from './upgraded-site.ts';

const spare = 'spare.shop.test';
/** The primary of this name fails before the upgrade. */
const alerted = 'alerted.shop.test';

let site: Site;
let installation: Installation;
let old: Program;
let resolver: Resolver;

/** The key of the alert names its cause, which may be the change that has added the name. */
let alertKey: string;

const isResolved = () => installation.alerts.some(({ key, status }) => key === alertKey && status === 'resolved');
const waitForAlert = <T>(look: () => T | undefined | false) => until(look, { pause: 100, instead: () => installation.alerts });

/** `hosts`: those of its servers in the east and in the west. */
async function addName(name: string, hosts: readonly [number, number], settings: object = {}): Promise<void> {
  const regions = ['east', 'west'];
  await change(site, 'overwatch-1', 'POST', '/domains', { name, regions, routing_algorithm: 'failover', ...settings });
  for (const [index, region] of regions.entries())
    await change(site, 'overwatch-1', 'POST', `/services/${name}/servers`, {
      address: `127.0.1.${hosts[index]}`,
      port: site.webPort,
      region,
    });
}

async function assertSingleValuesKept(): Promise<void> {
  await answers(site, overwatches, 'pool.shop.test', 4);
  for (const node of overwatches) {
    const { domain } = await site.get<{ domain: { health_check: object } }>(node, `/domains/${spare}`);
    assert.deepEqual(domain.health_check, { failure_threshold: 4, success_threshold: 1 });
  }
}

async function upgrade(node: NodeName): Promise<void> {
  await site.run(old, `backup ${node}.tar.gz --config ${node}.yaml`);
  await resolver.restart(node, checkout);
}

before(async () => {
  site = await openSite(siteNumbers.mixedReleases);
  installation = await installNewestRelease(site);
  ({ old, resolver } = installation);
  await addName(spare, [21, 22]);
  await addName(alerted, [4, 21]);
  await answers(site, overwatches, spare, 21);
  await answers(site, overwatches, alerted, 4);
  for (const node of overwatches) await becomes(() => isHealthy(site, node, '127.0.1.4'), true);
  await site.setServer(4, false);
  alertKey = await waitForAlert(
    () => installation.alerts.find((each) => each.status === 'firing' && JSON.stringify(each).includes(alerted))?.key,
  );
  await upgrade('overwatch-1');
});

after(async () => {
  await resolver?.stop();
  await site?.close();
});

test('the old overwatch gets a change of the new one that it has missed', async () => {
  const mapping = { cidr: '127.21.0.0/16', region: 'west' };
  await resolver.restart('overwatch-2', old, () => change(site, 'overwatch-1', 'PUT', '/geo/mappings', mapping));
  await becomes(() => networksOn(site, 'overwatch-2'), ['127.20.0.0/16', mapping.cidr]);
  await resolver.assertSameAnswers();
});

test('each overwatch follows the drain of a region by the other release, and undoes it for both', async () => {
  for (const [drainer, undoer] of [overwatches, overwatches.toReversed()] as [NodeName, NodeName][]) {
    await change(site, drainer, 'POST', '/regions/east/drain', { services: [spare], reason: 'power work' });
    await answers(site, overwatches, spare, 22);
    await site.run(undoer === 'overwatch-1' ? old : checkout, `undo --wait ${only(site, undoer)}`);
    await answers(site, overwatches, spare, 21);
  }
});

test('old and new overwatches get DNSSEC keys from each other', async () => {
  await shareNewKey(site, 'rotating.test', 'overwatch-1', 'overwatch-2');
  await shareNewKey(site, 'other.test', 'overwatch-2', 'overwatch-1');
  await resolver.assertSameAnswers();
});

test('the primary that a drain implies does not trouble the old overwatch', async () => {
  const [db, ofNew] = ['ledger.shop.test', only(site, 'overwatch-1')];
  await addName(db, [21, 22], { failback: 'manual' });
  for (const node of overwatches)
    await becomes(
      async () => (await site.run(checkout, `explain ${db} ${only(site, node)}`)).match(/(?:active|standby): healthy/g)?.length,
      2,
    );
  await answers(site, overwatches, db, 21);
  await site.run(checkout, `overrides set ${db} 127.0.1.21 down --reason repair --wait ${ofNew}`);
  await site.run(old, `undo --wait ${only(site, 'overwatch-2')}`);
  await answers(site, overwatches, db, 22);
  await installation.assertAgreement(old, checkout);
});

test('the old overwatch follows changes of single values and fields, and keeps them in its own changes', async () => {
  const [ofNew, ofOld] = overwatches.map((node) => only(site, node));
  const set = 'pool.shop.test A';
  await site.run(checkout, `records add ${set} 127.0.1.1 --wait ${ofNew}`);
  await site.run(old, `records add ${set} 127.0.1.2 --wait ${ofOld}`);
  await site.run(checkout, `records remove ${set} 127.0.1.1 --wait ${ofNew}`);
  await site.run(checkout, `records add ${set} 127.0.1.3 --wait ${ofNew}`);
  await answers(site, overwatches, 'pool.shop.test', 2, 3);
  await site.run(checkout, `records remove ${set} 127.0.1.2 127.0.1.3 --wait ${ofNew}`);
  await site.run(old, `records add ${set} 127.0.1.4 --wait ${ofOld}`);
  await answers(site, overwatches, 'pool.shop.test', 4);
  await site.run(checkout, `names set ${spare} health_check.failure_threshold=4 --wait ${ofNew}`);
  await site.run(old, `names set ${spare} health_check.success_threshold=1 --wait ${ofOld}`);
  await assertSingleValuesKept();
  await installation.assertAgreement(old, checkout);
});

test('both accept a token of one with its role, until the other revokes it', async () => {
  const secret = (await site.run(checkout, `tokens create tablet --role viewer ${only(site, 'overwatch-1')}`)).trim();
  const statuses = (path: string) =>
    Promise.all(overwatches.map(async (node) => (await site.request(node, 'GET', path, undefined, secret)).status));
  await becomes(() => statuses('/changes'), [200, 200]);
  assert.deepEqual(await statuses('/tokens'), [403, 403]);
  await becomes(async () => (await site.attempt(old, `tokens revoke tablet ${only(site, 'overwatch-2')}`)).code, 0);
  assert.deepEqual(await statuses('/changes'), [401, 401]);
  for (const node of overwatches) assert.ok(!JSON.stringify([site.output(node), await site.get(node, '/changes')]).includes(secret));
});

test('an alert of the old release ends with its key after the upgrade', async () => {
  await upgrade('overwatch-2');
  for (const agent of agents) await installation.replaceAgent(agent, checkout);
  await installation.assertAgreement(checkout);
  assert.equal(isResolved(), false);
  await site.setServer(4, true);
  await waitForAlert(isResolved);
});

test('the way back loses nothing, and the peers keep a later zone with its key and names', async () => {
  const run = (line: string) => site.run(checkout, `${line} --wait ${only(site, 'overwatch-1')}`);
  const laterFacts = async (node: NodeName) => [
    await site.query(node, { name: 'after.test', type: 'DNSKEY' }),
    await site.query(node, { name: 'note.after.test', type: 'TXT' }),
    await site.query(node, { name: 'www.after.test' }),
  ];
  await run('zones add after.test');
  await becomes(async () => (await laterFacts('overwatch-1'))[0]?.length, 88);
  for (const text of ['one', 'two']) await run(`records add note.after.test TXT ${text}`);
  await run(`add http://www.after.test:${site.webPort}/ east=127.0.1.4 public=true`);
  const later = await laterFacts('overwatch-1');
  assert.deepEqual(later.slice(1), ['one two', '127.0.1.4']);
  for (const agent of agents) await installation.replaceAgent(agent, old);
  for (const node of overwatches) {
    await resolver.restart(node, old, () => site.run(checkout, `restore ${node}.tar.gz --config ${node}.yaml --force`));
    await becomes(() => laterFacts(node), later);
    assert.doesNotMatch(await site.run(old, `changes ${only(site, node)}`), /suspended/);
    await installation.assertNothingLost(old);
    await assertSingleValuesKept();
  }
  await resolver.stop();
  await site.run(old, 'drain off --config agent-2.yaml');
  await answers(site, overwatches, app, 1, 101, 102);
});
