/** A zone that is to be signed returns SERVFAIL until it has a key and all its answers are compiled and signed, in the reference and in the answer table. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { decode } from 'dns-packet';
import { runSteps } from '../../../../../src/base/steps.ts';
import type { ZoneSigningSource } from '../../../../../src/dns/authority/records-at.ts';
import { types } from '../../../../../src/dns/protocol/codes.ts';
import { validated } from '../../../../../src/simulation/judge/dnssec/validator.ts';
import { anchorsOf, signedZones } from '../../../../support/dnssec-keys.ts';
import { pairOver } from '../../../../support/table-beside-reference.ts';
import { asker, demoTable, query, serviceAnswer } from '../../authority/demo.ts';

const edns = { edns: { flags: 0x8000 } };
const rcodeOf = (reply: Buffer | null) => (decode(reply ?? assert.fail('no reply')) as unknown as { readonly rcode: string }).rcode;
/** Both zones have keys; those in `waiting` are treated as if they had none yet. */
const withKeys = (waiting: readonly string[]): ZoneSigningSource => ({
  ...signedZones(['demo.local', 'inner.demo.local']),
  waitsForKey: (zone) => waiting.includes(zone.name),
});

describe('zone without its key', () => {
  const ask = asker(demoTable(withKeys(['inner.demo.local'])));
  for (const [name, type, rcode] of [
    ['inner.demo.local', 'SOA', 'SERVFAIL'],
    ['inner.demo.local', 'DNSKEY', 'SERVFAIL'],
    ['ns1.inner.demo.local', 'A', 'SERVFAIL'],
    ['absent.inner.demo.local', 'A', 'SERVFAIL'],
    // The parent zone has its key, but a proof that there is no DS would be false.
    ['inner.demo.local', 'DS', 'SERVFAIL'],
    ['demo.local', 'SOA', 'NOERROR'],
    ['absent.demo.local', 'A', 'NXDOMAIN'],
  ] as const) {
    it(`returns ${rcode} for ${name} ${type}`, () => {
      for (const asked of [{ type: types[type] }, { type: types[type], ...edns }]) {
        const {
          rcode: found,
          answers = [],
          authorities = [],
        } = ask(name, asked) as unknown as {
          rcode: string;
          answers?: unknown[];
          authorities?: unknown[];
        };
        assert.equal(found, rcode);
        if (rcode === 'SERVFAIL') assert.deepEqual([answers, authorities], [[], []], 'the response has no records');
      }
    });
  }

  it('is not answered before its key exists and all answers are signed', () => {
    const waiting = ['demo.local', 'inner.demo.local'];
    const signed = signedZones(waiting);
    const source = demoTable({ ...signed, waitsForKey: (zone) => waiting.includes(zone.name) });
    const { ask: asked, writer } = pairOver(source);
    const names = ['app.demo.local', 'absent.demo.local', 'deep.demo.local', 'ns1.inner.demo.local', 'x.y.app.demo.local'];
    const packets = names.map((name) => query(name, { type: types.A, ...edns }));
    const rcodes = () => packets.map((packet) => rcodeOf(asked(packet)));
    const failed = names.map(() => 'SERVFAIL');
    assert.deepEqual(rcodes(), failed);
    waiting.length = 0;
    // An answer that is published now would be signed, but not the negative responses.
    writer.publish([serviceAnswer('app.demo.local', { A: ['192.0.2.201'] })], Date.now());
    runSteps(writer.refresh(writer.names()));
    assert.deepEqual(rcodes(), failed);
    writer.replaceZones(source.zones, Date.now());
    const proofs = packets.map((packet) => validated(asked(packet) as Buffer, anchorsOf({ ...signed }), Date.now()));
    assert.deepEqual(proofs, ['answer', 'nxdomain', 'nodata', 'answer', 'nxdomain']);
  });
});
