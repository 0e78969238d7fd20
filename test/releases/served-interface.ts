/**
 * The parts of a program's interface that are read from running nodes, one promise a line: routes from the OpenAPI documents, metrics,
 * and the fields and values of real outputs. `PLACE .a[].b` is a field, `: string` its type, and `= word` a value.
 */
import { app, database, gossipKeys, type NodeName, nearest, tokens } from './configurations.ts';
import { answers, changeByApi, isEnrolled } from './operations.ts';
import type { Program } from './programs.ts';
import type { Interface } from './recorded-releases.ts';
import { becomes, type Site } from './site.ts';

const nodes: readonly NodeName[] = ['overwatch-1', 'agent-1', 'monitor'];

/** Starts a node of each kind with all optional parts. Peer, database and nameserver are closed ports. */
async function startAllKinds(site: Site, program: Program): Promise<void> {
  const optional = { publishes: true, postgres: `postgres://test@${new URL(site.url('monitor', 'closed')).host}/test` };
  site.configure('overwatch-1', { peers: { 'overwatch-2': '0'.repeat(64) }, hasEmptyName: true, ...optional });
  site.configure('agent-1');
  site.configure('monitor', optional);
  await Promise.all(nodes.map((node) => site.start(program, node)));
}

const kindOf = (node: NodeName) => node.replace(/-\d$/, '');
const nodesWithApi = nodes.filter((node) => kindOf(node) !== 'agent');

async function routesAndMetrics(site: Site): Promise<Interface> {
  const routes = await Promise.all(nodesWithApi.map(async (node) => routeLines(kindOf(node), await site.get(node, '/openapi.json'))));
  const metrics = await Promise.all(nodes.map((node) => metricLines(site, node)));
  return { routes: routes.flat(), metrics: metrics.flat() };
}

/** Operates a site, and returns everything that its nodes and the command line show. */
export async function servedInterface(site: Site, program: Program): Promise<Interface> {
  await site.setServer(12, false);
  await startAllKinds(site, program);
  await answers(site, ['overwatch-1'], app, 1, 2, 3, 101);
  await becomes(async () => (await site.query('overwatch-1', { name: 'rotating.test', type: 'DNSKEY' })).length > 20, true);
  await changeByApi(site);
  await answers(site, ['overwatch-1'], app, 1, 4, 101);
  await answers(site, ['overwatch-1'], database, 11);
  await answers(site, ['overwatch-1'], nearest, 21);
  const unhealthy = async () => {
    const { servers } = await site.get<{ servers: { address: string; status: string }[] }>('overwatch-1', '/health/servers');
    return servers.find(({ address }) => address === '127.0.1.12')?.status;
  };
  await becomes(unhealthy, 'unhealthy');
  await isEnrolled(site, program, 'agent-1');
  await site.request('overwatch-1', 'POST', '/overwatch/validate');
  const statuses = async () =>
    (await site.get<{ monitors: { status: string }[] }>('monitor', '/monitors')).monitors.map((one) => one.status);
  await becomes(async () => (await statuses()).sort(), ['down', 'up']);
  const outputs = [...(await responseLines(site, requests)), ...(await commandOutputLines(site, program)), ...(await eventLines(site))];
  const { routes = [], metrics = [] } = await routesAndMetrics(site);
  // These change the site, so they follow the readings.
  outputs.push(...(await responseLines(site, intentRequests)), ...(await outputLines(site, program, intentCommands)));
  const withIntent = [...metrics, ...(await metricLines(site, 'overwatch-1'))];
  // Some of the further changes would wait for the peer, which never responds.
  await site.stop('overwatch-1');
  site.configure('overwatch-1');
  await site.start(program, 'overwatch-1');
  await isEnrolled(site, program, 'agent-1');
  for (const { commands, paths } of furtherUses(site)) {
    const lines = commands.map((line) => `${line} --context one`);
    outputs.push(...(await outputLines(site, program, lines)), ...(await responseLines(site, { 'overwatch-1': reads(...paths) })));
  }
  return { routes, metrics: [...withIntent, ...(await metricLines(site, 'overwatch-1'))], outputs };
}

