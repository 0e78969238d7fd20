/** The columns of the table: installations as people have them. Each adds what an event needs, and nothing else. */
import { type Need, otherService, primary, service, standby, successor } from './events.ts';
import type { WrittenFile } from './plain-names.ts';

export interface Site {
  readonly file: WrittenFile;
  /** The settings of a scenario that describe the nodes. */
  readonly nodes: {
    readonly agents?: readonly { readonly name: string; readonly region: string; readonly backends: readonly Backend[] }[];
    readonly [setting: string]: unknown;
  };
}

type Backend = WrittenFile['regions'][number]['servers'][number];

export interface SetUp {
  readonly name: string;
  /** An event with another need has no cell. */
  readonly offers: readonly Need[];
  siteFor(needs: readonly Need[]): Site;
}

const hosts = [primary, standby];
const ipv6Of = (address: string): string => `fd00:${address.split('.')[2]}::1`;
const regionOf = (address: string): string => `site-${hosts.indexOf(address) + 1}`;
const schemeOf = (needs: readonly Need[]) => (needs.includes('HTTPS') ? { type: 'https', port: 443 } : { type: 'http', port: 80 });

function serversAt(host: string, needs: readonly Need[]): readonly Backend[] {
  const addresses = needs.includes('IPv6') ? [host, ipv6Of(host)] : [host];
  return addresses.map((address) => ({ service, address, port: schemeOf(needs).port }));
}

/** The two hosts of the README, as they are after `init`, `join` and `add URL web1 web2 --failover`. Without that flag, `add` writes `answers: all`. */
function twoHosts(needs: readonly Need[], domain: object = {}, nodes: object = {}): Site {
  const check = { type: schemeOf(needs).type, path: '/healthz', host: service, interval: '5s', timeout: '4s' };
  const routing = needs.includes('both addresses in the answer') ? { answers: 'all' } : { routing_algorithm: 'failover' };
  return {
    file: {
      dns: { zones: ['example.com'], return_last_healthy: true },
      regions: hosts.map((host) => ({ name: regionOf(host), servers: serversAt(host, needs) })),
      domains: [{ name: service, regions: hosts.map(regionOf), ttl: 30, health_check: check, ...routing, ...domain }],
    },
    nodes: {
      installation: 'init',
      overwatches: needs.includes('an overwatch that joins') ? 3 : 2,
      hosts: hosts.map((address) => ({ address, ...(needs.includes('IPv6') && { ipv6: ipv6Of(address) }) })),
      ...nodes,
    },
  };
}

/** A hand-written file that sets nothing but the servers of one region. */
function writtenFile(needs: readonly Need[], servers: readonly Backend[], nodes: object): Site {
  const check = {
    ...(needs.includes('HTTPS') && { type: 'https' }),
    ...(needs.includes('a secret in the check') && { headers: { 'X-Monitor': 'first secret' } }),
  };
  const answers = needs.includes('both addresses in the answer') && { answers: 'all' };
  const others = needs.includes('a second name') ? [{ service: otherService, address: standby, port: 80 }] : [];
  return {
    file: {
      dns: { zones: ['example.com'] },
      regions: [{ name: 'home', servers: [...servers, ...others] }],
      domains: [
        { name: service, regions: ['home'], ...(Object.keys(check).length > 0 && { health_check: check }), ...answers },
        ...others.map((server) => ({ name: server.service, regions: ['home'] })),
      ],
    },
    nodes: { ...(needs.includes('a second overwatch') ? { overwatches: 2, peers: true } : { overwatches: 1 }), ...nodes },
  };
}

function withDefaults(needs: readonly Need[]): Site {
  const servers = hosts.flatMap((host) => serversAt(host, needs));
  return writtenFile(needs, servers, { spare_servers: [{ service, address: successor, port: 80 }] });
}

function withAgents(needs: readonly Need[]): Site {
  const agents = hosts.map((host, index) => ({ name: `web-${index + 1}`, region: 'home', backends: serversAt(host, needs) }));
  return writtenFile(needs, [], { agents });
}

const ofAll = ['HTTPS', 'IPv6', 'a second overwatch'] as const;
const ofTwoHosts = [...ofAll, 'an idle standby', 'an overwatch that joins', 'a fallback with addresses'] as const;
const bothAddresses = 'both addresses in the answer';

export const setUps: readonly SetUp[] = [
  { name: 'init', offers: [...ofTwoHosts, bothAddresses], siteFor: twoHosts },
  {
    name: 'defaults',
    offers: [...ofAll, bothAddresses, 'servers in a file', 'a second name', 'a secret in the check'],
    siteFor: withDefaults,
  },
  { name: 'agents', offers: [...ofAll, bothAddresses, 'agents'], siteFor: withAgents },
  { name: 'manual', offers: ofTwoHosts, siteFor: (needs) => twoHosts(needs, { failback: 'manual' }) },
  { name: 'provider', offers: [...ofTwoHosts, bothAddresses], siteFor: (needs) => twoHosts(needs, {}, { zone_at_provider: true }) },
];
