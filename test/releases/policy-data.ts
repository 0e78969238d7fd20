/**
 * An overwatch with freezes, tokens, webhooks, aliases, names of `add`, outliers and more. All of it
 * is both in events and in a checkpoint. The recording contains its questions, so a later release can add some without changing those of others.
 */
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { decode, encode } from 'dns-packet';
import { logLines } from '../support/log-lines.ts';
import { createIssuer, createSigningKey, signToken } from '../support/token-issuer.ts';
import { gossipKeys, tokens } from './configurations.ts';
import { answers, change, isEnrolled, isHealthy } from './operations.ts';
import { checkout, type Program } from './programs.ts';
import type { Question } from './query.ts';
import { answerOf, becomes, dayMs, linesOf, type Site } from './site.ts';

const node = 'overwatch-2';
const backup = 'backups/policy.tar.gz';
const exported = 'exports/policy.ndjson';
const nameOf = (label: string) => `${label}.policy.test`;
const [shop, frozen, primary, named, pool] = [nameOf('shop'), nameOf('frozen'), nameOf('primary'), nameOf('named'), nameOf('pool')];
/** The server at this host fails every third request. */
const illHost = 3;
/** Its primary has an access log. */
const pages = nameOf('pages');
/** This agent only reads that log. It has stopped before `stored-data.ts` uses its ports and its file name. */
const logReader = 'agent-3';
const accessLog = 'access.log';

/** A route, the field of its response that has the rows, and the fields of a row. `kind` selects rows by their kind, or else by their name. */
type Listing = readonly [path: string, list: string, fields: string, kind?: string];

export interface Policy {
  /** A hold of an outlier lasts three minutes, so the data is opened at this time. */
  readonly stoppedAt: string;
  readonly listings: readonly { readonly of: Listing; readonly lines: readonly string[] }[];
  /** The same for files that are in no backup. */
  readonly localListings: Policy['listings'];
  readonly answers: readonly { readonly of: Question; readonly answer: string }[];
  readonly rights: readonly { readonly token: string; readonly statuses: string }[];
}

/** `names` are further names, which share one server. */
function configure(site: Site, comment = '', names: readonly string[] = []): void {
  const at = (listener: Parameters<Site['port']>[1]) => `127.0.0.1:${site.port(node, listener)}`;
  const overwatch = {
    identity: { node_id: node, region: 'east' },
    data_dir: `\${SITE}/${node}`,
    gossip: { bind_address: at('gossip'), encryption_key: gossipKeys[0] },
    server_networks: ['127.0.0.0/8'],
    resolvers: [at('web')],
    notifications: { group_wait: '1s' },
    geolocation: { default_region: 'east', custom_mappings: [{ cidr: '127.8.0.0/16', region: 'east', comment }] },
    dnssec: {
      bootstrap: true,
      parents: [{ zone: 'test', servers: [at('closed')] }],
      key_sync: { listen_address: at('keySync') },
    },
    validation: { outlier_detection: true, keep_connections: true },
    status_page: { address: at('traefik') },
  };
  const dns = {
    listen_address: at('dns'),
    default_ttl: 1,
    workers: 1,
    zones: [{ name: 'policy.test', nameservers: [{ name: nameOf('ns'), address: '127.0.0.1' }] }],
    alias_networks: ['127.0.1.0/24'],
    nsid: true,
    soa_mailbox: 'dns@policy.test',
  };
  const api = { enabled: true, address: at('api'), tokens: [{ name: 'operator', role: 'admin', kind: 'human', token: tokens.admin }] };
  const servers = names.map((service) => ({ service, address: '127.0.1.22', port: site.webPort }));
  const regions = [{ name: 'east', health_check: { type: 'tcp', interval: '60s' }, servers }];
  const domains = names.map((name) => ({ name, regions: ['east'] }));
  site.write(`${node}.yaml`, JSON.stringify({ mode: 'overwatch', overwatch, dns, api, regions, domains, log: { retention: '36500d' } }));
}

