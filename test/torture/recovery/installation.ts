/**
 * Three overwatches of `init` and `join`, two agents, a signed parent on NSD, and three resolvers that follow its delegation. All have
 * loopback addresses. Only TTLs, intervals and the address of the parent differ from the defaults. Requires `inOwnNetwork`.
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync as write } from 'node:fs';
import { parse, stringify } from 'yaml';
import { overwatchHosts } from '../../e2e/overwatch-hosts.ts';
import { freePort, startWebServer } from '../../e2e/overwatch-process.ts';
import { fakedClock } from '../../support/faked-clock.ts';
import { startParentZone } from '../../support/parent-zone.ts';
import { startUnbound } from '../../support/unbound.ts';
import { until } from '../../support/until.ts';

export const zone = 'gslb.test';
export const seats = ['ns1', 'ns2', 'ns3'] as const;
export type Seat = (typeof seats)[number];

/** Of records; and of keys, DS records and the apex. */
export const ttlSeconds = { records: 1, keys: 4 } as const;
const agents = { web1: '127.0.8.1', web2: '127.0.8.2' };
/** The addresses of the names that no change touches. Agents register the servers of `app`. */
export const fixed = { app: Object.values(agents).join(' '), api: '127.0.8.3', wildcard: '127.0.8.4' };

export type Installation = Awaited<ReturnType<typeof install>>;

export async function install() {
  const addresses: Record<Seat, string> = { ns1: '127.0.1.1', ns2: '127.0.2.1', ns3: '127.0.3.1' };
  const clockOf = (seat: string) => `/run/${seat}.clock`;
  const variablesOf = (seat: string) => {
    const { FAKETIME_NO_CACHE: _, ...variables } = fakedClock(clockOf(seat));
    return readFileSync(clockOf(seat), 'utf8') === '+0\n' ? {} : { ...variables, FAKETIME_CACHE_DURATION: '1' };
  };
  const hosts = await overwatchHosts(addresses, { dnsPort: 53, variablesOf });
  /** Steps the clock only of a node that has started with a wrong one. */
  const setClock = (seat: Seat, offset: string) => write(clockOf(seat), `${offset}\n`);
  for (const seat of seats) setClock(seat, '+0');

  const nameservers = {};
  const ofParent = { folder: '/run/parent', zone: 'test', children: [zone], dsTtlSeconds: ttlSeconds.keys, nameservers };
  const parent = await startParentZone(ofParent, {});
  let ds: readonly string[] = [];

  /** Gives the parent the current addresses, and these DS records. */
  async function delegate(records = ds): Promise<void> {
    ds = records;
    Object.assign(nameservers, Object.fromEntries(seats.map((seat) => [seat, [addresses[seat]]])));
    await parent.publish({ [zone]: ds });
  }

  function edit(host: string, change: (settings: ReturnType<typeof parse>) => void): void {
    const settings = parse(readFileSync(hosts.at(host, 'node.yaml'), 'utf8'));
    change(settings);
    write(hosts.at(host, 'node.yaml'), stringify(settings));
  }

  const shortenTimes = (seat: Seat) =>
    edit(seat, ({ dns, overwatch }) => {
      Object.assign(dns, { default_ttl: ttlSeconds.records, apex_ttl: ttlSeconds.keys });
      const parents = [{ zone: 'test', servers: [`127.0.0.1:${parent.ports[0]}`] }];
      const times = { dnskey_ttl: `${ttlSeconds.keys}s`, parent_interval: '1s', key_sync: { poll_interval: '1s', timeout: '3s' } };
      overwatch.dnssec = { ...overwatch.dnssec, ...times, parents };
    });

  async function joinAgent(name: string, address: string, port: number): Promise<void> {
    const token = (await hosts.run('ns1', 'invite', 'agent', '--service', `app.${zone}:${port}`)).trim();
    const place = `--address ${address} --name ${name} --config node.yaml --data-dir data --no-start`;
    assert.equal((await hosts.on(name).run('join', token, ...place.split(' '))).code, 0);
    // A slow machine makes no agent stale.
    edit(name, ({ agent }) => (agent.heartbeat = { interval: '1s', missed_threshold: 120 }));
    hosts.on(name).start('agent', '--config', 'node.yaml');
  }

  /** The data of the DS records that a node shows. */
  const dsOf = async (seat: Seat) => (await hosts.run(seat, 'dnssec', 'ds', '--zone', zone)).match(/(?<= IN DS ).*/g) ?? [];

  await hosts.run('ns1', 'init', '--zone', zone, '--address', addresses.ns1, '--server-network', '127.0.0.0/8');
  shortenTimes('ns1');
  await hosts.start('ns1');
  const port = await freePort();
  for (const address of [...Object.values(agents), fixed.api]) await startWebServer(address, port);
  const servers = [{ service: `api.${zone}`, address: fixed.api, port }];
  const names = {
    regions: [{ name: 'eu', health_check: { interval: '5s', timeout: '4s' }, servers }],
    domains: ['app', 'api'].map((label) => ({ name: `${label}.${zone}`, regions: ['eu'], answers: 'all' })),
    dns: { zones: [{ name: zone, records: [{ name: '*.wildcard', type: 'A', address: fixed.wildcard }] }] },
  };
  write(hosts.at('ns1', 'names.yaml'), JSON.stringify(names), { mode: 0o600 });
  await hosts.run('ns1', 'apply', 'names.yaml');
  await delegate(await dsOf('ns1'));
  for (const [name, address] of Object.entries(agents)) await joinAgent(name, address, port);
  for (const seat of seats.slice(1)) {
    await hosts.run(seat, 'join', (await hosts.run('ns1', 'invite', 'overwatch')).trim(), '--address', addresses[seat]);
    shortenTimes(seat);
    await hosts.start(seat);
  }
  for (const seat of seats) {
    const hasAll = async () =>
      (await hosts.ask(seat, zone, 'NS')).split(' ').length === 3 && (await hosts.ask(seat, `app.${zone}`)) === fixed.app;
    await until(`${seat} has all nameservers and agents`, hasAll);
  }

  // Faults follow each other within seconds, so a resolver must not avoid a nameserver for 15 minutes. It then tries dead ones often, and must not wait long for them.
  const settings = ['infra-host-ttl: 2', 'infra-keep-probing: yes', 'unknown-server-time-limit: 100', 'infra-cache-max-rtt: 3000'];
  const common = { folder: '/run/parent', stubs: { test: parent.ports }, settings };
  const resolvers = {
    plain: await startUnbound({ ...common, name: 'plain' }),
    validating: await startUnbound({ ...common, name: 'validating', anchor: parent.anchor }),
    caching: await startUnbound({ ...common, name: 'caching', anchor: parent.anchor, caches: true }),
  };
  return { hosts, addresses, resolvers, setClock, edit, shortenTimes, delegate, dsOf, parentDs: () => ds };
}
