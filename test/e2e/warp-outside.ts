/**
 * The world around a host with a WARP gateway, in network namespaces: a WireGuard server in place of Cloudflare, a web and DNS server that records
 * its clients, and a count of all packets that the host sends outside the tunnel.
 *
 *     host 192.0.2.1 == tunnel ==> warp 192.0.2.2 --> this process 192.0.2.100, with the server 198.51.100.80
 */
import { execFile, spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { until } from '../support/until.ts';
import { buildNetwork, ipv6Of, machine } from './network-namespaces.ts';

export const hostMachine = machine('host', '192.0.2.1');
export const warpMachine = machine('warp', '192.0.2.2');
const router = '192.0.2.100';
export const server = '198.51.100.80';
export const serverIpv6 = ipv6Of({ address: router });
/** Responses from this port of the host are not counted. */
export const publishedPort = 8080;

export const shell = async (script: string) => (await promisify(execFile)('sh', ['-ec', script])).stdout.trim();

export interface Outside {
  /** Such as `tcp /scraper from 192.0.2.2` and `dns scraper.test from 192.0.2.2`. */
  readonly seen: Set<string>;
  /**
   * IPv4 and routed IPv6 packets from the host, with any source address. The tunnel includes the rejections of its packets by a stopped
   * gateway, and its incoming packets: the host keeps its NAT entries through a simulated boot, and routes those out while it has no bridge.
   */
  leakedPackets(): Promise<number>;
  /** Their addresses and protocols, for the message of a failure. */
  leakedFlows(): Promise<string>;
  resetCount(): Promise<void>;
}

/** Writes the profile of the gateway into `folder`. Requires `inOwnNetwork`. */
export async function startOutside(folder: string): Promise<Outside> {
  await buildNetwork(router, [hostMachine, warpMachine]);
  await shell(`
    ip address add ${server}/32 dev lo
    for name in host warp; do ip -n $name route add default via ${router}; done
    nft 'table bridge count { counter leaked {}; set flows { type ipv4_addr . ipv4_addr . inet_proto; flags dynamic; };
      chain in { type filter hook prerouting priority 0; iifname != port0 accept;
      ip daddr ${warpMachine.address} udp dport 2408 accept; ip daddr ${warpMachine.address} icmp type destination-unreachable accept;
      ip saddr ${warpMachine.address} udp sport 2408 accept; tcp sport ${publishedPort} accept; ip daddr 224.0.0.0/24 accept;
      meta protocol ip counter name leaked add @flows { ip saddr . ip daddr . ip protocol };
      ip6 daddr 2000::/3 meta l4proto != ipv6-icmp counter name leaked; }; }'`);
  await startTunnelServer(folder);
  await startHostResolver(folder);
  return {
    seen: await startServers(),
    leakedPackets: async () => Number(/packets (\d+)/.exec(await shell('nft list counter bridge count leaked'))?.[1]),
    leakedFlows: () => shell('nft list set bridge count flows'),
    resetCount: async () => void (await shell('nft reset counter bridge count leaked; nft flush set bridge count flows')),
  };
}

async function startTunnelServer(folder: string): Promise<void> {
  const keys = await shell('for side in 1 2; do key=$(wg genkey); echo "$key"; echo "$key" | wg pubkey; done');
  const [own, ownPublic, client, clientPublic] = keys.split('\n');
  const profile = `[Interface]\nPrivateKey = ${client}\nAddress = 172.16.0.2/32, 2001:db8:ffff::2/128\nDNS = ${server}\nMTU = 1280
[Peer]\nPublicKey = ${ownPublic}\nAllowedIPs = 0.0.0.0/0, ::/0\nEndpoint = ${warpMachine.address}:2408\n`;
  writeFileSync(join(folder, 'wgcf-profile.conf'), profile, { mode: 0o600 });
  writeFileSync(join(folder, 'server.key'), `${own}\n`, { mode: 0o600 });
  spawn('ip', ['netns', 'exec', 'warp', 'wireguard-go', '--foreground', 'tunnel'], { stdio: 'ignore' });
  const configure = `wg set tunnel listen-port 2408 private-key ${folder}/server.key peer ${clientPublic} allowed-ips 172.16.0.2/32`;
  await until('the tunnel server runs', () => shell(`ip netns exec warp ${configure}`).catch(() => undefined));
  await shell(`ip netns exec warp sh -ec 'ip address add 172.16.0.1/24 dev tunnel; ip link set tunnel mtu 1280 up
    echo 1 > /proc/sys/net/ipv4/ip_forward
    nft "table ip nat { chain out { type nat hook postrouting priority 100; iifname tunnel masquerade; }; }"'`);
}

/** On loopback, as systemd-resolved: Docker forwards to such a resolver from the host, whatever the routes of a container are. */
async function startHostResolver(folder: string): Promise<void> {
  const forward = `const { createSocket } = require('node:dgram');
    const stub = createSocket('udp4').bind(53, '127.0.0.53', () => console.log('ready')).on('message', (query, { port, address }) => {
      const upstream = createSocket('udp4').on('message', (response) => (stub.send(response, port, address), upstream.close()));
      upstream.send(query, 53, '${server}');
    });`;
  const child = spawn('ip', ['netns', 'exec', 'host', process.execPath, '-e', forward], { stdio: ['ignore', 'pipe', 'ignore'] });
  await once(child.stdout, 'data');
  writeFileSync(join(folder, 'resolv.conf'), 'nameserver 127.0.0.53\nsearch home.test\n');
  await shell(`mount --bind ${folder}/resolv.conf /etc/resolv.conf`);
}

async function startServers(): Promise<Set<string>> {
  const seen = new Set<string>();
  const web = createServer(({ url, socket }, response) => {
    const client = socket.remoteAddress?.replace('::ffff:', '');
    seen.add(`tcp ${url} from ${client}`);
    response.end(url === '/large' ? 'x'.repeat(1_000_000) : `warp=${client === warpMachine.address ? 'on' : 'off'}\n`);
  });
  const dns = createSocket('udp4').on('message', (query, { address, port }) => {
    const end = query.indexOf(0, 12) + 5;
    const labels = query.subarray(13, end - 5).toString();
    seen.add(`dns ${labels.replaceAll(/[^\w-]/g, '.')} from ${address}`);
    const record = query.readUInt16BE(end - 4) === 1 ? [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, ...server.split('.').map(Number)] : [];
    const header = [...query.subarray(0, 2), 0x81, 0x80, 0, 1, 0, Math.sign(record.length), 0, 0, 0, 0];
    dns.send(Buffer.from([...header, ...query.subarray(12, end), ...record]), port, address);
  });
  await Promise.all([once(web.listen(80, '::'), 'listening'), once(dns.bind(53, server), 'listening')]);
  return seen;
}
