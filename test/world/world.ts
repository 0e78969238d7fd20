/**
 * Builds the simulated internet: its network, every program on its machine, and a delegation from a signed root to the three overwatches. It is
 * ready when each client gets answers with all servers. Steps of scenarios call its functions.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { Machine } from '../../src/demo/machines.ts';
import { buildNetwork, type Cable, type Traffic } from '../e2e/network-namespaces.ts';
import { program as opengslb } from '../e2e/overwatch-process.ts';
import { fakedClock } from '../support/faked-clock.ts';
import { startParentZone } from '../support/parent-zone.ts';
import { until } from '../support/until.ts';
import { type Clients, startClients } from './clients.ts';
import { agentText, type Further, nameservers, overwatchText } from './configurations.ts';
import { createFlood } from './flood.ts';
import { type Observer, startObserver } from './observer.ts';
import { createPrograms, type Programs } from './programs.ts';
import { hintsText, resolvers } from './resolvers.ts';
import {
  clientHost,
  db,
  observerAddress,
  overwatches,
  type ResolverName,
  resolverMachines,
  rootServer,
  servers,
  sites,
  www,
  zone,
} from './sites.ts';

/** On a busy machine a dozen programs need some time to start. */
const readyWithinMs = 120_000;
const webServer = fileURLToPath(new URL('../../dist/demo/web-server.js', import.meta.url));

export interface WorldOptions {
  readonly folder: string;
  readonly seed: number;
  readonly report: (sentence: string) => void;
  /** Names that clients request in addition to `www` and `db`. */
  readonly names?: readonly string[];
  /** Whether the clocks of overwatches can be set, by libfaketime. */
  readonly clocks?: boolean;
  /** Of the health checks of overwatches. Default: 3. */
  readonly failureThreshold?: number | undefined;
  readonly further?: Further;
}

/** Names of programs. An overwatch has the name of its machine. */
export const webOf = ({ name }: Machine) => `web-of-${name}`;
export const agentOf = ({ name }: Machine) => `agent-of-${name}`;

export interface World {
  readonly clients: Clients;
  readonly observer: Observer;
  /** Rejects when a program exits unexpectedly. */
  readonly broken: Promise<never>;
  /** SIGKILL. */
  kill(program: string): Promise<void>;
  start(...programs: readonly string[]): void;
  /** Stops the program with SIGTERM, and starts it again. */
  restart(program: string): Promise<void>;
  /** Drops packets between two groups of machines until `heal`. */
  cut(some: readonly Machine[], others: readonly Machine[], traffic?: Traffic): Promise<void>;
  /** Undoes all cuts. */
  heal(): Promise<void>;
  /** Stops the process for some time (SIGSTOP). */
  pause(program: string, forMs: number): Promise<void>;
  /** Starts or ends a drain of the server with its agent's command line. */
  drain(server: Machine, word: 'on' | 'off'): Promise<void>;
  /** Runs the command line on the machine of an overwatch, and returns its output. Rejects unless it exits with 0. */
  command(overwatch: Machine, ...words: readonly string[]): Promise<string>;
  /** Reads a path of the API. */
  read<Body>(overwatch: Machine, path: string): Promise<Body>;
  /** Reloads every overwatch with a configuration with these additional names. */
  reload(names: readonly string[]): Promise<void>;
  setClock(overwatch: string, offsetSeconds: number): Promise<void>;
  /** Sends this number of queries per second for missing names to every overwatch; 0 ends it. */
  flood(perSecond: number): void;
}

