import assert from 'node:assert/strict';
import { createSocket, type RemoteInfo, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { createServer, type Server } from 'node:net';
import { test } from 'node:test';
import { type Answer, decode, encode, type Packet, streamEncode } from 'dns-packet';
import type { DnsAnswer, DnsFailure } from '../../../../src/demo/client-log.ts';
import { createResolver } from '../../../../src/demo/resolver.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';

const name = 'app.demo.local';
const start = 1_700_000_000_000;
/** Used only here, so that a free UDP port is also free for TCP. */
const host = '127.53.53.53';

function reply(question: Buffer, packet: Partial<Packet>): Packet {
  const { id = 0, questions = [] } = decode(question);
  return { type: 'response', id, questions, ...packet };
}

function addresses(ttl: number, ...list: readonly string[]): Answer[] {
  return list.map((data) => ({ type: 'A', class: 'IN', name, ttl, data }));
}

/** A DNS server that handles each query with the next handler; the last one is repeated. */
async function withServer(
  lines: readonly ((question: Buffer, send: (bytes: Buffer) => void) => void)[],
  run: (fixture: {
    readonly server: { readonly address: string; readonly port: number };
    /** Resolves with the nth question, counted from 1. */
    readonly asked: (nth: number) => Promise<void>;
    readonly questions: () => number;
    readonly tcp: (onQuestion: (question: Buffer) => Packet) => Promise<void>;
  }) => Promise<void>,
): Promise<void> {
  const socket: Socket = createSocket('udp4');
  let count = 0;
  let tcp: Server | undefined;
  socket.on('message', (question, from: RemoteInfo) => {
    const line = lines[Math.min(count, lines.length - 1)];
    count += 1;
    line?.(question, (bytes) => socket.send(bytes, from.port, from.address));
    socket.emit('counted');
  });
  socket.bind(0, host);
  await once(socket, 'listening');
  const { port } = socket.address();
  try {
    await run({
      server: { address: host, port },
      questions: () => count,
      asked: async (nth) => {
        while (count < nth) await once(socket, 'counted');
      },
      tcp: async (onQuestion) => {
        tcp = createServer((connection) => {
          connection.on('error', () => {});
          connection.once('data', (bytes) => connection.end(streamEncode(onQuestion(bytes.subarray(2)))));
        });
        tcp.listen(port, host);
        await once(tcp, 'listening');
      },
    });
  } finally {
    socket.close();
    tcp?.close();
  }
}

const answering =
  (ttl: number, ...list: readonly string[]) =>
  (question: Buffer, send: (bytes: Buffer) => void) =>
    send(encode(reply(question, { answers: addresses(ttl, ...list) })));
const noResponse = () => {};

test('caches an answer for exactly its TTL', async () => {
  await withServer([answering(2, '127.0.0.21'), answering(2, '127.0.0.22')], async ({ server, questions }) => {
    const clock = virtualClock(start);
    const seen: (DnsAnswer | DnsFailure)[] = [];
    const resolver = createResolver({ server, name, clock, by: 'client', onResult: (entry) => seen.push(entry) });
    const expected = { kind: 'answer', by: 'client', queriedAt: start, at: start, addresses: ['127.0.0.21'], ttlSeconds: 2, over: 'udp' };
    assert.deepEqual(await resolver.resolve(), expected);
    await clock.moveTo(start + 1_999);
    assert.deepEqual(await resolver.resolve(), expected);
    assert.equal(questions(), 1);
    await clock.moveTo(start + 2_000);
    const next = await resolver.resolve();
    assert.deepEqual(next.kind === 'answer' && next.addresses, ['127.0.0.22']);
    assert.equal(seen.length, 2, 'cached answers are not logged');
  });
});

test('shares one query between concurrent callers', async () => {
  await withServer([answering(2, '127.0.0.21')], async ({ server, questions }) => {
    const resolver = createResolver({ server, name, clock: virtualClock(start), by: 'client', onResult: () => {} });
    await Promise.all([resolver.resolve(), resolver.resolve(), resolver.resolve()]);
    assert.equal(questions(), 1);
  });
});

test('queries without the cache', async () => {
  await withServer([answering(2, '127.0.0.21')], async ({ server, questions }) => {
    const resolver = createResolver({ server, name, clock: virtualClock(start), by: 'witness', onResult: () => {} });
    await resolver.query();
    await resolver.query();
    assert.equal(questions(), 2);
  });
});

test('retries after two seconds', async () => {
  await withServer([noResponse, answering(2, '127.0.0.21')], async ({ server, asked }) => {
    const clock = virtualClock(start);
    const resolver = createResolver({ server, name, clock, by: 'client', onResult: () => {} });
    const answer = resolver.resolve();
    await asked(1);
    await clock.moveTo(start + 2_000);
    const seen = await answer;
    assert.equal(seen.kind, 'answer');
    assert.equal(seen.queriedAt, start);
    assert.equal(seen.at, start + 2_000);
  });
});

test('keeps to another nameserver when the first one does not respond', async () => {
  await withServer([answering(0, '127.0.0.21')], async ({ server, questions }) => {
    // A closed port: the kernel rejects the packet at once.
    const closed = { address: '127.53.53.54', port: server.port };
    const clock = virtualClock(start);
    const resolver = createResolver({ server: closed, alternatives: [server], name, clock, by: 'client', onResult: () => {} });
    assert.equal((await resolver.resolve()).kind, 'answer');
    assert.equal((await resolver.resolve()).kind, 'answer');
    assert.equal(questions(), 2);
  });
});

test('fails after two attempts without caching the failure', async () => {
  await withServer([noResponse, noResponse, answering(2, '127.0.0.21')], async ({ server, asked }) => {
    const clock = virtualClock(start);
    const resolver = createResolver({ server, name, clock, by: 'client', onResult: () => {} });
    const answer = resolver.resolve();
    await asked(1);
    await clock.moveTo(start + 2_000);
    await asked(2);
    await clock.moveTo(start + 4_000);
    const missed = await answer;
    assert.match(missed.kind === 'no-answer' ? missed.error : '', /no response from 127\.53\.53\.53:\d+ after 2 attempts/);
    assert.equal((await resolver.resolve()).kind, 'answer');
  });
});

test('ignores responses that do not match the query', async () => {
  const wrong = [
    (question: Buffer) => encode({ ...reply(question, { answers: addresses(2, '127.0.0.66') }), id: (decode(question).id ?? 0) ^ 1 }),
    (question: Buffer) => encode(reply(question, { questions: [{ type: 'A', class: 'IN', name: 'other.demo.local' }] })),
    (question: Buffer) => question,
    () => Buffer.from('too short'),
    (question: Buffer) => Buffer.concat([question.subarray(0, 2), Buffer.from('8180ffffffffffffffff', 'hex'), Buffer.alloc(40)]),
    (question: Buffer) => Buffer.concat([question.subarray(0, 2), Buffer.from('81800001000100000000', 'hex'), Buffer.alloc(3, 0xc0)]),
  ];
  const line = (question: Buffer, send: (bytes: Buffer) => void) => {
    for (const make of wrong) send(make(question));
    send(encode(reply(question, { answers: addresses(2, '127.0.0.21') })));
  };
  await withServer([line], async ({ server }) => {
    const resolver = createResolver({ server, name, clock: virtualClock(start), by: 'client', onResult: () => {} });
    const seen = await resolver.resolve();
    assert.deepEqual(seen.kind === 'answer' && seen.addresses, ['127.0.0.21']);
  });
});

test('repeats a truncated query over TCP', async () => {
  const truncated = (question: Buffer, send: (bytes: Buffer) => void) => {
    const bytes = encode(reply(question, {}));
    bytes[2] = (bytes[2] as number) | 0x02;
    send(bytes);
  };
  await withServer([truncated], async ({ server, tcp }) => {
    await tcp((question) => reply(question, { answers: addresses(7, '127.0.0.21', '127.0.0.22') }));
    const resolver = createResolver({ server, name, clock: virtualClock(start), by: 'client', onResult: () => {} });
    const seen = await resolver.resolve();
    assert.ok(seen.kind === 'answer');
    assert.deepEqual([seen.over, seen.ttlSeconds, seen.addresses], ['tcp', 7, ['127.0.0.21', '127.0.0.22']]);
  });
});

for (const { what, packet, error } of [
  { what: 'SERVFAIL', packet: { flags: 2 }, error: 'response code 2' },
  { what: 'an answer without addresses', packet: {}, error: 'no address in the response' },
]) {
  test(`fails immediately on ${what}`, async () => {
    await withServer([(question, send) => send(encode(reply(question, packet)))], async ({ server }) => {
      const resolver = createResolver({ server, name, clock: virtualClock(start), by: 'client', onResult: () => {} });
      const seen = await resolver.resolve();
      assert.equal(seen.kind === 'no-answer' && seen.error, error);
    });
  });
}
