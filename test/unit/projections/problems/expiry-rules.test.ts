import assert from 'node:assert/strict';
import { test } from 'node:test';
import { expiryRules } from '../../../../src/projections/problems/expiry-rules.ts';
import { stateWithTokens } from '../../../support/problem-cases.ts';

test('announces a token two weeks before its end, and a short one by a notice at first', () => {
  const state = stateWithTokens({
    due: [365, 14],
    early: [365, 14.1],
    month: [30, 13],
    short: [8, 3],
    late: [8, 2],
    brief: [0.5, 0.01],
    expired: [10, 0],
  });
  const found = expiryRules['token-expiring'].find({ state } as never);
  assert.deepEqual(
    found.map((each) => `${Object(each).subject} ${each.severity}`),
    ['token due warning', 'token month warning', 'token short notice', 'token late warning'],
  );
});

const hourMs = 3_600_000;
function ofServers(lifetimeHours: number, leftHours: number, { servers = 1, isVerified = true } = {}) {
  const certificate = { name: 'shop', from: 0, until: lifetimeHours * hourMs, leftMs: leftHours * hourMs, isVerified };
  const serverCertificates = Array.from({ length: servers }, (_, port) => ({ ...certificate, service: 'app', address: '192.0.2.1', port }));
  return expiryRules['server-certificate-expiring'].find({ serverCertificates } as never);
}

test('warns of the certificate of a server only after its usual renewal is overdue', () => {
  for (const [lifetime, quiet, overdue] of [
    [12, 3, 1.9],
    [160, 40, 26],
    [90 * 24, 14.5 * 24, 13 * 24],
    [365 * 24, 15 * 24, 48],
  ])
    assert.deepEqual(
      [quiet, overdue, -1].map((left) => ofServers(lifetime, left)[0]?.severity),
      [undefined, 'warning', 'warning'],
    );
});

test('a certificate that expired long ago and that no check verifies is a notice', () => {
  const found = [ofServers(9_000, -400), ofServers(9_000, -1, { isVerified: false }), ofServers(9_000, -400, { isVerified: false })];
  assert.deepEqual(
    found.flat().map(({ severity }) => severity),
    ['warning', 'warning', 'notice'],
  );
});

test('thousands of servers with one certificate are one short problem', () => {
  const [problem, ...others] = ofServers(12, 1, { servers: 4_000 });
  assert.deepEqual(others, []);
  assert.match(Object(problem).describe().text, /, 3995 more, for app$/);
});
