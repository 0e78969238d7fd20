/**
 * Records a fixture `replay-fixtures/NAME.*`: runs an incident with real processes, and stores the log of the overwatch, the
 * log of the client and of a DNS probe without a cache, and a summary of their observations. The summary does not depend on
 * the overwatch, so it can verify a replay.
 *
 *     node scripts/record-fixture.ts outage|agents|partition|override|latency [folder]
 *
 * `outage` is the scenario of the first demo. `agents`, `partition` and `override` have the steps below. `latency` has the logs of
 * `opengslb demo latency`, which shows them where it cannot run.
 */
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isAnswer, isRequest } from '../src/demo/client-log.ts';
import { type DemoEnvironment, openEnvironment } from '../src/demo/environment.ts';
import { runLatencyDemo } from '../src/demo/latency/demo.ts';
import type { ClientEntry } from '../src/demo/latency/recorded.ts';
import {
  type DemoMachines,
  type DemoPorts,
  listedMachines,
  loopbackMachines,
  type Machine,
  servers,
  service,
} from '../src/demo/machines.ts';
import { runDemoSteps } from '../src/demo/run-steps.ts';
import { failures, type Step, sameMembers, served, warmUp } from '../src/demo/scenario.ts';
import { exportLines } from '../src/engine/log/export.ts';
import { openLevelLog } from '../src/engine/log/level-log.ts';
import { systemClock } from '../src/platform/clock.ts';
import { machine as realMachine } from '../src/platform/host/machine.ts';
import { buildNetwork, type Cable, machine, type Network, ownNetwork, type Traffic } from '../test/e2e/network-namespaces.ts';
import { summarizeObservations } from '../test/support/observations.ts';

const clock = systemClock(realMachine.time);
/** Each machine of the partition has an address of its own. */
const agentPorts: DemoPorts = { web: 80, dns: 53, api: 8080, gossip: 7946 };
const { signal } = new AbortController();
const program = fileURLToPath(new URL('../src/cli/main.ts', import.meta.url));
const [incident = '', folder = fileURLToPath(new URL('../replay-fixtures', import.meta.url))] = process.argv.slice(2);

/**
 *     action                                                  servers in DNS afterwards
 *     start the client                                        web1, web2, web3
 *     drain web3 on its host                                  web1, web2
 *     end the drain                                           web1, web2, web3
 *     kill web1, whose agent still reports it as healthy      web2, web3: health checks take precedence
 *     restart web1                                            web1, web2, web3
 *     kill web2 and its agent                                 web1, web3
 *     restart web2 without its agent                          web1, web2, web3: health checks are sufficient
 */
function stepsWithAgents(): readonly Step[] {
  const { webs } = loopbackMachines;
  const [web1, web2, web3] = webs;
  const killHost = async (environment: DemoEnvironment) =>
    void (await Promise.all([environment.killWeb(web2), environment.killAgent(web2)]));
  return [
    served(webs, { name: 'warm-up', action: 'start the client', run: async ({ client }) => client.start() }),
    served([web1, web2], { name: 'drain', action: 'drain web3', run: (environment) => environment.drain(web3, 'a new kernel') }),
    served(webs, { name: 'end', action: 'end the drain of web3', run: (environment) => environment.endDrain(web3) }),
    served([web2, web3], { name: 'veto', action: 'kill web1, but not its agent', run: (environment) => environment.killWeb(web1) }),
    served(webs, { name: 'return', action: 'restart web1', run: (environment) => environment.startWeb(web1) }),
    served([web1, web3], { name: 'die', action: 'kill web2 and its agent', run: killHost }),
    served(webs, { name: 'silent', action: 'restart web2 without its agent', run: (environment) => environment.startWeb(web2) }),
  ];
}

/**
 *     action                                                        servers in DNS afterwards
 *     start the client                                              web1, web2, web3
 *     disconnect the overwatch from web3, which clients reach       web1, web2
 *     restore the network                                           web1, web2, web3
 *     block gossip of web2, then kill it                            web1, web3: health checks need no agent
 *     restart web2                                                  web1, web2, web3
 *     restore the gossip, then kill web1                            web2, web3
 *     restart web1                                                  web1, web2, web3
 */
function stepsWithPartitions(network: Network, { overwatches: [overwatch], webs }: DemoMachines): readonly Step[] {
  const [web1, web2, web3] = webs;
  let cable: Cable | undefined;
  const cut = async (web: Machine, traffic?: Traffic) => {
    cable = await network.cut([overwatch], [web], traffic);
  };
  const heal = async () => cable?.heal();
  return [
    served(webs, { name: 'warm-up', action: 'start the client', run: async ({ client }) => client.start() }),
    served([web1, web2], { name: 'cut', action: 'disconnect the overwatch from web3', run: () => cut(web3) }),
    served(webs, { name: 'heal', action: 'restore the network', run: heal }),
    served([web1, web3], {
      name: 'gossip',
      action: 'block gossip of web2, then kill it',
      run: async (environment) => {
        await cut(web2, { port: agentPorts.gossip });
        await environment.killWeb(web2);
      },
    }),
    served(webs, { name: 'return', action: 'restart web2', run: (environment) => environment.startWeb(web2) }),
    served([web2, web3], {
      name: 'kill',
      action: 'restore the gossip, then kill web1',
      run: async (environment) => {
        await heal();
        await environment.killWeb(web1);
      },
    }),
    served(webs, { name: 'end', action: 'restart web1', run: (environment) => environment.startWeb(web1) }),
  ];
}

