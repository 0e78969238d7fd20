/**
 * Two hosts at two hosters, and a router between them and the outside. The namespace of the caller is the outside: the root server, the provider,
 * the resolvers and the clients have their addresses there. The router has no route out. Its rules see all traffic of a host, except the host's
 * traffic to itself.
 */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { Machine } from '../../../src/demo/machines.ts';
import { machine } from '../../e2e/network-namespaces.ts';
import { pathWithServers } from '../../support/programs.ts';
import { observerAddress, resolverMachines, rootServer } from '../sites.ts';

export const primary = machine('web1', '10.20.1.10');
export const standby = machine('web2', '10.20.2.10');
export const hosts = [primary, standby] as const;
export const router = machine('router', '10.20.9.254');
export const provider = machine('provider', '10.20.9.53');

export const outside = (one: Machine): Machine => ({ ...one, within: [] });

/** The address on the interface of a host. */
export const localAddressOf = ({ address }: Machine, hasNat: boolean) => (hasNat ? address.replace('10.20', '192.168') : address);

export async function shell({ within }: Pick<Machine, 'within'>, lines: readonly string[]): Promise<void> {
  const [command = '', ...words] = [...within, 'sh', '-ec', lines.join('\n')];
  await promisify(execFile)(command, words, { env: { PATH: pathWithServers } });
}

/** Replaces the firewall of a machine. On the router, the rules apply to forwarded packets; on a host, to the packets that it receives. */
export function setFirewall(on: Machine, rules: readonly string[]): Promise<void> {
  return shell(on, [
    `nft 'add table ip firewall; add chain ip firewall rules { type filter hook ${on === router ? 'forward' : 'input'} priority 0; }'`,
    `nft 'flush chain ip firewall rules; ${rules.map((rule) => `add rule ip firewall rules ${rule}`).join('; ')}'`,
  ]);
}

/** With `hasNat`, the router has the public addresses, and a host cannot reach its own. */
export async function connectHosts(hasNat: boolean): Promise<void> {
  const outsideAddresses = [observerAddress, ...[rootServer, provider, ...Object.values(resolverMachines)].map(({ address }) => address)];
  await shell({ within: [] }, [
    ...[router, ...hosts].map(({ name }) => `ip netns add ${name}`),
    `ip link add name eth0 type veth peer name outside netns ${router.name}`,
    ...configure(outsideAddresses, router.address),
  ]);
  await shell(router, [
    `ip address add ${router.address}/24 dev outside; ip link set outside up; ip route add blackhole default`,
    'echo 1 > /proc/sys/net/ipv4/ip_forward',
  ]);
  for (const host of hosts) {
    const local = localAddressOf(host, hasNat);
    const gateway = local.replace(/\d+$/, '1');
    await shell(router, [
      `ip link add name ${host.name} type veth peer name eth0 netns ${host.name}`,
      `ip address add ${gateway}/24 dev ${host.name}; ip link set ${host.name} up`,
      ...(hasNat ? translate(host, local) : []),
    ]);
    await shell(host, configure([local], gateway));
  }
}

const configure = (addresses: readonly string[], gateway: string) => [
  ...addresses.map((address) => `ip address add ${address}/24 dev eth0`),
  `ip link set lo up; ip link set eth0 up; ip route add default via ${gateway}`,
];

const translate = ({ name, address }: Machine, local: string) => [
  "nft 'add table ip nat; add chain ip nat before { type nat hook prerouting priority -100; }'",
  "nft 'add chain ip nat after { type nat hook postrouting priority 100; }'",
  `nft 'add rule ip nat before iifname != ${name} ip daddr ${address} dnat to ${local}'`,
  `nft 'add rule ip nat after ip saddr ${local} snat to ${address}'`,
];
