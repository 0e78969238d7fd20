/** A program in the simulated world that accepts every webhook. */
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import type { Machine } from '../../src/simulation/world/machine.ts';

export function startReceiver(machine: Machine): { readonly url: string; readonly bodies: readonly string[] } {
  const bodies: string[] = [];
  machine.start((io) => {
    const server = createServer(async (request, response) => {
      bodies.push(await text(request));
      response.end();
    });
    return new Promise((_, reject) =>
      io.network.adopt(server, 'webhook').on('error', reject).listen({ host: machine.addresses[0], port: 9_000 }),
    );
  });
  return { url: `http://${machine.addresses[0]}:9000/hook`, bodies };
}