/** A resolver, an identity provider and a receiver of webhooks share one port. They are down when the data is opened again. */
async function startOutside(site: Site) {
  const [port, url, key] = [site.port(node, 'web'), site.url(node, 'web'), createSigningKey('one')];
  const issuer = createIssuer(url, key);
  let messages = 0;
  const web = createServer((request, response) => {
    if (request.method !== 'POST') return issuer.respond(request, response);
    messages += 1;
    response.writeHead(request.url?.startsWith('/revoked') ? 404 : 200).end();
  });
  const resolver = createSocket('udp4').on('message', (packet, client) => {
    const { id, questions = [] } = decode(packet);
    const answers = questions.flatMap(({ name, type }) => (type === 'A' ? [{ name, type, ttl: 300, data: '127.0.1.22' }] : []));
    resolver.send(encode({ type: 'response', id, flags: 0x180, questions, answers }), client.port, client.address);
  });
  await Promise.all([once(web.listen(port, '127.0.0.1'), 'listening'), once(resolver.bind(port, '127.0.0.1'), 'listening')]);
  const iat = Math.floor(Date.now() / 1_000);
  return {
    url,
    messages: () => messages,
    tokenOf: (sub: string) => signToken(key, { iss: url, aud: 'gslb', sub, groups: ['sre'], iat: iat - 600, exp: iat + 3_600 }),
    close() {
      web.close().closeAllConnections();
      resolver.close();
    },
  };
}

type Outside = Awaited<ReturnType<typeof startOutside>>;
type Run = (line: string) => Promise<string>;

function appliedFile({ webPort: port }: Site, hook: string): object {
  const health_check = { type: 'http', path: '/', interval: '1s', timeout: '1s', failure_threshold: 3, success_threshold: 1 };
  const server = (service: string, host: number) => ({ service, address: `127.0.1.${host}`, port });
  const regions = ['north', 'south'];
  return {
    regions: [
      { name: 'north', health_check, servers: [server(shop, 1), server(shop, 2), server(frozen, 4), server(primary, 11)] },
      { name: 'south', health_check, servers: [server(frozen, 21), server(primary, 12)] },
    ],
    domains: [
      ...[shop, frozen].map((name) => ({ name, regions, answers: 'all' })),
      { name: primary, regions, routing_algorithm: 'failover', failback: 'manual' },
      { name: named, regions },
    ],
    webhooks: [{ name: 'incidents', url: `${hook}/throw-away`, problems: true }],
  };
}

