/**
 * The clients of one place, a program of its own. Each of them looks the service up through the resolver of its provider, and opens pages of
 * the first address. It sends the visits to its parent in batches. Argument: `ClientsOptions` as JSON.
 */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { Agent, get } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as wait } from 'node:timers/promises';
import { decode, encode, RECURSION_DESIRED } from 'dns-packet';
import { service } from '../machines.ts';
import { addressAt } from './delaying-router.ts';
import { startForwardingResolver } from './forwarding-resolver.ts';
import { centre, clientNetworksOf, hosts, type Place, resolverOf } from './places.ts';

export interface ClientsOptions {
  readonly place: Place;
  readonly families: readonly (4 | 6)[];
  /** Whether another program is the resolver. */
  readonly hasResolver: boolean;
  /** Whether some clients keep their connections after a visit. */
  readonly keepsConnections: boolean;
}

export interface Visit {
  readonly family: 4 | 6;
  /** The name of the server that answered the first page; undefined: none did. */
  readonly server: string | undefined;
}

const [clients, visitsPerSecond] = [100, 80];
const [batchMs, lookupTimeoutMs, visitTimeoutMs] = [100, 1_000, 5_000];
/** Pages of a visit, and the time between them. Meanwhile, a client delays its acknowledgement of the last page. */
const [pagesOfVisit, thinkMs] = [5, 30];
/** One of so many visits downloads a file as well. */
const visitsPerDownload = 20;

/** One of so many clients keeps its connections after a visit. The lowest round-trip time of such a connection can be old. */
const clientsPerKeptConnection = 5;
const keptConnections = new Agent({ keepAlive: true });

async function lookUp(localAddress: string, resolver: string, family: 4 | 6): Promise<string | undefined> {
  const socket = createSocket(`udp${family}`);
  try {
    socket.bind(0, localAddress);
    await once(socket, 'listening');
    const type = family === 4 ? 'A' : 'AAAA';
    socket.send(encode({ type: 'query', id: 1, flags: RECURSION_DESIRED, questions: [{ type, name: service }] }), 53, resolver);
    const [reply] = (await once(socket, 'message', { signal: AbortSignal.timeout(lookupTimeoutMs) })) as [Buffer];
    return decode(reply).answers?.flatMap((answer) => (answer.type === type ? [answer.data as string] : []))[0];
  } catch {
    return undefined;
  } finally {
    socket.close();
  }
}

/** Returns its text; undefined: the request failed. */
function openPage(agent: Agent, localAddress: string, host: string, path: string): Promise<string | undefined> {
  return new Promise((resolve) => {
    const signal = AbortSignal.timeout(visitTimeoutMs);
    const fail = () => resolve(undefined);
    get({ agent, host, localAddress, path, signal }, (response) => text(response).then(resolve, fail)).on('error', fail);
  });
}

const { place, families, hasResolver, keepsConnections } = JSON.parse(process.argv[2] ?? '') as ClientsOptions;
const networks = clientNetworksOf(place);
const visits: Visit[] = [];
let turn = 0;

/** A failed lookup or visit is not repeated: the client has its next turn soon. */
async function visit(client: number, family: 4 | 6): Promise<void> {
  const localAddress = addressAt(networks[client % networks.length]!, family, hosts.firstClient + client);
  const address = await lookUp(localAddress, resolverOf(place, family), family);
  if (address === undefined) return;
  const agent = keepsConnections && client % clientsPerKeptConnection === 0 ? keptConnections : new Agent({ keepAlive: true });
  for (let page = 0; page < pagesOfVisit; page += 1) {
    const body = await openPage(agent, localAddress, address, '/');
    if (page === 0) visits.push({ family, server: body?.trim() });
    await wait(thinkMs);
  }
  if (turn % visitsPerDownload === 0) await openPage(agent, localAddress, address, '/download');
  if (agent !== keptConnections) agent.destroy();
}

for (const family of hasResolver ? [] : families) {
  const nameserver = addressAt(centre, family, hosts.server);
  await startForwardingResolver({ address: resolverOf(place, family), nameserver });
}
setInterval(() => {
  void visit(Math.floor(turn / families.length) % clients, families[turn % families.length]!);
  turn += 1;
}, 1_000 / visitsPerSecond);
setInterval(() => void process.send?.(visits.splice(0)), batchMs);
