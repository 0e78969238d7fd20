/**
 * No client can end a node, or delay its stop. Every listener of every kind of node gets the messages of `client-messages.ts`, from clients
 * that close, half-close, reset or stall at each stage. The seed selects the order of the clients, and the bytes at which they stop.
 */
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { test } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { seededRandom } from '../../src/simulation/world/seeded-random.ts';
import { missing } from '../support/programs.ts';
import { seed } from '../support/tries.ts';
import { until } from '../support/until.ts';
import { clientHello, type Message, messagesFor } from './client-messages.ts';
import {
  assertRunning,
  declaredSockets,
  type Listener,
  type ListeningNode,
  serverAddress,
  service,
  socketsInKernel,
  startListeningNodes,
} from './listening-nodes.ts';
import { freePort, resolve, startWebServer } from './overwatch-process.ts';

/** The API gives active requests 2 s. A stop that waits for a stalled TLS handshake takes 10 s. */
const stopMsMax = 8_000;
const responseMsMax = 20_000;
/** How long a client waits for a reaction that the listener does not owe. No assertion depends on it. */
const reactionMs = 30;
/** This is fewer than any listener accepts. */
const clientsAtOnce = 8;

/** What a client does before it ends or stalls. */
interface Visit {
  readonly bytes: Buffer;
  /** Whether the client first completes a TLS handshake. */
  readonly usesTls: boolean;
  /** The longest wait for the first byte of a response. */
  readonly waitMs: number;
}

interface Client {
  readonly tcp: Socket;
  /** With TLS, this is the socket above `tcp`. */
  readonly socket: Socket;
}

const endings = {
  close: ({ socket }: Client) => socket.destroy(),
  halfClose: ({ socket }: Client) => socket.end(),
  // A Unix socket has no reset.
  reset: ({ tcp }: Client) => (tcp.remotePort === undefined ? tcp.destroy() : tcp.resetAndDestroy()),
};

/** Resolves at the event, when the socket has closed, or after the time. */
function reaction(socket: Socket, event: string, withinMs = responseMsMax): Promise<void> {
  if (socket.destroyed || withinMs === 0) return Promise.resolve();
  return new Promise((done) => {
    const timer = setTimeout(done, withinMs);
    for (const name of [event, 'close'])
      socket.once(name, () => {
        clearTimeout(timer);
        done();
      });
  });
}

const openSockets = new Set<Socket>();
let clientCount = 0;

/** The client does not close its side by itself. Clients have many addresses, so that no limit for one address rejects them. */
async function visit({ at }: Listener, { bytes, usesTls, waitMs }: Visit): Promise<Client> {
  clientCount += 1;
  const target =
    typeof at === 'string' ? { path: at } : { host: '127.0.0.1', port: at, localAddress: `127.0.0.${1 + (clientCount % 250)}` };
  const tcp = connect({ ...target, allowHalfOpen: true, noDelay: true }).on('error', () => {});
  openSockets.add(tcp.on('close', () => openSockets.delete(tcp)));
  await reaction(tcp, 'connect');
  // curl names the version of its request in the handshake, and no other one.
  const tls = { socket: tcp, rejectUnauthorized: false, ALPNProtocols: bytes.includes('HTTP/1.0') ? ['http/1.0'] : ['h2', 'http/1.1'] };
  const socket = usesTls && !tcp.destroyed ? connectTls(tls).on('error', () => {}) : tcp;
  if (socket !== tcp) await reaction(socket, 'secureConnect');
  await new Promise((done) => socket.write(bytes, done));
  await reaction(socket, 'readable', waitMs);
  return { tcp, socket };
}

