/** Responses of a nameserver are input from the network: parsing never throws, always ends, and returns what was encoded. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type Answer, encode } from 'dns-packet';
import * as fc from 'fast-check';
import { nameOf } from '../../src/dns/protocol/names.ts';
import { encodeRequest, opcodes, parseResponse } from '../../src/dns/update/message.ts';
import { authenticate } from '../../src/dns/update/received-update.ts';
import { responseVerifier, signRequest } from '../../src/dns/update/tsig.ts';
import { createZoneContents } from '../../src/outputs/publishers/dns-update/zone-transfer.ts';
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
  const last = parsed.last && { ...parsed.last, type: 250 };
  assert.notEqual(responseVerifier(key, Buffer.alloc(32))(bytes, { ...parsed, last }, 0).result, 'signed');
}

describe('responses of a nameserver', () => {
  test('are parsed', () => {
    const parsed = parseResponse(response);
    assert.deepEqual([parsed?.id, parsed?.rcode, parsed?.answers.length, parsed?.last?.name], [7, 0, 3, nameOf('ns.example.com')]);
  });

  test('never throw, whatever they contain', async () => {
    await fc.assert(fc.property(fc.uint8Array({ maxLength: 600 }), (bytes) => read(Buffer.from(bytes))));
  });

  test('never throw after changes of a valid one', async () => {
    const edits = fc.array(fc.tuple(fc.nat(response.length - 1), fc.nat(255)), { minLength: 1, maxLength: 5 });
    await fc.assert(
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

test('a changed update is never authenticated, and gets no response that is longer than itself', async () => {
  const updates = [{ name: nameOf('_acme-challenge.example.com')!, type: 16, class: 1, ttlSeconds: 60, rdata: Buffer.from('\x01a') }];
  const request = encodeRequest({ id: 7, opcode: opcodes.update, name: nameOf('example.com')!, type: 6, updates });
  const signed = signRequest(request, key, 0).bytes;
  assert.ok(!Buffer.isBuffer(authenticate(signed, [key])));
  const edits = fc.array(fc.tuple(fc.nat(signed.length - 1), fc.nat(255)), { maxLength: 5 });
  const lengths = fc.oneof(fc.constant(signed.length), fc.integer({ min: 12, max: signed.length }));
  await fc.assert(
    fc.property(edits, lengths, (changes, length) => {
      const bytes = Buffer.from(signed);
      for (const [at, value] of changes) bytes.writeUInt8(value, at);
      const result = authenticate(bytes.subarray(0, length), [key]);
      if (Buffer.isBuffer(result)) assert.ok(result.length <= length);
      // A forwarder may change the id.
      else assert.deepEqual(bytes.subarray(2, request.length), signed.subarray(2, request.length));
    }),
    tries(2_000),
  );
});
