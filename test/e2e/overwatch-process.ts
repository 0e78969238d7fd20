/**
 * A real overwatch in its own process, from the built program, in a temporary folder; real web servers for its health checks;
 * and a DNS client. For tests of the behaviour that users and clients see.
 */

import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { createSocket, type Socket } from 'node:dgram';
import { on, once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { decode, encode, type RecordType } from 'dns-packet';
import { freePort as freePortOn } from '../../src/demo/ports.ts';
import { deadlineSignal } from '../../src/platform/deadline-signal.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { until } from '../support/until.ts';

export const program = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url));

export const acknowledgment =
  'I understand that disabling DNSSEC removes cryptographic authentication of DNS responses and allows DNS spoofing attacks against my zones';

export interface Finished {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs the program until it exits. */
export async function runProgram(...args: readonly string[]): Promise<Finished> {
  const child = spawn(process.execPath, [program, ...args], { stdio: ['ignore', 'pipe', 'pipe'] });
  return collectOutput(child);
}

interface Output {
  stdout: string;
  stderr: string;
}

function collect(child: ChildProcess): Output {
  const output = { stdout: '', stderr: '' };
  child.stdout?.setEncoding('utf8').on('data', (text: string) => {
    output.stdout += text;
  });
  child.stderr?.setEncoding('utf8').on('data', (text: string) => {
    output.stderr += text;
  });
  return output;
}

/** The output of a process. */
export function collectOutput(child: ChildProcess): Promise<Finished> {
  return finished(child, collect(child));
}

async function finished(child: ChildProcess, output: Output): Promise<Finished> {
  if (child.exitCode === null && child.signalCode === null) await once(child, 'close');
  return { code: child.exitCode, signal: child.signalCode, ...output };
}

export interface RunningOverwatch {
  readonly dnsPort: number;
  readonly apiUrl: string;
  readonly pid: number;
  /** Standard output so far. */
  output(): string;
  /** Sends a signal and waits for the exit. */
  end(signal: NodeJS.Signals): Promise<Finished>;
}

export interface StartOptions {
  readonly form?: readonly string[];
  readonly cwd?: string | undefined;
  /** Environment variables in addition to those of this process. */
  readonly env?: Readonly<Record<string, string>>;
  /** Default: the built program. */
  readonly command?: readonly string[];
  /** The timeout of the start: a hundred thousand names take longer. */
  readonly limitMs?: number;
}

/** Starts `opengslb overwatch` and waits until it serves. */
export async function startOverwatchProcess(
  configFile: string,
  { form = ['overwatch'], cwd, env = {}, command = [process.execPath, program], limitMs }: StartOptions = {},
): Promise<RunningOverwatch> {
  const [file = '', ...first] = command;
  const child = spawn(file, [...first, ...form, '--config', configFile], {
    stdio: ['ignore', 'pipe', 'pipe'],
    cwd,
    env: { ...process.env, ...env },
  });
  const output = collect(child);
  const look = () => {
    assert.equal(child.exitCode, null, `exited early: ${output.stderr}`);
    return output.stdout.split('\n').find((line) => line.includes('"serving"'));
  };
  const serving = await until('the overwatch serves', look, { withinMs: limitMs }).catch((error: unknown) => {
    // The process is killed, because the test process would wait for its output forever.
    child.kill('SIGKILL');
    throw error;
  });
  const { dns, api } = JSON.parse(serving) as { dns: string; api: string };
  return {
    dnsPort: portIn(dns),
    apiUrl: `http://127.0.0.1:${portIn(api)}/api/v1`,
    pid: child.pid as number,
    output: () => output.stdout,
    end: async (signal) => {
      child.kill(signal);
      return finished(child, output);
    },
  };
}

const portIn = (words: string) => Number(/\d+$/.exec(words)?.[0]);

export interface WebServer {
  readonly address: string;
  close(): Promise<void>;
}

/** A web server that responds to every request with 200. */
export async function startWebServer(address: string, port: number): Promise<WebServer> {
  const server: Server = createServer((_request, response) => response.end('ok'));
  server.listen(port, address);
  await once(server, 'listening');
  return {
    address,
    close: async () => {
      server.closeAllConnections();
      server.close();
      await once(server, 'close');
    },
  };
}

const given = new Set<number>();

/**
 * A port that is free for TCP and UDP at the address, and different for each call. It is outside the ephemeral range of the
 * kernel, so that no other program gets it before it is used.
 */
export async function freePort(address = '127.0.0.1'): Promise<number> {
  const port = await freePortOn([address]);
  if (given.has(port)) return freePort(address);
  given.add(port);
  return port;
}

/** A folder with a configuration: one service with servers at these addresses, checked five times a second. */
export async function makeFolder(options: {
  readonly addresses: readonly string[];
  readonly port: number;
  readonly dnsPort?: number;
  /** The interval and the timeout of health checks. */
  readonly checkTime?: string;
}): Promise<{ folder: string; configFile: string; remove(): Promise<void> }> {
  const { checkTime = '200ms' } = options;
  const folder = await mkdtemp(join(tmpdir(), 'opengslb-e2e-'));
  const configFile = join(folder, 'config.yaml');
  const servers = options.addresses.map((address) => `      - { service: app.demo.local, address: ${address}, port: ${options.port} }`);
  await writeFile(
    configFile,
    [
      'overwatch:',
      '  identity: { node_id: overwatch-1 }',
      `  data_dir: ${join(folder, 'data')}`,
      // Tests stop the same server again and again, and expect its return by the thresholds.
      '  validation: { outlier_detection: false }',
      '  dnssec:',
      '    enabled: false',
      `    security_acknowledgment: ${acknowledgment}`,
      'dns:',
      `  listen_address: 127.0.0.1:${options.dnsPort ?? 0}`,
      '  zones:',
      '    - name: demo.local',
      '      nameservers: [{ name: ns1.demo.local, address: 127.0.0.1 }]',
      'regions:',
      '  - name: demo',
      `    health_check: { type: http, path: /, interval: ${checkTime}, timeout: ${checkTime}, failure_threshold: 2, success_threshold: 2 }`,
      '    servers:',
      ...servers,
      'domains:',
      '  - { name: app.demo.local, regions: [demo], ttl: 1, answers: all }',
      'api: { enabled: true, address: "127.0.0.1:0" }',
      '',
    ].join('\n'),
  );
  return { folder, configFile, remove: () => rm(folder, { recursive: true, force: true }) };
}

/** The addresses in the DNS answer, sorted; or the response code without any. Rejects after five seconds, or at the signal. */
export async function resolve(dnsPort: number, name = 'app.demo.local', type: RecordType = 'A', signal?: AbortSignal): Promise<string> {
  const socket = createSocket('udp4');
  const ended = deadlineSignal(machine.time, 5_000, signal);
  try {
    socket.send(encode({ type: 'query', id: 7, questions: [{ type, name }] }), dnsPort, '127.0.0.1');
    // The port may have been that of a gossip socket, to which a node still sends.
    const message = await nextMessageFrom(socket, dnsPort, ended);
    const reply = decode(message) as ReturnType<typeof decode> & { rcode: string };
    const addresses = (reply.answers ?? []).map((answer) => String((answer as { data: unknown }).data));
    return addresses.length === 0 ? reply.rcode : addresses.sort().join(' ');
  } finally {
    socket.close();
  }
}

async function nextMessageFrom(socket: Socket, port: number, signal: AbortSignal): Promise<Buffer> {
  for await (const [message, sender] of on(socket, 'message', { signal })) if (sender.port === port) return message;
  throw new Error('the socket has closed');
}

/** Sends a request to the API and returns the response. */
export async function api<T>(url: string, method = 'GET', body?: unknown): Promise<{ status: number; body: T }> {
  const headers: Record<string, string> = body === undefined ? {} : { 'content-type': 'application/json' };
  const response = await fetch(url, { method, headers, ...(body !== undefined && { body: JSON.stringify(body) }) });
  const text = await response.text();
  return { status: response.status, body: (text === '' ? undefined : JSON.parse(text)) as T };
}
