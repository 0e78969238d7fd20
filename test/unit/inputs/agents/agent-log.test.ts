import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createAgentLog } from '../../../../src/inputs/agents/agent-log.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';

const at = { address: '192.0.2.9', port: 7946 };

function logOf() {
  const lines: string[] = [];
  const warn = (fields: { readonly agent: string; readonly remedy: string }, message: string) =>
    void lines.push(`${message}: ${fields.agent}: ${fields.remedy}`);
  const clock = virtualClock(0);
  const logger = { warn } as Parameters<typeof createAgentLog>[0]['logger'];
  return { lines, clock, log: createAgentLog({ clock, logger, isPinned: (agent) => agent === 'web-1' }) };
}

test('logs two hosts with one identity once, with the command that replaces the agent', () => {
  const { lines, log } = logOf();
  const rejection = { agent: 'web-1', reason: 'fingerprint-mismatch', address: '192.0.2.9' } as const;
  log.rejected(rejection);
  log.rejected(rejection);
  log.rejected({ ...rejection, agent: 'invented' });
  log.rejected({ ...rejection, reason: 'replayed' });
  assert.equal(lines.length, 1);
  assert.match(lines[0] ?? '', /^agent rejected: web-1: .*"opengslb agents revoke web-1 --reason replaced"/);
});

test('logs rejected backends once for each reason, with the setting that assigns their address', () => {
  const { lines, log } = logOf();
  const rejection = { agent: 'web-1', reason: 'address-held', address: 'app.example.com 127.1.0.1:80', count: 2 } as const;
  for (const reason of ['address-held', 'region-unknown', 'address-held'] as const) log.backendsRejected({ ...rejection, reason });
  assert.equal(lines.length, 2);
  assert.match(
    lines[0] ?? '',
    /^agent rejected: web-1: .* \{app\.example\.com: \{token: \.\.\., addresses: \{web-1: \[127\.1\.0\.1\]\}\}\}$/,
  );
  log.backendsRejected({ ...rejection, address: 'app.example.com [2001:db8::1]:80' });
  assert.match(lines[2] ?? '', /addresses: \{web-1: \["2001:db8::1"\]\}/);
  assert.deepEqual(log.rejectedAgents(), [], 'the agent itself is accepted');
});

test('remembers a limited number of rejected backends', () => {
  const { lines, log } = logOf();
  const reject = (agent: string) =>
    log.backendsRejected({ agent, reason: 'address-held', address: 'app.example.com 127.1.0.1:80', count: 1 });
  for (let index = 0; index <= 10_000; index += 1) reject(`web-${index}`);
  reject('web-0');
  assert.equal(lines.length, 10_002);
});

test('reports a wrong token also of unpinned names, a few at a time and for some minutes', async () => {
  const { lines, log, clock } = logOf();
  const names = () => log.rejectedAgents().map(({ agent, isPinned }) => `${agent} ${isPinned}`);
  for (let number = 0; number < 50; number += 1) log.rejected({ agent: `new-${number}`, reason: 'wrong-token', address: null });
  log.rejected({ agent: 'web-1', reason: 'wrong-token', address: null });
  assert.deepEqual([lines.length, names().length, names()[0], names().at(-1)], [11, 11, 'new-0 false', 'web-1 true']);
  await clock.moveTo(120_001);
  assert.deepEqual(names(), []);
  log.rejected({ agent: 'new-50', reason: 'wrong-token', address: null });
  assert.deepEqual(names(), ['new-50 false']);
});

test('reports UDP as blocked after several heartbeats over TCP, until one arrives over UDP', () => {
  const { lines, log } = logOf();
  const heartbeats = (count: number, stream?: number) => {
    for (let sent = 0; sent < count; sent += 1) log.heartbeat('web-1', stream === undefined ? at : { ...at, stream });
    return log.isUdpBlocked('web-1');
  };
  assert.deepEqual([heartbeats(2, 1), heartbeats(1), heartbeats(2, 1)], [false, false, false]);
  assert.deepEqual([heartbeats(8, 1), lines.length, heartbeats(1)], [true, 1, false]);
});

test('lists the cluster that is rejected now, and not one that has taken over since', () => {
  const clock = virtualClock(10);
  let boundAt = 0;
  const log = createAgentLog({ clock, logger: { warn() {} }, isPinned: () => true, boundAt: () => boundAt });
  const listed = () => log.rejectedAgents().map(({ address }) => address);
  const ofCopy = { agent: 'us', reason: 'in-use-elsewhere', address: '192.0.2.4' } as const;
  log.noticed('us', ofCopy.reason, ofCopy.address);
  log.rejected(ofCopy);
  assert.deepEqual(listed(), ['192.0.2.4']);
  boundAt = 11;
  // The summary of its earlier rejections is recorded later.
  log.rejected(ofCopy);
  assert.deepEqual(listed(), []);
  boundAt = 9;
  log.noticed('us', ofCopy.reason, '192.0.2.2');
  assert.deepEqual(listed(), ['192.0.2.2']);
});

test('lists and logs an agent whose release is too old, with or without a pin, but no message without a name', () => {
  const logged: string[] = [];
  const logger = { warn: ({ agent }) => void logged.push(agent) };
  const log = createAgentLog({ clock: { now: () => 0 }, logger, isPinned: (agent) => agent === 'pinned' });
  for (const agent of ['pinned', 'new', '(nameless)']) log.rejected({ agent, reason: 'unknown-version', address: null });
  assert.deepEqual(logged, ['pinned', 'new']);
  assert.deepEqual(
    log.rejectedAgents().map(({ agent }) => agent),
    logged,
  );
});