/** Makes the changes that outlast a day, and returns tokens with different rights. */
async function makeChanges(site: Site, run: Run, { url, tokenOf }: Outside): Promise<readonly string[]> {
  site.write('policy.yaml', JSON.stringify(appliedFile(site, url)));
  await run('apply policy.yaml --webhooks --reason first');
  await answers(site, [node], shop, 1, 2);
  await run('drain 127.0.1.2 --reason kernel --expires-in 30d --force');
  await becomes(() => isHealthy(site, node, '127.0.1.12'), true);
  await run(`failover ${primary} --to south --reason promoted --force`);
  await run('zones add added.test');
  const created = [
    await run(`tokens create pipeline --role operator --services ${shop} --actions overrides --ttl 2160h`),
    await run('tokens create former --role admin --kind human'),
  ];
  await run('tokens revoke former');

  await run(`records set ${nameOf('inner')} ALIAS ${shop}`);
  await run(`records set ${nameOf('outer')} ALIAS balancer.outside.example`);
  await run(`servers add ${named} balancer.outside.example:${site.webPort} --region south`);
  await run(`tokens trust sre --issuer ${url} --audience gslb --claim groups=sre --role operator --kind human`);
  await run(`tokens block leaver --issuer ${url}`);
  created.push(await run(`tokens create team --role operator --services ${frozen} --actions apply overrides`));
  created.push(tokenOf('member'), tokenOf('leaver'));

  const check = 'health_check.interval=1s health_check.timeout=1s health_check.success_threshold=1';
  const at = (label: string) => `http://${nameOf(label)}:${site.webPort}`;
  await run(`add ${at('www')}/ready north=127.0.1.1 south=127.0.1.21 ${check} public=true outlier_detection=false`);
  // No threshold removes the ill server, so only the comparison does.
  await run(`add ${at('pool')}/ north=127.0.1.1,127.0.1.${illHost},127.0.1.4 ${check} health_check.failure_threshold=100`);
  await run(`add ${at('removed')}/ north=127.0.1.1`);
  await run(`remove ${nameOf('removed')} --force --reason closed`);
  await run(`records add ${nameOf('values')} TXT one two three`);
  await run(`records remove ${nameOf('values')} TXT two`);
  await run(`webhooks add ${url}/hooks/throw-away --template slack --name chat`);
  await run('zones add shared.test --shared-nameservers');

  await run(`add ${at('pages')}/ north=127.0.1.101 south=127.0.1.102 --failover ${check} address_families=ipv4_first`);
  await run(`add dns://${nameOf('resolver')}:${site.port(node, 'web')}/example.test north=127.0.0.1 health_check.failure_threshold=100`);
  await run(`webhooks add ${url}/beats/throw-away --template heartbeat --name outside`);
  const revoked = `webhooks add ${url}/revoked/message?token=throw-away --template gotify --name revoked --min-severity critical`;
  await assert.rejects(run(revoked), /is stored, but its test message failed/);
  await run('status-page on --title Policy');
  return created;
}

/** `moment` lies within the hold of the outlier. */
function questionsOf(moment: string) {
  const listings: readonly Listing[] = [
    ['/changes?limit=100', 'changes', 'id at actor.name reason entry_count'],
    ['/freezes', 'freezes', 'service reason actor.name change started_at expires_at'],
    ['/drains', 'addresses', 'address reason actor.name change started_at expires_at'],
    ['/tokens', 'tokens', 'name role kind services actions source status created_by expires_at'],
    ['/webhooks', 'webhooks', 'name template'],
    ['/zones', 'zones', 'name signed nameservers.0.name'],
    [`/services/${primary}/answers`, 'primary', 'address region chosen.change chosen.actor.name chosen.reason'],
    [`/timeline?service=${shop}&from=1&to=${moment}`, 'entries', 'at cause.kind', 'answer'],
    ['/tokens', 'rules', 'name issuer audience role kind created_by'],
    ['/tokens', 'blocked', 'name blocked_by'],
    [`/services/${named}/servers`, 'servers', 'address port region source dns_name'],
    ['/domains', 'domains', 'name regions public outlier_detection health_check.host health_check.path health_check.failure_threshold'],
    [`/services/${pool}/answers?at=${moment}`, 'candidates', 'address comparison.verdict comparison.since'],
    ['/domains', 'domains', 'name address_families health_check.type health_check.query_name'],
    ['/webhooks', 'webhooks', 'name min_severity'],
    ['/mutes', 'mutes', 'target reason actor.name change expires_at'],
    ['/overwatch/agents', 'agents', 'agent_id fingerprint logs_of'],
    [`/services/${pages}/answers?at=${moment}`, 'candidates', 'address comparison.verdict comparison.since'],
    [`/served-time?from=1&to=${moment}`, 'services', 'service error_seconds known_seconds incidents.0.from'],
  ];
  const questions: readonly Question[] = [
    ...[shop, frozen, primary].map((name) => ({ name, signed: true })),
    { name: 'added.test', type: 'DNSKEY' },
    ...['inner', 'outer', 'named'].map((label) => ({ name: nameOf(label) })),
    ...['www', 'pool', 'removed'].map((label) => ({ name: nameOf(label) })),
    { name: nameOf('values'), type: 'TXT' },
    { name: pages },
  ];
  const localListings: readonly Listing[] = [
    [`/story?from=1&to=${moment}&limit=1000`, 'entries', 'at webhook delivered', 'message'],
    ['/webhooks', 'webhooks', 'name error', 'revoked'],
  ];
  return { listings, localListings, questions };
}

