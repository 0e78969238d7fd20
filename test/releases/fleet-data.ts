/**
 * Two overwatches and an agent that `init` and `join` set up, with shared intent, traffic and a backup. One
 * overwatch misses the last removals, so the stored tombstones must win when it returns.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import { stringify } from 'yaml';
import type { NodeName } from './configurations.ts';
import { answers } from './operations.ts';
import { checkout, type Program } from './programs.ts';
import { becomes, dayMs, linesOf, type Site } from './site.ts';

const [first, second, agent] = ['overwatch-3', 'overwatch-4', 'agent-4'] as const;
const [drained, canary, web] = ['drained.fleet.test', 'canary.fleet.test', 'web.fleet.test'];
const backup = 'backups/overwatch.tar.gz';
/** The finest step of recorded traffic. */
const trafficStepMs = 10_000;

export interface Fleet {
  /** `init` and `join` write absolute paths. */
  readonly folder: string;
  readonly intent: object;
  readonly peers: readonly string[];
  readonly trafficUntil: string;
  readonly traffic: object;
  /** An unused join token. */
  readonly invitation: string;
  /** The change that set the TTL of the drained name. */
  readonly undoable: string;
}

/** With the certificate and the token that the node was given. */
async function read<T>(site: Site, node: NodeName, path: string): Promise<T> {
  const credential = (name: string) => readFileSync(join(site.folder, node, 'credentials', name), 'utf8').trim();
  const options = { ca: credential('api.crt'), headers: { authorization: `Bearer ${credential('admin.token')}` }, agent: false };
  const [response] = (await once(get(`https://127.0.0.1:${site.port(node, 'api')}/api/v1${path}`, options), 'response')) as [
    IncomingMessage,
  ];
  const body = await json(response);
  assert.equal(response.statusCode, 200, `GET ${path}: ${JSON.stringify(body)}`);
  return body as T;
}

async function rows(site: Site, node: NodeName, path: string, list: string, fields: string): Promise<readonly string[]> {
  return linesOf((await read<Record<string, unknown>>(site, node, path))[list], ...fields.split(' '));
}

export function start(site: Site, program: Program, node: NodeName): Promise<void> {
  return site.start(program, node, () => read(site, node, '/ready').then(Boolean, () => false));
}

async function intentOn(site: Site, node: NodeName): Promise<object> {
  const text = (name: string) => site.query(node, { name: `${name}.fleet.test`, type: 'TXT' });
  return {
    changes: await rows(site, node, '/changes?limit=100', 'changes', 'id node at actor.name reason undoes entry_count'),
    domains: await rows(site, node, '/domains', 'domains', 'name source regions routing_algorithm ttl'),
    regions: await rows(site, node, '/regions', 'regions', 'name source weight capacity'),
    drains: await rows(site, node, '/drains', 'drains', 'region service percent reason change started_at'),
    shifts: await rows(site, node, '/shifts', 'shifts', 'service id to.name state percent reason change started_at'),
    overrides: await rows(site, node, '/overrides', 'overrides', 'service address action reason'),
    agents: await rows(site, node, '/overwatch/agents', 'agents', 'agent_id fingerprint cordon.reason cordon.by'),
    records: [await text('kept'), await text('removed')],
    drainedName: await site.query(node, { name: drained, signed: true }),
    zoneKey: await site.query(node, { name: 'fleet.test', type: 'DNSKEY' }),
  };
}

/** Each overwatch gives times by its own clock, and lists no change that was replaced before it joined. */
function sharedPart(intent: object): string {
  return JSON.stringify({ ...intent, changes: undefined }).replace(/ \| \d{4}-[\d-]+T[\d:.]+Z/g, '');
}

const peersOn = (site: Site, node: NodeName) => rows(site, node, '/peers', 'peers', 'name url fingerprint');

/** Queries for the drained name by region, in all files: those of days, hours and minutes. */
async function trafficOf(site: Site, until: string): Promise<Record<string, number>> {
  const from = new Date(Date.parse(until) - 6 * dayMs).toISOString();
  const path = `/traffic/history?from=${from}&to=${until}&service=${drained}&only_this_node=true`;
  const { steps } = await read<{ steps: { regions: Record<string, number> }[] }>(site, first, path);
  const sum = (region: string) => steps.reduce((queries, { regions }) => queries + (regions[region] ?? 0), 0);
  return { east: sum('east'), west: sum('west') };
}

export function setupFlags(site: Site, node: NodeName): string {
  const ports = { dns: 'dns', api: 'api', peer: 'keySync' } as const;
  const ofOverwatch = Object.entries(ports).map(([flag, listener]) => ` --${flag}-port ${site.port(node, listener)}`);
  const common = `--name ${node} --config ${node}.yaml --data-dir ${node} --no-start --gossip-port ${site.port(node, 'gossip')}`;
  return node === agent ? `${common} --address 127.0.1.101` : `${common} --address 127.0.0.1${ofOverwatch.join('')}`;
}

function appliedFile({ webPort }: Site): string {
  const health_check = { type: 'http', path: '/', interval: '2s', timeout: '2s', success_threshold: 1 };
  const server = (service: string, host: number) => ({ service, address: `127.0.1.${host}`, port: webPort });
  const regions = [
    {
      name: 'east',
      weight: 600,
      capacity: 1_000,
      health_check,
      servers: [server(drained, 21), server(canary, 1), server(canary, 2), server(canary, 3)],
    },
    { name: 'west', weight: 400, capacity: '300%', health_check, servers: [server(drained, 22)] },
  ];
  const domains = [
    { name: drained, regions: ['east', 'west'], routing_algorithm: 'failover' },
    { name: canary, regions: ['east'], routing_algorithm: 'weighted' },
    { name: web, regions: ['east'] },
  ];
  return stringify({ regions, domains }, { aliasDuplicateObjects: false });
}

