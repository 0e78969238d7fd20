/**
 * Answers that depend on the client, with real numbers of clients: a whole country database, and measured latencies of 100,000 client
 * networks. Prints the CPU time and memory of their part of the answer table, the CPU time of a query without its network, and the CPU
 * time from a changed client network to the changed answer. The last two are compared with a plain query and with compiling all clients.
 *
 *     npm run bench -- dns clients
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { isRejection } from '../../../src/commands/command.ts';
import { answer } from '../../../src/dns/compiled/answer.ts';
import { packetBufferOf } from '../../../src/dns/compiled/parsed-query.ts';
import { beginReading, createTableReader, endReading, type TableBuffers } from '../../../src/dns/compiled/table-reader.ts';
import { createTableVariantSelector } from '../../../src/dns/compiled/table-variant-selector.ts';
import { createTableWriter } from '../../../src/dns/compiled/table-writer.ts';
import { readCountryDatabase } from '../../../src/dns/geography/country-database.ts';
import { createGeography } from '../../../src/dns/geography/geography.ts';
import { databaseFile } from '../../../src/dns/geography/load-database.ts';
import { answerPublisher } from '../../../src/dns/publication/published-answers.ts';
import { createEngine, type Listener } from '../../../src/engine/engine.ts';
import { openMemoryLog } from '../../../src/engine/log/memory-log.ts';
import type { NewEvent } from '../../../src/events/event.ts';
import { virtualClock } from '../../../src/platform/clock.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { signedZones } from '../../support/dnssec-keys.ts';
import { applying, configurationOf, order, unchecked } from '../../support/given.ts';
import { query, subnetOption } from '../../unit/dns/authority/demo.ts';
import { clientNetworkAt, continents, latencyReports } from './client-networks.ts';
import { median } from './results.ts';

const algorithms = ['round-robin', 'geolocation', 'learned_latency'] as const;
const namesEach = 300;
const nameOf = (algorithm: string, index: number) => `${algorithm.replace('_', '-')}-${index % namesEach}.example.com`;
const learned = nameOf('learned_latency', 0);

const configuration = configurationOf({
  overwatch: {
    ...unchecked.overwatch,
    agent_tokens: { [learned]: 'a token of the first name' },
    geolocation: { database_path: 'builtin' },
    latency_learning: { services: [learned] },
  },
  dns: { zones: ['example.com'] },
  regions: continents.map((continent, place) => ({
    name: continent,
    continents: [continent],
    servers: algorithms.flatMap((algorithm) =>
      Array.from({ length: namesEach }, (_, index) => ({
        service: nameOf(algorithm, index),
        address: `192.0.${place}.${1 + (index % 254)}`,
      })),
    ),
  })),
  domains: algorithms.flatMap((algorithm) =>
    Array.from({ length: namesEach }, (_, index) => ({
      name: nameOf(algorithm, index),
      routing_algorithm: algorithm,
      regions: [...continents],
    })),
  ),
});

const line = (what: string, value: string) => console.log(`  ${what.padEnd(58)}${value.padStart(24)}`);
const mebibytes = (bytes: number) => `${(bytes / 2 ** 20).toFixed(1)} MiB`;

/** CPU time instead of real time, because other programs are running. */
async function cpuMs(task: () => unknown): Promise<number> {
  const began = process.cpuUsage();
  await task();
  const { user, system } = process.cpuUsage(began);
  return (user + system) / 1_000;
}

async function medianCpuMs(times: number, task: (round: number) => unknown): Promise<number> {
  const all: number[] = [];
  for (let round = 0; round < times; round += 1) all.push(await cpuMs(() => task(round)));
  return median(all) ?? Number.NaN;
}

/* The state of an overwatch, its answer table, and a reader like those of the DNS workers. */

const listeners: Listener[] = [];
const log = openMemoryLog({ node: 'bench' });
const engine = createEngine(machine.time, { clock: virtualClock(1_000), random: () => 0.5, log }, listeners, (error) => {
  throw error;
});
const execute = async (command: Parameters<typeof order>[0]) => {
  const outcome = await engine.execute(order(command));
  if (isRejection(outcome)) throw new Error(outcome.error);
};
engine.start();
await execute(applying(configuration, { force: true }));
const geography = createGeography(engine.state);
const sent: TableBuffers[] = [];
const publisher = answerPublisher(machine, engine.state, geography);
const writer = createTableWriter(publisher.firstTable(signedZones([])), {
  workers: 1,
  onBuffers: (buffers) => sent.push(buffers),
});
const withoutClients = writer.size().usedBytes;

const database = readCountryDatabase(machine, databaseFile(machine.system, 'builtin'));
const { type, builtAt, digest } = database;
await execute({ kind: 'recordGeoDatabase', type, builtAt, digest });
geography.databases = { database_path: database };
engine.observe(...(latencyReports(learned) as [NewEvent]));
// Observations are applied before a later command.
await execute({ kind: 'attestAnswers' });

