/** Everything that each release stored opens whole with this checkout. The clock is set, so the results are the same in every year. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { type PostgresServer, postgresMissing, startPostgres } from '../support/postgres-server.ts';
import { app, gossipKeys, siteNumbers } from './configurations.ts';
import { restore, tableLines } from './database.ts';
import { assertFleetKept, type Fleet } from './fleet-data.ts';
import { answers, isEnrolled } from './operations.ts';
import { checkout } from './programs.ts';
import { assertKept, type Release, recordedLines, releases } from './recorded-releases.ts';
import { becomes, dayMs, openSite, type Site } from './site.ts';
import { eventsIn, headOf, identityOf, monitorResults, overwatchFacts } from './stored-data.ts';
import { assertUptimeKept, type Uptime } from './uptime-data.ts';

async function unpack(context: TestContext, release: Release, daysLater: number): Promise<Site> {
  const site = await openSite(siteNumbers.data);
  context.after(site.close);
  execFileSync('tar', ['-xpzf', join(release.folder, 'data.tar.gz'), '--no-same-owner', '-C', site.folder]);
  site.setClock(Date.parse(release.stoppedAt) + daysLater * dayMs);
  // Nodes work without their database.
  site.setVariable('DATABASE', `postgres://test@${new URL(site.url('monitor', 'closed')).host}/test`);
  return site;
}

async function startWithAgents(site: Site): Promise<void> {
  await site.start(checkout, 'overwatch-1');
  const agents = ['agent-1', 'agent-2'] as const;
  await Promise.all(agents.map((agent) => site.start(checkout, agent)));
  for (const agent of agents) await isEnrolled(site, checkout, agent);
  // The second agent is still drained.
  await answers(site, ['overwatch-1'], app, 1, 4, 101);
}

function filesIn({ folder }: Site, path: string, ending: RegExp): readonly string[] {
  return readdirSync(join(folder, path)).flatMap((name) => (ending.test(name) ? [`${path}/${name}`] : []));
}

async function emptyDatabase(context: TestContext, site: Site): Promise<PostgresServer> {
  const server = await startPostgres();
  context.after(() => server.remove());
  site.setVariable('DATABASE', server.url);
  return server;
}

/** The variables of example configurations that are no tokens. The examples are validated, and never started. */
const exampleVariables: Readonly<Record<string, string>> = {
  DOMAIN: 'shop.test',
  HOST: 'host-1',
  HOST1: '127.0.1.1',
  HOST2: '127.0.1.2',
  HOST3: '127.0.1.3',
  PUBLIC_ADDRESS: '127.0.1.1',
  OPENGSLB_BACKEND: '127.0.1.1',
  OPENGSLB_GOSSIP_KEY: gossipKeys[0],
};

const writtenTables = ['opengslb_events', 'opengslb_results', 'api_heartbeats', 'opengslb_lease_terms'];

/** Adds a monitor to the database, and runs the overwatch and the monitor node until each table has new rows. */
async function writeTo({ postgres }: PostgresServer, site: Site): Promise<void> {
  const count = (table: string) =>
    postgres.query<{ rows: number }>(`select count(*)::int as rows from ${table}`).then(
      ([row]) => row?.rows ?? 0,
      () => 0,
    );
  const before = await Promise.all(writtenTables.map(count));
  await site.run(checkout, 'monitor migrate --config monitor.yaml');
  for (const row of [
    'datacenters (id) values (1)',
    'schedules (id, interval) values (1, 1)',
    `api_monitors (id, name, method, type, url, schedule_id) values (1, 'web', 'GET', 'HTTP', 'http://127.0.1.1:${site.webPort}/', 1)`,
    'datacenter_monitors values (1, 1)',
  ])
    await postgres.query(`insert into ${row}`);
  await Promise.all([site.start(checkout, 'overwatch-1'), site.start(checkout, 'monitor')]);
  await becomes(async () => {
    const after = await Promise.all(writtenTables.map(count));
    return writtenTables.filter((_, index) => after[index] === before[index]);
  }, []);
  await Promise.all([site.stop('overwatch-1'), site.stop('monitor')]);
}

