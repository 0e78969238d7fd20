/** The steps of "Go back" in docs/upgrading.md, for an overwatch without peers. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { parse } from 'yaml';
import { app, database, siteNumbers } from './configurations.ts';
import { answers, change, changeByApi, failOver } from './operations.ts';
import { buildCommit, checkout, newestRelease, type Program } from './programs.ts';
import { becomes, linesOf, openSite, type Site } from './site.ts';
import { networksOn } from './upgraded-site.ts';

const node = 'overwatch-1';
const ofNode = `--config ${node}.yaml`;

/** Adds 3 MB of events. From 2 MiB on, a log has blocks. */
async function growLog(site: Site): Promise<void> {
  const configuration = parse(readFileSync(join(site.folder, `${node}.yaml`), 'utf8'));
  for (let reloads = 0; reloads < 12; reloads += 1) {
    configuration.overwatch.geolocation.custom_mappings[0].comment = randomBytes(125_000).toString('hex');
    site.write(`${node}.yaml`, JSON.stringify(configuration));
    await change(site, node, 'POST', '/config/reload', {});
  }
}

async function factsOf(site: Site) {
  const questions = [{ name: app, signed: true }, { name: database }, { name: 'none.shop.test' }];
  return {
    answers: await Promise.all(questions.map((question) => site.query(node, question))),
    key: await site.query(node, { name: 'shop.test', type: 'DNSKEY' }),
    networks: await networksOn(site, node),
    overrides: linesOf((await site.get<{ overrides: unknown }>(node, '/overrides')).overrides, 'service', 'address', 'reason'),
    history: (await site.get<{ events: unknown }>(node, '/events?from=1&type=override.set')).events,
  };
}

async function runRelease(context: TestContext) {
  const [old, site] = [await buildCommit(newestRelease), await openSite(siteNumbers.wayBack)];
  context.after(() => site.close());
  site.configure(node);
  await site.setServer(12, false);
  await site.start(old, node);
  await failOver(site, [node]);
  await growLog(site);
  await changeByApi(site);
  await answers(site, [node], app, 1, 4);
  return { old, site, facts: await factsOf(site) };
}

async function upgradeAndAddZone(site: Site): Promise<void> {
  await site.stop(node);
  await site.start(checkout, node);
  await answers(site, [node], app, 1, 4);
  await site.run(checkout, 'zones add added.test --wait --context one --timeout 60s');
  await site.stop(node);
}

async function assertBack(site: Site, old: Program, facts: unknown): Promise<void> {
  await site.start(old, node);
  await becomes(() => factsOf(site), facts);
  assert.equal(await site.query(node, { name: 'added.test', type: 'SOA' }), 'REFUSED');
}

test('the newest release has all its data after a restore by either program', async (context) => {
  const { old, site, facts } = await runRelease(context);
  await site.run(old, `backup before-upgrade.tar.gz ${ofNode}`);
  for (const program of [checkout, old]) {
    await upgradeAndAddZone(site);
    const restore = `restore before-upgrade.tar.gz ${ofNode}`;
    await assert.rejects(site.run(program, restore), /DNSSEC key added\.test.*--force/s);
    await site.run(program, `${restore} --force`);
    await assertBack(site, old, facts);
  }
});
