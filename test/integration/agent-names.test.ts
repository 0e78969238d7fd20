/**
 * An attacker with the gossip key, which every agent has, uses the names of agents and fills the member list. A restarted agent
 * and a new one are still accepted, and their servers are in DNS.
 */
import assert from 'node:assert/strict';
import type { Socket } from 'node:dgram';
import { once } from 'node:events';
import { createServer, type Server } from 'node:net';
import { after, before, it } from 'node:test';
import type { Message, NodeRecord } from '../../src/cluster/gossip/wire/messages.ts';
import { api, freePort } from '../e2e/overwatch-process.ts';
import {
  type AgentPlace,
  type AgentProcess,
  type AttackedOverwatch,
  makeAgent,
  startAttackedOverwatch,
} from '../support/attacked-overwatch.ts';
import { gossipWaiting } from '../support/gossip-members.ts';
import { datagramOf, frameOf, openStranger, writeStream } from '../support/hostile-peer.ts';
import { until } from '../support/until.ts';

const backends = { restarted: '127.0.0.21', new: '127.0.0.22' } as const;
type Name = keyof typeof backends;
const names = Object.keys(backends) as Name[];
const attacker = '127.0.0.66';

let overwatch: AttackedOverwatch;
const servers: Server[] = [];
const places = new Map<Name, AgentPlace>();
const agents: AgentProcess[] = [];
let socket: Socket;
let claiming: NodeJS.Timeout | undefined;

before(async () => {
  overwatch = await startAttackedOverwatch();
  for (const name of names) {
    const backend = { address: backends[name], port: await freePort(backends[name]) };
    const server = createServer((connection) => connection.end()).listen(backend.port, backend.address);
    servers.push(server);
    await once(server, 'listening');
    places.set(name, await makeAgent({ name, key: overwatch.key, overwatchNode: overwatch.place, backend }));
  }
  socket = await openStranger(attacker);
});
after(async () => {
  clearInterval(claiming);
  socket?.close();
  for (const agent of agents) await agent.end('SIGKILL');
  for (const place of places.values()) await place.remove();
  for (const server of servers) server.close();
  await overwatch?.close();
});

async function startAgent(name: Name): Promise<AgentProcess> {
  const agent = await (places.get(name) as AgentPlace).start();
  agents.push(agent);
  return agent;
}
const answers = async (name: Name) => (await overwatch.answer()).includes(backends[name]);
const heartbeats = async (name: Name) =>
  (await overwatch.events('heartbeat.received')).flatMap(({ data }) => data.heartbeats).filter(({ agent }) => agent === name).length;

const nothing = new Uint8Array();
const vsn = Uint8Array.of(1, 5, 2, 0, 0, 0);

/** Claims both names for the address of the attacker, 20 times a second, with a higher incarnation each time. */
function claimNames(): void {
  let incarnation = 1_000;
  const addr = Uint8Array.from(attacker.split('.').map(Number));
  claiming = setInterval(() => {
    incarnation += 1;
    const messages = names.flatMap((node): Message[] => [
      { type: 'dead', incarnation, node, from: node },
      { type: 'alive', incarnation: incarnation + 1, node, addr, port: 9, meta: nothing, vsn },
    ]);
    socket.send(datagramOf(messages, overwatch.key), overwatch.gossipPort, '127.0.0.1');
  }, 50);
}

async function fillMemberList(): Promise<void> {
  const nodes = Array.from({ length: 30_000 }, (_, index): NodeRecord => {
    const addr = Uint8Array.of(127, 66, index >> 8, index & 255);
    return { name: `invented-${index}`, addr, port: 9, meta: nothing, incarnation: 1, state: 'alive', vsn };
  });
  const frame = frameOf({ type: 'pushPull', join: false, userState: nothing, nodes }, overwatch.key);
  await writeStream(overwatch.gossipPort, frame, attacker);
  await until('the member list is full', async () => (await overwatch.metric('gossip_members_total')) >= 19_900, {
    ...gossipWaiting,
    withinMs: 60_000,
  });
}

it('does not keep out a restarted agent or a new one', { timeout: 400_000 }, async () => {
  const first = await startAgent('restarted');
  await until('the agent is in DNS', () => answers('restarted'), { ...gossipWaiting, withinMs: 90_000 });
  await first.end('SIGTERM');
  await until('it left', async () => !(await answers('restarted')), { ...gossipWaiting, withinMs: 90_000 });

  claimNames();
  await fillMemberList();
  const before = await heartbeats('restarted');
  for (const name of names) {
    await startAgent(name);
    await until(`${name} is in DNS during the attack`, () => answers(name), {
      ...gossipWaiting,
      withinMs: 90_000,
      instead: () => agents.at(-1)?.output(),
    });
  }
  await until(
    'heartbeats of both arrive',
    async () => (await heartbeats('restarted')) > before + 3 && (await heartbeats('new')) > 3,
    gossipWaiting,
  );
  const { body } = await api<{ agents: { agent_id: string; status: string }[] }>(`${overwatch.apiUrl}/overwatch/agents`);
  assert.deepEqual(new Map(body.agents.map(({ agent_id: id, status }) => [id, status])), new Map(names.map((name) => [name, 'healthy'])));
});