for (const release of releases) {
  const { facts } = release;
  describe(`the data of ${release.name}`, () => {
    test('gives the same answers, keys, pins, overrides and results on the next day', async (context) => {
      const site = await unpack(context, release, 1);
      await startWithAgents(site);
      await becomes(() => overwatchFacts(site), facts.overwatch as never);
      assert.equal(await identityOf(site, checkout), facts.identity);
      assert.match(await site.run(checkout, 'overrides list'), /Lüfter defekt, 故障/, 'with the stored context');
      assert.equal(JSON.parse(await site.run(checkout, 'gossip-key list --agent --config agent-1.yaml --json')).keys.length, 2);
      if (!existsSync(join(site.folder, 'monitor'))) return;
      await site.start(checkout, 'monitor');
      assert.deepEqual(await monitorResults(site, facts.resultsUntil as string), facts.results);
    });

    test('opens after ten years, when all certificates and one override have expired', async (context) => {
      const site = await unpack(context, release, 3_653);
      await startWithAgents(site);
      const recorded = facts.overwatch as { overrides: readonly string[] };
      const overrides = recorded.overrides.filter((override) => override.endsWith('| -'));
      await becomes<object>(async () => ({ ...(await overwatchFacts(site)), pins: 'renewed' }), {
        ...recorded,
        overrides,
        pins: 'renewed',
      });
      await site.stop('overwatch-1');
      const stored = eventsIn(readFileSync(join(site.folder, 'exports/log.ndjson'), 'utf8'));
      assert.deepEqual(eventsIn(await site.run(checkout, 'log export overwatch-1')).slice(0, facts.events as number), stored);
    });

    test('has a log, exports and examples that verify, import, replay and validate', async (context) => {
      const site = await unpack(context, release, 1);
      await site.run(checkout, 'log export overwatch-1 --output again.ndjson');
      await site.run(checkout, 'log import exports/log.ndjson imported');
      for (const log of ['overwatch-1', 'exports/log.ndjson', 'again.ndjson', 'imported'])
        assert.equal(await headOf(site, checkout, log), facts.head, log);
      for (const log of ['overwatch-1', ...filesIn(site, 'exports', /./), ...filesIn(site, 'replay-fixtures', /\.ndjson$/)])
        await site.run(checkout, `replay ${log}`);
      for (const file of filesIn(site, 'config', /\.yaml$/)) {
        for (const [, name = ''] of readFileSync(join(site.folder, file), 'utf8').matchAll(/\$\{(\w+)\}/g))
          site.setVariable(name, exampleVariables[name] ?? `a-secret-for-${name}`);
        await site.run(checkout, `config validate ${file} --no-host`);
      }
    });

    if (facts.fleet !== undefined)
      test('has nodes of init and join with their intent, traffic, uptime and backups', async (context) => {
        const site = await unpack(context, release, 1);
        await Promise.all([assertFleetKept(site, facts.fleet as Fleet), assertUptimeKept(site, facts.uptime as Uptime)]);
      });

    if (recordedLines(release, 'tables').length === 0) return;
    test('has a database that is still written and read, with the tables of a new one', { skip: postgresMissing }, async (context) => {
      const site = await unpack(context, release, 1);
      site.write(
        'monitor.yaml',
        readFileSync(join(site.folder, 'monitor.yaml'), 'utf8').replace(/^monitor:$/m, '$&\n  from_database: true'),
      );
      const upgraded = await emptyDatabase(context, site);
      restore(upgraded, join(site.folder, 'database.sql'));
      await writeTo(upgraded, site);
      assert.match(await site.run(checkout, `replay ${upgraded.url}?node=overwatch-1`), /127\.0\.1\.12/);

      const created = await emptyDatabase(context, site);
      await writeTo(created, site);
      const tables = await tableLines(created);
      assertKept(release, { tables });
      const remedy = `A new database differs from one of ${release.name}, whose tables are frozen. Add a table instead of a column.`;
      const present = await tableLines(upgraded);
      const missing = tables.filter((line) => !present.includes(line));
      assert(missing.length === 0, [remedy, ...missing].join('\n  '));
    });
  });
}
