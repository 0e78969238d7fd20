/**
 * Runs in its own network, started by `learned-latency.test.ts`: the scenario of the latency demo with unbound as the resolver of each
 * provider, paths with jitter and loss, and both address families. Prints the observations as one line of JSON. Argument: an empty folder.
 */
import { spawn } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { siteServersOf } from '../../src/demo/latency/configurations.ts';
import type { Observation } from '../../src/demo/latency/place-table.ts';
import { centre, type Place, resolverOf } from '../../src/demo/latency/places.ts';
import { playLatencyScenario } from '../../src/demo/latency/scenario.ts';
import { service } from '../../src/demo/machines.ts';
import { pathWithServers } from '../support/programs.ts';
import { until } from '../support/until.ts';
import { program } from './overwatch-process.ts';

const [folder = ''] = process.argv.slice(2);
const families = [4, 6] as const;

/**
 * The module `subnetcache` is not loaded, so no query has a client subnet. Without a cache, each lookup can explore; with one, a resolver
 * would explore once in 20 TTLs, and the test would take minutes.
 */
const unboundText = (place: Place) => `server:
${families.map((family) => `  interface: ${resolverOf(place, family)}\n  outgoing-interface: ${resolverOf(place, family)}`).join('\n')}
  access-control: 198.19.0.0/16 allow
  access-control: 2001:db8::/32 allow
  module-config: "iterator"
  qname-minimisation: no
  chroot: ""
  username: ""
  pidfile: ""
  use-syslog: no
stub-zone:
  name: "${service}"
  stub-no-cache: yes
${siteServersOf(centre)
  .map((address) => `  stub-addr: ${address}`)
  .join('\n')}
`;

/** The kernel ends unbound with this program. */
async function startResolver(place: Place, [command = '', ...words]: readonly string[]): Promise<void> {
  const file = join(folder, `${place.name}.conf`);
  await writeFile(file, unboundText(place));
  const unbound = spawn(command, [...words, 'unbound', '-d', '-c', file], {
    env: { PATH: pathWithServers },
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let log = '';
  unbound.stderr.setEncoding('utf8').on('data', (text: string) => (log += text));
  await until('unbound serves', () => log.includes('start of service'), { instead: () => log });
}

const observations: Observation[] = [];
await playLatencyScenario({
  program,
  folder,
  families,
  noise: { jitterMs: 2, loss: 0.01 },
  keepsConnections: true,
  startResolver,
  onObservation: (observation) => void observations.push(observation),
});
process.stdout.write(`${JSON.stringify(observations)}\n`, () => process.exit(0));
