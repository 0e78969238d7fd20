/**
 * Cost of signing 100,000 names with three servers each: the duration with all cores, the longest block of the event
 * loop, the memory of all signatures, and the cost of a change. `npm run bench -- dns signing [names]`.
 */
import { monitorEventLoopDelay, performance } from 'node:perf_hooks';
import { recordsToSign } from '../../../src/dns/authority/zone-contents.ts';
import { createAnswerTable } from '../../../src/dns/compiled/answer-table.ts';
import { signMany } from '../../../src/dns/dnssec/sign-many.ts';
import { createSignatureStore } from '../../../src/dns/dnssec/signatures.ts';
import type { ZoneSigning } from '../../../src/dns/dnssec/zone-signing.ts';
import type { Zone } from '../../../src/dns/zones/zone.ts';
import { zoneSet } from '../../../src/dns/zones/zones.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { named, newKey, signingWith } from '../../support/dnssec-keys.ts';
import { configure, serviceAnswer } from '../../unit/dns/authority/demo.ts';

const count = Number(process.argv[2] ?? 100_000);
const names = Array.from({ length: count }, (_, index) => `service-${index}.gslb.example`);
const print = (what: string, value: string) => console.log(`${what.padEnd(46)} ${value}`);
const millis = (since: number) => performance.now() - since;

const signing: ZoneSigning = signingWith(named('gslb.example'), newKey());
const signatures = createSignatureStore({ signingOf: () => signing, now: () => Date.now(), random: Math.random });
const configuration = configure({ listen_address: '192.0.2.53:53', zones: ['gslb.example'] }, names);
const table = createAnswerTable(zoneSet(configuration, '192.0.2.53:53'), { signingOf: () => signing, signatures });
const serversOf = (index: number) => [1, 2, 3].map((last) => `10.${(index >> 16) & 255}.${(index >> 8) & 255}.${(index & 63) * 4 + last}`);
table.publish(names.map((name, index) => serviceAnswer(name, { A: serversOf(index) })));
const zone = table.zones.zones.get(named('gslb.example')) as Zone;

let begun = performance.now();
const ring = table.dnssec?.denialOf(zone);
print('names', String(count));
print('NSEC chain, sorted', `${millis(begun).toFixed(0)} ms for ${ring?.owners.length}`);

const delay = monitorEventLoopDelay({ resolution: 1 });
const before = process.cpuUsage();
delay.enable();
begun = performance.now();
const made = await signMany(machine, signatures, recordsToSign(table));
const tookMs = millis(begun);
delay.disable();
const { user, system } = process.cpuUsage(before);
print('signatures', String(made));
print('signed on all cores in', `${(tookMs / 1000).toFixed(1)} s, ${((user + system) / made).toFixed(1)} µs of CPU each`);
print('event loop blocked', `at most ${(delay.max / 1e6).toFixed(0)} ms, p99 ${(delay.percentile(99) / 1e6).toFixed(1)} ms`);
print('signature cache', `${(signatures.size.bytes / 2 ** 20).toFixed(1)} MiB, ${(signatures.size.bytes / made).toFixed(0)} bytes each`);

const beforeWalk = process.cpuUsage();
let walked = 0;
for (const [where, rrset] of recordsToSign(table)) walked += signatures.signaturesOver(where, rrset).length;
const walk = process.cpuUsage(beforeWalk);
print(
  'all signatures checked, none due',
  `${((walk.user + walk.system) / walked).toFixed(1)} µs of CPU each, ${((walk.user + walk.system) / 1e6).toFixed(1)} s`,
);

begun = performance.now();
const changes = 2000;
for (let change = 0; change < changes; change += 1) {
  const rrset = {
    owner: named(names[change % count] as string),
    type: 1,
    ttlSeconds: 20,
    rdata: [Buffer.from([192, 0, change >> 8, change & 255])],
  };
  signatures.signaturesOver(zone, rrset);
}
print('a new answer signed', `${((1000 * millis(begun)) / changes).toFixed(1)} µs`);
print('resident', `${(process.memoryUsage.rss() / 2 ** 20).toFixed(0)} MiB with zones, answers and this benchmark`);