const clients = geography.clients();
const ranges = clients.layers.reduce((sum, layer) => sum + layer[32].numbers.length + layer[128].numbers.length, 0);
console.log(`${ranges} address ranges and ${engine.state.latencies.size} client networks with latencies`);
const compileMs = await medianCpuMs(5, () => {
  // Other objects, so that the writer does not recognize them.
  writer.setClients({ ...clients, layers: clients.layers.map((layer) => ({ ...layer })) });
  writer.updateLatencies();
});
writer.setClients(clients);
line('CPU time to compile all clients', `${compileMs.toFixed(0)} ms`);
line('their memory in the answer table', mebibytes(writer.size().usedBytes - withoutClients));
listeners.push(publisher.listener);
publisher.begin(writer);

const reader = createTableReader({ control: writer.control, workers: 1, worker: 0 }, writer.buffers());
const selector = createTableVariantSelector(() => 0.5);
const slots = Array.from({ length: 64 }, () => packetBufferOf(new Uint8Array(4_096)));
const overUdp = { transport: 'udp' } as const;

function answerAll(packets: readonly Buffer[]): void {
  beginReading(reader, () => sent.find(({ generation }) => generation > reader.generation));
  for (const [index, packet] of packets.entries()) {
    const slot = slots[index % slots.length]!;
    slot.bytes.set(packet);
    answer(slot, packet.length, overUdp, reader, selector);
  }
  endReading(reader);
}

const learnedNetworks = [...engine.state.latencies.values()].filter(({ regions }) => regions.length > 0).length;
if (learnedNetworks < engine.state.latencies.size) throw new Error(`only ${learnedNetworks} of the latencies count`);

/* Queries without their network: the cost of parsing, searching and writing. */

const queries = 1 << 15;
const anyClient = (index: number) => ({ edns: { options: subnetOption(1, 24, 0, clientNetworkAt(index)) } });
/** Providers of the internet in Europe and America have such networks. */
const anyClient6 = (index: number) => {
  const [a, b, c] = clientNetworkAt(index);
  return { edns: { options: subnetOption(2, 56, 0, [a % 2 === 0 ? 0x2a : 0x26, a % 16, b, c, a, b, c]) } };
};
const kinds = {
  plain: (index: number) => query(nameOf('round-robin', index)),
  'plain, with a client subnet': (index: number) => query(nameOf('round-robin', index), anyClient(index)),
  'geolocation, with a client subnet': (index: number) => query(nameOf('geolocation', index), anyClient(index)),
  'geolocation, with a client subnet of IPv6': (index: number) => query(nameOf('geolocation', index), anyClient6(index)),
  'learned_latency, with a client subnet': (index: number) => query(nameOf('learned_latency', index), anyClient(index)),
};
const packets = Object.entries(kinds).map(([kind, at]) => ({ kind, all: Array.from({ length: queries }, (_, index) => at(index)) }));
const rounds: number[][] = [];
for (let round = 0; round < 15; round += 1) {
  const row: number[] = [];
  for (const { all } of packets) row.push(((await cpuMs(() => answerAll(all))) * 1e6) / queries);
  // The first rounds run before the code is optimized.
  if (round >= 4) rounds.push(row);
}
console.log('CPU time of a query without its network');
for (const [index, { kind }] of packets.entries()) {
  const ns = median(rounds.map((row) => row[index]!)) ?? Number.NaN;
  const ratio = median(rounds.map((row) => row[index]! / row[0]!)) ?? Number.NaN;
  line(kind, `${ns.toFixed(0)} ns, ${ratio.toFixed(2)} of plain`);
}

/* One changed network. */

/** The last byte but one of the address in the answer is the number of its region. */
function regionFor(name: string, index: number): string {
  const packet = query(name, { edns: { options: subnetOption(1, 24, 0, clientNetworkAt(index)) } });
  answerAll([packet]);
  // The question is followed by a record: 12 bytes up to the address.
  const end = packet.length - 22;
  return continents[slots[0]!.bytes[end + 12 + 2]!]!;
}
const otherRegion = (region: string) => continents[(continents.indexOf(region as 'EU') + 1) % continents.length]!;

async function timeChanges(what: string, name: string, change: (index: number, region: string) => unknown): Promise<void> {
  const ms = await medianCpuMs(21, async (index) => {
    const region = otherRegion(regionFor(name, index));
    await change(index, region);
    for (let turn = 0; regionFor(name, index) !== region; turn += 1) {
      if (turn === 1_000) throw new Error(`${what}: the answer did not change to ${region}`);
      await nextTurn();
    }
  });
  line(what, `${ms.toFixed(2)} ms, ${(ms / compileMs).toFixed(4)} of all clients`);
}

console.log('CPU time until the answer changed');
const networkAt = (index: number) => `${clientNetworkAt(index).join('.')}.0/24`;
await timeChanges('latency of one network', nameOf('learned_latency', 1), (index, region) =>
  engine.observe({
    type: 'latency.reported',
    data: { agent: `agent-${region}`, networks: [{ network: networkAt(index), rttUs: 100, samples: 10 }] },
  }),
);
await timeChanges('region of one network', nameOf('geolocation', 1), (index, region) =>
  execute({ kind: 'setGeoMapping', cidr: networkAt(index), region, comment: null }),
);
publisher.stop();
await engine.stop();
