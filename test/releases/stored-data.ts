/** Makes the data of a release, and reads the facts that must be the same after an upgrade. Facts use only words that all releases share. */
import assert from 'node:assert/strict';
import { cpSync, existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { app, database, gossipKeys, type NodeName, nearest } from './configurations.ts';
import { makeFleet } from './fleet-data.ts';
import { answers, change, changeByApi, failOver, isEnrolled } from './operations.ts';
import { makePolicy } from './policy-data.ts';
import type { Program } from './programs.ts';
import type { Recording } from './recorded-releases.ts';
import { becomes, dayMs, linesOf, type Site } from './site.ts';
import { makeUptime } from './uptime-data.ts';

const node = 'overwatch-1';
/** A node takes a snapshot at its stop after a thousand events. */
const eventsForSnapshot = 1_100;

type Facts = Recording['facts'];
type Rows = readonly Readonly<Record<string, unknown>>[];

/** Of the running overwatch. */
export async function overwatchFacts(site: Site): Promise<Facts> {
  const rows = async (path: string, list: string, ...fields: readonly string[]) => {
    const body = await site.get<Record<string, Rows>>(node, path);
    return linesOf(body[list], ...fields);
  };
  const servers = await rows(`/services/${app}/servers`, 'servers', 'source', 'address', 'port', 'region', 'weight');
  return {
    application: await site.query(node, { name: app, signed: true }),
    primary: await site.query(node, { name: database }),
    addedDomain: await site.query(node, { name: 'added.shop.test' }),
    byClient: await Promise.all(['127.0.0.1', '127.8.0.1', '127.9.0.1'].map((from) => site.query(node, { name: nearest, from }))),
    text: await site.query(node, { name: 'shop.test', type: 'TXT' }),
    zoneKeys: await Promise.all(['shop.test', 'rotating.test'].map((name) => site.query(node, { name, type: 'DNSKEY', signed: true }))),
    overrides: await rows(
      '/overrides',
      'overrides',
      'service',
      'address',
      'port',
      'action',
      'authority',
      'reason',
      'created_at',
      'expires_at',
    ),
    serversByApi: servers.filter((server) => server.startsWith('api')),
    networks: await rows('/geo/mappings', 'mappings', 'cidr', 'region', 'source', 'comment'),
    gossipKeys: await rows('/gossip/keys', 'keys', 'fingerprint', 'primary'),
    pins: await rows('/overwatch/agents', 'agents', 'agent_id', 'fingerprint', 'first_seen'),
    revocation: (await site.get<Rows[number]>(node, '/overwatch/agents/agent-3')).revoked_reason,
  };
}

/** Of the running monitor node, up to a time. */
export async function monitorResults(site: Site, to: string): Promise<readonly number[]> {
  const from = new Date(Date.parse(to) - dayMs / 24).toISOString();
  const count = async (id: string) =>
    (await site.get<{ results: Rows }>('monitor', `/monitors/${id}/results?from=${from}&to=${to}`)).results.length;
  return [await count('open'), await count('closed')];
}

/** Position, time and type of the events in an export. */
export function eventsIn(text: string): readonly string[] {
  const lines = text.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line) as Rows[number]]));
  return lines.flatMap(({ position, at, type }) => (type === undefined ? [] : [`${position} ${at} ${type}`]));
}

/** The last hash in the output of `log verify`. */
export const headIn = (output: string): string | undefined => output.match(/[0-9a-f]{64}/g)?.at(-1);

export const identityOf = async (site: Site, program: Program): Promise<string> =>
  (await site.run(program, `dnssec identity --config ${node}.yaml`)).trim();