/** Returns what is wrong with the responses to a message. After an offer that it does not take, a listener must also close the connection. */
async function faultIn(listener: Listener, { bytes, statuses = [] }: Message): Promise<string | undefined> {
  const mustClose = bytes.includes('Upgrade:') && !statuses.includes(101);
  const { socket } = await visit(listener, { bytes, usesTls: listener.usesTls === true, waitMs: 0 });
  let received = '';
  const found = () => Array.from(received.matchAll(/HTTP\/1\.1 (\d{3}) /g), ([, status]) => Number(status)).slice(0, statuses.length);
  socket.on('data', (text) => {
    received += text;
    if (!mustClose && found().length === statuses.length) socket.destroy();
  });
  await reaction(socket, 'end');
  const isClosed = !socket.readable && /^connection: close/im.test(received);
  socket.destroy();
  if (found().join() !== statuses.join()) return `statuses [${found()}] instead of [${statuses}]`;
  return mustClose && !isClosed ? 'the connection stays open' : undefined;
}

/** The stages: connected, within a handshake, within a head, within a body, before a response, and after its first byte. */
function visitsOf(listener: Listener, random: () => number): Visit[] {
  const usesTls = listener.usesTls === true;
  const upTo = (bytes: Buffer, first: number, end: number) => bytes.subarray(0, first + Math.floor(random() * (end - first)));
  const nothing = Buffer.alloc(0);
  const wrongProtocol = Buffer.from('GET / HTTP/1.0\r\n\r\n');
  const beforeTls = usesTls ? [nothing, upTo(clientHello, 1, clientHello.length), clientHello, wrongProtocol] : [];
  return [
    ...beforeTls.map((bytes) => ({ bytes, usesTls: false, waitMs: reactionMs })),
    ...[0, reactionMs].map((waitMs) => ({ bytes: nothing, usesTls, waitMs })),
    ...messagesFor(listener).flatMap(({ bytes, statuses }) => {
      const bodyAt = bytes.includes('\r\n\r\n') ? bytes.indexOf('\r\n\r\n') + 4 : bytes.length;
      const parts = [upTo(bytes, 1, bodyAt), ...(bodyAt < bytes.length ? [upTo(bytes, bodyAt, bytes.length)] : [])];
      return [
        ...parts.map((part) => ({ bytes: part, usesTls, waitMs: reactionMs })),
        { bytes, usesTls, waitMs: 0 },
        { bytes, usesTls, waitMs: statuses === undefined ? reactionMs : responseMsMax },
      ];
    }),
  ];
}

async function inRandomOrder<Item>(items: readonly Item[], random: () => number, run: (item: Item) => Promise<unknown>): Promise<void> {
  const waiting = items.map((item) => ({ item, rank: random() })).sort((one, other) => one.rank - other.rank);
  const next = async () => {
    for (let first = waiting.pop(); first !== undefined; first = waiting.pop()) await run(first.item);
  };
  await Promise.all(Array.from({ length: clientsAtOnce }, next));
}

/** Each visit is reset, which causes the most errors. The seed selects whether it is also closed or half-closed. */
async function visitAndEnd(listener: Listener, random: () => number): Promise<void> {
  const clients = visitsOf(listener, random).flatMap((each) =>
    [endings.reset, random() < 0.5 ? endings.close : endings.halfClose].map((end) => ({ each, end })),
  );
  await inRandomOrder(clients, random, async ({ each, end }) => end(await visit(listener, each)));
}

async function sendDatagrams(listener: Listener): Promise<void> {
  await using socket = createSocket('udp4');
  for (const { bytes } of messagesFor(listener)) await new Promise((done) => socket.send(bytes, Number(listener.at), '127.0.0.1', done));
}

/** Resolves with the exit code, or with a text if the node still runs after the time for a stop. */
async function stop({ child }: ListeningNode): Promise<unknown> {
  child.kill('SIGTERM');
  const [code] = await once(child, 'exit', { signal: AbortSignal.timeout(stopMsMax) }).catch(() => ['still running']);
  return code;
}

