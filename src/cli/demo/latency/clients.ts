/**
 * The clients of one place, a program of its own. Each of them looks the service up through a resolver and opens pages of the first address.
 * Half of them use a resolver of their place, which sends no client subnet; the others use a public one, which does. It sends the answers to
 * its parent in batches. Argument: `ClientsOptions` as JSON.
 */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { Agent, get } from 'node:http';
import { setTimeout as wait } from 'node:timers/promises';
import { decode, encode, RECURSION_DESIRED } from 'dns-packet';
import { service } from '../servers.ts';
import { addressAt, type Site } from './delaying-router.ts';
import { startForwardingResolver } from './forwarding-resolver.ts';
import { centre, hosts } from './places.ts';

export interface ClientsOptions {
  readonly place: Site;
  readonly clients: number;
  readonly families: readonly (4 | 6)[];
  readonly lookupsPerSecond: number;
}

export interface Lookup {
  readonly client: number;
  readonly family: 4 | 6;
  /** The first address of the answer; undefined: no response. */
  readonly address: string | undefined;
}

const [batchMs, lookupTimeoutMs, visitTimeoutMs] = [250, 1_000, 5_000];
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

function openPage(agent: Agent, localAddress: string, host: string, path: string): Promise<void> {
  return new Promise((resolve) => {
    const signal = AbortSignal.timeout(visitTimeoutMs);
    get({ agent, host, localAddress, path, signal }, (response) => response.resume().once('close', resolve)).once('error', () => resolve());
  });
}

const { place, clients, families, lookupsPerSecond } = JSON.parse(process.argv[2] ?? '') as ClientsOptions;
const lookups: Lookup[] = [];
let turn = 0;

/** A failed lookup or visit is not repeated: the client has its next turn soon. */
async function visit(client: number, family: 4 | 6): Promise<void> {
  const localAddress = addressAt(place, family, hosts.firstClient + client);
  const resolver = addressAt(client % 2 === 0 ? place : centre, family, hosts.resolver);
  const address = await lookUp(localAddress, resolver, family);
  lookups.push({ client, family, address });
  if (address === undefined) return;
  const agent = client % clientsPerKeptConnection === 0 ? keptConnections : new Agent({ keepAlive: true });
  for (let page = 0; page < pagesOfVisit; page += 1) {
    await openPage(agent, localAddress, address, '/');
    await wait(thinkMs);
  }
  if (turn % visitsPerDownload === 0) await openPage(agent, localAddress, address, '/download');
  if (agent !== keptConnections) agent.destroy();
}

for (const family of families) {
  const nameserver = addressAt(centre, family, hosts.server);
  await startForwardingResolver({ address: addressAt(place, family, hosts.resolver), nameserver, sendsSubnet: false });
}
setInterval(() => {
  void visit(Math.floor(turn / families.length) % clients, families[turn % families.length]!);
  turn += 1;
}, 1_000 / lookupsPerSecond);
setInterval(() => void process.send?.(lookups.splice(0)), batchMs);
