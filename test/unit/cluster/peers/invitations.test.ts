import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { type Invitation, openInvitations } from '../../../../src/cluster/peers/invitations.ts';
import { formatJoinToken, parseJoinToken } from '../../../../src/cluster/peers/join-protocol.ts';
import { machine } from '../../../../src/platform/host/machine.ts';

const folder = mkdtempSync(join(tmpdir(), 'opengslb-invitations-'));
after(() => rmSync(folder, { recursive: true }));
const terms: Invitation = { role: 'overwatch', expiresAt: 1_000, by: { kind: 'system', name: 'test' }, backends: [] };
const admit = async () => 'admitted';

test('admits with a token until it expires, and stores only its digest', async () => {
  let now = 999;
  const file = join(folder, 'expiry');
  const invitations = openInvitations(machine, file, { systemNow: () => now });
  const [early = '', late = ''] = invitations.issue(terms, 2);
  assert.deepEqual([readFileSync(file, 'utf8').includes(late), statSync(file).mode & 0o777], [false, 0o600]);
  assert.equal(await invitations.redeem(early, admit), 'admitted');
  now = 1_000;
  assert.equal(await invitations.redeem(late, admit), undefined);
});

test('rejects a token that was issued while the clock was ahead', async () => {
  let now = 100_000_000_000;
  const invitations = openInvitations(machine, join(folder, 'ahead'), { systemNow: () => now });
  const [secret] = invitations.issue({ ...terms, expiresAt: now + 1_000 }, 1);
  now = 0;
  assert.equal(await invitations.redeem(secret, admit), undefined);
});

test('does not revive a token that is cancelled during a failing attempt', async () => {
  const invitations = openInvitations(machine, join(folder, 'cancel'), { systemNow: () => 0 });
  const [secret = ''] = invitations.issue(terms, 1);
  await assert.rejects(invitations.redeem(secret, () => Promise.reject(invitations.cancelAll())));
  assert.equal(await invitations.redeem(secret, admit), undefined);
});

test('reports a damaged file', () => {
  writeFileSync(join(folder, 'damaged'), '{"a', { mode: 0o600 });
  assert.throws(openInvitations(machine, join(folder, 'damaged'), { systemNow: () => 0 }).pending, /is damaged/);
});

test('parses a whole token only', () => {
  const token = { role: 'agent', url: 'https://[2001:db8::1]:8443', fingerprint: 'ab'.repeat(32), secret: 'x'.repeat(43) } as const;
  const text = formatJoinToken(token);
  assert.deepEqual(parseJoinToken(text), token);
  for (const other of [text.slice(0, -1), text.slice(1), '', formatJoinToken({ ...token, url: 'http://192.0.2.1' })])
    assert.equal(parseJoinToken(other), undefined);
});
