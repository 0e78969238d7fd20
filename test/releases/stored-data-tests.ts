/**
 * Nodes of this checkout start with everything that a release stored. The starts take most of the time, so two suites with different nodes
 * run at once. They share the web servers of this process, which no synchronous call may delay. `stored-files.test.ts` has the files that need no node.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { join } from 'node:path';
import { after, before, describe, type TestContext, test } from 'node:test';
import { type PostgresServer, postgresMissing, startPostgres } from '../support/postgres-server.ts';
import { until } from '../support/until.ts';
import { app, portOf, siteNumbers } from './configurations.ts';
import { restore, tableLines } from './database.ts';
import { assertFleetKept, type Fleet } from './fleet-data.ts';
import { answers, isEnrolled } from './operations.ts';
import { assertPolicyKept, type Policy } from './policy-data.ts';
import { checkout } from './programs.ts';
import { outermostReleases, type Release, recordedLines, releases } from './recorded-releases.ts';
import { becomes, openSite, type Site } from './site.ts';
import { eventsIn, identityOf, monitorResults, overwatchFacts } from './stored-data.ts';
import { unpack } from './unpacked-site.ts';
import { assertUptimeKept, type Uptime } from './uptime-data.ts';

let webServers: Site;
let database: PostgresServer;
/** The tables that this checkout creates in an empty database. */
let newTables: readonly string[] | undefined;

/** All recordings contain the same ports. Without network namespaces, the test files must therefore run one after the other. */
async function waitForPorts(): Promise<Server> {
  const lock = createServer();
  const isLocked = () =>
    once(lock.listen(portOf(siteNumbers.data, 'monitor-2', 'web'), '127.0.0.1'), 'listening').then(Boolean, () => false);
  await until('the other test files of stored data have ended', isLocked, { withinMs: 900_000, pause: 1_000 });
  return lock;
}

async function startWithAgents(site: Site): Promise<void> {
  await site.start(checkout, 'overwatch-1');
  const agents = ['agent-1', 'agent-2'] as const;
  await Promise.all(agents.map((agent) => site.start(checkout, agent)));
  for (const agent of agents) await isEnrolled(site, checkout, agent);
  // The second agent is still drained.
  await answers(site, ['overwatch-1'], app, 1, 4, 101);
}

async function assertLogKept(site: Site, { facts }: Release): Promise<void> {
  await site.stop('overwatch-1');
  const stored = eventsIn(readFileSync(join(site.folder, 'exports/log.ndjson'), 'utf8'));
  assert.deepEqual(eventsIn(await site.run(checkout, 'log export overwatch-1')).slice(0, facts.events as number), stored);
}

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

async function unpackWithEmptyDatabase(context: TestContext, release: Release): Promise<Site> {
  const site = await unpack(context, release, 1);
  site.write('monitor.yaml', readFileSync(join(site.folder, 'monitor.yaml'), 'utf8').replace(/^monitor:$/m, '$&\n  from_database: true'));
  site.setVariable('DATABASE', database.url);
  await emptyDatabase();
  return site;
}

async function emptyDatabase(): Promise<void> {
  for (const statement of ['drop schema public cascade', 'create schema public']) await database.postgres.query(statement);
}

