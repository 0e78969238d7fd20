/** Test servers with different behaviour on loopback, and check targets for them. Each server closes with its test. */
import { readFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import type { TestContext } from 'node:test';
import { createServer as createTlsServer, type TLSSocket, type TlsOptions } from 'node:tls';
import { Worker } from 'node:worker_threads';
import type { CheckTarget } from '../../src/inputs/health/check.ts';

const tlsFixture = (file: string) => readFileSync(new URL(`../fixtures/tls/${file}`, import.meta.url), 'utf8');

export const certificates = { valid: tlsFixture('valid.crt'), expired: tlsFixture('expired.crt') } as const;

export interface TestServer {
  readonly port: number;
  /** Total number of accepted connections. */
  readonly accepted: () => number;
  /** Resolves when the peer has closed every accepted connection. */
  readonly allClosed: () => Promise<void>;
}

/** A server that handles each connection with `talk`. */
export function tcpServer(context: TestContext, talk: (socket: Socket) => void, address = '127.0.0.1'): Promise<TestServer> {
  return started(context, createServer(talk), address);
}

export interface TlsTalk {
  readonly certificate?: keyof typeof certificates;
  readonly options?: TlsOptions;
  readonly onSocket: (socket: TLSSocket) => void;
}

export function tlsServer(context: TestContext, { certificate = 'valid', options = {}, onSocket }: TlsTalk): Promise<TestServer> {
  const server = createTlsServer({ cert: certificates[certificate], key: tlsFixture(`${certificate}.key`), ...options }, onSocket);
  server.on('tlsClientError', () => {});
  return started(context, server, '127.0.0.1');
}

async function started(context: TestContext, server: Server, address: string): Promise<TestServer> {
  const open = new Set<Socket>();
  let accepted = 0;
  let onChange = () => {};
  server.on('connection', (socket) => {
    accepted += 1;
    open.add(socket);
    socket.on('error', () => {});
    socket.once('close', () => {
      open.delete(socket);
      onChange();
    });
    socket.resume();
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(0, address, resolve);
  });
  context.after(() => {
    for (const socket of open) socket.destroy();
    server.close();
  });
  const allClosed = () =>
    new Promise<void>((resolve) => {
      onChange = () => open.size === 0 && resolve();
      onChange();
    });
  return { port: (server.address() as AddressInfo).port, accepted: () => accepted, allClosed };
}

/** Responds to the first bytes of a connection with `answer`, and reports these bytes. */
export function answerWith(answer: string, heard?: (request: string) => void) {
  return (socket: Socket) => {
    socket.once('data', (bytes) => {
      heard?.(bytes.toString('latin1'));
      socket.end(answer);
    });
  };
}

export const ok = 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok';

export function target(of: Partial<CheckTarget> & Pick<CheckTarget, 'type' | 'port'>): CheckTarget {
  return {
    address: '127.0.0.1',
    timeoutMs: 2_000,
    path: '/health',
    method: 'GET',
    headers: {},
    expectedStatus: [[200, 299]],
    verifyTls: true,
    ...of,
  };
}

/** A closed port that was free a moment ago. */
export async function closedPort(): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  await new Promise((resolve) => server.close(resolve));
  return port;
}

/** Listens and never accepts: when its queue is full, the kernel does not respond to connections. */
const neverAccepts = `
  const { createServer } = require('node:net');
  const { parentPort } = require('node:worker_threads');
  const server = createServer().listen({ port: 0, host: '127.0.0.1', backlog: 1 }, () => {
    parentPort.postMessage(server.address().port);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
  });`;

/** A port on which connections get no response. */
export async function silentPort(context: TestContext): Promise<number> {
  const worker = new Worker(neverAccepts, { eval: true });
  context.after(() => worker.terminate());
  const port = await new Promise<number>((resolve) => worker.once('message', resolve));
  for (let queued = 0; queued < 2; queued++) {
    const socket = connect(port, '127.0.0.1');
    socket.on('error', () => {});
    context.after(() => socket.destroy());
    await new Promise((resolve) => socket.once('connect', resolve));
  }
  return port;
}
