/**
 * The live run, a program of its own in its own network. Sends each step and observation to its parent. Arguments: the `opengslb`
 * program, an empty folder, and `keep` if the nodes keep running afterwards.
 */
import { once } from 'node:events';
import { connect, type Server } from 'node:net';
import { pipeline } from 'node:stream';
import { apiOrigin } from './configurations.ts';
import type { StartStep } from './place-table.ts';
import { playLatencyScenario } from './scenario.ts';

const [program = '', folder = '', keep] = process.argv.slice(2);

const environment = await playLatencyScenario({
  program,
  folder,
  families: [4],
  onStep: (step) => void process.send?.({ kind: 'step', step, afterMs: performance.now() } satisfies StartStep),
  onObservation: (observation) => void process.send?.(observation),
});
if (keep === undefined) {
  await environment.stopOverwatch();
  process.disconnect?.();
  process.exit(0);
}

// No route leads into this network. So the parent sends a listening socket of its own network, whose connections are passed to the API.
const [, server] = (await once(process, 'message')) as [unknown, Server];
const { hostname, port } = new URL(apiOrigin);
server.on('connection', (browser) => void pipeline(browser, connect(Number(port), hostname), browser, () => {}));
