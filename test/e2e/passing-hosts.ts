/**
 * The two hosts of `site-hosts.ts` with the configurations of `docs/passing-on.md`. Only addresses, paths and the source of the certificate
 * are replaced. The caller runs the application of each host, and requires `inOwnNetwork`.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { Machine } from '../../src/demo/machines.ts';
import { read } from '../house/source.ts';
import { pathWithServers } from '../support/programs.ts';
import { until } from '../support/until.ts';
import { inOwnNetwork } from './network-namespaces.ts';
import { clientAddresses, hosts, ownAddress, type WebServer } from './site-hosts.ts';

export const siteName = 'www.example.com';
export const logName = 'www.log';

const portOf = (host: Machine): number => 4000 + hosts.indexOf(host);

export interface Application {
  /** The method, path and body of each request that it has received. */
  readonly received: string[];
  /** `crashing`: it closes the connection after each request for a page. `hanging`: it never responds. */
  behaviour: 'working' | 'crashing' | 'hanging';
  start(): Promise<void>;
  kill(): void;
}

/** Its responses have the name of its host. */
export function createApplication(host: Machine): Application {
  async function respond(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    application.received.push(`${incoming.method} ${incoming.url} ${await text(incoming)}`.trim());
    if (application.behaviour === 'hanging') return;
    if (application.behaviour === 'crashing' && incoming.url !== '/healthz') response.destroy();
    else response.setHeader('cache-control', 'no-store').setHeader('content-type', 'text/html').end(host.name);
  }
  const server = createServer((incoming, response) => void respond(incoming, response).catch(() => response.destroy()));
  const application: Application = {
    received: [],
    behaviour: 'working',
    async start() {
      if (!server.listening) await once(server.listen(portOf(host), ownAddress), 'listening');
    },
    kill: () => server.close().closeAllConnections(),
  };
  return application;
}

/** Returns the path of the certificate, which is its own authority. */
export function createCertificate(folder: string): string {
  const subject = `-subj /CN=${siteName} -addext subjectAltName=DNS:${siteName}`;
  const words = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 ${subject} -keyout privkey.pem -out fullchain.pem`;
  execFileSync('openssl', words.split(' '), { cwd: folder, stdio: 'ignore' });
  return join(folder, 'fullchain.pem');
}

const temporaryPaths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path .;`).join(' ');

const webServers = {
  nginx: {
    language: 'nginx',
    command: 'nginx -p . -e stderr -c site.conf',
    file: (site: string) => `daemon off; master_process off; pid nginx.pid; events {} http { ${temporaryPaths}\n${site}}`,
  },
  caddy: {
    language: 'caddyfile',
    command: 'caddy run --adapter caddyfile --config site.conf',
    file: (site: string, folder: string) =>
      site.replace('{\n', '$&admin off\n').replace(`${siteName} {\n`, `$&tls ${folder}/fullchain.pem ${folder}/privkey.pem\n`),
  },
};

/** `folder` has the certificate, and gets a folder for the host. `timeout` replaces the time for which the guide awaits a response. */
export async function startWebServer(folder: string, host: Machine, webServer: WebServer, timeout = '30s'): Promise<void> {
  const { language, command, file } = webServers[webServer];
  const [home, certificate] = [join(folder, host.name), join(folder, 'fullchain.pem')];
  const [, block] = new RegExp(`\`\`\`${language}\n(.*?)\`\`\``, 's').exec(read('docs/passing-on.md')) ?? assert.fail(language);
  const site = (block as string)
    .replaceAll('198.51.100.10', hosts.find((other) => other !== host)?.address ?? '')
    .replaceAll('127.0.0.1:3000', `${ownAddress}:${portOf(host)}`)
    .replaceAll(`/etc/letsencrypt/live/${siteName}`, folder)
    .replaceAll('/etc/ssl/certs/ca-certificates.crt', certificate)
    .replaceAll(`/var/log/${webServer}`, home)
    .replaceAll('30s', timeout);
  mkdirSync(home, { recursive: true });
  writeFileSync(join(home, 'site.conf'), file(site, folder));
  const [first = '', ...words] = [...host.within, ...command.split(' ')];
  const env = { PATH: pathWithServers, HOME: home, SSL_CERT_FILE: certificate };
  const child = spawn(first, words, { cwd: home, env, stdio: ['ignore', 'ignore', 'pipe'] });
  let log = '';
  child.stderr.on('data', (output) => (log = `${log}${output}`.slice(-2_000)));
  const responds = async () => (await send(folder, host.address, 'GET /healthz')).startsWith('200');
  await until(`${webServer} of ${host.name} responds`, responds, { instead: () => log });
}

interface Sender {
  readonly client?: string | undefined;
  readonly headers?: Readonly<Record<string, string>>;
}

/** Sends a request such as `POST /order one` on a new connection. Returns the status, followed by the host that has served it, or an error. */
export async function send(
  folder: string,
  host: string,
  line: string,
  { client = clientAddresses[0], headers }: Sender = {},
): Promise<string> {
  const [method, path, body] = line.split(' ');
  const tls = { servername: siteName, ca: readFileSync(join(folder, 'fullchain.pem')) };
  const options = { host, method, path, localAddress: client, agent: false, headers: { host: siteName, ...headers }, ...tls };
  try {
    const [response] = await once(request({ ...options, signal: AbortSignal.timeout(15_000) }).end(body), 'response');
    return response.statusCode === 200 ? `200 ${await text(response)}` : String(response.resume().statusCode);
  } catch (error) {
    return String(error);
  }
}

/** Runs a program of this folder in its own network, with a temporary folder as its first argument, and returns the JSON that it prints. */
export async function observe<Seen>(file: string, webServer: string): Promise<Seen> {
  const folder = await mkdtemp(join(tmpdir(), 'opengslb-e2e-'));
  const { code, stdout, stderr } = await inOwnNetwork([join(import.meta.dirname, file), folder, webServer]);
  await rm(folder, { recursive: true, force: true, maxRetries: 10 });
  assert.equal(code, 0, stderr);
  return JSON.parse(stdout);
}
