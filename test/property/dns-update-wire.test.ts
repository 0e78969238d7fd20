/** Responses of a nameserver are input from the network: parsing never throws, always ends, and returns what was encoded. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type Answer, encode } from 'dns-packet';
import fc from 'fast-check';
import { nameOf } from '../../src/dns/protocol/names.ts';
import { parseResponse } from '../../src/publishers/dns-update/message.ts';
import { responseVerifier } from '../../src/publishers/dns-update/tsig.ts';
import { createZoneContents } from '../../src/publishers/dns-update/zone-transfer.ts';
import { tries } from '../support/tries.ts';

const answers: Answer[] = [
  { type: 'A', name: 'app.example.com', ttl: 60, data: '192.0.2.1' },
  { type: 'TXT', name: 'app._opengslb-a.example.com', ttl: 60, data: 'heritage=opengslb,opengslb/owner=opengslb' },
  { type: 'CNAME', name: 'alias.example.com', ttl: 60, data: 'app.example.com' },
];
const response = encode({
  type: 'response',
  id: 7,
  answers,
  additionals: [{ type: 'A', name: 'ns.example.com', ttl: 60, data: '192.0.2.53' }],
});
const key = { name: nameOf('opengslb')!, algorithm: 'hmac-sha256', secret: Buffer.from('secret') } as const;

function read(bytes: Buffer): void {
  const parsed = parseResponse(bytes);
  if (parsed === undefined) return;
  const contents = createZoneContents('example.com');
  for (const record of parsed.answers) contents.add(record);
  contents.found();
  const last = parsed.last && { ...parsed.last, record: { ...parsed.last.record, type: 250 } };
  assert.notEqual(responseVerifier(key, Buffer.alloc(32))(bytes, { ...parsed, last }, 0).result, 'signed');
}

describe('responses of a nameserver', () => {
  test('are parsed', () => {
    const parsed = parseResponse(response);
    assert.deepEqual([parsed?.id, parsed?.rcode, parsed?.answers.length, parsed?.last?.record.name], [7, 0, 3, nameOf('ns.example.com')]);
  });

  test('never throw, whatever they contain', () => {
    fc.assert(fc.property(fc.uint8Array({ maxLength: 600 }), (bytes) => read(Buffer.from(bytes))));
  });

  test('never throw after changes of a valid one', () => {
    const edits = fc.array(fc.tuple(fc.nat(response.length - 1), fc.nat(255)), { minLength: 1, maxLength: 5 });
    fc.assert(
      fc.property(edits, fc.nat(response.length), (changes, length) => {
        const bytes = Buffer.from(response);
        for (const [at, value] of changes) bytes.writeUInt8(value, at);
        read(bytes);
        read(bytes.subarray(0, length));
      }),
      tries(2_000),
    );
  });

  test('with a name that points to itself are rejected', () => {
    const loop = Buffer.from(response);
    loop.writeUInt16BE(0xc00c, 12);
    assert.equal(parseResponse(loop), undefined);
  });
});
