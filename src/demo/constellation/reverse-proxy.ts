/**
 * A small reverse proxy for the demo, a program of its own, for machines without Traefik. It reads the same document, and supports only what
 * the document of the demo contains: HTTP routers with one host name, and services with servers of equal weight. Like Traefik, it keeps its last
 * configuration while the document cannot be read. Arguments: URL of the document, address, port.
 */
import { Agent, createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import { z } from 'zod';

const [endpoint = '', address = '', port = ''] = process.argv.slice(2);
const [pollMs, pollTimeoutMs, serverTimeoutMs] = [500, 2_000, 2_000];

const documentSchema = z.object({
  http: z
    .object({
      routers: z.record(z.string(), z.object({ rule: z.string().regex(/^Host\(`[^`]+`\)$/), service: z.string() })),
      services: z.record(z.string(), z.object({ loadBalancer: z.object({ servers: z.array(z.object({ url: z.url() })).default([]) }) })),
    })
    .optional(),
});

interface Route {
  readonly servers: readonly URL[];
  /** Requests so far. */
  turn: number;
}

let routes = new Map<string, Route>();
let current = '';

async function readDocument(): Promise<void> {
  const response = await fetch(endpoint, { signal: AbortSignal.timeout(pollTimeoutMs) });
  const text = await response.text();
  if (!response.ok || text === current) return;
  const { http } = documentSchema.parse(JSON.parse(text));
  current = text;
  routes = new Map(
    Object.values(http?.routers ?? {}).map(({ rule, service }) => {
      const servers = http?.services[service]?.loadBalancer.servers ?? [];
      return [rule.slice('Host(`'.length, -'`)'.length), { servers: servers.map(({ url }) => new URL(url)), turn: 0 }];
    }),
  );
}

const agent = new Agent({ keepAlive: true });

function forward(incoming: IncomingMessage, outgoing: ServerResponse): void {
  const route = routes.get(incoming.headers.host?.replace(/:\d+$/, '') ?? '');
  const server = route?.servers[route.turn++ % route.servers.length];
  const fail = (code: number) => {
    if (outgoing.headersSent) outgoing.destroy();
    else outgoing.writeHead(code).end();
  };
  if (server === undefined) {
    fail(route === undefined ? 404 : 503);
    return;
  }
  const { method, url: path, headers } = incoming;
  const options = { agent, host: server.hostname, port: server.port, method, path, headers, timeout: serverTimeoutMs };
  const forwarded = request(options, (response) => {
    outgoing.writeHead(response.statusCode ?? 502, response.headers);
    response.on('error', () => outgoing.destroy()).pipe(outgoing);
  });
  forwarded.on('timeout', () => forwarded.destroy(new Error('timeout')));
  forwarded.on('error', () => fail(502));
  incoming.pipe(forwarded);
}

async function follow(): Promise<void> {
  await readDocument().catch((error: Error) => process.stderr.write(`${endpoint}: ${error.message}\n`));
  setTimeout(follow, pollMs);
}

createServer(forward).listen(Number(port), address, () => process.send?.('listening'));
void follow();
