/**
 * Cost of the answer table without a network: CPU time per query and per change, how long new zones
 * block the event loop, memory, and the fastest way to copy bytes.
 *
 *     npm run bench -- dns table [names] [signed]
 */
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { recordsToSign } from '../../../src/dns/authority/zone-contents.ts';
import { answer } from '../../../src/dns/compiled/answer.ts';
import { createAnswerTable } from '../../../src/dns/compiled/answer-table.ts';
import { copyInto, type PacketBuffer, packetBufferOf } from '../../../src/dns/compiled/parsed-query.ts';
import { createTableReader } from '../../../src/dns/compiled/table-reader.ts';
import { createTableVariantSelector } from '../../../src/dns/compiled/table-variant-selector.ts';
import { createTableWriter, type TableWriter } from '../../../src/dns/compiled/table-writer.ts';
import { signMany } from '../../../src/dns/dnssec/sign-many.ts';
import { zoneSet } from '../../../src/dns/zones/zones.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import type { ServiceAnswer } from '../../../src/projections/answers/answers.ts';
import { rotatedAnswerSet } from '../../../src/projections/routing/answer-variants.ts';
import { signedZones } from '../../support/dnssec-keys.ts';
import { configure, query, serviceAnswer } from '../../unit/dns/authority/demo.ts';

const names = Number(process.argv[2] ?? 100_000);
const isSigned = process.argv[3] === 'signed';
const queries = 1_000_000;
const service = (index: number) => `svc-${index}.example.com`;
const addresses = (index: number, from = 0) =>
  [1, 2, 3].map((last) => `10.${(index >> 16) & 255}.${(index >> 8) & 255}.${((index & 63) << 2) + last + from}`);
const answerOf = (index: number, from = 0): ServiceAnswer =>
  serviceAnswer(service(index), { A: addresses(index, from).map((each) => each.replace(/\d+$/, (last) => `${Number(last) % 256}`)) });

const client = { transport: 'udp' } as const;
const line = (what: string, value: string) => console.log(`  ${what.padEnd(58)}${value.padStart(16)}`);

function timed<T>(task: () => T): { readonly result: T; readonly ms: number } {
  // CPU time instead of real time, to reduce the effect of other programs.
  const began = process.cpuUsage();
  const result = task();
  const { user, system } = process.cpuUsage(began);
  return { result, ms: (user + system) / 1000 };
}

/** Packets as in a batch of a socket: each in its own buffer, with the query written again before each answer. */
function measure(what: string, writer: TableWriter, packets: readonly Buffer[]): void {
  const reader = createTableReader({ control: writer.control, workers: writer.workers, worker: 0 }, writer.buffers());
  const selector = createTableVariantSelector(Math.random);
  const slots = Array.from({ length: 64 }, () => packetBufferOf(new Uint8Array(4096)));
  const copy = () => {
    for (let index = 0; index < queries; index += 1) slots[index & 63]!.bytes.set(packets[index % packets.length]!);
  };
  const answered = () => {
    for (let index = 0; index < queries; index += 1) {
      const packet = packets[index % packets.length]!;
      const slot = slots[index & 63]!;
      slot.bytes.set(packet);
      answer(slot, packet.length, client, reader, selector);
    }
  };
  answered();
  const rounds = [0, 1, 2, 3, 4].map(() => {
    const floor = timed(copy).ms;
    return ((timed(answered).ms - floor) * 1000) / queries;
  });
  const heapBefore = process.memoryUsage().heapUsed;
  answered();
  const grown = process.memoryUsage().heapUsed - heapBefore;
  line(what, `${rounds.sort((a, b) => a - b)[2]!.toFixed(3)} µs`);
  if (grown > queries) line('', `${(grown / queries).toFixed(1)} bytes allocated per query!`);
}

const [source0, target0] = [packetBufferOf(new Uint8Array(new SharedArrayBuffer(1 << 17))), packetBufferOf(new Uint8Array(4096))];
type Copy = (from: PacketBuffer, start: number, bytes: number, to: PacketBuffer) => void;
const copies: Readonly<Record<string, Copy>> = {
  loop: (from, start, bytes, to) => {
    for (let index = 0; index < bytes; index += 1) to.bytes[41 + index] = from.bytes[start + index]!;
  },
  view: (from, start, bytes, to) => to.bytes.set(from.bytes.subarray(start, start + bytes), 41),
  copyInto: (from, start, bytes, to) => copyInto(to, 41, from, start, bytes),
};

function copying(): void {
  for (const bytes of [16, 130, 500, 1000]) {
    const times = Object.entries(copies).map(([name, copy]) => {
      const rounds = 500_000;
      const run = () => {
        for (let round = 0; round < rounds; round += 1) copy(source0, (round * 8) & 0xffff, bytes, target0);
      };
      const best = Math.min(...[0, 1, 2, 3].map(() => timed(run).ms));
      return `${name} ${((best * 1e6) / rounds).toFixed(0)} ns`;
    });
    line(`copy ${bytes} bytes`, times.join(', '));
  }
}