/** These tests use the ports of `overwatch-1`, its agents and `monitor`. */
function testFirstNodes(release: Release): void {
  const { name, facts } = release;
  test(`${name} gives the same answers, keys, pins, overrides and results on the next day`, async (context) => {
    const site = await unpack(context, release, 1);
    await startWithAgents(site);
    await becomes(() => overwatchFacts(site), facts.overwatch as never);
    assert.equal(await identityOf(site, checkout), facts.identity);
    assert.match(await site.run(checkout, 'overrides list'), /Lüfter defekt, 故障/, 'with the stored context');
    assert.equal(JSON.parse(await site.run(checkout, 'gossip-key list --agent --config agent-1.yaml --json')).keys.length, 2);
    await assertLogKept(site, release);
    if (!existsSync(join(site.folder, 'monitor'))) return;
    await site.start(checkout, 'monitor');
    assert.deepEqual(await monitorResults(site, facts.resultsUntil as string), facts.results);
  });

  // Only the oldest and the newest data are aged, so that these tests do not grow as much with each release.
  if (outermostReleases.includes(release))
    test(`${name} opens after ten years, when all certificates have expired, and keeps its overrides until the clock is confirmed`, async (context) => {
      const site = await unpack(context, release, 3_653);
      await startWithAgents(site);
      // The end of an override is shown by the system clock.
      const lasting = (all: { overrides: readonly string[] }) => ({
        ...all,
        overrides: all.overrides.map((override) => override.replace(/\| [\dTZ:.-]{24}$/, '| later')),
        pins: 'renewed',
      });
      await becomes<object>(async () => lasting(await overwatchFacts(site)), lasting(Object(facts.overwatch)));
      await assertLogKept(site, release);
    });

  // Of the releases with the same tables, the oldest and the newest are enough.
  const tablesOf = (each: Release) => recordedLines(each, 'tables').join('\n');
  const alike = releases.filter((each) => tablesOf(each) === tablesOf(release));
  if (tablesOf(release) === '' || (release !== alike[0] && release !== alike.at(-1))) return;
  test(`${name} has a database that is still written and read, with the tables of a new one`, {
    skip: postgresMissing,
  }, async (context) => {
    const site = await unpackWithEmptyDatabase(context, release);
    await restore(database, join(site.folder, 'database.sql'));
    await writeTo(database, site);
    assert.match(await site.run(checkout, `replay ${database.url}?node=overwatch-1`), /127\.0\.1\.12/);
    const present = await tableLines(database);

    if (newTables === undefined) {
      await emptyDatabase();
      await writeTo(database, site);
      newTables = await tableLines(database);
    }
    const removed = recordedLines(release, 'tables').filter((line) => !newTables?.includes(line));
    assert.deepEqual(removed, [], 'Keep the table and its columns: existing databases are not altered. Add a table for new data.');
    const remedy = `A new database differs from one of ${name}, whose tables are frozen. Add a table instead of a column.`;
    const missing = newTables.filter((line) => !present.includes(line));
    assert(missing.length === 0, [remedy, ...missing].join('\n  '));
  });
}

/** This test uses the ports of the nodes after `monitor`. */
function testFleet(release: Release): void {
  const { name, facts } = release;
  if (facts.fleet === undefined) return;
  test(`${name} has nodes of init and join with their intent, traffic, uptime and backups`, async (context) => {
    const site = await unpack(context, release, 1);
    await Promise.all([assertFleetKept(site, facts.fleet as Fleet), assertUptimeKept(site, facts.uptime as Uptime)]);
  });
}

/** This test uses the ports of `overwatch-2`. */
function testPolicy(release: Release): void {
  const { name, facts } = release;
  if (facts.policy === undefined) return;
  test(`${name} keeps its freezes, tokens, webhooks, past and later features, also in a backup`, async (context) => {
    await assertPolicyKept(await unpack(context, release, 0), facts.policy as Policy);
  });
}

const suites = { 'first nodes': testFirstNodes, fleets: testFleet, policies: testPolicy };

/** A test file can call this only once, because the tests share the variables above. Without `only`, it has all suites. */
export function testStoredData(selected: readonly Release[], only?: keyof typeof suites): void {
  let lock: Server | undefined;
  before(async () => {
    lock = await waitForPorts();
    webServers = await openSite(siteNumbers.data);
    if (!postgresMissing) database = await startPostgres();
  });
  after(async () => {
    await webServers?.close();
    await database?.remove();
    lock?.close();
  });
  describe('the stored data', { concurrency: 2 }, () => {
    for (const [name, testRelease] of Object.entries(suites))
      if (only === undefined || only === name) describe(`of ${name}`, { concurrency: 1 }, () => selected.forEach(testRelease));
  });
}
