/** The router of the latency demo delays and loses packets as configured, for both address families, and a path can change. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { addressAt, type Path, type Site, startDelayingRouter } from '../../src/demo/latency/delaying-router.ts';
import { whyNoRouter } from './why-no-router.ts';

const here: Site = { name: 'here', network4: '198.18.0', network6: '2001:db8:f' };
const there: Site = { name: 'there', network4: '192.0.2', network6: '2001:db8:1' };
const echo = `
  const socket = require('node:dgram').createSocket('udp6').on('message', (message, { port, address }) => socket.send(message, port, address));
  socket.bind(7, '::', () => console.log('ready'));`;

/** Sends numbered packets, and returns the round-trip times of those that return within a second. */
async function ping(address: string, count: number): Promise<readonly number[]> {
  const socket = createSocket(address.includes(':') ? 'udp6' : 'udp4');
  const sentAt: number[] = [];
  const times: number[] = [];
  socket.on('message', (message) => void times.push(performance.now() - sentAt[message.readUInt32LE()]!));
  for (let index = 0; index < count; index += 1) {
    const packet = Buffer.alloc(4);
    packet.writeUInt32LE(index);
    sentAt.push(performance.now());
    socket.send(packet, 7, address);
    await setTimeout(1);
  }
  const until = performance.now() + 1_000;
  while (times.length < count && performance.now() < until) await setTimeout(5);
  socket.close();
  return times.sort((a, b) => a - b);
}

test('delays and loses packets by path', { skip: whyNoRouter() ?? false, timeout: 60_000 }, async (context) => {
  let path: Path = { rttMs: 30 };
  const router = await startDelayingRouter([here, there], () => path);
  context.after(() => router.stop());
  const [command = '', ...words] = router.within(there);
  const responder = spawn(command, [...words, process.execPath, '-e', echo], { stdio: ['ignore', 'pipe', 'inherit'] });
  context.after(() => responder.kill());
  await once(responder.stdout, 'data');

  // The fastest packet counts, because this process and the responder also wait for a busy processor.
  for (const family of [4, 6] as const) {
    // Any address of the network belongs to the site.
    const address = addressAt(there, family, 77);
    path = { rttMs: 30 };
    const times = await ping(address, 200);
    assert.equal(times.length, 200);
    assert(times[0]! > 28 && times[0]! < 40, `${address}: ${times[0]} ms`);
    path = { rttMs: 90, jitterMs: 20 };
    const [longer = 0, ...others] = await ping(address, 200);
    assert(longer > 88 && longer < 110 && others.at(-1)! > longer + 5, `${address}: ${longer} to ${others.at(-1)} ms`);
    path = { rttMs: 2, loss: 0.3 };
    // Half of them: each direction loses 30 %.
    const { length } = await ping(address, 400);
    assert(length > 130 && length < 260, `${address}: ${length} of 400 packets`);
  }
});
