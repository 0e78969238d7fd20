/**
 * Three regions with two hosts each, three peered overwatches, clients of each region, and the failures that the dashboard must name.
 *
 * To work on the dashboard, run it as root in a network namespace, after a build. It prints the URLs, and reads commands from its input:
 *
 *     unshare --net sh -c 'ip link set lo up; exec node test/e2e/sites.ts 300'
 *
 *     stop sin | stop 127.3.0.1 | start sin    the web servers of a region or host
 *     cut | reconnect                          the third overwatch, from all but its API
 *     break                                    a change after which the health checks of a region fail; `undo` ends it
 *
 * The browser must run in the same namespace. A script can also import `openSites`.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { createInterface } from 'node:readline';
import { encode } from 'dns-packet';
import { until } from '../support/until.ts';
import { api, freePort, program, runProgram, startWebServer, type WebServer } from './overwatch-process.ts';
import { threeOverwatches } from './three-overwatches.ts';

/** `share`: of the queries. */
const regions = [
  { name: 'fra', clients: '10.1.0.0', share: 0.45, weight: 450, capacity: 800, nearest: 'iad, sin' },
  { name: 'iad', clients: '10.2.0.0', share: 0.35, weight: 350, capacity: 900, nearest: 'fra, sin' },
  { name: 'sin', clients: '10.3.0.0', share: 0.2, weight: 200, capacity: 400, nearest: 'iad, fra' },
] as const;
const words = ['www', 'api', 'pay', 'login', 'cdn', 'search', 'mail', 'img', 'shop', 'docs'];
/** The third overwatch runs with this group, by which the packet filter recognizes its packets. */
const group = 4242;
const inGroup = ['setpriv', `--regid=${group}`, '--clear-groups'] as const;

/** Undefined: an overwatch can be cut off. */
export function whyNoCut(): string | undefined {
  if (process.getuid?.() !== 0) return 'needs root for the packet filter';
  const works = spawnSync(inGroup[0], [...inGroup.slice(1), 'nft', 'list', 'tables']).status === 0;
  return works ? undefined : "nft does not work (Debian's package is nftables)";
}

export interface SitesOptions {
  readonly services: number;
  /** The first three numbers of the addresses of each region's hosts. */
  readonly networks?: readonly string[];
  /** For each overwatch, every 50 ms. */
  readonly queries?: number;
}

