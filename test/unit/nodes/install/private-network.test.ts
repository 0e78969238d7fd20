/** The notes of `init --containers` about the private network. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { privateNetworkNotes } from '../../../../src/nodes/install/private-network.ts';
import { machine } from '../../../../src/platform/host/machine.ts';

test('warns of plain HTTP without a private network', () => {
  assert.match(privateNetworkNotes(machine.files, undefined).join(), /plain HTTP over the public network/);
});

test('warns of a boot while the kernel cannot bind an absent address', (context) => {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-sysctl-'));
  context.after(() => rmSync(folder, { recursive: true }));
  for (const [family, value] of Object.entries({ ipv4: 0, ipv6: 1 })) {
    mkdirSync(join(folder, 'net', family), { recursive: true });
    writeFileSync(join(folder, 'net', family, 'ip_nonlocal_bind'), `${value}\n`);
  }
  assert.match(privateNetworkNotes(machine.files, '100.64.0.1', folder).join(), /set the sysctl net\.ipv4\.ip_nonlocal_bind=1/);
  assert.deepEqual(privateNetworkNotes(machine.files, 'fd7a::1', folder), []);
});
