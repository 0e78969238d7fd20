/**
 * Stops two servers of one name, one after `--wait` and one after `--idle`, at the same time. Besides the usual clients, each has those of a
 * resolver that holds answers for five TTLs, and one long download. A failed assertion ends the run; otherwise the figures are printed as
 * one line of JSON. Arguments: folder for files, seed.
 */
import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { Agent, get, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { setTimeout } from 'node:timers/promises';
import type { getDrainDecay } from '../../src/api/operations/drains/drain-decay.ts';
import type { ResponseOf } from '../../src/api/operations/operation.ts';
import type { Machine } from '../../src/demo/machines.ts';
import { machine } from '../e2e/network-namespaces.ts';
import { until } from '../support/until.ts';
import { nowMs, type Request, startClient } from './clients.ts';
import { ttlSeconds } from './configurations.ts';
import { createPrograms } from './programs.ts';
import { addressesOf, db, overwatches, resolverMachines, sites, www } from './sites.ts';
import { buildWorld, type World, webOf } from './world.ts';

const [one, two, three] = sites;
const patience = { withinMs: 120_000 };
const slowResolver = machine('slow-resolver', '10.20.8.11');
const slowHost = machine('slow-host', '10.20.8.100');
const slowNetwork = '10.20.8.0/24';
const heldSeconds = 5 * ttlSeconds;
/** Longer than the resolver holds its answer plus the quiet time, so that the download ends last. */
const downloadMs = 1_000 * (heldSeconds + 16);

const begun = nowMs();
const report = (sentence: string) => console.error(`${((nowMs() - begun) / 1_000).toFixed(1).padStart(7)} s  ${sentence}`);
const isFailed = ({ outcome }: Request) => !outcome.startsWith('ok:');

/** The world's unbound once more, with `cache-min-ttl`. Its clients have only IPv4, and a network of their own. */
async function startSlowClients(folder: string, seed: number): Promise<readonly Request[]> {
  const programs = createPrograms(folder);
  const file = join(folder, 'slow-resolver.conf');
  const usual = await readFile(join(folder, 'unbound.yaml'), 'utf8');
  await writeFile(file, usual.replace(resolverMachines.unbound.address, `${slowResolver.address}\n  cache-min-ttl: ${heldSeconds}`));
  programs.add(slowResolver.name, { machine: slowResolver, command: ['unbound', '-d', '-c', file] });
  programs.add(slowHost.name, { machine: slowHost, command: [] });
  programs.start(slowResolver.name);
  await programs.run(slowHost.name, ['ip', '-6', 'address', 'flush', 'dev', 'eth0']);
  await until('the slow resolver serves', () => programs.output(slowResolver.name).includes('start of service'), patience);
  const requests: Request[] = [];
  const client = { name: 'slow', library: 'glibc', host: slowHost, resolver: slowResolver, seed, everyMs: 50, asked: [www] } as const;
  await startClient(folder, client, requests);
  return requests;
}

/** In pieces over one connection, as a player fetches a film. Returns whether it completed. */
async function download({ address }: Machine): Promise<boolean> {
  const agent = new Agent({ keepAlive: true });
  const piece = () =>
    new Promise<IncomingMessage>((resolve, reject) => get(`http://${address}/download`, { agent }, resolve).on('error', reject));
  try {
    for (const endsMs = nowMs() + downloadMs; nowMs() < endsMs; await setTimeout(250)) await buffer(await piece());
    return true;
  } catch {
    return false;
  } finally {
    agent.destroy();
  }
}

async function drainAndStop(world: World, overwatch: Machine, server: Machine, flag: '--wait' | '--idle') {
  const startedMs = nowMs();
  const output = await world.command(overwatch, 'agents', 'cordon', server.name, '--reason', 'new disk', flag);
  await world.kill(webOf(server));
  report(`${flag}: ${server.name} is stopped\n${output.trim().replace(/^/gm, ' '.repeat(13))}`);
  return { output, seconds: (nowMs() - startedMs) / 1_000 };
}

/** `db` has no agent, and its primary is a backend of `www` too. */
async function assertNeverSafe(world: World): Promise<void> {
  const drain = (service: string, { address }: Machine) =>
    world.command(three.overwatch, 'drain', service, address, '--reason', 'new disk', '--idle').catch(String);
  assert.match(await drain(db, two.servers[0]), /exited with code 6: .*cannot measure the connections of \S+ of db/s);
  assert.match(await drain(www, one.servers[0]), /exited with code 1: .*of db\S+ is the same backend and is not drained/s);
}

const [folder = '', seed = ''] = process.argv.slice(2);
await mkdir(folder, { recursive: true });
const further = { regions: [], domains: [], mappings: [], machines: [slowResolver, slowHost] };
const world = await buildWorld({ folder, seed: Number(seed), report, further });

async function run(): Promise<Readonly<Record<string, number>>> {
  const [waited, idled] = [one.servers[1], two.servers[1]];
  const slow = await startSlowClients(folder, Number(seed));
  // Overwatches need the rate of connections before a drain. Then the resolver holds a new answer.
  await until('the first answer has expired', () => nowMs() - (slow[0]?.startedMs ?? Infinity) > 1_000 * heldSeconds, patience);
  const [startedMs, earlier] = [nowMs(), slow.length];
  const downloads = Promise.all([download(waited), download(idled)]);
  await until('the clients of the slow resolver are answered', () => slow.length >= earlier + 100, patience);
  report(`draining, ${nowMs() - (slow[0]?.startedMs ?? 0)} ms after the slow resolver's first query`);
  const [wait, idle] = await Promise.all([
    drainAndStop(world, one.overwatch, waited, '--wait').finally(() => assertNeverSafe(world)),
    drainAndStop(world, two.overwatch, idled, '--idle'),
  ]);
  const stoppedMs = nowMs();
  await until('requests after the stop', () => slow.filter((each) => each.startedMs > stoppedMs).length >= 60, patience);
  const requests = [...slow, ...world.clients.requests].filter((each) => each.startedMs >= startedMs);
  const failed = requests.filter(isFailed);
  const others = failed.filter(({ addresses: [used = ''] }) => !addressesOf(waited).includes(used));
  assert.deepEqual(others, [], 'only requests for the server that stopped after --wait fail');
  const failedFor = new Set(failed.map(({ client }) => client));
  assert.deepEqual(
    [...failedFor],
    ['slow'],
    `--wait fails requests of the slow resolver only, not of [${[...failedFor]}]. Is the machine busy?`,
  );
  assert.deepEqual(await downloads, [false, true], 'only --wait breaks its download');
  assert(idle.output.includes(`still coming from ${slowNetwork}`), "the progress names the slow resolver's clients");
  assert(idle.output.endsWith(`clients still came from ${slowNetwork}\n`), 'the result names no other clients');

  const decayAt = async (overwatch: Machine) =>
    (await world.read<ResponseOf<typeof getDrainDecay>>(overwatch, `/drain-decay?service=${www}`)).services[0];
  const decays = await Promise.all(overwatches.map((each) => until(`${each.name} has measured the drain`, () => decayAt(each), patience)));
  report(await world.command(one.overwatch, 'domains', 'decay'));
  assert.match(await world.command(one.overwatch, 'explain', www), /clients left in the last measured drain: 50 % after/);
  for (const { drains, p50_seconds: half } of decays) assert(drains === 1 && half !== null, 'only the drain that lasted has figures');
  return {
    requests: requests.length,
    '--wait: seconds until "safe to stop"': wait.seconds,
    '--wait: failed requests, besides its download': failed.length,
    '--idle: seconds until "safe to stop"': idle.seconds,
    '--idle: failed requests': others.length,
  };
}

const figures = await Promise.race([world.broken, run()]);
report('done');
// Remaining processes end with the first process of their namespace, which is this one.
process.stdout.write(`${JSON.stringify(figures)}\n`, () => process.exit(0));