export async function buildWorld(options: WorldOptions): Promise<World> {
  const { folder, seed, report, names = [], clocks = false, failureThreshold } = options;
  const { further = { regions: [], domains: [], mappings: [], machines: [] } } = options;
  report('building the network');
  const machines = [...overwatches, ...servers, ...further.machines, rootServer, ...Object.values(resolverMachines), clientHost];
  const network = await buildNetwork(observerAddress, machines);
  const programs = createPrograms(folder);
  const secrets = {
    gossipKey: randomBytes(32).toString('base64'),
    token: randomBytes(24).toString('hex'),
    apiToken: randomBytes(24).toString('hex'),
  };
  const parts = { folder, failureThreshold, further, ...secrets };
  const run = (name: string, ...words: readonly string[]) => programs.run(name, [process.execPath, opengslb, ...words]);
  const fileOf = (name: string) => join(folder, `${name}.yaml`);
  const clockOf = (name: string) => join(folder, `${name}.clock`);
  const setClock = (name: string, offsetSeconds: number) => writeFile(clockOf(name), `${offsetSeconds < 0 ? '' : '+'}${offsetSeconds}\n`);
  let fingerprints: readonly string[] = [];
  const configure = async (added: readonly string[]) => {
    for (const site of sites) {
      await writeFile(fileOf(site.overwatch.name), overwatchText(site, { ...parts, fingerprints, names: added }), { mode: 0o600 });
    }
  };

  report('starting web servers and overwatches');
  for (const machine of [...servers, ...further.machines]) {
    programs.add(webOf(machine), { machine, command: [process.execPath, webServer, machine.name, '::', '80'] });
    programs.start(webOf(machine));
  }
  for (const machine of overwatches) {
    const { name } = machine;
    if (clocks) await setClock(name, 0);
    const command = [process.execPath, opengslb, 'overwatch', '--config', fileOf(name)];
    programs.add(name, { machine, command, environment: { OPENGSLB_TOKEN: secrets.apiToken, ...(clocks && fakedClock(clockOf(name))) } });
  }
  await configure([]);
  fingerprints = await Promise.all(
    overwatches.map(async ({ name }) => (await run(name, 'dnssec', 'identity', '--config', fileOf(name))).trim()),
  );
  await configure([]);
  for (const { name } of overwatches) programs.start(name);
  const isServing = ({ name }: Machine) => programs.output(name).includes('"serving"');
  await whole(programs, 'all overwatches serve', () => overwatches.every(isServing));

  report('delegating the zone from the root');
  const [first] = overwatches as readonly [Machine, ...Machine[]];
  const ds = (await run(first.name, 'dnssec', 'ds', '--zone', zone, '--force')).trim().replace(/^.* IN DS /, '');
  const nsd = { folder: join(folder, 'root'), zone: '.', children: [zone], ttlSeconds: 3_600, dsTtlSeconds: 3_600 };
  const { anchor } = await startParentZone({ ...nsd, nameservers, machine: rootServer }, { [zone]: [ds] });
  const hints = join(folder, 'root.hints');
  await writeFile(hints, hintsText);
  const rootKey = anchor.replace(/^.*DS /, '').split(' ') as [string, string, string, string];

  report('starting agents and resolvers');
  const ofSites = sites.flatMap((site) => site.servers.map((machine) => ({ machine, region: site.name, service: www })));
  for (const agent of [...ofSites, ...(further.agents ?? [])]) {
    const { machine } = agent;
    const name = agentOf(machine);
    await writeFile(fileOf(name), agentText(agent, parts), { mode: 0o600 });
    programs.add(name, { machine, command: [process.execPath, opengslb, 'agent', '--config', fileOf(name)] });
    programs.start(name);
  }
  for (const [name, { configuration, command }] of Object.entries(resolvers)) {
    const own = join(folder, name);
    await mkdir(own);
    await writeFile(fileOf(name), `${configuration({ folder: own, hints, anchor: rootKey }).join('\n')}\n`);
    programs.add(name, { machine: resolverMachines[name as ResolverName], command: command(fileOf(name), own) });
    programs.start(name);
  }

  report('waiting until every client is answered with all servers');
  const observer = startObserver();
  await whole(programs, 'every overwatch answers with all servers', () => observer.isWhole());
  const clients = await startClients(folder, () => [www, db, ...names], seed);
  await whole(programs, 'every client has been answered', () => clients.names.every((client) => isServed(clients, client)));

  const cuts: Cable[] = [];
  return {
    clients,
    observer,
    setClock,
    broken: programs.broken,
    flood: createFlood(overwatches, zone),
    kill: (name) => programs.end(name, 'SIGKILL'),
    start: (...names) => names.forEach(programs.start),
    async restart(name) {
      await programs.end(name, 'SIGTERM');
      programs.start(name);
    },
    async pause(name, forMs) {
      programs.signal(name, 'SIGSTOP');
      await setTimeout(forMs);
      programs.signal(name, 'SIGCONT');
    },
    async drain(server, word) {
      const reason = word === 'on' ? ['--reason', 'maintenance'] : [];
      await run(agentOf(server), 'drain', word, ...reason, '--config', fileOf(agentOf(server)));
    },
    command: ({ name }, ...words) => run(name, ...words, '--timeout', '60s'),
    async read({ address }, path) {
      const response = await fetch(`http://${address}:8080/api/v1${path}`, { headers: { authorization: `Bearer ${secrets.apiToken}` } });
      assert(response.ok, `${path}: status ${response.status}`);
      return response.json();
    },
    cut: async (some, others, traffic) => void cuts.push(await network.cut(some, others, traffic)),
    heal: async () => void (await Promise.all(cuts.splice(0).map((cut) => cut.heal()))),
    async reload(added) {
      await configure(added);
      for (const { name } of overwatches) programs.signal(name, 'SIGHUP');
    },
  };
}

/** Whether the latest requests of a client for both names succeeded. */
function isServed({ requests }: Clients, client: string): boolean {
  return [www, db].every((name) => {
    const newest = requests.filter((request) => request.client === client && request.name === name).slice(-5);
    return newest.length === 5 && newest.every(({ outcome }) => outcome.startsWith('ok:'));
  });
}

/** Waits for a condition, and fails if a program exits unexpectedly. */
async function whole(programs: Programs, what: string, holds: () => boolean): Promise<void> {
  await Promise.race([programs.broken, until(what, () => holds(), { withinMs: readyWithinMs })]);
}
