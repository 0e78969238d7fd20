/** `dnssec ds-seen` is accepted only an hour after a rotation began, so it cannot be a row of `command-table.ts`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { app, siteNumbers } from './configurations.ts';
import { answers, configurePeers, shareNewKey } from './operations.ts';
import { buildCommit, checkout, newestRelease } from './programs.ts';
import { becomes, linesOf, openSite } from './site.ts';
import { only, overwatches } from './upgraded-site.ts';

test('a peer of the newest release follows dnssec ds-seen', async (context) => {
  const [old, site] = [await buildCommit(newestRelease), await openSite(siteNumbers.dsSeen)];
  context.after(() => site.close());
  const start = () => Promise.all([site.start(checkout, 'overwatch-1'), site.start(old, 'overwatch-2')]);
  const stagesOn = async (node: (typeof overwatches)[number]) =>
    linesOf((await site.get<{ keys: unknown }>(node, '/dnssec/status')).keys, 'zone', 'key_tag', 'stage');
  await configurePeers(site, old, []);
  await start();
  await answers(site, overwatches, app, 1, 2, 3);
  await shareNewKey(site, 'rotating.test', 'overwatch-1', 'overwatch-2');
  for (const node of overwatches) await site.stop(node);
  site.setClock(Date.now() + 2 * 3_600_000);
  await start();
  await becomes(async () => (await Promise.all(overwatches.map(stagesOn))).flat().filter((key) => key.endsWith('published')), []);
  const earlier = await stagesOn('overwatch-2');
  await site.run(checkout, `dnssec ds-seen rotating.test --ds-ttl 1h ${only(site, 'overwatch-1')}`);
  const later = await stagesOn('overwatch-1');
  assert.notDeepEqual(later, earlier);
  await becomes(() => stagesOn('overwatch-2'), later);
});
