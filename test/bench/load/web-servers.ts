/** Web servers in their own process: `FROM COUNT PORT` opens one on each address, and `TLS_PORT` one with TLS. Counts requests. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { benchAddress } from './addresses.ts';

const [from = 0, count = 0, port = 0, tlsPort] = process.argv.slice(2).map(Number);
let asked = 0;
const answer: RequestListener = (_request, response) => {
  asked += 1;
  response.end('ok');
};
for (let index = from; index < from + count; index += 1) await once(createServer(answer).listen(port, benchAddress(index)), 'listening');
if (tlsPort !== undefined) {
  const [cert, key] = ['crt', 'key'].map((ending) => readFileSync(new URL(`../../fixtures/tls/valid.${ending}`, import.meta.url)));
  await once(createTlsServer({ cert, key }, answer).listen(tlsPort, '127.0.0.1'), 'listening');
}
process.on('message', () => process.send?.(asked));
process.on('disconnect', () => process.exit());
process.send?.('listening');
