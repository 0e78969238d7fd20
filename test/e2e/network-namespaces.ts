/**
 * Machines as network namespaces on one bridge, and partitions between them. Everything is created in separate network, mount
 * and process namespaces (`inOwnNetwork`), so the network of the machine is not affected, there is no route to other networks,
 * and the kernel ends every process with the first one. A partition drops packets silently, as a broken cable does.
 */
import { execFile, spawn, spawnSync } from 'node:child_process';
import { promisify } from 'node:util';
import { ownNetwork as unshared } from '../../src/demo/latency/own-network.ts';
import type { Machine } from '../../src/demo/machines.ts';
import { collectOutput, type Finished } from './overwatch-process.ts';

/** A separate `/run`, because it contains the names of network namespaces. */
const prepare = 'mount -t tmpfs none /run && mkdir /run/netns && exec "$@"';

/** The command line that runs a program in its own network, which ends with the process that started it. */
export const ownNetwork: readonly string[] = [...unshared, 'sh', '-c', prepare, 'sh'];

/** Why namespaces are not available; undefined: they are. */
export function whyNoNamespaces(): string | undefined {
  if (process.platform !== 'linux') return 'network namespaces are a thing of Linux';
  const trial = [
    'ip netns add trial && ip link add bridge0 type bridge && nsenter --net=/run/netns/trial ip link set lo up',
    'nft add table bridge trial',
  ].join(' && ');
  const [command = '', ...words] = [...ownNetwork, 'sh', '-c', trial];
  const { status, stderr, error } = spawnSync(command, words, { encoding: 'utf8' });
  return status === 0 ? undefined : `network namespaces are not to be had here: ${error?.message ?? stderr.trim()}`;
}

/** A program that hangs is ended before the gates end its test file, so that the test can show its output. */
const hangMs = 840_000;

/** Runs a Node program in its own network, until it ends or times out. */
export function inOwnNetwork(words: readonly string[], timeoutMs = hangMs): Promise<Finished> {
  const { NODE_TEST_CONTEXT: _, ...env } = process.env;
  const [command = '', ...line] = [...ownNetwork, process.execPath, ...words];
  return collectOutput(spawn(command, line, { stdio: ['ignore', 'pipe', 'pipe'], env, timeout: timeoutMs, killSignal: 'SIGKILL' }));
}

export interface Cable {
  /** Ends the partition. */
  heal(): Promise<void>;
}

/** The packets that a partition drops. Default: all. */
export interface Traffic {
  readonly protocol?: 'udp' | 'tcp';
  /** The port of either end. */
  readonly port?: number;
  readonly family?: 4 | 6;
  /** Drops only packets from the first side to the second. Default: both directions. */
  readonly oneWay?: boolean;
  /** The percentage of dropped packets, selected at random. Default: all. */
  readonly percent?: number;
}

export interface Network {
  /** Drops packets between the machines of both sides. */
  cut(some: readonly Machine[], others: readonly Machine[], traffic?: Traffic): Promise<Cable>;
}

export function machine(name: string, address: string): Machine {
  return { name, address, within: ['nsenter', `--net=/run/netns/${name}`] };
}

/** Each machine has an IPv6 address as well: 10.20.1.53 has 2001:db8:20:1::53. Clients prefer it, like any global address. */
export function ipv6Of({ address }: Pick<Machine, 'address'>): string {
  const [, , site, host] = address.split('.');
  return `2001:db8:20:${site}::${host}`;
}

/** Creates the bridge and its machines; the caller is connected as well. Requires `inOwnNetwork`. */
export async function buildNetwork(ownAddress: string, machines: readonly Machine[]): Promise<Network> {
  const own = { address: ownAddress };
  const addresses = (one: Pick<Machine, 'address'>) => [
    `address add ${one.address}/16 dev eth0`,
    `address add ${ipv6Of(one)}/48 dev eth0 nodad`,
    'link set eth0 up',
    'link set lo up',
  ];
  await ip([
    'link add bridge0 type bridge',
    'link set bridge0 up',
    'link add port type veth peer name eth0',
    'link set port master bridge0 up',
    ...addresses(own),
    ...machines.flatMap(({ name }, index) => [
      `netns add ${name}`,
      `link add port${index} type veth peer name eth0 netns ${name}`,
      `link set port${index} master bridge0 up`,
    ]),
  ]);
  for (const one of machines) await ip(addresses(one), ['-n', one.name]);
  await nft('add table bridge cuts');
  let cuts = 0;
  return {
    async cut(some, others, traffic = {}) {
      const chain = `bridge cuts cut${(cuts += 1)}`;
      const rules = dropped(some, others, traffic).map((match) => `add rule ${chain} ${match} drop`);
      await nft([`add chain ${chain} { type filter hook forward priority 0; }`, ...rules].join('\n'));
      return { heal: () => nft(`delete chain ${chain}`) };
    },
  };
}

/** The rules that match the packets of a partition, in both directions and both families. */
function dropped(
  some: readonly Machine[],
  others: readonly Machine[],
  { protocol, port, family, oneWay = false, percent }: Traffic,
): readonly string[] {
  const families = [
    { version: 4, word: 'ip', addressOf: ({ address }: Machine) => address },
    { version: 6, word: 'ip6', addressOf: ipv6Of },
  ].filter(({ version }) => family === undefined || family === version);
  const protocols = protocol === undefined ? '{ udp, tcp }' : protocol;
  const kinds =
    port === undefined
      ? [protocol === undefined ? '' : `meta l4proto ${protocol}`]
      : ['sport', 'dport'].map((end) => `meta l4proto ${protocols} th ${end} ${port}`);
  const chance = percent === undefined ? '' : `numgen random mod 100 < ${percent}`;
  return families.flatMap(({ word, addressOf }) => {
    const set = (machines: readonly Machine[]) => `{ ${machines.map(addressOf).join(', ')} }`;
    const ways = [
      [some, others],
      [others, some],
    ] as const;
    return ways
      .slice(0, oneWay ? 1 : 2)
      .flatMap(([from, to]) => kinds.map((kind) => `${word} saddr ${set(from)} ${word} daddr ${set(to)} ${kind} ${chance}`));
  });
}

const ip = (lines: readonly string[], words: readonly string[] = []) => feed('ip', [...words, '-batch', '-'], lines.join('\n'));
const nft = (text: string) => feed('nft', ['-f', '-'], text);

async function feed(command: string, words: readonly string[], text: string): Promise<void> {
  const running = promisify(execFile)(command, words);
  running.child.stdin?.end(`${text}\n`);
  await running;
}
