/**
 * The environment of the constellation demo: a lease store, a nameserver if there is one, and on each host an overwatch, an agent, a reverse
 * proxy and the servers of the services. Everything is removed at the end, also after a failed start.
 */
import type { Clock } from '../../platform/clock.ts';
import type { Child } from '../child.ts';
import { generateSecrets } from '../machines.ts';
import { createProcessGroup } from '../processes.ts';
import { type HostSettings, hostAgentText, hostOverwatchText } from './configurations.ts';
import { type Host, type Site, services } from './hosts.ts';
import { findLeaseStore, type LeaseStoreServer } from './lease-store.ts';
import { type Nameserver, startNameserver } from './nameserver.ts';
import { findProxy, type ProxySoftware } from './proxies.ts';

export interface ConstellationOptions {
  /** The absolute path of the `opengslb` program. */
  readonly program: string;
  /** An empty folder for all files. */
  readonly folder: string;
  readonly site: Site;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

export interface Constellation {
  readonly leaseStore: LeaseStoreServer['name'];
  readonly proxy: ProxySoftware['name'];
  readonly nameserver: Nameserver | undefined;
  /** The hosts that were not killed. */
  running(): readonly Host[];
  /** Ends all processes of the host at once, and disconnects it. */
  kill(host: Host): Promise<void>;
  close(): Promise<void>;
}

export async function startConstellation({ program, folder, site, clock, signal }: ConstellationOptions): Promise<Constellation> {
  const startLeaseStore = findLeaseStore();
  const proxy = findProxy();
  const secrets = generateSecrets();
  const children = createProcessGroup(folder);
  const processes = new Map<Host, Child[]>(site.hosts.map((host) => [host, []]));
  const startNode = async (host: Host, mode: 'overwatch' | 'agent', text: string) => {
    const node = { mode, name: `the ${mode} of ${host.name}`, file: `${host.name}-${mode}.yaml`, text, within: host.within };
    processes.get(host)?.push(await children.startNode(program, node, signal));
  };
  const startServers = async (host: Host) => {
    const ports = services.filter((service) => service.hosts.includes(host.name)).map(({ port }) => site.ports[port]);
    const started = await Promise.all([children.startWebServer(host, ports), proxy.start(children, host, site.ports)]);
    processes.get(host)?.push(...started);
  };
  try {
    const server = { children, folder, address: site.address, signal };
    const [leaseStore, nameserver] = await Promise.all([
      startLeaseStore({ ...server, password: secrets.token }),
      startNameserver({ ...server, clock }),
      ...site.hosts.map(startServers),
    ]);
    const settings: HostSettings = { site, secrets, leaseStore, nameserver };
    // Agents find a running overwatch at once, and one that starts later after some seconds.
    await Promise.all(site.hosts.map((host) => startNode(host, 'overwatch', hostOverwatchText(host, settings))));
    await Promise.all(site.hosts.map((host) => startNode(host, 'agent', hostAgentText(host, settings))));
    return {
      leaseStore: leaseStore.name,
      proxy: proxy.name,
      nameserver,
      running: () => [...processes.keys()],
      async kill(host) {
        const killed = processes.get(host) ?? [];
        processes.delete(host);
        await Promise.all([site.disconnect(host), ...killed.map((child) => child.kill())]);
      },
      close: () => children.stop(),
    };
  } catch (error) {
    await children.stop();
    throw error;
  }
}