async function listingsOf(site: Site, listings: readonly Listing[]): Promise<Policy['listings']> {
  async function read([path, list, fields, kind]: Listing): Promise<readonly string[]> {
    const rows = [(await site.get<Record<string, unknown>>(node, path))[list]].flat() as readonly {
      readonly kind?: string;
      readonly name?: string;
    }[];
    return linesOf(kind === undefined ? rows : rows.filter((row) => (row.kind ?? row.name) === kind), ...fields.split(' '));
  }
  return Promise.all(listings.map(async (of) => ({ of, lines: await read(of) })));
}

const answersOf = (site: Site, questions: readonly Question[]): Promise<Policy['answers']> =>
  Promise.all(questions.map(async (of) => ({ of, answer: await site.query(node, of) })));

/** Each token tries a reading for administrators, and dry runs that change two names. */
function rightsOf(site: Site, used: readonly string[]): Promise<Policy['rights']> {
  const override = (name: string, host: number, token: string) =>
    site.request(node, 'PUT', `/overrides/${name}/127.0.1.${host}?dry_run=true`, { action: 'up', reason: 'trial' }, token);
  const attempts = (token: string) => [
    site.request(node, 'GET', '/tokens', undefined, token),
    override(shop, 1, token),
    override(frozen, 4, token),
  ];
  const statusesOf = async (token: string) => (await Promise.all(attempts(token))).map(({ status }) => status).join(' ');
  return Promise.all(used.map(async (token) => ({ token, statuses: await statusesOf(token) })));
}

/** Returns the function that heals the server. The hold lasts three minutes from then on. */
async function makeOutlier(site: Site): Promise<() => Promise<void>> {
  let requests = 0;
  await answers(site, [node], pool, 1, illHost, 4);
  await site.setServer(illHost, false);
  const ill = createServer((_request, response) => response.writeHead(++requests % 3 === 0 ? 500 : 200).end());
  await once(ill.listen(site.webPort, `127.0.1.${illHost}`), 'listening');
  await answers(site, [node], pool, 1, 4);
  return () => {
    ill.close().closeAllConnections();
    return site.setServer(illHost, true);
  };
}

/** Clients leave the primary because of the errors in its access log. The hold lasts three minutes from then on. */
async function failPages(site: Site, program: Program, run: Run, aheadMs: number): Promise<void> {
  site.write(accessLog, '');
  const flags = `--name ${logReader} --config ${logReader}.yaml --data-dir log-reader --no-start --address 127.0.1.101`;
  await site.run(
    program,
    `join ${await run('invite agent')} ${flags} --gossip-port ${site.port(logReader, 'gossip')} --access-log ${accessLog}`,
  );
  await site.start(program, logReader, async () => (await site.attempt(program, `agent status --config ${logReader}.yaml`)).code === 0);
  await isEnrolled(site, program, logReader);
  await answers(site, [node], pages, 101);
  function logVisits(status: number): void {
    const lineOf = (network: number) =>
      `${logLines.nginxWithHost({ client: `198.51.${network}.7`, host: pages, status, at: Date.now() + aheadMs })}\n`;
    appendFileSync(join(site.folder, accessLog), Array.from({ length: 20 }, (_, network) => lineOf(network)).join(''));
  }
  // The errors of a log that has never shown a success move no clients.
  for (let seconds = 0; seconds < 10; seconds += 1) {
    logVisits(200);
    await pause(1_000);
  }
  const answerAfterErrors = () => {
    logVisits(500);
    return site.query(node, { name: pages });
  };
  await becomes(answerAfterErrors, answerOf(102), 1_000);
  await site.stop(logReader);
  renameSync(join(site.folder, `${logReader}.yaml`), join(site.folder, 'log-reader.yaml'));
}

