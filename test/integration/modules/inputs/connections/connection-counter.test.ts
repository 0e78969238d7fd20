/** The counter with a virtual clock and a list of sockets. `test/integration/agent/connections.test.ts` has the real kernel. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { addressWordsOf, networkMatcher } from '../../../../../src/inputs/connections/client-networks.ts';
import { startConnectionCounter } from '../../../../../src/inputs/connections/connection-counter.ts';
import { createEndpointCounter } from '../../../../../src/inputs/connections/endpoint-counter.ts';
import type { SocketProblem, WatchedSocket } from '../../../../../src/native/socket-watch.ts';
import { socketIn, watchedStates } from '../../../../../src/native/tcp-info-messages.ts';
import { virtualClock } from '../../../../../src/platform/clock.ts';

const backend = { address: '10.0.0.1', port: 80 };

async function counting(ignoredNetworks: readonly string[] = []) {
  const clock = virtualClock(1_000_000);
  let lastId = 0;
  const socket = (state: WatchedSocket['state'], remote: string, remotePort: number, local = backend.address): WatchedSocket => {
    return { id: ++lastId, state, local: addressWordsOf(local), localPort: 80, remote: addressWordsOf(remote), remotePort };
  };
  const host = {
    sockets: [socket('listening', '0.0.0.0', 0, '0.0.0.0')],
    udp: [] as WatchedSocket[],
    problem: undefined as SocketProblem | undefined,
    isDraining: true,
    polls: 0,
  };
  let found = (_: WatchedSocket) => {};
  const counter = startConnectionCounter({
    clock,
    openWatch(_, callback) {
      found = callback;
      const poll = async () => {
        host.polls += 1;
        host.sockets.forEach(found);
        return host.problem;
      };
      return { poll, setPorts() {}, close() {}, udpListeners: async () => host.udp };
    },
    endpoints: () => [{ ...backend, isDraining: host.isDraining }],
    ignoredNetworks: () => ignoredNetworks,
    measured() {},
  });
  const after = async (seconds: number) => {
    await setImmediate();
    await clock.moveTo(clock.now() + 1_000 * seconds);
    return counter.latest(backend)!.measurement;
  };
  const short = (remote: string, port: number, local?: string) => found(socket('destroyed', remote, port, local));
  const announce = (port: number, checker = 'overwatch a') => counter.announce(checker, backend, port);
  short('10.0.0.1', 1);
  announce(1);
  await after(20);
  return { host, socket, after, short, announce, found: (each: WatchedSocket) => found(each) };
}

test('counts a client on the address of a checker, but not the check, even if it is announced late and twice', async () => {
  const { short, announce, after } = await counting();
  short('10.0.0.9', 40_000);
  await after(1);
  announce(40_000);
  const { counts } = await after(3);
  assert.deepEqual([counts?.newTotal, counts?.quietMs], [0, 22_000]);
  announce(40_000);
  short('10.0.0.9', 40_000);
  assert.deepEqual((await after(4)).counts, {
    ...counts,
    newTotal: 1,
    quietMs: 2_000,
    networks: [{ network: '10.0.0.0/24', new: 1, open: 0 }],
  });
});

test('excludes the checks of two checkers with the same source port', async () => {
  const { short, announce, after } = await counting();
  for (const checker of ['a', 'b']) {
    short('10.0.0.9', 40_000);
    announce(40_000, checker);
  }
  assert.equal((await after(4)).counts?.newTotal, 0);
});

test('counts a download that has the source port of a check', async () => {
  const { host, socket, short, announce, after } = await counting();
  host.sockets.push(socket('open', '2001:db8:7:1::5', 40_000));
  await after(1);
  short('10.0.0.9', 40_000);
  announce(40_000);
  assert.deepEqual((await after(5)).counts?.networks, [{ network: '2001:db8:7::/48', new: 1, open: 1 }]);
});

test('does not count a slow check', async () => {
  const { host, socket, found, announce, after } = await counting();
  const check = socket('open', '10.0.0.9', 40_000);
  host.sockets.push(check);
  announce(40_000);
  assert.equal((await after(5)).counts?.open, 0);
  host.sockets.pop();
  found({ ...check, state: 'destroyed' });
  host.sockets.push(socket('ended', '10.0.0.9', 40_000));
  assert.equal((await after(30)).counts?.newTotal, 0);
});

test('does not count checks that the server never closes', async () => {
  const { host, socket, announce, after } = await counting();
  for (const checker of ['a', 'b']) {
    host.sockets.push(socket('halfClosed', '10.0.0.9', 40_000));
    announce(40_000, checker);
  }
  const { counts } = await after(60);
  assert.deepEqual([counts?.open, counts?.newTotal], [0, 0]);
});

type Counting = Awaited<ReturnType<typeof counting>>;
const doubts: Readonly<Record<string, (host: Counting) => unknown>> = {
  'the check has closed': ({ short }) => short('10.0.0.9', 40_000),
  'the server has aborted the check': ({ short }) => short('10.0.0.9', 0),
  'the announcement is late': ({ short, after }) => {
    short('10.0.0.9', 40_000);
    return after(5);
  },
  'sockets were missed': async ({ host, after }) => {
    host.problem = { state: 'degraded', reason: 'lost', remedy: 'wait' };
    await after(1);
    host.problem = undefined;
  },
  'NAT changes the ports of checks': ({ short, announce }) => {
    short('198.51.100.1', 1_024);
    announce(39_999);
  },
  'the check closes much later': ({ host, socket, after }) => {
    host.sockets.push(socket('halfClosed', '10.0.0.9', 40_000));
    return after(1);
  },
};
for (const [name, before] of Object.entries(doubts))
  test(`counts a half-closed client with the source port of a check if ${name}`, async () => {
    const all = await counting(['198.51.100.0/25']);
    await before(all);
    all.host.sockets.push(all.socket('halfClosed', '192.0.2.7', 40_000));
    all.announce(40_000);
    await all.after(30);
    all.host.sockets.splice(1, all.host.sockets.length - 2);
    assert.equal((await all.after(30)).counts?.open, 1);
  });

test('counts an announced connection that both sides keep open, and a half-closed one that is not announced', async () => {
  const { host, socket, announce, after } = await counting();
  host.sockets.push(socket('open', '192.0.2.7', 40_000), socket('halfClosed', '192.0.2.7', 50_000));
  announce(40_000);
  assert.equal((await after(30)).counts?.open, 2);
});

test('lists sockets in SYN-RECV as open, and those in CLOSE-WAIT as half-closed', () => {
  const stateOf = (state: number) => {
    const view = new DataView(new ArrayBuffer(88));
    view.setUint8(17, state);
    return watchedStates & (1 << state) ? socketIn(view, 0, 88)?.state : undefined;
  };
  assert.deepEqual([3, 8].map(stateOf), ['open', 'halfClosed']);
});

test('counts a connection once, and as open until two polls miss it', async () => {
  const { host, socket, found, after } = await counting();
  const download = socket('open', '192.0.2.7', 50_000);
  host.sockets.push(download);
  await after(4);
  host.sockets.pop();
  assert.equal((await after(1)).counts?.open, 1);
  assert.equal((await after(1)).counts?.open, 0);
  found({ ...download, state: 'destroyed' });
  assert.equal((await after(4)).counts?.newTotal, 1);
});

test('counts connections to an address that NAT has replaced, and those that the server aborted', async () => {
  const { short, after } = await counting();
  short('192.0.2.7', 50_000, '172.16.0.1');
  short('192.0.2.7', 0, '0.0.0.0');
  short('0.0.0.0', 0, '0.0.0.0');
  assert.equal((await after(4)).counts?.newTotal, 2);
});

test('reports a failed poll as stale, and ends the quiet time', async () => {
  const { host, after } = await counting();
  host.problem = { state: 'degraded', reason: 'lost', remedy: 'wait' };
  await after(1);
  host.problem = undefined;
  const { state, reason, counts } = await after(2);
  assert.deepEqual([state, reason, counts], ['stale', 'lost; wait', null]);
  assert.equal((await after(1)).counts?.quietMs, 1_000);
});

test('is not visible while the checks of an overwatch go elsewhere, although its own appear', async () => {
  const { short, announce, after } = await counting();
  announce(40_000);
  await after(3);
  short('10.0.0.1', 2);
  announce(2, 'this agent');
  const { state, reason } = await after(60);
  assert.equal(state, 'not_visible');
  assert.match(reason ?? '', /^a check by overwatch a reached 10\.0\.0\.1:80, but no socket here/);
  short('10.0.0.9', 40_002);
  announce(40_002);
  assert.equal((await after(4)).counts?.quietMs, 2_000);
});

test('ignores networks, also for checks whose port NAT changes', async () => {
  const { host, socket, short, announce, after } = await counting(['198.51.100.0/25']);
  host.sockets.push(socket('open', '198.51.100.1', 1_024));
  short('198.51.100.128', 1_025);
  announce(40_000);
  assert.deepEqual((await after(6)).counts?.networks, [{ network: '198.51.100.0/24', new: 1, open: 0 }]);
});

test('is not visible without a listener, or with one for UDP', async () => {
  const { host, after } = await counting();
  const listeners = host.sockets.splice(0);
  assert.match((await after(3)).reason ?? '', /^the application has stopped listening on 10\.0\.0\.1:80/);
  host.sockets = host.udp = listeners;
  assert.match((await after(13)).reason ?? '', /receives UDP/);
});

test('polls every ten seconds unless the backend drains', async () => {
  const { host, after } = await counting();
  Object.assign(host, { isDraining: false, polls: 0 });
  await after(30);
  assert.equal(host.polls, 3);
});

test('names the latest networks beside old downloads, among many', async () => {
  const { host, socket, short, after } = await counting();
  host.sockets.push(socket('open', '192.0.2.7', 50_000));
  await after(4);
  for (let index = 0; index < 10_000; index++) short(`11.${index >> 8}.${index & 255}.1`, 2_000 + index);
  const { counts } = await after(4);
  assert.deepEqual([counts?.newTotal, counts?.networks.length], [10_001, 8]);
  assert.deepEqual(
    counts?.networks.slice(0, 2).map(({ network }) => network),
    ['192.0.2.0/24', '11.39.15.0/24'],
  );
});

test('matches addresses by prefix and family', () => {
  const matches = networkMatcher(['0.0.0.0/1', '2001:db8::/33', '192.0.2.1/32']);
  const addresses = ['127.0.0.1', '128.0.0.1', '2001:db8:7fff::1', '2001:db8:8000::1', '192.0.2.1', '192.0.2.2', '::1'];
  assert.deepEqual(
    addresses.filter((address) => matches(addressWordsOf(address))),
    ['127.0.0.1', '2001:db8:7fff::1', '192.0.2.1'],
  );
});

test('misses no check that may have ended before the counting began', () => {
  const counter = createEndpointCounter(0);
  counter.announce('overwatch a', 40_000, 400);
  counter.polled(3_000);
  assert.equal(counter.missingChecker(), undefined);
  counter.announce('overwatch a', 40_001, 3_000);
  counter.polled(6_000);
  assert.equal(counter.missingChecker(), 'overwatch a');
});
