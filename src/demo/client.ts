/**
 * The demo's client: requests `/` of the service every 50 ms through its own caching resolver, with keep-alive connections.
 * It rotates through the addresses of the answer, as proxies and gRPC clients do, and never retries a failed request.
 */
import { Agent, get } from 'node:http';
import type { ServerAddress } from '../dns/resolution/query-server.ts';
import type { Clock } from '../platform/clock.ts';
import type { ClientLog, HttpRequest } from './client-log.ts';
import { createResolver } from './resolver.ts';

const requestIntervalMs = 50;
const witnessIntervalMs = 100;
const requestTimeoutMs = 1_000;
const pageCharactersMax = 64;

export interface ClientOptions {
  readonly service: string;
  readonly port: number;
  readonly dns: ServerAddress;
  /** Other nameservers of the same zone. Default: none. */
  readonly otherDns?: readonly ServerAddress[];
  readonly clock: Clock;
  readonly log: ClientLog;
  /** Whether to query DNS without a cache as well. */
  readonly witness: boolean;
  /** False: a connection for each request. Default: true. */
  readonly keepAlive?: boolean;
}

export interface Client {
  start(): void;
  /** Sends a request to an address without resolving the name. */
  requestDirectly(address: string): Promise<void>;
  /** Stops new requests and waits for pending ones. */
  stop(): Promise<void>;
}

export function createDemoClient({ service, port, dns, otherDns = [], clock, log, witness, keepAlive = true }: ClientOptions): Client {
  const resolverOptions = { server: dns, alternatives: otherDns, name: service, clock, onResult: log.add };
  const resolver = createResolver({ ...resolverOptions, by: 'client' });
  const witnessResolver = createResolver({ ...resolverOptions, by: 'witness' });
  const agent = new Agent({ keepAlive });
  /** At most a hundred: a lookup takes up to 4 s, and a request 1 s. */
  const inFlight = new Set<Promise<void>>();
  const timers: (() => void)[] = [];
  let turn = 0;

  async function requestService(): Promise<void> {
    const startedAt = clock.now();
    const result = await resolver.resolve();
    if (result.kind === 'no-answer') {
      log.add(ended(startedAt, { address: null, error: `not resolved: ${result.error}` }));
      return;
    }
    turn += 1;
    await requestAddress(startedAt, result.addresses[turn % result.addresses.length] as string, false);
  }

  async function requestAddress(startedAt: number, address: string, direct: boolean): Promise<void> {
    const pageRequest = { agent, address, port, service, clock };
    await fetchPage(pageRequest)
      .then((page) => log.add(ended(startedAt, { address, direct, server: page })))
      .catch((error: Error) => log.add(ended(startedAt, { address, direct, error: error.message })));
  }

  function ended(startedAt: number, fields: Pick<HttpRequest, 'address'> & Partial<HttpRequest>): HttpRequest {
    return { kind: 'request', startedAt, at: clock.now(), server: null, error: null, direct: false, ...fields };
  }

  function sendOne(): void {
    const request = requestService().finally(() => inFlight.delete(request));
    inFlight.add(request);
  }

  return {
    start() {
      timers.push(every(clock, requestIntervalMs, sendOne));
      if (witness) timers.push(every(clock, witnessIntervalMs, () => void witnessResolver.query()));
    },
    requestDirectly: (address) => requestAddress(clock.now(), address, true),
    async stop() {
      for (const cancel of timers.splice(0)) cancel();
      await Promise.all(inFlight);
      agent.destroy();
    },
  };
}

/** Calls `tick` immediately and then every `intervalMs`. Missed ticks are skipped. */
function every(clock: Clock, intervalMs: number, tick: () => void): () => void {
  let cancel = () => {};
  const run = (at: number) => {
    tick();
    const next = Math.max(at + intervalMs, clock.now());
    cancel = clock.schedule(next, () => run(next));
  };
  run(clock.now());
  return () => cancel();
}

interface PageRequest {
  readonly agent: Agent;
  readonly address: string;
  readonly port: number;
  readonly service: string;
  readonly clock: Clock;
}

/** The page content, which is the name of the server. Rejects with a short message. */
function fetchPage({ agent, address, port, service, clock }: PageRequest): Promise<string> {
  return new Promise((resolve, reject) => {
    const request = get({ agent, host: address, port, path: '/', headers: { host: `${service}:${port}` } });
    const cancel = clock.schedule(clock.now() + requestTimeoutMs, () => {
      request.destroy(new Error(`no response within ${requestTimeoutMs} ms`));
    });
    const fail = (error: Error) => {
      cancel();
      reject(error);
    };
    request.on('error', fail);
    request.once('response', (response) => {
      let page = '';
      response.setEncoding('utf8');
      response.on('data', (piece: string) => {
        page += piece;
        if (page.length > pageCharactersMax) request.destroy(new Error('response too long'));
      });
      response.on('error', fail);
      response.once('end', () => {
        cancel();
        if (response.statusCode === 200) resolve(page.trim());
        else reject(new Error(`status ${response.statusCode}`));
      });
    });
  });
}
