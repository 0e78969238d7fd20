/** Signing in worker threads: the same signatures as one by one, without blocking the event loop. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createResponder } from '../../src/dns/authority/responder.ts';
import { recordsToSign } from '../../src/dns/authority/zone-contents.ts';
import { createAnswerTable } from '../../src/dns/compiled/answer-table.ts';
import { signMany } from '../../src/dns/dnssec/sign-many.ts';
import { createSignatureStore } from '../../src/dns/dnssec/signatures.ts';
import type { SigningKey, ZoneSigning } from '../../src/dns/dnssec/zone-signing.ts';
import { types } from '../../src/dns/protocol/codes.ts';
import { zoneSet } from '../../src/dns/zones/zones.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { validated } from '../../src/simulation/judge/dnssec/validator.ts';
import { anchorsOf, named, newKey, signingWith } from '../support/dnssec-keys.ts';
import { asker, configure, query, serviceAnswer } from '../unit/dns/authority/demo.ts';

/** A large zone, a small zone, and an answer table with both. */
function manyNames(count: number, keys: Readonly<Record<string, SigningKey>> = { 'many.test': newKey(), 'few.test': newKey('P-384') }) {
  const byLoop = { count: 0 };
  const signings = new Map<string, ZoneSigning>(
    Object.entries(keys).map(([zone, key]) => {
      const watched = {
        ...key,
        sign: (data: Uint8Array) => {
          byLoop.count += 1;
          return key.sign(data);
        },
      };
      return [zone, signingWith(named(zone), watched)];
    }),
  );
  const names = Array.from({ length: count }, (_, index) => `n${index}.many.test`);
  const configuration = configure({ listen_address: '192.0.2.53:53', zones: ['many.test', 'few.test'] }, [...names, 'app.few.test']);
  const signingOf = (zone: { readonly name: string }) => signings.get(zone.name);
  const signatures = createSignatureStore({ signingOf, now: () => Date.now(), random: () => 0.5 });
  const table = createAnswerTable(zoneSet(configuration, '192.0.2.53:53'), { signingOf, signatures });
  table.publish([...names, 'app.few.test'].map((name) => serviceAnswer(name, { A: ['192.0.2.1', '192.0.2.2'] })));
  return { signings, signatures, table, signed: byLoop, names, signingOf };
}

describe('signMany', () => {
  it('signs all records in advance without blocking the event loop', { timeout: 60_000 }, async () => {
    const { signings, signatures, table, signed, names, signingOf } = manyNames(1000);
    let turns = 0;
    let isDone = false;
    const turn = () => {
      turns += 1;
      if (!isDone) setImmediate(turn);
    };
    setImmediate(turn);
    const count = await signMany(machine, signatures, recordsToSign(table));
    isDone = true;
    // For each name two addresses and an NSEC record. For each zone SOA, NS, DNSKEY, an NSEC record and an address of its nameserver.
    assert.equal(count, 3 * 1001 + 2 * 6);
    assert.equal(signed.count, 0, 'the threads signed, not the event loop');
    assert.equal(await signMany(machine, signatures, recordsToSign(table)), 0);

    const ask = asker(table);
    const anchors = anchorsOf({ signings, signatures, signingOf });
    for (const name of [...names.slice(0, 50), 'app.few.test', 'nowhere.few.test', 'nowhere.many.test', 'many.test']) {
      const outcome = ask(name, { edns: { flags: 0x8000 } }, 'tcp');
      validated(outcome.reply ?? assert.fail(), anchors, Date.now());
    }
    assert.equal(signed.count, 0);
    assert.ok(turns > count / 500, `the loop had ${turns} turns meanwhile`);
  });

  it('signs negative responses for withheld address families', async () => {
    const { signatures, table, signed } = manyNames(1);
    table.publish([serviceAnswer('n0.many.test', { A: ['192.0.2.1'], AAAA: 'nodata' })]);
    await signMany(machine, signatures, recordsToSign(table));
    const made = signed.count;
    const { reply } = asker(table)('n0.many.test', { type: types.AAAA, edns: { flags: 0x8000 } }, 'tcp');
    assert.equal(reply?.readUInt16BE(8), 4, 'SOA and NSEC, each with its signature');
    assert.equal(signed.count, made);
  });

  it('uses no threads for few records', async () => {
    const { signatures, table, signed } = manyNames(10);
    const count = await signMany(machine, signatures, recordsToSign(table));
    assert.equal(count, 3 * 11 + 2 * 6);
    assert.equal(signed.count, count);
  });

  it('rejects if a thread crashes, and remaining records are signed on demand', { timeout: 60_000 }, async () => {
    const unusable = { ...newKey(), privateKey: 'no key' as unknown as SigningKey['privateKey'] };
    const { signatures, table } = manyNames(400, { 'many.test': unusable });
    await assert.rejects(
      signMany(machine, signatures, recordsToSign(table)),
      /signing thread crashed \(.+\); remaining records are signed on demand/,
    );
    const outcome = createResponder(table).respond(
      query('n1.many.test', { edns: { flags: 0x8000 } }),
      { address: '::1', port: 1, transport: 'tcp' },
      { sequence: () => 0, random: () => 0 },
    );
    assert.equal((outcome as { rcode?: string }).rcode, 'NOERROR');
    assert.equal(signatures.size.signatures, 1);
  });
});
