/** Limits of gossip streams on real sockets. */
import assert from 'node:assert/strict';
import { type AddressInfo, connect } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { createStreams, type Streams } from '../../src/cluster/gossip/transport/streams.ts';
import {
  createTransportCounts,
  type TransportCounts,
  type TransportLimits,
  transportLimits,
} from '../../src/cluster/gossip/transport/transport-limits.ts';
import { keyRing, parseKey } from '../../src/cluster/gossip/wire/key-ring.ts';
import type { Message } from '../../src/cluster/gossip/wire/messages.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { gossipWaiting, makeKey } from '../support/gossip-members.ts';
import { until } from '../support/until.ts';

interface Running {
  readonly streams: Streams;
  readonly counts: TransportCounts;
  readonly port: number;
  readonly failures: string[];
  readonly requests: Message[];
  readonly responses: Message[];
}

async function run(t: TestContext, limits: Partial<TransportLimits>, answers = true): Promise<Running> {
  const key = parseKey(makeKey());
  assert.ok(key);
  const [ring, counts, failures] = [keyRing(key), createTransportCounts(), [] as string[]];
  const [requests, responses]: [Message[], Message[]] = [[], []];
  const settings = { ring: () => ring, limits: { ...transportLimits, ...limits }, counts };
  const streams = createStreams(
    machine,
    { ...settings, timeoutMs: 10_000, localAddress: undefined },
    {
      request(stream, message) {
        requests.push(message);
        if (answers) streams.reply(stream, { type: 'ack', seqNo: 1, payload: new Uint8Array() });
      },
      response: (_stream, message) => void responses.push(message),
      received: (messages) => void responses.push(...messages),
      failed: (_stream, why) => void failures.push(why),
    },
  );
  await new Promise<void>((resolve) => streams.server.listen(0, '127.0.0.1', resolve));
  t.after(() => streams.close());
  return { streams, counts, port: (streams.server.address() as AddressInfo).port, failures, requests, responses };
}

describe('streams', { timeout: 30_000 }, () => {
  it('limit the buffered bytes of unfinished frames, and close the stream that exceeds it', async (t) => {
    const { counts, port } = await run(t, { streamBytesPending: 100_000 });
    // The start of a frame of 1 MB, with 60 KB of its content.
    const beginning = Buffer.concat([Buffer.from([10, 0, 16, 0, 0]), Buffer.alloc(60_000)]);
    const ended: number[] = [];
    const clients = [0, 1].map((index) =>
      connect(port, '127.0.0.1')
        .on('error', () => {})
        .once('close', () => ended.push(index)),
    );
    t.after(() => clients.forEach((client) => void client.destroy()));
    clients[0]?.write(beginning);
    await until('the first is held', () => counts.receivedStreamBytes === beginning.length, gossipWaiting);
    clients[1]?.write(beginning);
    await until('the second is closed', () => ended.length > 0, gossipWaiting);
    assert.deepEqual([ended, counts.dropped['stream-bytes']], [[1], 1]);
    clients[0]?.end();
    await until('the first was cut short', () => counts.rejected.truncated === 1, gossipWaiting);
    // The buffers of both are released.
    const third = connect(port, '127.0.0.1').on('error', () => {});
    third.write(beginning);
    await until('a third is held', () => counts.receivedStreamBytes >= 3 * 60_000, gossipWaiting);
    assert.equal(counts.dropped['stream-bytes'], 1);
    third.destroy();
  });

  it('limit concurrent outgoing streams, and fail the next one immediately', async (t) => {
    const { streams, counts, port, failures, requests } = await run(t, { streamsOut: 2 }, false);
    const to = { address: '127.0.0.1', port };
    const message: Message = { type: 'ping', seqNo: 1, node: '' };
    for (const stream of [1, 2, 3]) streams.open({ stream, to, message, timeoutMs: 10_000, expectsReply: true });
    assert.deepEqual(failures, [], 'no error is reported during a request');
    await until('the third failed, and two were heard', () => failures.length === 1 && requests.length === 2, gossipWaiting);
    assert.deepEqual([failures, counts.dropped['streams-out']], [['too many open streams; try again'], 1]);
  });

  it('release all resources after each stream', async (t) => {
    const limits = { streamsIn: 1, streamsInPerAddress: 1, streamsOut: 1, streamBytesPending: 200 };
    const { streams, port, responses, failures } = await run(t, limits);
    const open = () => new Promise<number>((resolve) => streams.server.getConnections((_error, count) => resolve(count)));
    for (let stream = 1; stream <= 5; stream += 1) {
      const message: Message = { type: 'ping', seqNo: stream, node: '' };
      streams.open({ stream, to: { address: '127.0.0.1', port }, message, timeoutMs: 10_000, expectsReply: true });
      await until(
        'it is answered and over',
        async () => responses.length + failures.length === stream && (await open()) === 0,
        gossipWaiting,
      );
    }
    assert.deepEqual([responses.length, failures], [5, []]);
  });

  it('without a reply complete after the frame was received, at any size', async (t) => {
    const { streams, port, requests, failures } = await run(t, {}, false);
    const message: Message = { type: 'user', bytes: new Uint8Array(3_000_000).fill(7) };
    streams.open({ stream: 1, to: { address: '127.0.0.1', port }, message, timeoutMs: 10_000, expectsReply: false });
    await until('it is heard', () => requests.length === 1, gossipWaiting);
    assert.deepEqual(requests, [message]);
    assert.deepEqual(failures, []);
  });
});
