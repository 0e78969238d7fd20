/**
 * What one failed check of a host with many names costs, beside the newest release: the CPU time of the node in the 1.5 s after that check,
 * and after a passed one. The names share the check.
 *
 *     npm run bench -- failed-check [NAMES]      default: 9000
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { buildCommit, checkout, newestRelease, type Program } from '../releases/programs.ts';
import { query } from '../releases/query.ts';
import { ports, prepareNode, zone } from './fleet/configurations.ts';
import { withProgram } from './fleet/processes.ts';
import { costOf } from './load/child.ts';

const names = Array.from({ length: Number(process.argv[2] ?? 9_000) }, (_, index) => `n${index}.${zone}`);
const [primary, standby] = ['127.1.0.1', '127.1.0.2'];
const rounds = 7;
/** A node records the changes of its first start for about two minutes. */
const warmUpMs = 130_000;

const medianOf = (all: readonly number[]) => all.toSorted((a, b) => a - b)[all.length >> 1] as number;

async function measure(program: Program): Promise<string> {
  let status = 200;
  const site = createServer((request, response) => {
    const isPrimary = request.socket.localAddress === primary;
    response.writeHead(isPrimary ? status : 200).end();
    if (isPrimary) site.emit('check');
  }).listen(ports.web, '0.0.0.0');
  const regionOf = (name: string, address: string, interval: string) => ({
    name,
    health_check: { host: zone, interval, success_threshold: 1 },
    servers: names.map((service) => ({ service, address, port: ports.web })),
  });
  const prepare = (folder: string) =>
    prepareNode(folder, program, 'overwatch', {
      dns: { listen_address: `127.0.0.1:${ports.dns}`, zones: [zone] },
      // Outlier detection would eject the primary for its repeated failures.
      overwatch: { data_dir: join(folder, 'data'), validation: { outlier_detection: false } },
      regions: [regionOf('primary', primary, '6s'), regionOf('standby', standby, '30m')],
      domains: names.map((name) => ({ name, regions: ['primary', 'standby'], routing_algorithm: 'failover' })),
    });

  return withProgram(prepare, async ({ pid, until }) => {
    const isServed = async () => (await query(ports.dns, { name: names.at(-1) as string })) === primary;
    await until('the first answer', isServed);
    await setTimeout(warmUpMs);
    async function costOfCheck(response: number): Promise<number> {
      status = response;
      await once(site, 'check');
      const before = costOf(pid).cpuMs;
      status = 200;
      await setTimeout(1_500);
      return costOf(pid).cpuMs - before;
    }
    const costs: number[][] = [];
    for (let round = 0; round < rounds; round += 1) costs.push([await costOfCheck(500), await costOfCheck(200), await costOfCheck(200)]);
    assert(await isServed());
    return [0, 1, 2].map((kind) => medianOf(costs.map((each) => each[kind] as number)).toFixed(0)).join(' | ');
  }).finally(() => site.close());
}

console.log(`| ms of CPU, median of ${rounds} | a failed check | the passed one after it | a further passed one |\n|---|---|---|---|`);
console.log(`| this version | ${await measure(checkout)} |`);
console.log(`| newest release | ${await measure(await buildCommit(newestRelease))} |`);