export async function openSites({ services, networks = ['127.1.0', '127.2.0', '127.3.0'], queries = 2 }: SitesOptions) {
  const names = Array.from({ length: services }, (_, n) => `${words[n % words.length]}${n < words.length ? '' : `-${n}`}.example.com`);
  const hostsOf = (region: string) => [1, 2].map((host) => `${networks[regions.findIndex(({ name }) => name === region)]}.${host}`);
  const hosts = regions.flatMap(({ name }) => hostsOf(name));
  const port = await freePort(hosts[0]);
  /** Some names exist only in `sin`. */
  const regionsOf = (n: number) => regions.map(({ name }) => name).filter((name) => n % 40 !== 2 || name === 'sin');
  const serversOf = (region: (typeof regions)[number]['name']) =>
    names.flatMap((service, n) =>
      hostsOf(region)
        .filter((_, host) => regionsOf(n).includes(region) && (n < 40 || regionsOf(n).length === 1 || n % 2 === host))
        .map((address) => `      - { service: ${service}, address: ${address}, port: ${port} }`),
    );
  const common = [
    'regions:',
    ...regions.flatMap(({ name, weight, capacity, nearest }) => [
      `  - name: ${name}`,
      `    weight: ${weight}`,
      `    capacity: ${capacity}`,
      `    nearest: [${nearest}]`,
      '    health_check: { type: http, failure_threshold: 2, success_threshold: 1 }',
      '    servers:',
      ...serversOf(name),
    ]),
    'domains:',
    ...names.map((name, n) => `  - { name: ${name}, regions: [${regionsOf(n).join(', ')}], routing_algorithm: geolocation, ttl: 30 }`),
  ];
  const mappings = regions.map(({ name, clients }) => `{ cidr: ${clients}/16, region: ${name} }`).join(', ');
  const overwatch = [
    `validation: { check_interval: ${services > 100 ? '3s' : '1s'}, check_timeout: 900ms, outlier_detection: false }`,
    `geolocation: { ecs_enabled: true, default_region: iad, custom_mappings: [${mappings}] }`,
  ];
  const start = { limitMs: 120_000 };
  const trio = await threeOverwatches(['127.9.0.1', '127.9.0.2', '127.9.0.3'], common, overwatch, {
    arePeers: true,
    zones: [
      { name: 'example.com', nameservers: regions.map(({ name }, n) => ({ name: `ns-${name}.example.com`, address: `127.9.0.${n + 1}` })) },
    ],
    names: regions.map(({ name }) => `ns-${name}`),
    starts: [start, start, whyNoCut() === undefined ? { ...start, command: [...inGroup, process.execPath, program] } : start],
  });
  const [first, , third] = trio.members;

  const web = new Map<string, WebServer>();
  const selected = (target: string) => (hosts.includes(target) ? [target] : hostsOf(target));
  const startServers = async (addresses: readonly string[]) => {
    for (const address of addresses) if (!web.has(address)) web.set(address, await startWebServer(address, port));
  };
  const stopServers = async (addresses: readonly string[]) => {
    await Promise.all(addresses.map((address) => web.get(address)?.close()));
    for (const address of addresses) web.delete(address);
  };
  const run = async (...args: readonly string[]) => {
    const { code, stdout, stderr } = await runProgram(...args, '--api', first.url);
    assert.equal(code, 0, `${args.join(' ')}: ${stdout}${stderr}`);
    return stdout;
  };
  const table = `inet sites${port}`;
  let isCut = false;
  const reconnect = () => {
    if (isCut) execFileSync('nft', [`delete table ${table}`]);
    isCut = false;
  };
  const socket = createSocket('udp4');
  const sendQueries = () => {
    for (const { address, dnsPort } of trio.members) {
      for (let left = Math.round(queries * (1 + 0.25 * Math.sin(Date.now() / 20_000) + Math.random() - 0.5)); left > 0; left -= 1) {
        let rest = Math.random();
        const { clients: ip } = regions.find(({ share }) => (rest -= share) < 0) ?? regions[0];
        const name = names[Math.floor(Math.random() ** 3 * names.length)] as string;
        const subnet = { code: 'CLIENT_SUBNET', ip, sourcePrefixLength: 24 };
        const additionals = [{ type: 'OPT', name: '.', udpPayloadSize: 1232, options: [subnet] }] as never;
        socket.send(encode({ type: 'query', id: left, questions: [{ type: 'A', name }], additionals }), dnsPort, address, () => {});
      }
    }
  };
  let timer: NodeJS.Timeout | undefined;

  const sites = {
    names,
    port,
    members: trio.members,
    hostsOf,
    run,
    stop: (target: string) => stopServers(selected(target)),
    start: (target: string) => startServers(selected(target)),
    cut() {
      const rule = `meta skgid ${group} tcp sport ${new URL(third.url).port} accept; meta skgid ${group} drop;`;
      execFileSync('nft', [`table ${table} { chain out { type filter hook output priority 0; ${rule} }; }`]);
      isCut = true;
    },
    reconnect,
    /** Returns the id of the change. */
    async break(): Promise<string> {
      await run('regions', 'set', 'iad', 'health_check.expected_status=204', '--reason', 'stricter health checks', '--force');
      return (await api<{ changes: { id: string }[] }>(`${first.url}/api/v1/changes?limit=1`)).body.changes[0]?.id as string;
    },
    undo: (id: string) => run('undo', id, '--reason', 'health checks fail', '--force'),
    /** Waits until no overwatch has a problem. */
    async healthy(): Promise<void> {
      for (const { url, name } of trio.members) {
        const isFine = async () => {
          const { totals } = (await api<{ totals: Record<string, number> }>(`${url}/api/v1/state?limit=1`)).body;
          return totals.critical === 0 && totals.warning === 0 && totals.notice === 0 ? true : undefined;
        };
        await until(`${name} has no problem`, isFine, { withinMs: 120_000, pause: 500 });
      }
    },
    async close(): Promise<void> {
      clearInterval(timer);
      socket.close();
      reconnect();
      await trio.remove();
      await stopServers(hosts);
    },
  };
  try {
    await startServers(hosts);
    await Promise.all(trio.members.map((member) => member.start()));
    timer = setInterval(sendQueries, 50);
    await sites.healthy();
  } catch (error) {
    await sites.close();
    throw error;
  }
  return sites;
}

export type Sites = Awaited<ReturnType<typeof openSites>>;

if (process.argv[1]?.endsWith('/sites.ts')) {
  const sites = await openSites({ services: Number(process.argv[2] ?? 3) });
  console.log(sites.members.map(({ url }) => url).join('\n'));
  const input = createInterface({ input: process.stdin });
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => input.close());
  let change = '';
  try {
    for await (const line of input) {
      const [command, target = ''] = line.trim().split(/\s+/);
      if (command === 'stop' || command === 'start') await sites[command](target);
      else if (command === 'cut' || command === 'reconnect') sites[command]();
      else if (command === 'break') change = await sites.break();
      else if (command === 'undo') await sites.undo(change);
      else console.error(`unknown command: ${line}`);
    }
  } finally {
    await sites.close();
  }
}