test(`ordinary clients, with the seed ${seed}`, { skip: missing('ss', 'iproute2') }, async (context) => {
  const webPort = await freePort();
  const webServer = await startWebServer(serverAddress, webPort);
  context.after(async () => {
    for (const socket of openSockets) socket.destroy();
    await webServer.close();
  });
  const { nodes, dnsPort } = await startListeningNodes(context, webPort);
  const listeners = nodes.flatMap((node) => node.listeners.map((listener) => ({ ...listener, name: `${node.name}, ${listener.name}` })));
  const owing = (listener: Listener) => messagesFor(listener).filter(({ statuses }) => statuses !== undefined);
  for (const listener of listeners) {
    const [first] = owing(listener);
    if (first) await until(`${listener.name} is ready`, async () => (await faultIn(listener, first)) === undefined);
  }
  await until('DNS answers', async () => (await resolve(dnsPort, service)) === serverAddress);

  // The timeouts of these handshakes run during the other visits.
  const handshake = { bytes: clientHello.subarray(0, 10), usesTls: false, waitMs: 0 };
  const handshakes = listeners
    .filter(({ usesTls }) => usesTls)
    .map(async (listener) => ({ name: listener.name, socket: (await visit(listener, handshake)).socket.resume() }));

  /** A node that has ended explains any other failure. */
  async function assertServing(): Promise<void> {
    const answer = await resolve(dnsPort, service).catch(String);
    nodes.forEach(assertRunning);
    assert.equal(answer, serverAddress);
  }

  await context.test('reach every socket on which a node listens', async () => {
    for (const node of nodes) {
      let found: string[] = [];
      // The socket of an outgoing query looks like a listener for a moment.
      const isCovered = async () => (found = await socketsInKernel(node)).join() === declaredSockets(node).join();
      await until(`the ${node.name} listens only on ${declaredSockets(node)}`, isCovered, { withinMs: 10_000, instead: () => found });
    }
  });

  await context.test('end no node, at whatever stage they leave', async () => {
    await Promise.all(listeners.filter(({ usesUdp }) => usesUdp).map(sendDatagrams));
    for (const node of nodes) {
      await Promise.all(node.listeners.map((listener) => visitAndEnd(listener, seededRandom(seed, `${node.name} ${listener.name}`))));
      await assertServing();
    }
  });

  await context.test('get the normal response, also if they offer an upgrade', async () => {
    const wrong: string[] = [];
    const ask = (listener: Listener) =>
      inRandomOrder(owing(listener), seededRandom(seed, listener.name), async (message) => {
        const fault = await faultIn(listener, message);
        if (fault !== undefined) wrong.push(`${listener.name}, ${message.name}: ${fault}`);
      });
    await Promise.all(listeners.map(ask));
    await assertServing();
    assert.deepEqual(wrong.sort(), []);
  });

  await context.test('are disconnected if they stall in a TLS handshake', async () => {
    for (const { name, socket } of await Promise.all(handshakes))
      await until(`${name} closes the connection`, () => !socket.readable, { withinMs: responseMsMax });
  });

  await context.test('delay neither DNS nor a stop if they stall', async () => {
    const stall = (stalls: (each: Visit, listener: Listener) => boolean) =>
      Promise.all(
        listeners.map((listener) => {
          const random = seededRandom(seed, `stalls at ${listener.name}`);
          const visits = visitsOf(listener, random).filter((each) => each.waitMs > 0 && stalls(each, listener));
          return inRandomOrder(visits, random, (each) => visit(listener, each));
        }),
      );
    await stall(() => true);
    await assertServing();
    // These connections are new at the stop, so that no timeout of a handshake closes them in time.
    await stall(({ bytes, usesTls }, listener) => bytes.length === 0 || usesTls !== (listener.usesTls === true));
    const codes = await Promise.all(nodes.map(async (node) => `${node.name}: ${await stop(node)}`));
    assert.deepEqual(
      codes,
      nodes.map(({ name }) => `${name}: 0`),
    );
  });
});
