/**
 * The two places where the hosts of the demo can run:
 *
 *     this machine                      hosts are                 a killed host
 *     permits namespaces (Linux)        network namespaces        does not respond, like a host without power
 *     does not                          addresses on loopback     rejects connections
 */
import { type ChildProcess, execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { promisify } from 'node:util';
import { ownNetwork } from '../latency/own-network.ts';
import { freePorts } from '../ports.ts';
import { type HostPorts, hostNames, portNames, type Site } from './hosts.ts';

export async function loopbackSite(): Promise<Site> {
  const hosts = hostNames.map((name, index) => ({ name, address: `127.30.0.${index + 1}`, within: [] }));
  const addresses = hosts.map(({ address }) => address);
  const ports = await freePorts(portNames, addresses);
  return { hosts, ports, address: '127.0.0.1', network: '127.0.0.0/8', disconnect: async () => {} };
}

const bridge = { address: '10.30.0.100', network: '10.30.0.0/24' } as const;
const ownBridge = `ip link set lo up; ip link add bridge0 type bridge; ip address add ${bridge.address}/24 dev bridge0; ip link set bridge0 up`;
const standardPorts: HostPorts = { proxy: 80, app: 8001, notes: 8002, dns: 53, api: 8080, gossip: 7946, agentGossip: 7947, traefik: 8081 };

/** Whether this machine permits `namespaceSite`. */
export function permitsNamespaces(): boolean {
  if (process.platform !== 'linux') return false;
  const trial = `${ownBridge}; ip link add port0 type veth peer name eth0; exec unshare --net nsenter --net=/proc/self/ns/net true`;
  const [command = '', ...words] = [...ownNetwork, 'sh', '-ec', trial];
  return spawnSync(command, words, { stdio: 'ignore' }).status === 0;
}

/** Requires that this process runs in `ownNetwork`, whose end removes all of it. */
export async function namespaceSite(): Promise<Site> {
  await run(ownBridge);
  const hosts = await Promise.all(
    hostNames.map(async (name, index) => {
      const address = `10.30.0.${index + 1}`;
      const holder: ChildProcess = spawn('unshare', ['--net', 'sh', '-c', 'echo; exec cat'], { stdio: ['pipe', 'pipe', 'inherit'] });
      await once(holder.stdout!, 'data');
      const within = ['nsenter', `--net=/proc/${holder.pid}/ns/net`];
      await run(`ip link add ${name} type veth peer name eth0 netns ${holder.pid}; ip link set ${name} master bridge0 up`);
      await run(`${within.join(' ')} sh -ec 'ip link set lo up; ip address add ${address}/24 dev eth0; ip link set eth0 up'`);
      return { name, address, within };
    }),
  );
  return { hosts, ports: standardPorts, ...bridge, disconnect: ({ name }) => run(`ip link set ${name} down`) };
}

async function run(script: string): Promise<void> {
  await promisify(execFile)('sh', ['-ec', script]);
}
