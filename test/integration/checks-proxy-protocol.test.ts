/** The PROXY protocol header, which some servers require before anything else. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CheckTarget } from '../../src/inputs/health/check.ts';
import { ok, target, tcpServer } from './check-servers.ts';
import { run } from './run-check.ts';

const rows: readonly (readonly [of: Partial<CheckTarget>, header: (port: number) => string])[] = [
  [{ proxyProtocol: 'v1' }, (port) => `PROXY TCP4 127.0.0.1 127.0.0.1 * ${port}\r\n`],
  [{ proxyProtocol: 'v1', address: '::1' }, (port) => `PROXY TCP6 ::1 ::1 * ${port}\r\n`],
  [{ proxyProtocol: 'v2' }, () => '\r\n\r\n\0\r\nQUIT\n\x20\0\0\0'],
  [{ proxyProtocol: 'v2', type: 'tcp' }, () => '\r\n\r\n\0\r\nQUIT\n\x20\0\0\0'],
  [{ type: 'tcp' }, () => ''],
];

for (const [of, header] of rows) {
  test(`sends ${JSON.stringify(of)} as configured`, async (context) => {
    let received = '';
    const talk: Parameters<typeof tcpServer>[1] = (socket) => {
      socket.on('data', (bytes) => {
        received += bytes.toString('latin1');
        if (received.endsWith('\r\n\r\n')) socket.end(ok);
      });
    };
    const server = await tcpServer(context, talk, of.address);
    const result = await run(target({ type: 'http', port: server.port, ...of }));
    await server.allClosed();
    assert.equal(result.error, null);
    const [before, request] = received.split('GET ');
    assert.equal(before?.replace(/ \d+ (?=\d+\r\n$)/, ' * '), header(server.port));
    assert.equal(request === undefined, of.type === 'tcp');
  });
}