interface Schema {
  readonly $ref?: string;
  readonly type?: string | readonly string[];
  readonly enum?: readonly unknown[];
  readonly const?: unknown;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema | boolean;
  readonly items?: Schema;
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
  readonly allOf?: readonly Schema[];
}

interface Body {
  readonly content?: Readonly<Record<string, { readonly schema?: Schema }>>;
}

interface Operation {
  readonly parameters?: readonly { readonly name: string; readonly in: string; readonly schema: Schema }[];
  readonly requestBody?: Body;
  readonly responses: Readonly<Record<string, Body>>;
}

interface OpenApi {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components?: { readonly schemas?: Readonly<Record<string, Schema>> };
}

function routeLines(kind: string, { paths, components }: OpenApi): readonly string[] {
  function linesOf(place: string, schema: Schema | boolean | undefined, references: readonly string[] = []): readonly string[] {
    if (typeof schema !== 'object') return [];
    const { $ref, properties = {}, anyOf = [], oneOf = [], allOf = [] } = schema;
    if ($ref !== undefined)
      return references.includes($ref) ? [] : linesOf(place, components?.schemas?.[$ref.replace(/.*\//, '')], [...references, $ref]);
    return [
      ...(schema.enum ?? ('const' in schema ? [schema.const] : [])).map((value) => `${place} = ${value}`),
      ...[...anyOf, ...oneOf, ...allOf].flatMap((option) => linesOf(place, option, references)),
      ...Object.entries(properties).flatMap(([name, field]) => [`${place}.${name}`, ...linesOf(`${place}.${name}`, field, references)]),
      ...linesOf(`${place}[]`, schema.items, references),
      ...linesOf(`${place}.*`, schema.additionalProperties, references),
    ];
  }
  const bodyLines = (place: string, body: Body = {}) => Object.values(body.content ?? {}).flatMap(({ schema }) => linesOf(place, schema));
  return Object.entries(paths).flatMap(([path, operations]) =>
    Object.entries(operations).flatMap(([method, { parameters = [], requestBody, responses }]) => {
      // Clients do not see the names of path parameters.
      const route = `${kind} ${method.toUpperCase()} ${path.replace('/api/v1', '').replace(/\{\w+\}/g, '*')}`;
      const named = parameters.filter((parameter) => parameter.in !== 'path');
      return [
        route,
        ...named.flatMap(({ name, schema }) => [`${route} ?${name}`, ...linesOf(`${route} ?${name}`, schema)]),
        ...bodyLines(`${route} request`, requestBody),
        ...Object.entries(responses).flatMap(([status, body]) =>
          bodyLines(status.startsWith('2') ? `${route} ${status}` : `${kind} error`, body),
        ),
      ];
    }),
  );
}

/** Whether a text is a word that a program may compare with, and not a name, a time or a sentence. */
const isWord = (text: string) => /^[a-z][a-z_-]*(\.[a-z_]+)?$|^[A-Z]+$/.test(text) && !text.endsWith('.test');

/** Metrics whose label values depend on the kernel, or on timing. */
const unsteadyMetrics = /_dns_(worker|thread)|_gossip_|_log_events_/;

async function metricLines(site: Site, node: NodeName): Promise<readonly string[]> {
  const text = await (await fetch(`${site.url(node, 'metrics')}/metrics`)).text();
  const types = [...text.matchAll(/^# TYPE (opengslb_\w+) (\w+)$/gm)].map(([, name, type]) => `${name}: ${type}`);
  const labels = [...text.matchAll(/^(opengslb_\w+)\{(.*)\} /gm)].flatMap(([, name = '', pairs = '']) =>
    [...pairs.matchAll(/(\w+)="([^"]*)"/g)].flatMap(([, label, value = '']) => [
      `${name}{${label}}`,
      ...(isWord(value) && !unsteadyMetrics.test(name) ? [`${name}{${label}} = ${value}`] : []),
    ]),
  );
  return [...types, ...labels].map((line) => `${kindOf(node)} ${line}`);
}

/** Fields whose values depend on the machine, or on timing. */
const unsteadyFields = /\.(platform|arch|os|hostname|state|subject|severity)$/;
/** Lists that are empty or not, depending on timing. The OpenAPI document has their fields. */
const unsteadyLists = /\.(publishers\[\]\.problems|missed)$/;

function valueLines(place: string, value: unknown): readonly string[] {
  if (value === null || value === undefined || unsteadyLists.test(place)) return [];
  if (Array.isArray(value)) return value.flatMap((item) => valueLines(`${place}[]`, item));
  if (typeof value === 'object')
    return Object.entries(value).flatMap(([key, item]) => [`${place}.${key}`, ...valueLines(`${place}.${key}`, item)]);
  const isPromised = typeof value === 'string' && isWord(value) && !unsteadyFields.test(place);
  return [`${place}: ${typeof value}`, ...(isPromised ? [`${place} = ${value}`] : [])];
}

type Request = readonly [method: string, path: string, body?: object | undefined, token?: string];
const reads = (...paths: readonly string[]) => paths.map((path): Request => ['GET', path]);

/** Routes about the past are missing, because their content depends on timing. The OpenAPI document has their fields. */
const overwatchRequests: readonly Request[] = [
  ...reads('/ready', '/version', '/identity', '/services', '/overrides', '/domains', '/regions', '/servers'),
  ...reads('/health/servers', '/health/regions', '/overwatch/backends', '/overwatch/agents/agent-1'),
  ...reads('/geo/mappings', '/geo/test?ip=127.9.0.1', '/gossip/keys', '/dnssec/ds', '/dnssec/keys'),
  ...[app, database, nearest, 'empty.shop.test', 'missing.shop.test'].map((name): Request => ['GET', `/services/${name}/answers`]),
  ['GET', `/services/${app}/servers`],
  ['GET', '/overrides', undefined, 'wrong-token'],
  ['PUT', `/overrides/${app}/127.0.1.1?dry_run=true`, { action: 'drain', reason: 'a trial' }],
  ['PUT', `/overrides/${app}/127.0.1.2`, { action: 'up', reason: 'a trial' }, tokens.tool],
  ['PUT', `/overrides/${app}/127.0.1.99`, { action: 'up', reason: 'a trial' }],
  ['POST', '/dnssec/rotate', { zone: 'rotating.test' }],
  ['POST', '/gossip/keys', { action: 'use', key: gossipKeys[1] }],
  ['POST', '/config/reload'],
];

type Requests = Partial<Record<NodeName, readonly Request[]>>;

const requests: Requests = { 'overwatch-1': overwatchRequests, monitor: reads('/monitors', '/monitors/open', '/monitors/closed/results') };

const intentRequests: Requests = {
  'overwatch-1': [
    ['POST', '/regions/east/drain', { services: [nearest], reason: 'power work', expires_in: '1d' }],
    ['PUT', `/domains/${app}/shift`, { to: '127.0.1.4', steps: [10, 100], every: '1h', reason: 'canary' }],
    ['POST', '/acme/challenges/_acme-challenge.shop.test', { value: 'proof' }],
    ...reads('/drains', '/shifts', '/acme/challenges', '/records', '/features'),
  ],
  monitor: [
    ['POST', '/monitors/open/pause', { reason: 'deployment', duration: '1h' }],
    ...reads('/monitors/open/uptime?steps=1', '/monitors/closed/incidents'),
    ['POST', '/monitors/open/resume'],
  ],
};

const intentCommands = [
  ...['records set note.shop.test TXT hello', 'changes', 'undo --dry-run', 'shift list', 'acme list'].map(
    (line) => `${line} --context one`,
  ),
  'backup node.tar.gz --config overwatch-1.yaml',
  'restore node.tar.gz --dry-run --data-dir restored',
];

/** Commands, and then the routes that show their effects. */
function furtherUses(site: Site) {
  const closed = site.url('overwatch-1', 'closed');
  return [
    {
      commands: [
        `freeze --service ${database} --for 1h --reason firewall`,
        'freeze list',
        'drain 127.0.1.3 --reason kernel --force',
        `failover ${database} --to east --reason chosen --force --dry-run`,
        `tokens create limited --role operator --services ${app} --actions overrides`,
        'tokens list',
        'zones list',
      ],
      paths: ['/freezes', '/drains', '/tokens', '/zones', '/webhooks'],
    },
    {
      commands: [
        `records set front.shop.test ALIAS ${database}`,
        `tokens trust sre --issuer ${closed} --audience gslb --claim groups=sre --role viewer --kind human`,
        `tokens block leaver --issuer ${closed}`,
        'tokens review limited',
        'dnssec dnskey --zone shop.test',
      ],
      paths: ['/tokens', '/records', '/zones/other.test/records'],
    },
    {
      commands: [
        `add http://www.shop.test:${site.webPort}/ east=127.0.1.4 public=true --dry-run`,
        `names set ${nearest} health_check.type=http health_check.host=${nearest} public=true outlier_detection=false`,
        'records add note.shop.test TXT again',
        `webhooks add ${closed}/throw-away --name chat`,
        'webhooks list',
      ],
      paths: ['/domains', '/webhooks', '/identity'],
    },
    {
      commands: [
        `mute ${database} --for 1h --reason disk`,
        'mute list',
        'hosts list',
        'status-page show',
        'webhooks set chat --min-severity critical',
        `names set ${nearest} address_families=ipv4_first`,
      ],
      paths: ['/mutes', '/hosts', '/status-page', '/webhooks'],
    },
    { commands: ['uptime'], paths: ['/served-time'] },
  ];
}

async function responseLines(site: Site, byNode: Requests): Promise<readonly string[]> {
  const lines: string[] = [];
  async function send(node: NodeName, [method, path, body, token]: Request): Promise<void> {
    const response = await site.request<{ error?: string } | undefined>(node, method, path, body, token);
    const place = `${kindOf(node)} ${method} ${path} ${response.status}`;
    lines.push(place, ...valueLines(`${place} `, response.body));
  }
  for (const node of nodes) for (const request of byNode[node] ?? []) await send(node, request);
  return lines;
}

async function commandOutputLines(site: Site, program: Program): Promise<readonly string[]> {
  site.write('invalid.yaml', 'dns: { default_ttl: never }\n');
  const ofOverwatch = ['status', `explain ${app}`, 'servers list', 'overrides list', 'agents list', 'geo list', 'dnssec ds'];
  const commands = [
    ...[...ofOverwatch, `drain ${app} 127.0.1.1 --reason trial --dry-run`].map((line) => `${line} --context one`),
    'agent status --config agent-1.yaml',
    'config validate invalid.yaml',
    'context list',
    'monitors list --context monitor',
  ];
  return outputLines(site, program, commands);
}

async function outputLines(site: Site, program: Program, commands: readonly string[]): Promise<readonly string[]> {
  const lines: string[] = [];
  for (const command of commands) {
    const { code, stdout } = await site.attempt(program, `${command} --json`);
    lines.push(`opengslb ${command} exits ${code}`, ...valueLines(`opengslb ${command} `, JSON.parse(stdout || 'null')));
  }
  return lines;
}

/** Events that every run has. */
const eventTypes = [
  ...['node.started', 'configuration.applied', 'server.registered', 'server.updated', 'override.set', 'geo_mapping.set'],
  ...['agent.pinned', 'heartbeat.received', 'key.generated'],
];

async function eventLines(site: Site): Promise<readonly string[]> {
  const pages = await Promise.all(eventTypes.map((type) => site.get<{ events: unknown }>('overwatch-1', `/events?from=1&type=${type}`)));
  return pages.flatMap(({ events }, index) => valueLines(`event ${eventTypes[index]} `, events));
}
