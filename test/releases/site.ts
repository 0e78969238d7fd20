/** A site in a temporary folder: its web servers, and nodes and command lines of any release in their own processes. */

import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { stringify } from 'yaml';
import { collectOutput, type Finished, startWebServer, type WebServer } from '../e2e/overwatch-process.ts';
import { until } from '../support/until.ts';
import { configurationOf, type Listener, type NodeName, portOf, type Settings, tokens, webPortOf } from './configurations.ts';
import { moduleOf, type Program } from './programs.ts';
import { type Question, query } from './query.ts';

export interface Site {
  readonly folder: string;
  readonly webPort: number;
  port(node: NodeName, listener: Listener): number;
  url(node: NodeName, listener: Listener): string;
  /** Writes a file below the folder. */
  write(path: string, text: string): void;
  /** Writes the configuration of a node to `NODE.yaml`. */
  configure(node: NodeName, settings?: Omit<Settings, 'site'>): void;
  /** Sets an environment variable of the processes that start from now on. */
  setVariable(name: string, value: string): void;
  /** Sets the clocks of the processes that start from now on. */
  setClock(at: number): void;
  /** Resolves when the node is ready. `isReady`: for a node that has neither metrics nor an API without TLS. */
  start(program: Program, node: NodeName, isReady?: () => Promise<boolean>): Promise<void>;
  stop(node: NodeName, signal?: NodeJS.Signals): Promise<void>;
  /** The log output of the latest start. */
  output(node: NodeName): string;
  /** Runs a command line in the folder. Words are separated by spaces. */
  attempt(program: Program, line: string): Promise<Finished>;
  /** The same, but it must succeed. Returns its output. */
  run(program: Program, line: string): Promise<string>;
  request<T>(node: NodeName, method: string, path: string, body?: object, token?: string): Promise<{ status: number; body: T }>;
  get<T>(node: NodeName, path: string): Promise<T>;
  query(node: NodeName, question: Question): Promise<string>;
  /** Starts or stops the web server at 127.0.1.HOST. */
  setServer(host: number, isUp: boolean): Promise<void>;
  close(): Promise<void>;
}

/** The backend of the third agent is always down. */
const hosts = [1, 2, 3, 4, 11, 12, 21, 22, 101, 102];

