/** Sockets that threads borrow, as the addresses of a machine come and go. */
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { it, type TestContext } from 'node:test';
import { pino } from 'pino';
import { dnsLimits } from '../../src/dns/protocol/limits.ts';
import { type DnsSocketsOptions, openDnsSockets } from '../../src/dns/server/sockets.ts';
import { createTcpServer } from '../../src/dns/server/tcp.ts';
import { selectUdp } from '../../src/native/select-udp.ts';
import { plainUdp } from '../../src/native/udp-batch-plain.ts';
import { systemClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { openStage } from '../support/dns-stage.ts';
import { query } from '../unit/dns/authority/demo.ts';

const { udp } = await selectUdp();

async function freePort(): Promise<number> {
  const socket = createSocket('udp4').bind(0, '127.0.0.71');
  await once(socket, 'listening');
  const { port } = socket.address();
  socket.close();
  return port;
}

async function open(t: TestContext, options: Pick<DnsSocketsOptions, 'listen'> & Partial<DnsSocketsOptions>) {
  const lines: string[] = [];
  const tcp = createTcpServer(machine.network, {
    answer: () => null,
    onDrop() {},
    onSocketError() {},
    limits: dnsLimits,
    clock: systemClock(machine.time),
  });
  const logger = pino({ level: 'info' }, { write: (line: string) => void lines.push(line) });
  const sockets = await openDnsSockets({ udp, tcp, workers: 1, logger, ...options });
  t.after(() => {
    sockets.close();
    return tcp.close();
  });
  return { sockets, linesAbout: (address: string) => lines.filter((line) => line.includes(address)).length };
}

const acceptsTcp = async (host: string, port: number): Promise<boolean> => {
  const socket = connect({ host, port });
  try {
    await once(socket, 'connect');
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
};

it('follow the addresses: new ones are opened, old ones left out until they have no server, missing ones told of once', async (t) => {
  let addresses = ['127.0.0.71', '192.0.2.1'];
  const listen = [{ host: '', port: await freePort() }];
  const { sockets, linesAbout } = await open(t, { listen, addressesNow: () => addresses });
  assert.deepEqual(sockets.addresses, ['127.0.0.71'], 'what this machine does not have is passed over');
  assert.equal(await sockets.updateAddresses(), false);
  assert.equal(await sockets.updateAddresses(), false);
  assert.equal(linesAbout('192.0.2.1'), 1);

  const before = sockets.socketsFor(0);
  addresses = ['127.0.0.72'];
  assert.equal(await sockets.updateAddresses(), true);
  assert.deepEqual(sockets.addresses, ['127.0.0.72']);
  assert.notDeepEqual(sockets.socketsFor(0), before);
  assert.deepEqual([await acceptsTcp('127.0.0.71', sockets.port), await acceptsTcp('127.0.0.72', sockets.port)], [false, true]);
  sockets.closeRemoved();

  addresses = [];
  assert.equal(await sockets.updateAddresses(), false, 'the last address is kept');
  assert.deepEqual(sockets.addresses, ['127.0.0.72']);
});

it('leave out an address of the machine that another program uses, and take it when it is free', async (t) => {
  const other = createServer().listen(0, '127.0.0.73');
  await once(other, 'listening');
  const { port } = other.address() as AddressInfo;
  const { sockets, linesAbout } = await open(t, { listen: [{ host: '', port }], addressesNow: () => ['127.0.0.73', '127.0.0.74'] });
  assert.deepEqual([sockets.addresses, linesAbout('127.0.0.73')], [['127.0.0.74'], 1]);
  other.close();
  await once(other, 'close');
  assert.equal(await sockets.updateAddresses(), true);
  assert.deepEqual(sockets.addresses, ['127.0.0.74', '127.0.0.73']);
});

it('are refused where a configured address is in use, or every address of the machine', async (t) => {
  const other = createServer().listen(0, '127.0.0.75');
  t.after(() => other.close());
  await once(other, 'listening');
  const { port } = other.address() as AddressInfo;
  const inUse = { code: 'dns-address-in-use' };
  const listen = ['127.0.0.76', '127.0.0.75'].map((host) => ({ host, port }));
  await assert.rejects(open(t, { listen }), inUse);
  assert.equal(await acceptsTcp('127.0.0.76', port), false, 'nothing stays open');
  await assert.rejects(open(t, { listen: [{ host: '', port }], addressesNow: () => ['127.0.0.75'] }), inUse);
});

it('wait for a configured address that the machine does not have', {
  skip: udp.kind === 'linux' ? false : 'it needs IP_FREEBIND',
}, async (t) => {
  const listen = [
    { host: '192.0.2.1', port: await freePort() },
    { host: '127.0.0.77', port: 0 },
  ];
  const { sockets, linesAbout } = await open(t, { listen });
  assert.deepEqual([sockets.addresses, linesAbout('192.0.2.1')], [['192.0.2.1', '127.0.0.77'], 1]);
  assert.equal(await sockets.updateAddresses(), false);
  assert.equal(linesAbout('192.0.2.1'), 1);
});

it('leave out a configured address that the machine does not have, if they are plain and another one is left', async (t) => {
  const port = await freePort();
  const listen = ['192.0.2.1', '127.0.0.78'].map((host) => ({ host, port }));
  const { sockets, linesAbout } = await open(t, { udp: plainUdp, listen });
  assert.deepEqual([sockets.addresses, linesAbout('192.0.2.1')], [['127.0.0.78'], 1]);
  await assert.rejects(open(t, { udp: plainUdp, listen: listen.slice(0, 1) }), { code: 'dns-address-not-available' });
});

it('are opened on every address of the machine where none is named', async (t) => {
  const { server, close } = await openStage(2, { listenAddress: ':0' });
  t.after(close);
  assert.ok(server.addresses.includes('127.0.0.1'), `${server.addresses}`);
  for (const host of server.addresses.filter((address) => !address.includes('%'))) {
    const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4');
    socket.send(query('steady.example.com'), server.port, host);
    const [, peer] = (await once(socket, 'message', { signal: AbortSignal.timeout(5_000) })) as [Buffer, { address: string }];
    socket.close();
    assert.equal(peer.address, host, 'the reply comes from the address that was asked');
  }
});