/**
 *     action                                             servers in DNS afterwards
 *     start the client                                   web1, web2, web3
 *     kill web2                                          web1, web3
 *     override web2: up, because it seems to work        web1, web2, web3: requests fail
 *     clear the override                                 web1, web3
 *     restart web2                                       web1, web2, web3
 */
function stepsWithWrongOverride(): readonly Step[] {
  const [kill, restart] = failures as readonly [Step, Step];
  const [, web2] = servers;
  const all = servers.map(({ address }) => address);
  return [
    warmUp,
    kill,
    {
      name: 'mistake',
      action: 'override web2: up',
      expected: 'DNS answers with all servers, and failed requests',
      answer: all,
      run: ({ api }) => api.setOverride(service, web2.address, 'up', 'web2 works again, its health check must be wrong'),
      isObserved: (entries) =>
        sameMembers(entries.findLast(isAnswer)?.addresses ?? [], all) &&
        entries.filter((entry) => isRequest(entry) && entry.error !== null).length > 20,
    },
    { ...kill, name: 'clear', action: 'clear the override', run: ({ api }) => api.clearOverride(service, web2.address) },
    restart,
  ];
}

async function play(environment: DemoEnvironment, steps: readonly Step[]): Promise<void> {
  try {
    const outcomes = await runDemoSteps(steps, {
      environment,
      clock,
      signal,
      onBegin: ({ action }) => console.log(action),
      onEnd: ({ missing }) => console.log(missing ?? 'completed'),
    });
    if (outcomes.some(({ ok }) => !ok)) throw new Error('a step failed, so no fixture was written. Check the output above and retry.');
    await environment.client.stop();
    await environment.stopOverwatch();
    await write(environment);
  } finally {
    await environment.close();
  }
}

async function write(environment: DemoEnvironment): Promise<void> {
  const { entries } = environment.log;
  const log = await wholeLog(environment.dataFolder);
  const fixture = { file: `${incident}.ndjson`, sha256: createHash('sha256').update(log).digest('hex') };
  await mkdir(folder, { recursive: true });
  await writeFile(join(folder, fixture.file), log);
  await writeFile(join(folder, `${incident}.client.ndjson`), asLines(entries.map((entry) => JSON.stringify(entry))));
  await writeFile(
    join(folder, `${incident}.expected.json`),
    `${JSON.stringify({ fixture, ...summarizeObservations(entries) }, null, 2)}\n`,
  );
}

async function wholeLog(dataFolder: string): Promise<string> {
  const log = await openLevelLog({ directory: join(dataFolder, 'log'), createIfMissing: false });
  const lines: string[] = [];
  for await (const batch of exportLines(realMachine.randomness, log, {})) lines.push(...batch);
  await log.close();
  return asLines(lines);
}

function asLines(lines: readonly string[]): string {
  return lines.map((line) => `${line}\n`).join('');
}

if (incident === 'outage') await play(await openEnvironment({ program, clock, signal, machines: listedMachines }), [warmUp, ...failures]);
else if (incident === 'agents') {
  const environment = await openEnvironment({
    program,
    clock,
    signal,
    machines: loopbackMachines,
    slowAgents: [loopbackMachines.webs[0].name],
  });
  await play(environment, stepsWithAgents());
} else if (incident === 'partition' && process.argv[4] !== 'inside') {
  const [command = '', ...words] = [
    ...ownNetwork,
    process.execPath,
    ...process.execArgv,
    fileURLToPath(import.meta.url),
    incident,
    folder,
    'inside',
  ];
  spawn(command, words, { stdio: 'inherit' }).on('exit', (code) => {
    process.exitCode = code ?? 1;
  });
} else if (incident === 'partition') {
  const webs = [machine('web1', '10.20.0.21'), machine('web2', '10.20.0.22'), machine('web3', '10.20.0.23')] as const;
  const machines: DemoMachines = { overwatches: [machine('overwatch', '10.20.0.10')], webs };
  const network = await buildNetwork('10.20.0.100', [...machines.overwatches, ...webs]);
  await play(await openEnvironment({ program, clock, signal, machines, ports: agentPorts }), stepsWithPartitions(network, machines));
} else if (incident === 'override') {
  await play(await openEnvironment({ program, clock, signal, machines: listedMachines }), stepsWithWrongOverride());
} else if (incident === 'latency') {
  const entries: ClientEntry[] = [];
  const { isLive, ok, missing } = await runLatencyDemo({
    program,
    signal,
    onStart: (lacking) => console.log(lacking ?? 'started'),
    onObservation({ afterMs, ...observed }) {
      if (observed.kind !== 'measured') console.log(Math.round(afterMs), JSON.stringify(observed));
      // The log of the overwatch has the others.
      if (observed.kind !== 'measured' && observed.kind !== 'assigned') entries.push({ at: Date.now(), ...observed });
    },
    onEnd: async (dataFolder) => writeFile(join(folder, 'latency.ndjson'), await wholeLog(dataFolder)),
  });
  if (!isLive || !ok || missing.length > 0) throw new Error('the demo did not run live to its end. Check the output above and retry.');
  await writeFile(join(folder, 'latency.client.ndjson'), entries.map((entry) => `${JSON.stringify(entry)}\n`).join(''));
} else throw new Error('missing incident. Use outage, agents, partition, override or latency.');