/** `hasServers` is false for a site that uses the web servers of another one with the same number, or none. */
export async function openSite(site: number, { hasServers = true } = {}): Promise<Site> {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-site-'));
  const webPort = webPortOf(site);
  const servers = new Map<number, WebServer>();
  const nodes = new Map<NodeName, { readonly child: ChildProcess; output: string }>();
  const url = (node: NodeName, listener: Listener) => `http://127.0.0.1:${portOf(site, node, listener)}`;
  const env = {
    PATH: process.env.PATH,
    NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE,
    SITE: folder,
    XDG_CONFIG_HOME: join(folder, 'client'),
    NODE_OPTIONS: '',
  };

  function write(path: string, text: string): void {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text, { mode: 0o600 });
  }

  function launch(program: Program, args: readonly string[]): ChildProcess {
    return spawn(process.execPath, [moduleOf(program, 'cli/main'), ...args], { cwd: folder, env, stdio: ['ignore', 'pipe', 'pipe'] });
  }

  async function respondsAsReady(node: NodeName): Promise<boolean> {
    // A monitor node without its database is live, but not ready.
    const path = node === 'monitor' ? 'live' : 'ready';
    const ready = node.startsWith('agent') ? `${url(node, 'metrics')}/metrics` : `${url(node, 'api')}/api/v1/${path}`;
    return (await fetch(ready).catch(() => undefined))?.ok === true;
  }

  async function start(program: Program, node: NodeName, isReady = () => respondsAsReady(node)): Promise<void> {
    const started = { child: launch(program, [node.replace(/-\d$/, ''), '--config', `${node}.yaml`]), output: '' };
    nodes.set(node, started);
    for (const stream of [started.child.stdout, started.child.stderr])
      stream?.setEncoding('utf8').on('data', (text: string) => {
        started.output += text;
      });
    const hasStarted = () => {
      assert.equal(started.child.exitCode, null, `${node} did not start: ${started.output}`);
      return isReady();
    };
    await until(`${node} is ready`, hasStarted, { pause: 100, instead: () => started.output.slice(-3_000) });
  }

  async function stop(node: NodeName, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    const { child } = nodes.get(node) ?? assert.fail(`${node} was not started`);
    if (child.kill(signal)) await once(child, 'exit');
  }

  async function request<T>(node: NodeName, method: string, path: string, body?: object, token = tokens.admin) {
    const headers = { authorization: `Bearer ${token}`, ...(body && { 'content-type': 'application/json' }) };
    const response = await fetch(`${url(node, 'api')}/api/v1${path}`, { method, headers, body: body ? JSON.stringify(body) : null });
    const text = await response.text();
    const isJson = text !== '' && response.headers.get('content-type')?.startsWith('application/json');
    return { status: response.status, body: (isJson ? JSON.parse(text) : undefined) as T };
  }

  async function setServer(host: number, isUp: boolean): Promise<void> {
    await servers.get(host)?.close();
    if (isUp) servers.set(host, await startWebServer(`127.0.1.${host}`, webPort));
    else servers.delete(host);
  }

  const attempt = (program: Program, line: string) => collectOutput(launch(program, line.split(' ')));
  const context = (...names: readonly NodeName[]) => ({ endpoints: names.map((name) => url(name, 'api')), token_file: 'admin.token' });
  const contexts = { one: context('overwatch-1'), both: context('overwatch-1', 'overwatch-2'), monitor: context('monitor') };
  write('client/opengslb/admin.token', `${tokens.admin}\n`);
  write('client/opengslb/cli.yaml', stringify({ contexts }));
  for (const host of hasServers ? hosts : []) await setServer(host, true);

  return {
    folder,
    webPort,
    port: (node, listener) => portOf(site, node, listener),
    url,
    write,
    start,
    stop,
    attempt,
    request,
    setServer,
    configure: (node, settings) =>
      write(`${node}.yaml`, stringify(configurationOf(node, { site, ...settings }), { aliasDuplicateObjects: false })),
    setVariable: (name, value) => void Object.assign(env, { [name]: value }),
    setClock(at) {
      write('clock.cjs', `const { now } = Date;\nDate.now = () => now() + ${at - Date.now()};\n`);
      env.NODE_OPTIONS = `--require ${JSON.stringify(join(folder, 'clock.cjs'))}`;
    },
    output: (node) => nodes.get(node)?.output ?? '',
    async run(program, line) {
      const { code, stdout, stderr } = await attempt(program, line);
      assert.equal(code, 0, `opengslb ${line}: ${stderr}${stdout.slice(-1_000)}`);
      return stdout;
    },
    async get<T>(node: NodeName, path: string) {
      const { status, body } = await request<T>(node, 'GET', path);
      assert.equal(status, 200, `GET ${path}: ${JSON.stringify(body)}`);
      return body;
    },
    query: (node, question) => query(portOf(site, node, 'dns'), question),
    async close() {
      for (const node of nodes.keys()) await stop(node, 'SIGKILL');
      for (const server of servers.values()) await server.close();
      rmSync(folder, { recursive: true });
    },
  };
}

export const dayMs = 86_400_000;

/** The values of some fields of each row, as sorted lines. A field may be a path, such as `actor.name`. */
export function linesOf(rows: unknown, ...fields: readonly string[]): readonly string[] {
  const valueAt = (row: unknown, field: string) =>
    field.split('.').reduce((value, key) => (value as Record<string, unknown> | null | undefined)?.[key], row);
  return (rows as readonly unknown[]).map((row) => fields.map((field) => valueAt(row, field) ?? '-').join(' | ')).sort();
}

/** Waits until `read` returns the expected value. Fails with the last value after two minutes. */
export async function becomes<T>(read: () => Promise<T>, expected: T, pause = 100): Promise<void> {
  let found: T | undefined;
  const isExpected = async () => {
    found = await read();
    return isDeepStrictEqual(found, expected);
  };
  await until(`${read} returns ${JSON.stringify(expected)}`, isExpected, { withinMs: 120_000, pause, instead: () => found });
}

/** An answer with these hosts of 127.0.1.0/24, as `query` returns it. */
export function answerOf(...numbers: readonly number[]): string {
  return numbers
    .map((host) => `127.0.1.${host}`)
    .sort()
    .join(' ');
}