type Run = (line: string, node?: NodeName) => Promise<string>;

const runner =
  (site: Site, program: Program): Run =>
  (line, node = first) =>
    site.run(program, `${line} --context ${node} --timeout 60s`);

/** Three days ago, so that the next start puts these changes into a checkpoint, and their traffic into the file of a day. */
async function beginAlone(site: Site, program: Program): Promise<void> {
  const run = runner(site, program);
  site.setClock(Date.now() - 3 * dayMs);
  await site.run(program, `init --zone fleet.test ${setupFlags(site, first)}`);
  await start(site, program, first);
  site.write('applied.yaml', appliedFile(site));
  await run('apply applied.yaml --reason größer');
  await answers(site, [first], drained, 21);
  await run(`regions drain east --service ${drained} --reason power`);
  await run(`shift ${canary} --to 127.0.1.2 --percent 10 --reason version-2`);
  await run(`overrides set ${canary} 127.0.1.3 down --reason noisy`);
  await run('records set removed.fleet.test TXT removed');
  await run(`domains set ${canary} ttl=99`);
  await run('undo --reason mistake');
  await run('acme add _acme-challenge.fleet.test expired');
  await site.stop(first);
  site.setClock(Date.now());
}

/** Leaves the data in the folder of the site. */
export async function makeFleet(site: Site, program: Program): Promise<Fleet> {
  const run = runner(site, program);
  await beginAlone(site, program);
  await start(site, program, first);
  await site.run(program, `join ${(await run('invite overwatch')).trim()} ${setupFlags(site, second)}`);
  await start(site, program, second);
  const invited = await run(`invite agent --service ${web}:${site.webPort} --region east --count 2 --ttl 7d`);
  const [used, invitation = ''] = invited.trim().split('\n');
  await site.run(program, `join ${used} ${setupFlags(site, agent)}`);
  await site.start(program, agent, async () => (await site.query(first, { name: web })) === '127.0.1.101');
  await answers(site, [second], web, 101);
  await run('records set kept.fleet.test TXT kept --wait', second);
  await run(`agents cordon ${agent} --reason disk --force`);
  const { change } = JSON.parse(await run(`domains set ${drained} ttl=9 --wait --json`)) as { change: { id: string } };
  await site.stop(agent, 'SIGKILL');
  await site.stop(second);

  await run(`overrides clear ${canary} 127.0.1.3`);
  await run('records remove removed.fleet.test TXT');
  const intent = await intentOn(site, first);
  await pause(2 * trafficStepMs);
  const trafficUntil = new Date().toISOString();
  const fleet = { intent, peers: await peersOn(site, first), trafficUntil, traffic: await trafficOf(site, trafficUntil) };
  site.write('backups/.keep', '');
  await site.run(program, `backup ${backup} --config ${first}.yaml`);
  await site.stop(first);
  assert.match(await site.run(program, `log export ${first}`), /"log\.checkpoint"/);
  return { folder: site.folder, ...fleet, invitation, undoable: change.id };
}

async function assertFirstKept(site: Site, fleet: Fleet): Promise<void> {
  await start(site, checkout, first);
  assert.deepEqual(await trafficOf(site, fleet.trafficUntil), fleet.traffic);
  assert.deepEqual(await peersOn(site, first), fleet.peers);
  await becomes(() => intentOn(site, first), fleet.intent);
}

/** A node writes its traffic at the end of each minute. The only query that `west` answered is in no backup of the same minute. */
function trafficInBackup(site: Site, { traffic, trafficUntil }: Fleet): object {
  const minute = new Date(Date.parse(trafficUntil) - 2 * trafficStepMs).toISOString().slice(0, 16).replace(':', '-');
  const entries = execFileSync('tar', ['-tzf', join(site.folder, backup)], { encoding: 'utf8' });
  return entries.includes(`traffic/v1/${minute}.minute`) ? traffic : { ...traffic, west: 0 };
}

/** With this checkout, in a site with the recorded data. */
export async function assertFleetKept(site: Site, fleet: Fleet): Promise<void> {
  for (const file of [`${first}.yaml`, `${second}.yaml`, `${agent}.yaml`, 'client/opengslb/cli.yaml'])
    site.write(file, readFileSync(join(site.folder, file), 'utf8').replaceAll(fleet.folder, site.folder));
  const backupNamesPeers = existsSync(join(site.folder, first, 'credentials', 'membership.json'));
  await assertFirstKept(site, fleet);
  await site.stop(first);
  await site.run(checkout, `restore ${backup} --config ${first}.yaml`);
  // If the backup names the peers, the restored overwatch denies no name until a peer has confirmed its data.
  const intent = backupNamesPeers ? { ...fleet.intent, records: ['kept', 'SERVFAIL'] } : fleet.intent;
  await assertFirstKept(site, { ...fleet, intent, traffic: trafficInBackup(site, fleet) });

  await start(site, checkout, second);
  await becomes(() => site.query(first, { name: 'removed.fleet.test', type: 'TXT' }), 'NXDOMAIN');
  await becomes(async () => sharedPart(await intentOn(site, second)), sharedPart(fleet.intent));
  const agentStatuses = () => rows(site, second, '/overwatch/agents', 'agents', 'status');
  await site.start(checkout, agent, async () => (await agentStatuses()).includes('healthy'));

  await runner(site, checkout)(`undo ${fleet.undoable} --wait`, second);
  const ttls = await rows(site, first, '/domains', 'domains', 'name ttl');
  assert(!ttls.includes(`${drained} | 9`), ttls.join());
  await site.run(checkout, `join ${fleet.invitation} --name late --address 127.0.1.102 --config late.yaml --data-dir late --no-start`);
}
