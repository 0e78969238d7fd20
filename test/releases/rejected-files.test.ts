/**
 * Two overwatches of the newest release have files in place that it has rejected, and are upgraded one at a time while a resolver queries
 * both. Each file would take the answer of a working name, or its signature.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { parse, stringify } from 'yaml';
import { unsignedAcknowledgment } from '../../src/commands/settings/validate.ts';
import { database, type NodeName, nearest, siteNumbers } from './configurations.ts';
import { buildCommit, checkout, newestRelease } from './programs.ts';
import { becomes, openSite, type Site } from './site.ts';
import { drainAndResolve, only, type Resolver, startPair } from './upgraded-site.ts';

let site: Site;
let resolver: Resolver;

function edit(node: NodeName, change: (file: ReturnType<typeof parse>) => void): void {
  const file = parse(readFileSync(join(site.folder, `${node}.yaml`), 'utf8'));
  change(file);
  site.write(`${node}.yaml`, stringify(file));
}

async function keptOn(node: NodeName): Promise<readonly string[] | undefined> {
  const { problems } = await site.get<{ problems: { code: string; text: string }[] }>(node, '/problems');
  const text = problems.find(({ code }) => code === 'configuration-rejected')?.text ?? '';
  return /accepted form of (.*?): /
    .exec(text)?.[1]
    ?.split(/, | and /)
    .sort();
}

before(async () => {
  site = await openSite(siteNumbers.rejectedFiles);
  const old = await buildCommit(newestRelease);
  await startPair(site, old);
  resolver = await drainAndResolve(site, old);
  edit('overwatch-1', (file) => {
    file.domains = file.domains.filter(({ name }: { name: string }) => name !== nearest);
    for (const region of file.regions) {
      region.servers = region.servers.filter(({ service }: { service: string }) => service !== nearest);
      for (const server of region.servers) if (server.service === database) server.address += '9';
    }
    file.dns.zones[0].records.push({ name: 'added', type: 'TXT', text: 'harmless' });
  });
  edit('overwatch-2', (file) => Object.assign(file.overwatch.dnssec, { enabled: false, security_acknowledgment: unsignedAcknowledgment }));
  for (const node of ['overwatch-1', 'overwatch-2'] as const)
    assert.equal((await site.attempt(old, `config reload ${only(site, node)}`)).code, 1);
  await resolver.restart('overwatch-1', old);
});

after(async () => {
  await resolver?.stop();
  await site?.close();
});

test('a removed name and a name with mistyped addresses keep their answers, and the rest of the file applies', async () => {
  await resolver.restart('overwatch-1', checkout);
  await becomes(() => keptOn('overwatch-1'), [`name ${database}`, `name ${nearest}`].sort());
  await becomes(() => site.query('overwatch-1', { name: 'added.shop.test', type: 'TXT' }), 'harmless');
  await resolver.assertSameAnswers();
});

test('the zones stay signed, because their parent cannot be asked', async () => {
  await resolver.restart('overwatch-2', checkout);
  await becomes(() => keptOn('overwatch-2'), ['setting overwatch.dnssec.enabled']);
  await resolver.assertSameAnswers();
});