/** The files of stored changes with their contents. */
function storedChangesIn(site: Site): ReadonlyMap<string, Buffer> {
  const folder = join(site.folder, node, 'changes/v1');
  return new Map((existsSync(folder) ? readdirSync(folder) : []).map((name) => [name, readFileSync(join(folder, name))]));
}

/** A node stores its changes every five minutes, which is longer than a hold lasts. After 500 new names, it stores them at once. */
async function storeChanges(site: Site): Promise<void> {
  async function reloadWith(count: number): Promise<void> {
    const names = Array.from({ length: count }, (_, index) => nameOf(`n${index}`));
    configure(site, '', names);
    await change(site, node, 'POST', '/config/reload?force=true&reason=names', {});
  }
  await reloadWith(500);
  await becomes(async () => [...storedChangesIn(site).values()].some(({ length }) => length > 0), true);
  await reloadWith(0);
}

/** Leaves the data in the folder of the site. */
export async function makePolicy(site: Site, program: Program): Promise<Policy> {
  const run: Run = async (line) =>
    (await site.run(program, `${line} --api ${site.url(node, 'api')} --token ${tokens.admin} --timeout 60s`)).trim();
  const events = async (query: string) => (await site.get<{ events: { at: number }[] }>(node, `/events?${query}`)).events;
  const outside = await startOutside(site);
  configure(site);
  site.setClock(Date.now() - dayMs);
  await site.start(program, node);
  const used = await makeChanges(site, run, outside);
  const checkpointAt = ((await events('from=1&limit=1'))[0]?.at ?? 0) + dayMs;
  await site.stop(node);

  // A node takes a checkpoint a day after its first event. The freeze and the hold begin just before that.
  const aheadMs = checkpointAt - 120_000 - Date.now();
  site.setClock(Date.now() + aheadMs);
  await site.start(program, node);
  await site.setServer(11, false);
  await becomes(async () => outside.messages() > 0, true);
  await site.setServer(11, true);
  await answers(site, [node], frozen, 4, 21);
  await run(`freeze --service ${frozen} --for 20h --reason firewall`);
  // From 2 MiB on, a log has blocks.
  for (let reloads = 0; reloads < 10; reloads += 1) {
    configure(site, reloads < 9 ? String(reloads).repeat(250_000) : '');
    await change(site, node, 'POST', '/config/reload', {});
  }
  await run(`mute ${frozen} --for 20h --reason firewall`);
  const [heal] = await Promise.all([makeOutlier(site), failPages(site, program, run, aheadMs)]);
  const moment = new Date(Date.now() + aheadMs).toISOString();
  await storeChanges(site);
  await site.stop(node);

  const lastAheadMs = Math.max(aheadMs, checkpointAt + 1_000 - Date.now());
  site.setClock(Date.now() + lastAheadMs);
  await site.start(program, node);
  await becomes(async () => (await events('from=-500&type=log.checkpoint')).length > 0, true);
  await answers(site, [node], frozen, 4, 21);
  await answers(site, [node], shop, 1);
  await answers(site, [node], primary, 12);
  const { listings, localListings, questions } = questionsOf(moment);
  const facts = {
    listings: await listingsOf(site, listings),
    localListings: await listingsOf(site, localListings),
    answers: await answersOf(site, questions),
    rights: await rightsOf(site, used),
  };
  for (const { of, lines } of [...facts.listings, ...facts.localListings]) assert(lines.length > 0, `${of[0]} has no ${of[1]}`);
  for (const folder of ['backups', 'exports']) mkdirSync(join(site.folder, folder), { recursive: true });
  await site.run(program, `backup ${backup} --config ${node}.yaml`);
  await run(`bundle --from ${new Date(Date.now() + lastAheadMs - 1_000).toISOString()} --output exports/policy.bundle`);
  await site.stop(node);
  outside.close();
  await heal();
  const stoppedAt = new Date(Date.now() + lastAheadMs).toISOString();
  site.write(exported, await site.run(program, `log export ${node}`));
  return { stoppedAt, ...facts };
}

