/**
 * Three real overwatches with the same configuration, each in its own process and on its own address, as in production. They
 * know each other only if they are peers. Each can be killed and restarted.
 */
import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { unsignedAcknowledgment } from '../../src/commands/settings/validate.ts';
import { identityOfConfiguration } from '../../src/inputs/configuration/overwatch-fingerprint.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { freePort, type RunningOverwatch, type StartOptions, startOverwatchProcess } from './overwatch-process.ts';

export interface Member {
  readonly name: string;
  /** The address of DNS. */
  readonly address: string;
  readonly dnsPort: number;
  /** Without `/api/v1`. */
  readonly url: string;
  start(): Promise<void>;
  /** Kills the process and waits for its exit. */
  kill(): Promise<void>;
}

export interface Trio {
  readonly folder: string;
  readonly members: readonly [Member, Member, Member];
  /** Kills all running processes and removes all files. */
  remove(): Promise<void>;
}

/**
 * `addresses`: three unused loopback addresses. `common`: the lines of the configuration from `regions:` on, the same for all
 * nodes, and more lines of the section `overwatch`.
 */
export async function threeOverwatches(
  addresses: readonly [string, string, string],
  common: readonly string[],
  overwatch: readonly string[] = [],
  {
    arePeers = false,
    names = [],
    starts = [],
    zones = [],
  }: { arePeers?: boolean; names?: readonly string[]; starts?: readonly StartOptions[]; zones?: readonly object[] } = {},
): Promise<Trio> {
  const folder = await mkdtemp(join(tmpdir(), 'opengslb-three-'));
  // As nameservers of one zone, they use the same port.
  const dnsPort = await freePort(addresses[0]);
  const peers: { url: string; fingerprint: string }[] = [];
  const writers: (() => Promise<void>)[] = [];
  const member = async (address: string, index: number): Promise<Member> => {
    const name = names[index] ?? `overwatch-${index + 1}`;
    const apiPort = await freePort(address);
    const own = join(folder, name);
    await mkdir(own);
    const configFile = join(own, 'config.yaml');
    const peerAddress = `${address}:${await freePort(address)}`;
    const parts = { name, own, zones, dns: `${address}:${dnsPort}`, api: `${address}:${apiPort}`, common };
    await writeFile(configFile, nodeConfiguration({ ...parts, overwatch }), { mode: 0o600 });
    if (arePeers) {
      peers.push({ url: `https://${peerAddress}`, fingerprint: identityOfConfiguration(machine, configFile, {}) });
      const withPeers = () => [...overwatch, `peer_address: "${peerAddress}"`, `peers: ${JSON.stringify(peers)}`];
      writers.push(() => writeFile(configFile, nodeConfiguration({ ...parts, overwatch: withPeers() })));
    }
    let running: RunningOverwatch | undefined;
    return {
      name,
      address,
      dnsPort,
      url: `http://${address}:${apiPort}`,
      start: async () => {
        assert.equal(running, undefined, `${name} is already running`);
        running = await startOverwatchProcess(configFile, starts[index]);
      },
      kill: async () => {
        const ended = await running?.end('SIGKILL');
        if (ended !== undefined) assert.equal(ended.signal, 'SIGKILL', `${name} had exited before: ${ended.stderr}`);
        running = undefined;
      },
    };
  };
  const [first, second, third] = addresses;
  const members = [await member(first, 0), await member(second, 1), await member(third, 2)] as const;
  for (const write of writers) await write();
  return {
    folder,
    members,
    remove: async () => {
      await Promise.all(members.map(({ kill }) => kill()));
      await rm(folder, { recursive: true, force: true });
    },
  };
}

interface NodeParts {
  readonly name: string;
  readonly own: string;
  readonly dns: string;
  readonly zones: readonly object[];
  readonly api: string;
  readonly common: readonly string[];
  readonly overwatch: readonly string[];
}

function nodeConfiguration({ name, own, dns, zones, api, common, overwatch }: NodeParts): string {
  return [
    'overwatch:',
    `  identity: { node_id: ${name} }`,
    `  data_dir: ${join(own, 'data')}`,
    `  dnssec: { enabled: false, security_acknowledgment: ${unsignedAcknowledgment} }`,
    ...overwatch.map((line) => `  ${line}`),
    `dns: ${JSON.stringify({ listen_address: dns, ...(zones.length > 0 && { zones }) })}`,
    `api: { enabled: true, address: "${api}" }`,
    ...common,
    '',
  ].join('\n');
}
