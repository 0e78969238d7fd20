/**
 * One of the demo's web servers, a program of its own: answers `/` with its name, `/health` with 200 and `/download` with 200 kB, and
 * sends a message to its parent when it listens. Arguments: name, address, ports.
 */
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';

const [name = '', address = '', ...ports] = process.argv.slice(2);

const pages: Readonly<Record<string, string>> = { '/': `${name}\n`, '/health': 'ok\n', '/download': 'x'.repeat(200_000) };

const respond: RequestListener = (request, response) => {
  const page = pages[request.url ?? ''];
  response.writeHead(page === undefined ? 404 : 200, { 'content-type': 'text/plain' });
  response.end(page ?? 'not found: use / or /health\n');
};

const listening = ports.map((port) => once(createServer(respond).listen(Number(port), address), 'listening'));
await Promise.all(listening);
process.send?.('listening');