/** The events of an export, without the lines of its batches. */
function eventsOf(text: string): readonly { readonly v: number; readonly data: unknown }[] {
  return text.split('\n').flatMap((line) => (line.includes('"position"') && line.includes('"data"') ? [JSON.parse(line)] : []));
}

/** Without stored changes, the present rules compute the price of the errors. The day of the stop counts as it did in that release. */
async function assertServedTimeKept(site: Site, { of, lines }: Policy['listings'][number]): Promise<void> {
  const figuresIn = (all: readonly string[]) =>
    new Map(all.map((line) => line.split(' | ')).map(([name, errors, known]) => [name, { errors: Number(errors), known: Number(known) }]));
  const present = figuresIn((await listingsOf(site, [of]))[0].lines);
  for (const [name, before] of figuresIn(lines)) {
    const { errors, known } = present.get(name) ?? assert.fail(`${name} has no past`);
    assert(Math.abs(known - errors - (before.known - before.errors)) < 1, `${name} was served for ${known - errors} s`);
    assert.equal(known, before.known, `the known time of ${name}`);
  }
}

/** The changelog of 0.9.0 removes the field `essential_problems`, which `linesOf` then shows as missing. */
function withoutRemovedField({ of, lines }: Policy['listings'][number]): Policy['listings'][number] {
  const column = of[2].split(' ').indexOf('essential_problems');
  return { of, lines: column < 0 ? lines : lines.map((line) => line.split(' | ').with(column, '-').join(' | ')) };
}

async function assertRunsWith(site: Site, policy: Policy, recorded: Policy['listings']): Promise<void> {
  const stored = storedChangesIn(site);
  const served = stored.size > 0 ? undefined : recorded.find(({ of }) => of[0].startsWith('/served-time'));
  const listings = recorded.filter((each) => each !== served).map(withoutRemovedField);
  site.setClock(Date.parse(policy.stoppedAt) + 1_000);
  await site.start(checkout, node);
  // The answers come first, because they change when the holds end.
  const questions = policy.answers.map(({ of }) => of);
  await becomes(() => answersOf(site, questions), policy.answers);
  const routes = listings.map(({ of }) => of);
  await becomes(() => listingsOf(site, routes), listings);
  if (served !== undefined) await assertServedTimeKept(site, served);
  assert.deepEqual(
    await rightsOf(
      site,
      policy.rights.map(({ token }) => token),
    ),
    policy.rights,
  );
  // A node that cannot read its stored changes cuts them, and computes the same past from the events, as long as it has those.
  const present = storedChangesIn(site);
  for (const [name, bytes] of stored)
    assert(present.get(name)?.subarray(0, bytes.length).equals(bytes), `the stored changes in ${name} are lost`);
}

/** With this checkout, in a site with the recorded data. This sets the clock of the site. */
export async function assertPolicyKept(site: Site, policy: Policy): Promise<void> {
  assert.deepEqual(eventsOf(await site.run(checkout, `log export ${node}`)), eventsOf(readFileSync(join(site.folder, exported), 'utf8')));
  const stored = [...storedChangesIn(site).keys()];
  await assertRunsWith(site, policy, [...policy.listings, ...policy.localListings]);
  await site.stop(node);
  await site.run(checkout, `restore ${backup} --config ${node}.yaml`);
  assert.deepEqual([...storedChangesIn(site).keys()], stored, 'the backup has the stored changes');
  await assertRunsWith(site, policy, policy.listings);
}