/** Leaves the data in the folder of the site. `postgres`: URL of an empty database. */
export async function makeData(site: Site, program: Program, postgres: string): Promise<Omit<Recording, 'commit'>> {
  const agents: readonly NodeName[] = ['agent-1', 'agent-2', 'agent-3'];
  const policy = await makePolicy(site, program);
  const fleet = await makeFleet(site, program);
  const uptime = await makeUptime(site, program);
  // The URL is a variable in the files, because the database has another port when they are opened.
  site.setVariable('DATABASE', postgres);
  for (const one of [node, ...agents, 'monitor'] as const) site.configure(one, { postgres: `\${DATABASE}` });

  // Only the first start exports its events, which keeps the dump small.
  const configureOverwatch = (isExporting: boolean) => site.configure(node, isExporting ? { postgres: `\${DATABASE}` } : {});

  // The second start is two days later, and takes a checkpoint.
  await site.setServer(12, false);
  site.setClock(Date.now() - 2 * dayMs);
  await site.start(program, node);
  await answers(site, [node], app, 1, 2, 3);
  await changeByApi(site);
  await failOver(site, [node]);
  await site.start(program, 'agent-1');
  await isEnrolled(site, program, 'agent-1');
  await site.stop(node);
  await site.stop('agent-1');

  configureOverwatch(false);
  site.setClock(Date.now());
  for (const one of [node, ...agents] as const) await site.start(program, one);
  await answers(site, [node], app, 1, 4, 101, 102);
  await isEnrolled(site, program, 'agent-3');
  await site.run(program, 'context use one');
  await site.run(program, 'drain on --reason maintenance --config agent-2.yaml');
  await site.run(program, 'agents revoke agent-3 --reason sold');
  await site.stop('agent-3');
  await site.run(program, `gossip-key install ${gossipKeys[1]}`);
  await site.run(program, `gossip-key install ${gossipKeys[1]} --agent --config agent-1.yaml`);
  await site.run(program, 'regions add north');
  await site.run(program, 'domains add added.shop.test regions=north');
  await change(site, node, 'POST', '/services/added.shop.test/servers', { address: '127.0.1.4', port: site.webPort, region: 'north' });
  await answers(site, [node], 'added.shop.test', 4);
  await site.run(program, 'monitor migrate --config monitor.yaml');
  await site.start(program, 'monitor');
  await answers(site, [node], app, 1, 4, 101);
  await becomes(async () => {
    await site.request(node, 'POST', '/overwatch/validate');
    return (await site.get<{ last: number }>(node, '/events?from=-1')).last >= eventsForSnapshot;
  }, true);

  await answers(site, [node], database, 12);
  const facts = await overwatchFacts(site);
  site.write('exports/events.ndjson', await site.run(program, 'events export --to 200'));
  await site.run(program, `bundle --from ${new Date(Date.now() - 1_000).toISOString()} --output exports/incident.bundle`);
  const resultsUntil = new Date(Date.now() - 2_000).toISOString();
  const results = await monitorResults(site, resultsUntil);
  for (const one of [node, 'agent-1', 'agent-2', 'monitor'] as const) await site.stop(one);
  configureOverwatch(true);
  const stoppedAt = new Date().toISOString();

  await site.run(program, `log export ${node} --output exports/log.ndjson`);
  await site.run(program, `log export ${node} --redact --to 200 --output exports/redacted.ndjson`);
  for (const examples of ['config', 'replay-fixtures'])
    cpSync(join(program.root, examples), join(site.folder, examples), { recursive: true });
  const events = eventsIn(readFileSync(join(site.folder, 'exports/log.ndjson'), 'utf8'));
  const snapshots = join(site.folder, node, 'snapshots');
  assert(
    events.some((event) => event.endsWith('log.checkpoint')),
    'the log has no checkpoint',
  );
  assert(existsSync(snapshots) && readdirSync(snapshots).length > 0, 'the overwatch took no snapshot');
  const log = {
    events: events.length,
    head: headIn(await site.run(program, `log verify ${node}`)),
    identity: await identityOf(site, program),
  };
  return { stoppedAt, facts: { overwatch: facts, ...log, resultsUntil, results, fleet, uptime, policy } };
}
