/** RFC 8945 sections 5.2 and 5.3. `test/integration/acme.test.ts` has dig and nsupdate as clients. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { decode } from 'dns-packet';
import { controlOf, countsOf } from '../../../../src/dns/compiled/control.ts';
import { packetBufferOf } from '../../../../src/dns/compiled/parsed-query.ts';
import { createTableVariantSelector } from '../../../../src/dns/compiled/table-variant-selector.ts';
import { nameOf } from '../../../../src/dns/protocol/names.ts';
import { createQueryProcessor } from '../../../../src/dns/server/query-processor.ts';
import { createResponseLimiter } from '../../../../src/dns/server/rate-limit.ts';
import { createTableReaders } from '../../../../src/dns/server/table-readers.ts';
import { parseResponse, rcodes } from '../../../../src/dns/update/message.ts';
import { parseSignature, responseVerifier, signRequest, type TsigKey } from '../../../../src/dns/update/tsig.ts';
import { demoTable, optRecord, query } from '../authority/demo.ts';

const key: TsigKey = { name: nameOf('host1')!, algorithm: 'hmac-sha256', secret: Buffer.from('secret') };
const now = 1_800_000_000;

function serving(transport: 'udp' | 'tcp' = 'udp', known = key) {
  const readers = createTableReaders(demoTable(), 1);
  const { control, workers } = readers.writer;
  const answers = createQueryProcessor({
    ...readers.updateFor(0),
    counts: readers.counts[0]!,
    transport,
    selector: createTableVariantSelector(() => 0),
    slot: { control, workers, worker: 0 },
    tsig: { keys: () => [known], nowSeconds: () => now },
    rateLimiter: createResponseLimiter(7),
    receive: () => undefined,
    onError: assert.ifError,
  });
  const buffer = packetBufferOf(Buffer.alloc(8_192));
  answers.setClient(Uint8Array.of(192, 0, 2, 1), 0, 4);
  answers.beginBatch();
  const ask = (packet: Buffer) => {
    buffer.bytes.set(packet);
    return Buffer.from(buffer.bytes.subarray(0, answers.answer(buffer, packet.length)));
  };
  const askSigned = (packet: Buffer, by = known, timeSeconds = now) => {
    const { bytes, mac } = signRequest(packet, by, timeSeconds);
    const reply = ask(bytes);
    const response = parseResponse(reply)!;
    const { result } = responseVerifier(by, mac)(reply, response, timeSeconds);
    return { reply, bytes, response, summary: [response.rcode, response.answers.length > 0, (reply[2]! & 2) !== 0, result] };
  };
  return { readers, ask, askSigned };
}

const app = query('app.demo.local', { edns: {} });

describe('a query with TSIG', () => {
  it('gets the usual response, signed', () => {
    const { ask, askSigned } = serving();
    for (const packet of [
      app,
      query('demo.local', { type: 6 }),
      query('nowhere.demo.local'),
      query('example.org'),
      query('demo.local', { type: 252 }),
      query('app.demo.local', { edns: { version: 1 } }),
      query('demo.local', { flags: 4 << 11 }),
    ]) {
      const { reply, response, summary } = askSigned(packet);
      const unsigned = Buffer.from(reply.subarray(0, response.last!.start));
      unsigned.writeUInt16BE(unsigned.readUInt16BE(10) - 1, 10);
      assert.deepEqual([summary[3], unsigned], ['signed', serving().ask(packet)]);
    }
    assert.deepEqual(decode(ask(query('app.demo.local'))).additionals, []);
  });

  it('gets NOTAUTH for an unknown key, a wrong MAC and a wrong time, which is counted', () => {
    const { readers, askSigned } = serving();
    for (const [by, time, error, result] of [
      [{ ...key, name: nameOf('other')! }, now, 17, 'key-rejected'],
      [{ ...key, secret: Buffer.from('other') }, now, 16, 'key-rejected'],
      [key, now - 301, 18, 'clock-differs'],
    ] as const) {
      const { reply, bytes, response, summary } = askSigned(app, by, time);
      assert.deepEqual(summary, [rcodes.NOTAUTH, false, false, result]);
      assert.equal(parseSignature(response.last!.rdata)?.error, error);
      assert.ok(result !== 'key-rejected' || reply.length <= bytes.length);
    }
    assert.deepEqual(countsOf(controlOf(readers.writer.control, readers.writer.workers), 0).answered, [
      { transport: 'udp', type: 'A', rcode: 'NOTAUTH', count: 3 },
    ]);
  });

  it('gets FORMERR if another record follows the TSIG', () => {
    const packet = Buffer.concat([signRequest(query('app.demo.local'), key, now).bytes, optRecord({})]);
    packet.writeUInt16BE(2, 10);
    assert.equal(parseResponse(serving().ask(packet))?.rcode, rcodes.FORMERR);
  });

  it('is truncated and signed if the response fits only without the TSIG', () => {
    const long = { ...key, name: nameOf(`${'k'.repeat(60)}.`.repeat(3).slice(0, -1))! };
    const denied = query(`${`${'x'.repeat(60)}.`.repeat(3)}demo.local`);
    assert.deepEqual(serving().askSigned(denied).summary, [rcodes.NXDOMAIN, false, false, 'signed']);
    assert.deepEqual(serving('udp', long).askSigned(denied).summary, [rcodes.NOERROR, false, true, 'signed']);
    assert.deepEqual(serving('tcp', long).askSigned(denied).summary, [rcodes.NXDOMAIN, false, false, 'signed']);
  });

  it('is truncated and signed by the rate limit', () => {
    const { readers, askSigned } = serving();
    readers.setRateLimit({ mode: 'enforce', responsesPerSecond: 1, networkResponsesPerSecond: 1_000 });
    assert.deepEqual(askSigned(app).summary, [0, true, false, 'signed']);
    assert.deepEqual(askSigned(app).summary, [0, false, true, 'signed']);
  });
});
