import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sendRequests } from '../../../../../src/nodes/agent/links/outgoing-messages.ts';

test('a report of requests now and then waits for the names of the overwatch', () => {
  const carriers = [];
  const transport = { send: (_address, _bytes, carrier) => carriers.push(carrier) };
  const link = { address: 'ns1', session: { key: new Uint8Array(32) } };
  const send = (now: number, namesDigest: string) => {
    const options = { identity: () => ({ agent: 'eu' }), boot: 1, transport, outbox: { nextSequence: () => 1 }, clock: { now: () => now } };
    sendRequests(link, () => ({ namesDigest, logs: [], names: [] }), options);
  };
  for (const now of [0, 2_000, 10_000]) send(now, '');
  for (const now of [20_000, 70_000]) send(now, '0123456789abcdef');
  assert.deepEqual(carriers, ['tcp-with-answer', 'udp', 'tcp-with-answer', 'udp', 'tcp-with-answer']);
});
