import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { createServer } from 'node:tls';
import { connectTlsClient } from '../../src/inputs/health/connection/tls-client.ts';
import { machineNetwork } from '../../src/platform/host/network.ts';

test('the name must be an alternative name, or the common name of a certificate without alternative DNS names', async (context) => {
  const rows: readonly (readonly [alternative: string, valid: readonly string[]])[] = [
    ['email:a@example.com', ['common.example']],
    ['DNS:*.other.example,IP:127.0.0.1', ['a.other.example', '127.0.0.1']],
  ];
  for (const [alternative, valid] of rows) {
    const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - -subj /CN=common.example -addext'.split(' ');
    const pem = execFileSync('openssl', [...request, `subjectAltName=${alternative}`], { stdio: 'pipe' });
    const server = createServer({ key: pem, cert: pem }, (socket) => socket.on('error', () => {})).listen(0, '127.0.0.1');
    context.after(() => server.close());
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    for (const name of ['common.example', 'a.other.example', 'a.b.other.example', '127.0.0.1']) {
      const { socket, certificate } = connectTlsClient(machineNetwork, name, {
        host: '127.0.0.1',
        port,
        ca: pem,
        rejectUnauthorized: false,
      });
      await once(socket, 'secureConnect');
      const found = [socket.authorized, certificate()?.subject];
      socket.destroy();
      assert.deepEqual(found, [valid.includes(name), 'CN=common.example'], `${name} with ${alternative}`);
    }
  }
});
