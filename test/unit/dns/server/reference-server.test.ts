import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { decode } from 'dns-packet';
import { dnsLimits } from '../../../../src/dns/protocol/limits.ts';
import { plainAddress } from '../../../../src/platform/listen.ts';
import { answerAndCount, createDnsCounter, type DnsCount, dropReasonFor } from '../../../support/reference-server.ts';
import { asker, query } from '../authority/demo.ts';

it('sends no response to port 0 or while too many responses are pending', () => {
  const address = '192.0.2.1';
  assert.equal(dropReasonFor({ address, port: 0 }, 0, dnsLimits), 'no-source-port');
  assert.equal(dropReasonFor({ address, port: 1 }, dnsLimits.udpUnsentBytesMax + 1, dnsLimits), 'unsent-replies');
  assert.equal(dropReasonFor({ address, port: 1 }, dnsLimits.udpUnsentBytesMax, dnsLimits), undefined);
});

const client = { address: '127.0.0.1', port: 5353, transport: 'udp' as const };

describe('answerAndCount', () => {
  it('counts responses by type and rcode with a fixed set of labels, and dropped queries by reason', () => {
    const counter = createDnsCounter();
    const ask = asker();
    const names = ['app.demo.local', 'app.demo.local', 'nowhere.demo.local'];
    for (const name of names) answerAndCount(() => ask(name), counter.count)(query(name), client);
    answerAndCount(() => ask('app.demo.local', { type: 4711 }), counter.count)(query(''), { ...client, transport: 'tcp' });
    answerAndCount(() => ask('app.demo.local', { flags: 0x1000 }), counter.count)(query(''), client);
    assert.equal(answerAndCount(() => ask('app.demo.local', { flags: 0x8000 }), counter.count)(query(''), client), null);
    assert.deepEqual(counter.totals(), {
      answered: [
        { transport: 'udp', type: 'A', rcode: 'NOERROR', count: 2 },
        { transport: 'udp', type: 'A', rcode: 'NXDOMAIN', count: 1 },
        { transport: 'tcp', type: 'other', rcode: 'NOERROR', count: 1 },
        { transport: 'udp', type: 'none', rcode: 'NOTIMP', count: 1 },
      ],
      dropped: [{ transport: 'udp', reason: 'response', count: 1 }],
      failed: 0,
      socketFailed: 0,
    });
  });

  it("returns SERVFAIL with the query's ID if the responder throws, and never responds to a response", () => {
    const counts: DnsCount[] = [];
    const error = new Error('a broken invariant');
    const answer = answerAndCount(
      () => {
        throw error;
      },
      (count) => counts.push(count),
    );
    const reply = answer(query('app.demo.local', { id: 0xfedc }), client);
    assert.ok(reply);
    const { id, flag_qr, questions } = decode(reply);
    assert.deepEqual({ id, flag_qr, questions, rcode: reply[3] }, { id: 0xfedc, flag_qr: true, questions: [], rcode: 2 });
    assert.deepEqual(counts, [
      { kind: 'failed', transport: 'udp', error },
      { kind: 'answered', transport: 'udp', type: 'none', rcode: 'SERVFAIL' },
    ]);
    assert.equal(answer(query('app.demo.local', { flags: 0x8000 }), client), null);
    assert.equal(answer(Buffer.alloc(11), client), null);
  });
});

describe('plainAddress', () => {
  it('converts IPv4-mapped IPv6 addresses of a dual-stack socket', () => {
    assert.equal(plainAddress('::ffff:192.0.2.1'), '192.0.2.1');
    assert.equal(plainAddress('::ffff:1'), '::ffff:1');
    assert.equal(plainAddress('2001:db8::1'), '2001:db8::1');
  });
});