/** Memory in use. `--expose-gc` makes it exact. */
function held(what: string): void {
  globalThis.gc?.();
  const { heapUsed, external, arrayBuffers, rss } = process.memoryUsage();
  const [objects, bytes, resident] = [heapUsed, external + arrayBuffers, rss].map((each) => (each / 2 ** 20).toFixed(0));
  line(`memory with ${what}`, `${objects} MiB of objects, ${bytes} of bytes, ${resident} resident`);
}

copying();
held('nothing');
const zone = { name: 'example.com', nameservers: [{ name: 'ns1.example.com', address: '192.0.2.53' }] };
const domains = Array.from({ length: names }, (_, index) => service(index));
const built = timed(() => zoneSet(configure({ zones: [zone] }, domains), '192.0.2.53:53'));
line('zones from the configuration', `${built.ms.toFixed(0)} ms`);
held('zones');
const signed = isSigned ? signedZones(['example.com']) : undefined;
const source = createAnswerTable(built.result, signed);
const filled = timed(() => source.publish(domains.map((_, index) => answerOf(index))));
line('answers into the reference table', `${filled.ms.toFixed(0)} ms`);
held('answers');
if (signed !== undefined) {
  await signMany(machine, signed.signatures, recordsToSign(source));
  held(`${signed.signatures.size.signatures} signatures of ${(signed.signatures.size.bytes / 2 ** 20).toFixed(0)} MiB`);
}
const made = timed(() => createTableWriter(source, { workers: 2 }));
const writer = made.result;
const size = writer.size();
line(`${size.names} names${isSigned ? ', signed' : ''}: compiled`, `${made.ms.toFixed(0)} ms`);
line(
  'bytes of the table per name, used and in total',
  `${(size.usedBytes / size.names).toFixed(0)}, ${(size.bufferBytes / size.names).toFixed(0)}`,
);
held('the table');

const spread = (index: number) => (index * 7_919) % names;
const some = Array.from({ length: 50_000 }, (_, index) => spread(index));
measure(
  'A, 10 names',
  writer,
  Array.from({ length: 10 }, (_, index) => query(service(index))),
);
measure(
  'A, all names',
  writer,
  some.map((index) => query(service(index))),
);
measure(
  'A with EDNS',
  writer,
  some.map((index) => query(service(index), { edns: {} })),
);
measure(
  'A with EDNS and DO',
  writer,
  some.map((index) => query(service(index), { edns: { flags: 0x8000 } })),
);
measure(
  'NODATA',
  writer,
  some.map((index) => query(service(index), { type: 28 })),
);
measure(
  'NXDOMAIN',
  writer,
  some.map((index) => query(`x${service(index)}`)),
);
measure(
  'NXDOMAIN with DO',
  writer,
  some.map((index) => query(`x${service(index)}`, { edns: { flags: 0x8000 } })),
);
measure('REFUSED', writer, [query('www.example.net')]);

const changes = isSigned ? 300 : 3000;
const all = timed(() => {
  for (let change = 0; change < changes; change += 1) writer.publish([answerOf(spread(change), 100 + (change & 1))], 1_700_000_001_000);
});
line('one service changed', `${((all.ms * 1000) / changes).toFixed(0)} µs`);
const many = Array.from({ length: 400 }, (_, index) => ({ address: `10.9.${index >> 8}.${index & 255}`, weight: 1 }));
const answerOfMany = (servers: typeof many): ServiceAnswer => {
  const A = { tier: 'healthy' as const, answerSet: rotatedAnswerSet(servers, servers.length) };
  return { ...serviceAnswer(service(0), {}), families: { A, AAAA: undefined } };
};
const changesOfMany = 50;
const large = timed(() => {
  for (let change = 0; change < changesOfMany; change += 1) writer.publish([answerOfMany(many.slice(change % 3))], 1_700_000_001_000);
});
line('a service with 400 servers and `answers: all` changed', `${(large.ms / changesOfMany).toFixed(1)} ms`);
writer.publish([answerOf(0)], 1_700_000_001_000);
line('retired blocks', `${writer.size().retiredBlocks}`);

const loop = monitorEventLoopDelay({ resolution: 1 });
const others = zoneSet(configure({ zones: [zone] }, domains), '192.0.2.53:53');
loop.enable();
const replaceBegan = performance.now();
await writer.replaceZonesInBackground(others, 1_700_000_002_000);
line('all zones replaced in the background', `${(performance.now() - replaceBegan).toFixed(0)} ms`);
loop.disable();
line('event loop blocked at most, and p99', `${(loop.max / 1e6).toFixed(0)} ms, ${(loop.percentile(99) / 1e6).toFixed(0)} ms`);
held('everything, replaced');
