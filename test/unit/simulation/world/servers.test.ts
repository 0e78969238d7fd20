import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRequestQueue } from '../../../../src/simulation/world/request-queue.ts';
import { seededRandomByTime } from '../../../../src/simulation/world/seeded-random.ts';
import { createServers } from '../../../../src/simulation/world/servers.ts';

const server = { address: '192.0.2.1', port: 80 };
const times = Array.from({ length: 4_000 }, (_, index) => Date.UTC(2026, 0, 1) + 5_000 * index);

function withProfile(jitterMs: number) {
  const servers = createServers(() => assert.fail('a server with a profile does not draw from the shared sequence'));
  servers.add(server);
  servers.setProfile(server, { usualMs: 100, jitterMs, randomAt: seededRandomByTime(1, server.address) });
  return servers;
}

test('a server without a profile draws one number for a response', () => {
  let draws = 0;
  const servers = createServers(() => ++draws / 2);
  servers.add(server);
  assert.deepEqual([servers.respond(server, 0).afterMs, draws], [11, 1]);
});

test('a profile gives the usual time, the jitter and the errors', () => {
  const servers = withProfile(10);
  servers.disturb([server], { kind: 'failing', share: 0.2 });
  const responses = times.map((now) => servers.respond(server, now));
  const durations = responses.map(({ afterMs }) => afterMs);
  assert.equal(Math.min(...durations), 100);
  assert(Math.abs(durations.reduce((sum, each) => sum + each) / times.length - 110) < 1);
  assert(Math.abs(responses.filter(({ status }) => status === 503).length / times.length - 0.2) < 0.03);
});

test('further requests do not change the response at a time', () => {
  const [one, other] = [withProfile(50), withProfile(50)];
  for (const now of times.slice(0, 20)) {
    other.respond(server, now - 1_000);
    assert.deepEqual(other.respond(server, now), one.respond(server, now));
  }
});

test('a request waits behind the clients, and passes also if the queue is full', () => {
  const [servers, queue] = [withProfile(0), createRequestQueue(10)];
  servers.setQueue(server, queue);
  queue.setLoad(20, 0);
  assert.equal(servers.respond(server, 1_000).afterMs, 1_100);
  assert.deepEqual(servers.respond(server, 60_000), { afterMs: 3_100, status: 200, error: null });
});

const byName = { isCheck: true, path: '/', host: 'app.example.com' };
const withTls = { ...byName, check: { type: 'https', verifyTls: true } };
const expired = { kind: 'certificate', expiresAt: 10 };

for (const [situation, disturbance, request, status] of [
  ['a redirect stops a check by name', { kind: 'redirect' }, byName, 301],
  ['a redirect lets a check with TLS pass', { kind: 'redirect' }, withTls, 200],
  ['a redirect lets a check without a host pass', { kind: 'redirect' }, { ...byName, host: undefined }, 200],
  ['a login stops a check by name, also with TLS', { kind: 'login' }, withTls, 401],
  ['a login lets a check without a host pass', { kind: 'login' }, { ...byName, host: undefined }, 200],
  ['a bot protection stops each check over HTTP', { kind: 'bots' }, { ...byName, host: undefined }, 403],
  ['a bot protection lets a check pass that only connects', { kind: 'bots' }, { isCheck: true }, 200],
  ['a bot protection lets a client pass', { kind: 'bots' }, { ...byName, isCheck: false }, 200],
  ['an expired certificate fails a client', expired, {}, null],
  ['an expired certificate fails a check that verifies it', expired, withTls, null],
  ['an expired certificate passes a check that does not', expired, { ...byName, check: { type: 'https', verifyTls: false } }, 200],
  ['an expired certificate passes a check without TLS', expired, { ...byName, check: { type: 'http', verifyTls: true } }, 200],
] as const)
  test(situation, () => {
    const servers = withProfile(0);
    servers.disturb([server], disturbance);
    const response = servers.respond({ ...server, ...request }, 10);
    assert.deepEqual([response.status, response.error === null], [status, status === 200]);
  });

test('a check passes a redirect whose status it expects', () => {
  const servers = withProfile(0);
  servers.disturb([server], { kind: 'redirect' });
  assert.equal(servers.respond({ ...server, ...byName, expectedStatus: [[200, 399]] }, 0).error, null);
});

test('a check with TLS gets the end of the certificate', () => {
  const servers = withProfile(0);
  servers.disturb([server], expired);
  assert.equal(servers.respond({ ...server, ...withTls }, 9).certificateExpiresAt, 10);
});
