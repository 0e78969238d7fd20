/** A real Traefik that reads from a real overwatch: drains, failures, restarts, and every kind of router and middleware. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type Server } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before, beforeEach, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { pino } from 'pino';
import { parse } from 'yaml';
import type { Configuration } from '../../../src/events/settings/configuration.ts';
import { machineNodeHost } from '../../../src/nodes/machine-node-host.ts';
import { type Overwatch, startOverwatch } from '../../../src/nodes/overwatch/overwatch.ts';
import { freePort } from '../../e2e/overwatch-process.ts';
import { app, configurationOf, order, settingOverride } from '../../support/given.ts';
import { type RunningTraefik, startTraefik, traefikMissing } from '../../support/traefik-server.ts';
import { traefikReaction } from '../../support/traefik-validator.ts';
import { until } from '../../support/until.ts';

const [one, two] = ['127.0.1.1', '127.0.1.2'] as const;
const wildcard = '*.example.com';
type Input = Parameters<typeof configurationOf>[0];

let folder: string;
let webPort: number;
let providerPort: number;
let servers: Map<string, Server>;
let overwatch: Overwatch | undefined;
let traefik: RunningTraefik | undefined;

async function startServer(address: string): Promise<void> {
  const server = createServer((request, response) => {
    if (request.url !== '/hangs') response.end(`${address} ${request.headers.host} ${request.url}`);
  });
  server.listen(webPort, address);
  await once(server, 'listening');
  servers.set(address, server);
}

async function stopServer(address: string): Promise<void> {
  const server = servers.get(address);
  servers.delete(address);
  server?.closeAllConnections();
  await new Promise((resolve) => server?.close(resolve));
}

/** The wildcard's server is the proxy, and `app` is behind it. */
function configuration(
  publisher: NonNullable<Input['publishers']>['traefik'] = {},
  domains: Input['domains'] = [],
  check: NonNullable<Input['regions']>[number]['health_check'] = {
    type: 'tcp',
    interval: '200ms',
    timeout: '150ms',
    failure_threshold: 2,
    success_threshold: 1,
  },
): Configuration {
  return configurationOf({
    overwatch: { data_dir: join(folder, 'data'), identity: { node_id: 'overwatch-1' } },
    dns: { listen_address: '127.0.0.1:0', zones: ['example.com'] },
    regions: [
      {
        name: 'eu',
        health_check: check,
        servers: [
          { service: wildcard, address: '127.0.0.1', port: providerPort },
          ...[app, ...domains.map(({ name }) => name)].flatMap((service) =>
            [one, two].map((address) => ({ service, address, port: webPort })),
          ),
        ],
      },
    ],
    domains: [{ name: wildcard, regions: ['eu'] }, { name: app, regions: ['eu'], behind: wildcard }, ...domains],
    publishers: { traefik: { address: `127.0.0.1:${providerPort}`, ...publisher } },
  });
}

async function start(of: Configuration = configuration()): Promise<Overwatch> {
  overwatch = await startOverwatch(
    {
      path: join(folder, 'config.yaml'),
      configuration: of,
      version: '1.2.3',
      logger: pino({ level: 'silent' }),
    },
    machineNodeHost,
  );
  return overwatch;
}

async function stop(): Promise<void> {
  await overwatch?.stop('the test is over');
  overwatch = undefined;
}

const endpoint = () => `http://127.0.0.1:${providerPort}/api/providers/http`;
/** Requests through Traefik, by the server that responded, or the status of an error. */
async function answering(host = app): Promise<string> {
  const answers = new Set<string>();
  for (let request = 0; request < 6; request += 1) {
    const [status = '', server = ''] = ((await traefik?.get(host)) ?? '').split(' ');
    answers.add(status === '200' ? server : status);
  }
  return [...answers].sort().join(' ');
}
const answered = (expected: string, host = app) =>
  until(`${host} is answered by ${expected}`, async () => (await answering(host)) === expected, { withinMs: 20_000 });

