/**
 * Two overwatches and two agents of the newest release are upgraded one at a time, while a resolver queries both overwatches. On the way,
 * agents, peers and command lines of both releases meet in both directions.
 */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { app, type NodeName, siteNumbers } from './configurations.ts';
import { answers, change } from './operations.ts';
import { checkout } from './programs.ts';
import { type Installation, installNewestRelease } from './rolling-upgrade.ts';
import { becomes, openSite, type Site } from './site.ts';
import { networksOn, overwatches, useCommandLine } from './upgraded-site.ts';

let site: Site;
let installation: Installation;

const addNetwork = (node: NodeName, cidr: string) => change(site, node, 'PUT', '/geo/mappings', { cidr, region: 'west' });

before(async () => {
  site = await openSite(siteNumbers.newestRelease);
  installation = await installNewestRelease(site);
});

after(async () => {
  await installation?.resolver.stop();
  await site?.close();
});

test('a new agent enrolls with old overwatches', async () => {
  await installation.replaceAgent('agent-1', checkout);
  await installation.resolver.assertSameAnswers();
});

test('a new overwatch and an old one get the changes of each other', async () => {
  await installation.resolver.restart('overwatch-1', checkout, () => addNetwork('overwatch-2', '127.21.0.0/16'));
  await addNetwork('overwatch-1', '127.22.0.0/16');
  for (const node of overwatches) await becomes(() => networksOn(site, node), ['127.20.0.0/16', '127.21.0.0/16', '127.22.0.0/16']);
  await installation.assertAgreement(installation.old, checkout);
});

test('an old agent enrolls with the new overwatch', () => installation.replaceAgent('agent-2', installation.old));

test('each command line reads and changes the overwatch of the other release', async () => {
  await useCommandLine(site, installation.old, 'overwatch-1');
  await useCommandLine(site, checkout, 'overwatch-2');
  await installation.resolver.assertSameAnswers();
});

test('the last overwatch and agent are upgraded, and no answer has failed or changed', async () => {
  await installation.resolver.restart('overwatch-2', checkout);
  await installation.replaceAgent('agent-2', checkout);
  await installation.assertAgreement(checkout);
  for (const node of overwatches) assert.doesNotMatch(site.output(node), /answers changed with this version/);
});

test('the upgraded nodes still react to changes', async () => {
  await installation.resolver.stop();
  await site.run(checkout, 'drain off --config agent-2.yaml');
  await answers(site, overwatches, app, 1, 101, 102);
});
