/** Both implementations of the notification socket behave the same, and messages arrive complete. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { type NotifySocket, noNotifySocket, openNotifySocket } from '../../../src/native/notify-socket.ts';
import { openSupervisorSocket } from '../../support/supervisor-socket.ts';

const linuxOnly = { skip: process.platform !== 'linux' && 'requires Linux' };
const message = 'READY=1\nSTATUS=größer als ASCII';

describe('notification socket', linuxOnly, () => {
  let folder: string;
  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'opengslb-notify-'));
  });
  after(() => rmSync(folder, { recursive: true, force: true }));

  const forms: Readonly<Record<string, { open(address: string): Promise<NotifySocket>; arrives: boolean; address(): string }>> = {
    path: { open: openNotifySocket, arrives: true, address: () => join(folder, 'notify') },
    'abstract name': { open: openNotifySocket, arrives: true, address: () => `@opengslb-notify-${process.pid}` },
    'no supervisor': { open: async () => noNotifySocket, arrives: false, address: () => join(folder, 'unused') },
  };

  for (const [name, { open, arrives, address }] of Object.entries(forms)) {
    test(`${name}: sends complete messages until it is closed`, async () => {
      const supervisor = openSupervisorSocket(address());
      try {
        const socket = await open(address());
        socket.send(message);
        socket.send('WATCHDOG=1');
        assert.deepEqual(supervisor.received(), arrives ? [message, 'WATCHDOG=1'] : []);
        socket.close();
        socket.close();
        socket.send('READY=1');
        assert.equal(supervisor.received().length, arrives ? 2 : 0);
      } finally {
        supervisor.close();
      }
    });
  }

  test('reports why a message cannot be sent', async () => {
    const missing = join(folder, 'gone');
    const socket = await openNotifySocket(missing);
    assert.throws(() => socket.send('READY=1'), {
      message: `cannot send to ${missing}: no such file or directory (ENOENT)`,
    });
    socket.close();
  });

  test('rejects an invalid address', async () => {
    await assert.rejects(openNotifySocket('vsock:2:1234'), /not an absolute path or an abstract name/);
    await assert.rejects(openNotifySocket(`/${'long'.repeat(30)}`), /too long for a socket address/);
  });

  test('does not block when the supervisor does not read', async () => {
    const supervisor = openSupervisorSocket(join(folder, 'full'));
    const socket = await openNotifySocket(join(folder, 'full'));
    const fill = () => {
      for (let sent = 0; sent < 100_000; sent += 1) socket.send('x'.repeat(1_000));
    };
    assert.throws(fill, /resource temporarily unavailable \(EAGAIN\)/);
    socket.close();
    supervisor.close();
  });
});