const override = async (address: string, action: 'drain' | 'up') => {
  const outcome = await overwatch?.engine.execute(order(settingOverride(address, action, { service: app })));
  assert(outcome !== undefined && !('rejected' in outcome));
};

/** Settings by path. The endpoint is named `endpoint`. */
function settingsIn(value: unknown, path = ''): Readonly<Record<string, string>> {
  if (typeof value !== 'object' || value === null) return { [path === 'providers.http.endpoint' ? 'endpoint' : path]: String(value) };
  return Object.assign({}, ...Object.entries(value).map(([name, inner]) => settingsIn(inner, path === '' ? name : `${path}.${name}`)));
}

describe('Traefik', { skip: traefikMissing }, () => {
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'opengslb-traefik-'));
  });
  after(() => rm(folder, { recursive: true }));
  beforeEach(async () => {
    [webPort, providerPort] = [await freePort(), await freePort()];
    servers = new Map();
    for (const address of [one, two]) await startServer(address);
  });
  afterEach(async () => {
    await traefik?.kill();
    traefik = undefined;
    await stop();
    for (const address of [...servers.keys()]) await stopServer(address);
    await rm(join(folder, 'data'), { recursive: true, force: true });
  });

  it('balances over all servers, leaves out a drained and a failed one, and gets a recovered one back', async () => {
    await start();
    traefik = await startTraefik(endpoint());
    await answered(`${one} ${two}`);
    assert.match(await traefik.get(app, '/path?query'), new RegExp(`^200 127.0.1.[12] ${app} /path\\?query$`));
    assert.match(await traefik.get('other.example.com'), /^404 /);

    const durations: number[] = [];
    for (let round = 0; round < 5; round += 1) {
      await override(one, 'up');
      await override(one, 'drain');
      const begun = performance.now();
      const document = await (await fetch(endpoint())).text();
      durations.push(performance.now() - begun);
      assert(!document.includes(one) && document.includes(two), document);
    }
    assert(Math.min(...durations) < 100, `a drain was in the next document after ${durations} ms`);
    await answered(two);

    await override(one, 'up');
    await answered(`${one} ${two}`);
    await stopServer(two);
    await answered(one);
    await startServer(two);
    await answered(`${one} ${two}`);
  });

  it('receives the last document from an overwatch that lost its log and cannot check anything yet', async () => {
    await start();
    traefik = await startTraefik(endpoint());
    await answered(`${one} ${two}`);
    await override(one, 'drain');
    await answered(two);
    await stop();
    await answered(two);

    await start();
    assert(!(await (await fetch(endpoint())).text()).includes(one), 'a restart forgets no drain');
    await stop();
    await traefik.kill();

    await rm(join(folder, 'data', 'log'), { recursive: true });
    await rm(join(folder, 'data', 'snapshots'), { recursive: true, force: true });
    await start(configuration({}, [], { type: 'http', path: '/hangs', interval: '1m', timeout: '50s' }));
    traefik = await startTraefik(endpoint());
    await answered(two);
  });

  it('works with the configuration and the commands of docs/traefik.md', async () => {
    const document = readFileSync('docs/traefik.md', 'utf8');
    const [, statics = ''] = [...document.matchAll(/^```yaml\n(.*?)^```$/gms)].map(([, block]) => block);
    const { endpoint: documented, ...settings } = settingsIn(parse(statics));
    await start();
    traefik = await startTraefik(documented!.replace('127.0.0.1:8081', `127.0.0.1:${providerPort}`), settings);
    await answered(`${one} ${two}`);
    const [, commands = ''] = /^```sh\n(.*?)^```$/ms.exec(document) ?? [];
    const lines = commands.trim().split('\n');
    assert.equal(lines.length, 3);
    for (const line of lines) {
      const { stdout } = await promisify(execFile)('sh', ['-c', line.replace('127.0.0.1:8081', `127.0.0.1:${providerPort}`)]);
      assert.match(stdout, line.endsWith('/health') ? /^OK$/ : /app\.example\.com/);
    }
  });

  it('enables every kind of router and middleware', async () => {
    const behind = (name: string) => ({ name, regions: ['eu'], behind: wildcard });
    const middlewares = {
      addPrefix: { addPrefix: { prefix: '/prefix' } },
      chain: { chain: { middlewares: ['compress', 'headers'] } },
      compress: { compress: {} },
      forwardAuth: { forwardAuth: { address: `http://${one}:${webPort}/`, authResponseHeaders: ['X-User'], trustForwardHeader: true } },
      headers: {
        headers: {
          customRequestHeaders: { 'X-Own': 'yes' },
          customResponseHeaders: { 'X-Removed': '' },
          accessControlAllowOriginList: ['https://example.com'],
          accessControlAllowMethods: ['GET'],
          accessControlAllowHeaders: ['X-Own'],
          accessControlAllowCredentials: true,
          accessControlMaxAge: 60,
          addVaryHeader: true,
          stsSeconds: 60,
          stsIncludeSubdomains: true,
          stsPreload: true,
          frameDeny: true,
          contentTypeNosniff: true,
          contentSecurityPolicy: "default-src 'self'",
          permissionsPolicy: 'camera=()',
          referrerPolicy: 'no-referrer',
        },
      },
      inFlightReq: { inFlightReq: { amount: 100 } },
      ipAllowList: { ipAllowList: { sourceRange: ['127.0.0.0/8', '2001:db8::/32'] } },
      rateLimit: { rateLimit: { average: 1_000, burst: 1_000, period: '1s' } },
      retry: { retry: { attempts: 2, initialInterval: '100ms' } },
      stripPrefix: { stripPrefix: { prefixes: ['/prefix/old'] } },
    };
    const services = {
      'all.example.com': { middlewares: Object.keys(middlewares) },
      'secure.example.com': { middlewares: ['redirectScheme'] },
      'tls.example.com': { protocol: 'tcp', tls_passthrough: true, entry_points: ['web'] },
      'tcp.example.com': { protocol: 'tcp', entry_points: ['tcp'] },
      'udp.example.com': { protocol: 'udp', entry_points: ['udp'] },
    } as const;
    /** A wildcard of its own, so neither is behind another one. */
    const deep = { '*.deep.example.com': {}, 'exact.deep.example.com': {} };
    const redirectScheme = { redirectScheme: { scheme: 'https', permanent: true, port: '8443' } } as const;
    const behindWildcard = [...Object.keys(services), 'under_score.example.com', '__proto__.example.com'];
    const names = [...behindWildcard, ...Object.keys(deep)];
    const domains = [...behindWildcard.map(behind), ...Object.keys(deep).map((name) => ({ name, regions: ['eu'] }))];
    const publisher = { services: { ...services, ...deep }, middlewares: { ...middlewares, redirectScheme }, entry_points: ['web'] };
    await start(configuration(publisher as never, domains));
    const document: unknown = await until('the services are known', async () => {
      const response = await fetch(endpoint());
      return response.ok ? response.json() : undefined;
    });
    assert.deepEqual(traefikReaction(document, ['web', 'tcp', 'udp']), { disabled: [] });

    traefik = await startTraefik(endpoint());
    await answered(`${one} ${two}`);
    const protocols: Readonly<Record<string, string>> = { 'tls.example.com': 'tcp', 'tcp.example.com': 'tcp', 'udp.example.com': 'udp' };
    const expected = [app, ...names].map((name) => `${protocols[name] ?? 'http'} ${name}: enabled`).sort();
    assert.deepEqual(await traefik.routers(), expected, traefik.output());
    assert.match(await traefik.get('all.example.com', '/old/path'), /^200 127.0.1.[12] all.example.com \/path$/);
    assert.match(await traefik.get('secure.example.com'), /^301 /);
    assert.match(await traefik.get('any.name.deep.example.com'), /^200 /);
    assert.match(await traefik.get('under_score.example.com'), /^200 /);
    assert.match(await traefik.get('__proto__.example.com'), /^200 /);
  });
});
