/**
 * An installation in the simulated world, set up and operated as the manual describes it: with the real command line on machines with systemd.
 * The hosts are those of `docs/adding-agents.md`.
 */
import assert from 'node:assert/strict';
import { runCommandLine } from '../../src/cli/command-line.ts';
import { commandWords } from '../../src/simulation/judge/commands.ts';
import { lookUp } from '../../src/simulation/world/dns-client.ts';
import type { CommandResult, Machine } from '../../src/simulation/world/machine.ts';
import { read } from '../house/source.ts';
import { createTestWorld } from './test-world.ts';

export const zone = 'gslb.example.com';
export const service = `app.${zone}`;
export const addresses = {
  ns1: '192.0.2.53',
  ns2: '198.51.100.53',
  ns3: '203.0.113.53',
  web1: '192.0.2.10',
  web2: '192.0.2.11',
  web3: '198.51.100.10',
  web4: '198.51.100.11',
  client: '203.0.113.200',
} as const;
export type HostName = keyof typeof addresses;
const webHosts = ['web1', 'web2', 'web3', 'web4'] as const;
export const webAddresses = webHosts.map((name) => addresses[name]).sort();

export const blocksOf = (text: string, language: string) =>
  Array.from(text.matchAll(new RegExp(`^\`\`\`${language}\\n(.*?)^\`\`\``, 'gms')), ([, block = '']) => block).join('');

/** From the first heading up to the second, or to the next one. */
export function sectionsOf(page: string, first: string, end?: string): string {
  const text = read(page);
  const from = text.indexOf(`\n## ${first}\n`);
  assert(from !== -1, `${page} has the section ${first}`);
  const to = text.indexOf(`\n## ${end ?? ''}`, from + 1);
  return text.slice(from, to === -1 ? undefined : to);
}

export const wordsOf = (line: string) => [...commandWords(line)];

export type Installation = ReturnType<typeof createInstallation>;

/** The machines are on and empty, and the web servers work. */
export function createInstallation(seed: number, slowdown = 1, commandLine = runCommandLine) {
  const world = createTestWorld({ seed, slowdown, commandLine });
  const entries = Object.entries(addresses).map(([name, address]) => [name, world.addMachine({ name, addresses: [address] })]);
  const hosts = Object.fromEntries(entries) as Record<HostName, Machine>;
  for (const address of webAddresses) world.servers.add({ address, port: 80 });
  const joinTokens: string[] = [];

  /** Runs `opengslb` with the words of the line. `TOKEN` stands for the oldest unused join token. */
  async function attempt(host: HostName, line: string): Promise<CommandResult> {
    const args = wordsOf(line).map((word) => (word === 'TOKEN' ? (joinTokens.shift() as string) : word));
    const result = await hosts[host].run(args);
    if (args[0] === 'invite' && !['cancel', 'list'].includes(args[1])) joinTokens.push(...result.stdout.split('\n').filter(Boolean));
    return result;
  }

  /** The same for a command that must succeed. Returns its output. */
  async function run(host: HostName, line: string): Promise<string> {
    const { code, stdout, stderr } = await attempt(host, line);
    assert.equal(code, 0, `on ${host}: opengslb ${line}\n${stdout}${stderr}`);
    return stdout;
  }

  const json = async (host: HostName, line: string) => JSON.parse((await attempt(host, `${line} --json`)).stdout);

  /** Runs the shell blocks of a part of the manual. Returns the output of each command. */
  async function follow(text: string): Promise<string[]> {
    const outputs: string[] = [];
    let host: HostName = 'ns1';
    for (const line of blocksOf(text, 'sh').trim().split('\n')) {
      const [program, ...words] = line.split(' ');
      if (program === '#') host = words[1] as HostName;
      else if (program === 'opengslb') outputs.push(await run(host, words.join(' ')));
      else await systemctl(host, line);
    }
    return outputs;
  }

  async function systemctl(host: HostName, line: string): Promise<void> {
    assert.match(line, /^systemctl /);
    assert.equal(await hosts[host].call((io) => io.systemd.systemctl(wordsOf(line).slice(1))), undefined, `on ${host}: ${line}`);
  }

  const ask = (host: HostName, name = service, type: 'A' | 'AAAA' = 'A') =>
    hosts.client.call((io) => lookUp(io, hosts[host].addresses[0], name, type));

  /** The addresses in several responses, sorted. */
  const answered = (host: HostName, name = service) =>
    hosts.client.call(async (io) => {
      const lookups = await Promise.all(Array.from({ length: 32 }, () => lookUp(io, hosts[host].addresses[0], name)));
      return [...new Set(lookups.flatMap((lookup) => lookup.addresses))].sort();
    });

  /** Asks again each second, until the check no longer throws. */
  async function eventually<T>(check: () => Promise<T> | T, withinMs = 60_000): Promise<T> {
    for (const until = world.now() + withinMs; ; await world.pass(1_000)) {
      try {
        return await check();
      } catch (error) {
        if (world.now() >= until) throw error;
      }
    }
  }

  const untilAnswered = (host: HostName, expected: readonly string[] = webAddresses, withinMs?: number) =>
    eventually(async () => assert.deepEqual(await answered(host), expected, `the answers of ${host}`), withinMs);

  const write = (host: HostName, path: string, text: string) => hosts[host].disk.files.writeFileSync(path, text, { mode: 0o600 });

  /** Follows `docs/adding-agents.md` up to two overwatches and four agents, or three overwatches. */
  async function setUp(overwatches: 2 | 3 = 2): Promise<string[]> {
    const end = overwatches === 2 ? 'Add a third overwatch' : 'Remove an overwatch';
    const text = sectionsOf('docs/adding-agents.md', 'Start the first overwatch', end);
    write('ns1', 'gslb.yaml', blocksOf(text, 'yaml'));
    const outputs = await follow(text);
    for (const host of (['ns1', 'ns2', 'ns3'] as const).slice(0, overwatches)) await untilAnswered(host);
    return outputs;
  }

  return { world, hosts, attempt, run, json, follow, systemctl, ask, answered, eventually, untilAnswered, write, setUp };
}

export interface Clients {
  /** Requests so far. */
  readonly requests: () => number;
  /** The time and the reason of each failed request. */
  readonly failures: readonly string[];
  stop(): void;
}

/** One request a second, each after a lookup without a cache. As a resolver does, it tries the next nameserver after silence or SERVFAIL. */
export function startClients({ world, hosts }: Installation, nameservers: readonly HostName[], onAnswer = (_: string) => {}): Clients {
  const failures: string[] = [];
  let requests = 0;
  const clients = hosts.client.start(async (io) => {
    async function resolve(first: number) {
      for (const index of nameservers.keys()) {
        const host = nameservers[(first + index) % nameservers.length] as HostName;
        const lookup = await lookUp(io, hosts[host].addresses[0], service);
        onAnswer(`${host} ${lookup.rcode} ${lookup.addresses}`);
        if (lookup.rcode !== undefined && lookup.rcode !== 'SERVFAIL') return lookup;
      }
      return undefined;
    }
    for (;;) {
      void resolve(requests++).then((lookup) => {
        const address = lookup?.addresses[0];
        if (address !== undefined && hosts.client.request({ address, port: 80 })?.status === 200) return;
        failures.push(`${new Date(world.now()).toISOString()} ${address ?? lookup?.rcode ?? 'no nameserver answers'}`);
      });
      await io.time.sleep(1_000);
    }
  });
  return { requests: () => requests, failures, stop: clients.kill };
}
