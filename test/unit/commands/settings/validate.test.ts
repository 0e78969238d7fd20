import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { z } from 'zod';
import { configurationProblems, unsignedAcknowledgment } from '../../../../src/commands/settings/validate.ts';
import { configuration } from '../../../../src/events/settings/configuration.ts';

type Written = z.input<typeof configuration>;

const region = { name: 'eu', servers: [{ service: 'app.example.com', address: '192.0.2.1' }] };
const domain = { name: 'app.example.com', regions: ['eu'] };
const valid: Written = { regions: [region], domains: [domain] };
const key = Buffer.alloc(32, 7).toString('base64');
const token = 'a token of the right length';
const apiToken = { name: 'a', role: 'admin', kind: 'human', token } as const;
const [app, other] = ['app.example.com', 'other.example.com'] as const;
const backend = { service: app, address: '192.0.2.1', port: 80 };
const agent = {
  identity: { service_token: token },
  backends: [backend],
  gossip: { encryption_key: key, overwatch_nodes: ['192.0.2.9:7946'] },
};

const peerNamed = (letter: string) => ({ url: `https://${letter}.example:8443`, fingerprint: letter.repeat(64) });

const agent_tokens = { [app]: token };
const byRegion = { ...domain, routing_algorithm: 'geolocation' } as const;
const clientsOfEu: Written = { overwatch: { geolocation: { default_region: 'eu' } } };

/** `error path: message; remedy <related>` for the valid configuration with a change. */
function problemsWith(change: Written): readonly string[] {
  return configurationProblems(configuration.parse({ ...valid, ...change })).map(({ severity, path, message, remedy, related }) => {
    const other = related === undefined ? '' : ` <${related.join('.')}>`;
    return `${severity} ${path.join('.')}: ${message}; ${remedy}${other}`;
  });
}

interface Row {
  readonly what: string;
  readonly change: Written;
  /** The beginning of each problem, in order; empty if the change is valid. */
  readonly expected: readonly string[];
}

function check(rows: readonly Row[]): void {
  for (const { what, change, expected } of rows) {
    test(what, () => {
      const all = problemsWith(change);
      assert.equal(all.length, expected.length, all.join('\n') || 'no problem');
      for (const [index, beginning] of expected.entries())
        assert.ok(all[index]?.startsWith(beginning), `${all[index]}\nshould start with\n${beginning}`);
    });
  }
}

const server = region.servers[0] as { service: string; address: string };
type Servers = NonNullable<NonNullable<Written['regions']>[number]['servers']>;
const withServers = (...servers: Servers): Written => ({ regions: [{ name: 'eu', servers }] });

check([
  { what: 'accepts the valid configuration', change: {}, expected: [] },
  {
    what: 'requires a domain on an overwatch without zones',
    change: { domains: [], regions: [], dns: {} },
    expected: ['error domains: at least one name is required'],
  },
  { what: 'accepts a zone without domains', change: { domains: [], regions: [], dns: { zones: ['example.com'] } }, expected: [] },
  { what: 'requires an agent section in agent mode', change: { mode: 'agent' }, expected: ['error agent: required in agent mode'] },
  { what: 'requires no domains of an agent', change: { mode: 'agent', agent, domains: [], regions: [] }, expected: [] },
  {
    what: 'rejects duplicate names',
    change: {
      regions: [region, { name: 'eu' }],
      domains: [domain, { ...domain, name: 'APP.example.com' }],
      dns: { zones: ['example.com', 'Example.com.'] },
    },
    expected: [
      'error regions.1.name: there are two regions named eu; rename or remove one <regions.0.name>',
      'error domains.1.name: the name app.example.com is listed twice; rename or remove one <domains.0.name>',
      'error dns.zones.1.name: there are two zones named example.com; rename or remove one <dns.zones.0.name>',
    ],
  },
  {
    what: 'rejects unknown and duplicate regions of a domain',
    change: { domains: [{ ...domain, regions: ['eu', 'us', 'eu'] }] },
    expected: [
      'error domains.0.regions.1: there is no region named us',
      'error domains.0.regions.2: the region eu is listed twice; keep one <domains.0.regions.0>',
    ],
  },
  {
    what: 'rejects a server of an unknown domain',
    change: withServers(server, { ...server, service: 'other.example.com' }),
    expected: ['error regions.0.servers.1.service: there is no name other.example.com'],
  },
  {
    what: 'names the domain of an alias',
    change: {
      domains: [{ ...domain, aliases: ['example.com'] }],
      regions: [{ ...region, servers: [server, { ...server, service: 'example.com' }] }],
      overwatch: { agent_tokens: { 'example.com': token } },
    },
    expected: [
      'error regions.0.servers.1.service: example.com is an alias of app.example.com; use app.example.com',
      'warning overwatch.agent_tokens.example.com: example.com is an alias of app.example.com, so the token has no effect; use app.example.com',
    ],
  },
  {
    what: 'rejects a server in a region that its domain does not use',
    change: { regions: [region, { name: 'us', servers: [server] }] },
    expected: [
      'error regions.1.servers.0.service: name app.example.com does not include the region of this server, us',
      'error regions.1.servers.0.address: there are two servers of app.example.com at 192.0.2.1:80',
    ],
  },
  {
    what: 'rejects a duplicate server in another notation of its address',
    change: withServers({ ...server, address: '2001:db8::1' }, { ...server, address: '2001:DB8:0::1', port: 80 }),
    expected: [
      'error regions.0.servers.1.address: there are two servers of app.example.com at [2001:db8::1]:80; remove one <regions.0.servers.0.address>',
    ],
  },
  {
    what: 'rejects a duplicate server whose address is written as IPv4-mapped',
    change: withServers(server, { ...server, address: '::ffff:192.0.2.1' }),
    expected: ['error regions.0.servers.1.address: there are two servers of app.example.com at 192.0.2.1:80'],
  },
  {
    what: 'rejects an address that no server can have',
    change: withServers(server, { ...server, address: '0.0.0.0' }),
    expected: ['error regions.0.servers.1.address: 0.0.0.0 is an unspecified address; use the address at which clients reach the server'],
  },
  { what: 'accepts two ports at one address', change: withServers(server, { ...server, port: 81 }), expected: [] },
  {
    what: 'warns about a domain without servers',
    change: { regions: [{ name: 'eu' }] },
    expected: ['warning domains.0.name: app.example.com has no servers: queries return SERVFAIL until one is registered'],
  },
  {
    what: 'accepts a domain without servers if agents may add them',
    change: { regions: [{ name: 'eu' }], overwatch: { agent_tokens } },
    expected: [],
  },
  // Algorithms and their settings.
  ...(['round-robin', 'weighted', 'failover', 'geolocation', 'sticky', 'latency', 'learned_latency'] as const).map((algorithm) => ({
    what: `accepts the algorithm ${algorithm}`,
    change: {
      domains: [{ ...domain, routing_algorithm: algorithm }],
      overwatch: { ...clientsOfEu.overwatch, agent_tokens, gossip: { encryption_key: key } },
    },
    expected: [],
  })),
  // A setting that needs another algorithm.
  ...(
    [
      ['sticky', { failover_between: 'regions' }, 'routing_algorithm: failover'],
      ['weighted', { failback: 'manual' }, 'routing_algorithm: failover'],
      ['failover', { failback_delay: '1m' }, 'routing_algorithm: failover with failback: delay'],
      ['round-robin', { slow_start: '1m' }, 'routing_algorithm: weighted'],
      ['weighted', { min_healthy_share: 0.5 }, 'geolocation, learned_latency or failover, without overflow'],
      ['failover', { overflow: 'proportional' }, 'another algorithm than latency, and with failover also failover_between: regions'],
      ['round-robin', { latency_config: {} }, 'routing_algorithm: latency'],
    ] as const
  ).map(([algorithm, setting, needed]) => ({
    what: `warns about ${Object.keys(setting).join()} with ${algorithm}`,
    change: { domains: [{ ...domain, ...setting, routing_algorithm: algorithm }] },
    expected: [`warning domains.0.${Object.keys(setting).join()}: ignored: this name uses ${algorithm}; remove it, or use ${needed}`],
  })),
  {
    what: 'accepts settings of the algorithm latency',
    change: { domains: [{ ...domain, routing_algorithm: 'latency', latency_config: { min_samples: 5 } }] },
    expected: [],
  },
  // The regions of clients.
  {
    what: 'warns about latencies that count only from agents with several tokens',
    change: {
      domains: [app, 'b.example.com'].map((name) => ({ ...domain, name, routing_algorithm: 'learned_latency' })),
      overwatch: { agent_tokens: { [app]: 'a token, long enough', 'b.example.com': 'another, long enough' } },
    },
    expected: [
      'warning overwatch.latency_learning: latencies count only from agents with the tokens of all 2 names with learned_latency; list names whose agents may measure for all of them in overwatch.latency_learning.services',
      'warning domains.0.routing_algorithm: no agent can report the latency of clients: overwatch.gossip is missing; configure both, and agents with latency_learning.enabled: true in each region; see docs/agents.md',
    ],
  },
  {
    what: 'warns about measuring services without a token',
    change: { overwatch: { latency_learning: { services: ['c.example.com'] } } },
    expected: [
      'warning overwatch.latency_learning.services.0: ignored: no agent has a token of c.example.com; add a token to overwatch.agent_tokens, or remove it',
    ],
  },
  {
    what: 'warns about countries without a country database',
    change: { domains: [byRegion], regions: [{ ...region, countries: ['DE'], continents: ['EU'] }] },
    expected: [
      'warning regions.0.countries: ignored: there is no country database; set overwatch.geolocation.database_path to a country database',
    ],
  },
  {
    what: 'accepts countries with a country database',
    change: {
      domains: [byRegion],
      regions: [{ ...region, countries: ['DE'], continents: ['EU'] }],
      overwatch: { geolocation: { database_path: '/var/lib/countries.mmdb' } },
    },
    expected: [],
  },
  {
    what: 'warns about continents that no domain uses',
    change: { regions: [{ ...region, continents: ['EU'] }] },
    expected: ['warning regions.0.continents: ignored: no name selects servers by the region of a client'],
  },
  {
    what: 'warns about networks that no domain uses',
    change: { overwatch: { geolocation: { custom_mappings: [{ cidr: '10.0.0.0/8', region: 'eu' }] } } },
    expected: ['warning overwatch.geolocation.custom_mappings: ignored: no name selects servers by the region of a client'],
  },
  {
    what: 'warns about geolocation without any region of a client',
    change: { domains: [byRegion] },
    expected: ['warning domains.0.routing_algorithm: no client belongs to a region, so all clients get the same answer'],
  },
  {
    what: 'warns about learned latencies without gossip',
    change: { domains: [{ ...domain, routing_algorithm: 'learned_latency' }], overwatch: { agent_tokens } },
    expected: ['warning domains.0.routing_algorithm: no agent can report the latency of clients: overwatch.gossip is missing'],
  },
  {
    what: 'warns about learned latencies without a token of the domain',
    change: {
      domains: [{ ...domain, routing_algorithm: 'learned_latency' }],
      overwatch: { agent_tokens: { 'other.example.com': token }, gossip: { encryption_key: key } },
    },
    expected: [
      'warning overwatch.agent_tokens.other.example.com',
      'warning domains.0.routing_algorithm: no agent can report the latency of clients: it has no token in overwatch.agent_tokens',
    ],
  },
  {
    what: 'rejects unknown countries, and names the usual code',
    change: {
      domains: [byRegion],
      regions: [{ ...region, countries: ['uk', 'EU', 'XQ'] }],
      overwatch: { geolocation: { database_path: 'builtin' } },
    },
    expected: [
      'error regions.0.countries.0: there is no country with the code UK; use GB for the United Kingdom',
      'error regions.0.countries.1: there is no country with the code EU; use continents: [EU] for Europe',
      'error regions.0.countries.2: there is no country with the code XQ; use a code of ISO 3166, such as DE for Germany',
    ],
  },
  ...(['round-robin', 'failover'] as const).map((algorithm) => ({
    what: `warns once per domain about weights that ${algorithm} ignores`,
    change: {
      ...withServers(
        { ...server, weight: 0 },
        { ...server, port: 81 },
        { ...server, port: 82, weight: 10 },
        { ...server, port: 83, weight: 9 },
      ),
      domains: [{ ...domain, routing_algorithm: algorithm }],
    },
    expected: [`warning regions.0.servers.2.weight: ignored: app.example.com uses ${algorithm}, which does not use weights`],
  })),
  {
    what: 'accepts weights with weighted',
    change: { ...withServers(server, { ...server, port: 81, weight: 10 }), domains: [{ ...domain, routing_algorithm: 'weighted' }] },
    expected: [],
  },
  {
    what: 'accepts equal weights and weight 0 with other algorithms',
    change: withServers({ ...server, weight: 0 }, { ...server, port: 81, weight: 10 }, { ...server, port: 82, weight: 10 }),
    expected: [],
  },
  {
    what: 'warns about a weight that no domain of the region uses',
    change: { regions: [{ ...region, weight: 10 }], domains: [{ ...domain, routing_algorithm: 'failover' }] },
    expected: ['warning regions.0.weight: ignored'],
  },
  {
    what: 'accepts a capacity and a weight that only readiness uses',
    change: { regions: [{ ...region, capacity: '150%', weight: 10 }], domains: [{ ...domain, routing_algorithm: 'failover' }] },
    expected: [],
  },
  ...[
    [{ routing_algorithm: 'failover' }, 'while eu is selected, AAAA has no address'],
    [{}, 'clients that use IPv6 never reach eu'],
    [{ address_families: 'independent' }],
  ].map(([settings, effect]) => ({
    what: `compares the address families of regions with ${JSON.stringify(settings)}`,
    change: {
      regions: [region, { name: 'us', servers: ['192.0.2.9', '2001:db8::9'].map((address) => ({ service: domain.name, address })) }],
      domains: [{ ...domain, regions: ['eu', 'us'], ...settings }],
    },
    expected: effect ? [`warning domains.0.regions: ${domain.name} has IPv6 in us but not in eu: ${effect}`] : [],
  })),
  {
    what: 'accepts a healthy share if regions answer one after another',
    change: { domains: [{ ...domain, routing_algorithm: 'failover', failover_between: 'regions', min_healthy_share: 0.5 }] },
    expected: [],
  },
  {
    what: 'rejects unknown regions that another region refers to, and names the closest one',
    change: { regions: [{ ...region, allowed_regions: ['eu', 'ue'], nearest: ['mars'] }], ...clientsOfEu },
    expected: [
      'error regions.0.allowed_regions.1: there is no region named ue; use eu, or add ue under regions:',
      'error regions.0.nearest.0: there is no region named mars; add it under regions:, or use one of eu',
    ],
  },
  {
    what: 'rejects a region in its own order, and a region that is listed twice',
    change: { regions: [{ ...region, nearest: ['us', 'eu', 'us'] }, { name: 'us' }] },
    expected: [
      'error regions.0.nearest.1: eu precedes all others for its own clients',
      'error regions.0.nearest.2: the region us is listed twice',
    ],
  },
  {
    what: 'warns if no client belongs to a region with allowed regions',
    change: { regions: [{ ...region, allowed_regions: ['eu'] }] },
    expected: ['warning regions.0.allowed_regions: no effect: no client belongs to eu'],
  },
  {
    what: 'warns if clients can never receive an address',
    change: { regions: [{ ...region, allowed_regions: ['us'] }, { name: 'us' }], ...clientsOfEu },
    expected: [
      'warning regions.0.allowed_regions: clients of eu never receive its own servers',
      `warning regions.0.allowed_regions: clients of eu never receive an address of ${app}, which has servers in eu`,
    ],
  },
  {
    what: 'accepts a policy of the configured algorithm',
    change: { domains: [{ ...domain, routing_algorithm: 'failover', failback: 'delay', when_all_unhealthy: 'last_healthy' }] },
    expected: [],
  },
  {
    what: 'accepts a slow start with weights',
    change: { domains: [{ ...domain, routing_algorithm: 'weighted', slow_start: '1m' }], dns: { return_last_healthy: true } },
    expected: [],
  },
  {
    what: 'accepts default values of other policies',
    change: { domains: [{ ...domain, failback: 'auto', slow_start: '0s', when_all_unhealthy: 'all' }] },
    expected: [],
  },
  // Timeouts of health checks.
  {
    what: 'warns of a timeout above the interval: validation',
    change: { overwatch: { validation: { check_interval: '1s', check_timeout: '2s' } } },
    expected: [
      'warning overwatch.validation.check_timeout: a timeout of 2s is longer than the interval of 1s, so checks that time out delay the next one',
    ],
  },
  {
    what: 'warns of a timeout above the interval: region, with the interval of validation',
    change: { regions: [{ ...region, health_check: { timeout: '31s' } }] },
    expected: [
      'warning regions.0.health_check.timeout: a timeout of 31s is longer than the interval of 30s, so checks that time out delay the next one',
    ],
  },
  {
    what: 'warns of a timeout above the interval: region, with the timeout of validation',
    change: { regions: [{ ...region, health_check: { interval: '1s' } }], overwatch: { validation: { check_timeout: '5s' } } },
    expected: [
      'warning regions.0.health_check.timeout: a timeout of 5s is longer than the interval of 1s, so checks that time out delay the next one',
    ],
  },
  {
    what: 'warns of a timeout above the interval: server, with the interval of the region',
    change: { regions: [{ name: 'eu', health_check: { interval: '6s' }, servers: [{ ...server, health_check: { timeout: '7s' } }] }] },
    expected: [
      'warning regions.0.servers.0.health_check.timeout: a timeout of 7s is longer than the interval of 6s, so checks that time out delay the next one',
    ],
  },
  {
    what: 'warns of a timeout above the interval: agent, which checks every 5 s by default',
    change: { agent: { ...agent, backends: [{ ...backend, health_check: { timeout: '6s' } }] } },
    expected: [
      'warning agent.backends.0.health_check.timeout: a timeout of 6s is longer than the interval of 5s, so checks that time out delay the next one',
    ],
  },
  {
    what: 'warns of a retry interval above the interval of its check, and accepts a long default, which turns retries off',
    change: {
      overwatch: { validation: { retry_interval: '31s' } },
      regions: [{ name: 'eu', health_check: { interval: '6s' }, servers: [{ ...server, health_check: { retry_interval: '7s' } }] }],
    },
    expected: [
      'warning regions.0.servers.0.health_check.retry_interval: 7s is longer than the interval of 6s, so it has no effect on checks with that interval',
    ],
  },
  {
    what: 'accepts a timeout equal to the interval',
    change: { regions: [{ ...region, health_check: { interval: '5s', timeout: '5s' } }] },
    expected: [],
  },
  {
    what: 'accepts short intervals without a timeout',
    change: {
      overwatch: { validation: { check_interval: '3s' } },
      regions: [{ ...region, health_check: { interval: '2s' } }],
      agent: { ...agent, backends: [{ ...backend, health_check: { interval: '1s' } }] },
    },
    expected: [],
  },
  // Other settings of health checks.
  {
    what: 'requires the key of a client certificate',
    change: { regions: [{ ...region, health_check: { client_cert_path: '/a.crt' } }] },
    expected: ['error regions.0.health_check.client_cert_path: requires client_key_path'],
  },
  {
    what: 'requires the certificate of a client key: agent',
    change: { agent: { ...agent, backends: [{ ...backend, health_check: { client_key_path: '/a.key' } }] } },
    expected: ['error agent.backends.0.health_check.client_key_path: requires client_cert_path'],
  },
  {
    what: 'accepts a client certificate whose key the region sets',
    change: {
      regions: [
        {
          name: 'eu',
          health_check: { client_cert_path: '/a.crt', client_key_path: '/a.key' },
          servers: [{ ...server, health_check: { client_cert_path: '/b.crt' } }],
        },
      ],
    },
    expected: [],
  },
  {
    what: 'warns of one checked address for several servers',
    change: {
      regions: [{ name: 'eu', health_check: { address: '192.0.2.9' }, servers: [server, { ...server, address: '192.0.2.2' }] }],
    },
    expected: ['warning regions.0.health_check.address: all 2 servers of this region are checked at 192.0.2.9'],
  },
  {
    what: 'warns of TCP checks of MySQL: server, with the type of the region',
    change: { regions: [{ name: 'eu', health_check: { type: 'tcp' }, servers: [{ ...server, port: 3306 }] }] },
    expected: ['warning regions.0.servers.0.port: MySQL and MariaDB block a host after 100 TCP checks'],
  },
  {
    what: 'warns of TCP checks of MySQL: agent',
    change: { agent: { ...agent, backends: [{ ...backend, port: 3306, health_check: { type: 'tcp' } }] } },
    expected: ['warning agent.backends.0.port: MySQL and MariaDB block a host after 100 TCP checks'],
  },
  {
    what: 'accepts MySQL checks',
    change: {
      regions: [{ name: 'eu', health_check: { type: 'tcp' }, servers: [{ ...server, port: 3306, health_check: { type: 'mysql' } }] }],
    },
    expected: [],
  },
  ...['30s', '31s'].map((interval) => ({
    what: `tells whether connections are kept at an interval of ${interval}`,
    change: {
      overwatch: { validation: { keep_connections: true } },
      regions: [{ name: 'eu', health_check: { type: 'https', interval, host: 'app.example.com' }, servers: [{ ...server, port: 443 }] }],
    },
    expected:
      interval === '30s'
        ? []
        : [
            'warning overwatch.validation.keep_connections: no effect on the servers of this file; remove it, or use https checks with an interval of at most 30s, without POST or a Connection header',
          ],
  })),
  {
    what: 'warns of tailscale without gossip',
    change: { tailscale: {} },
    expected: ['warning tailscale: ignored: this overwatch has no gossip; add overwatch.gossip, or remove tailscale'],
  },
  // Keys and tokens.
  {
    what: 'requires an encryption key for gossip',
    change: { overwatch: { gossip: {}, agent_tokens } },
    expected: ['error overwatch.gossip.encryption_key: gossip requires an encryption key; generate one with: opengslb gossip-key generate'],
  },
  {
    what: 'does not require the gossip key of an overwatch in agent mode',
    change: { mode: 'agent', agent, overwatch: { gossip: {} } },
    expected: [],
  },
  { what: 'accepts a key of 32 bytes', change: { overwatch: { gossip: { encryption_key: key }, agent_tokens } }, expected: [] },
  {
    what: 'accepts the digest of a key, as in the log',
    change: { overwatch: { gossip: { encryption_key: `hmac-sha256:${'0'.repeat(64)}` }, agent_tokens } },
    expected: [],
  },
  ...[Buffer.alloc(31).toString('base64'), Buffer.alloc(33).toString('base64'), key.slice(0, -1), `${key}\n`, `${'_'.repeat(43)}=`, ''].map(
    (bad) => ({
      what: `rejects an invalid key: ${JSON.stringify(bad)}`,
      change: { overwatch: { gossip: { encryption_key: bad }, agent_tokens } },
      expected: [
        'error overwatch.gossip.encryption_key: expected exactly 32 bytes in base64; generate one with: opengslb gossip-key generate',
      ],
    }),
  ),
  {
    what: 'checks the gossip key of an agent',
    change: { agent: { ...agent, gossip: { ...agent.gossip, encryption_key: 'short' } } },
    expected: ['error agent.gossip.encryption_key: expected exactly 32 bytes in base64'],
  },
  {
    what: 'rejects duplicate token names and duplicate tokens',
    change: {
      api: {
        tokens: [
          { name: 'a', role: 'admin', kind: 'human', token },
          { name: 'a', role: 'viewer', kind: 'tool', token },
        ],
      },
    },
    expected: [
      'error api.tokens.1.name: there are two tokens named a; rename or remove one <api.tokens.0.name>',
      'error api.tokens.1.token: duplicate token; use a unique token for each name <api.tokens.0.token>',
    ],
  },
  {
    what: 'requires tokens for a trusted proxy',
    change: { api: { enabled: true, trust_proxy_headers: true } },
    expected: [
      'error api.trust_proxy_headers: trusted proxy headers require API tokens, because clients behind the proxy would be anonymous',
    ],
  },
  {
    what: 'accepts a trusted proxy with tokens',
    change: { api: { enabled: true, trust_proxy_headers: true, tokens: [{ name: 'a', role: 'admin', kind: 'human', token }] } },
    expected: [],
  },
  // Agents.
  {
    what: 'warns about gossip without agent tokens',
    change: { overwatch: { gossip: { encryption_key: key } } },
    expected: ['warning overwatch.agent_tokens: gossip is enabled, but no name has an agent token: all agents will be rejected'],
  },
  {
    what: 'accepts gossip without agent tokens if legacy agents are accepted',
    change: { overwatch: { gossip: { encryption_key: key, legacy_agents: 'accept' } } },
    expected: [],
  },
  {
    what: 'warns of an agent token of an unknown domain',
    change: { overwatch: { agent_tokens: { ...agent_tokens, [other]: token } } },
    expected: ['warning overwatch.agent_tokens.other.example.com: there is no name other.example.com, so the token has no effect'],
  },
  {
    what: 'requires a token for each service of an agent',
    change: { agent: { ...agent, identity: { tokens: { [app]: token } }, backends: [backend, { ...backend, service: other }] } },
    expected: ['error agent.backends.1.service: there is no token for other.example.com'],
  },
  {
    what: 'accepts one token for all services without their own',
    change: {
      agent: {
        ...agent,
        identity: { service_token: token, tokens: { [app]: token } },
        backends: [backend, { ...backend, service: other }],
      },
    },
    expected: [],
  },
  {
    what: 'rejects a token without a backend',
    change: { agent: { ...agent, identity: { service_token: token, tokens: { [other]: token } } } },
    expected: ['error agent.identity.tokens.other.example.com: no backend has the name other.example.com of this token'],
  },
  {
    what: 'rejects addresses that no host can have',
    change: { agent: { ...agent, host: { public_addresses: ['203.0.113.10', '0.0.0.0'], private_address: '::' } } },
    expected: [
      'error agent.host.public_addresses.1: 0.0.0.0 is an unspecified address; use an address at which others reach this host',
      'error agent.host.private_address: :: is an unspecified address; use an address at which others reach this host',
    ],
  },
  {
    what: 'accepts tokens without a backend for the services of containers, which need a token and an address',
    change: { agent: { ...agent, identity: { tokens: { '*.example.com': token } }, backends: [], docker: { network: 'mesh' } } },
    expected: [],
  },
  {
    what: 'requires a token for containers, and warns if their ports are published at an unknown address',
    change: { agent: { ...agent, identity: {}, backends: [], docker: {} } },
    expected: [
      'error agent.docker: there is no token for the names of containers, so overwatches will reject this agent',
      'warning agent.docker: the address of this host is not configured, so published ports of containers have none either',
    ],
  },
  {
    what: 'accepts published ports of containers at the Tailscale address',
    change: { mode: 'agent', agent: { ...agent, identity: { service_token: token }, backends: [], docker: {} }, tailscale: {} },
    expected: [],
  },
  {
    what: 'rejects publishers of records of an agent',
    change: {
      mode: 'agent',
      agent,
      publishers: { cloudflare: [{ zone: 'example.com', policy: 'sync', token: 'secret', host_names: true }] },
    },
    expected: ['error publishers: only overwatches publish records'],
  },
  {
    what: 'rejects a duplicate backend in another notation of its address',
    change: {
      agent: {
        ...agent,
        backends: [
          { ...backend, address: '2001:db8::1' },
          { ...backend, address: '2001:DB8:0::1' },
        ],
      },
    },
    expected: [
      'error agent.backends.1.address: there are two backends of app.example.com at [2001:db8::1]:80; remove one <agent.backends.0.address>',
    ],
  },
  {
    what: 'accepts two ports of a backend and two services at an address',
    change: { agent: { ...agent, backends: [backend, { ...backend, port: 81 }, { ...backend, service: other }] } },
    expected: [],
  },
  {
    what: 'rejects a duplicate overwatch',
    change: { agent: { ...agent, gossip: { ...agent.gossip, overwatch_nodes: ['192.0.2.9:7946', '192.0.2.9:7947', '192.0.2.9:7946'] } } },
    expected: ['error agent.gossip.overwatch_nodes.2: 192.0.2.9:7946 is listed twice; keep one <agent.gossip.overwatch_nodes.0>'],
  },
  {
    what: 'rejects a probe timeout above the probe interval',
    change: { overwatch: { agent_tokens, gossip: { encryption_key: key, probe_interval: '1s', probe_timeout: '1001ms' } } },
    expected: ['error overwatch.gossip.probe_timeout: a timeout of 1001ms is longer than the interval of 1s'],
  },
  {
    what: 'warns that headers of a region are not sent to servers that agents add',
    change: { overwatch: { agent_tokens }, regions: [{ name: 'eu', health_check: { headers: { Host: 'x', Authorization: 'x' } } }] },
    expected: [
      'warning regions.0.health_check.headers: sent only to servers in the configuration, but agents may add others in this region',
    ],
  },
  {
    what: 'warns that the client certificate of a region is not sent to servers that agents add',
    change: {
      overwatch: { agent_tokens },
      regions: [{ name: 'eu', health_check: { client_cert_path: '/a.crt', client_key_path: '/a.key' } }],
    },
    expected: ['warning regions.0.health_check.client_cert_path: sent only to servers in the configuration'],
  },
  {
    what: 'accepts headers of a region that are sent to all servers',
    change: {
      overwatch: { agent_tokens, validation: { send_secrets_to: 'all' } },
      regions: [{ name: 'eu', health_check: { headers: { Authorization: 'x' } } }],
    },
    expected: [],
  },
  {
    what: 'accepts headers without secrets in a region where agents add servers',
    change: { overwatch: { agent_tokens }, regions: [{ name: 'eu', health_check: { headers: { Host: 'x', 'accept-language': 'en' } } }] },
    expected: [],
  },
  {
    what: 'rejects removing backends before they are stale',
    change: { overwatch: { stale: { threshold: '2m', remove_after: '1m' } } },
    expected: ['error overwatch.stale.remove_after: 1m is shorter than the threshold of 2m'],
  },
  {
    what: 'warns of thresholds that are probably shares, not percent',
    change: { agent: { ...agent, predictive: { enabled: true, cpu: { threshold: 0.85 }, memory: { threshold: 1.5 } } } },
    expected: ['warning agent.predictive.cpu.threshold: 0.85 means 0.85 %, so the weights of this host are almost always reduced'],
  },
  ...(['cpu', 'memory', 'error_rate'] as const).flatMap((signal) => [
    {
      what: `requires an exit threshold of ${signal} below its entry threshold`,
      change: { agent: { ...agent, predictive: { [signal]: { threshold: 50, leave_threshold: 50 } } } },
      expected: [`error agent.predictive.${signal}.leave_threshold: 50 is not below the threshold of 50`],
    },
    {
      what: `accepts an exit threshold of ${signal} below its entry threshold`,
      change: { agent: { ...agent, predictive: { [signal]: { threshold: 50, leave_threshold: 49 } } } },
      expected: [],
    },
  ]),
  {
    what: 'rejects another prefix length for latencies',
    change: { agent: { ...agent, latency_learning: { enabled: true, ipv4_prefix: 20 } } },
    expected: ['error agent.latency_learning.ipv4_prefix: overwatches accept networks of 24 bits only; set it to 24'],
  },
  // DNSSEC.
  { what: 'signs zones by default', change: { overwatch: { dnssec: { enabled: true } } }, expected: [] },
  {
    what: 'requires an acknowledgment to disable DNSSEC',
    change: { overwatch: { dnssec: { enabled: false } } },
    expected: ['error overwatch.dnssec.security_acknowledgment: DNSSEC is disabled without the required acknowledgment'],
  },
  {
    what: 'rejects a different acknowledgment',
    change: { overwatch: { dnssec: { enabled: false, security_acknowledgment: `${unsignedAcknowledgment}.` } } },
    expected: ['error overwatch.dnssec.security_acknowledgment: '],
  },
  {
    what: 'accepts the exact acknowledgment',
    change: { overwatch: { dnssec: { enabled: false, security_acknowledgment: unsignedAcknowledgment } } },
    expected: [],
  },
  // Peers that share keys.
  {
    what: 'accepts peers with fingerprints',
    change: { overwatch: { dnssec: { key_sync: { peers: [peerNamed('a'), peerNamed('b')] } } } },
    expected: [],
  },
  {
    what: 'rejects a peer without a fingerprint',
    change: { overwatch: { dnssec: { key_sync: { peers: [peerNamed('a'), 'https://b.example:8443'] } } } },
    expected: ['error overwatch.dnssec.key_sync.peers.1: missing certificate fingerprint of peer https://b.example:8443'],
  },
  {
    what: 'rejects a peer without TLS',
    change: { overwatch: { dnssec: { key_sync: { peers: [{ ...peerNamed('a'), url: 'http://a.example:8443' }] } } } },
    expected: ['error overwatch.dnssec.key_sync.peers.0: invalid peer URL http://a.example:8443'],
  },
  {
    what: 'rejects a peer URL with a path',
    change: { overwatch: { dnssec: { key_sync: { peers: [{ ...peerNamed('a'), url: 'https://a.example/keys' }] } } } },
    expected: ['error overwatch.dnssec.key_sync.peers.0: invalid peer URL https://a.example/keys'],
  },
  {
    what: 'rejects two peers with one certificate',
    change: { overwatch: { dnssec: { key_sync: { peers: [peerNamed('a'), { ...peerNamed('a'), url: 'https://b.example' }] } } } },
    expected: ['error overwatch.dnssec.key_sync.peers.1.fingerprint: duplicate fingerprint'],
  },
  // Geolocation.
  {
    what: 'rejects unknown regions of geolocation',
    change: {
      domains: [byRegion],
      overwatch: {
        geolocation: {
          default_region: 'us',
          custom_mappings: [
            { cidr: '10.0.0.0/8', region: 'eu' },
            { cidr: '10.0.0.0/8', region: 'ap' },
          ],
        },
      },
    },
    expected: [
      'error overwatch.geolocation.default_region: there is no region named us',
      'error overwatch.geolocation.custom_mappings.1.region: there is no region named ap',
    ],
  },
  // Listen addresses.
  ...[':8080', '0.0.0.0:8080', '[::]:8080', '192.0.2.1:8080', 'host.example.com:8080'].flatMap((address) =>
    [
      { networks: ['127.0.0.0/8', '::1/128'], warns: ', but api.allowed_networks has only loopback addresses: other clients get only' },
      { networks: ['127.0.0.1/32', '::ffff:127.0.0.0/104'], warns: ', but api.allowed_networks has only loopback addresses' },
      { networks: ['127.0.0.0/8', '10.0.0.0/8'], warns: ' without tokens: every client in api.allowed_networks can read everything' },
      { networks: ['0.0.0.0/0'], warns: ' without tokens: every client in api.allowed_networks can read everything' },
      { networks: ['::/0'], tokens: [apiToken], warns: ' without TLS: tokens are sent unencrypted' },
      { networks: ['::/0'], tokens: [apiToken], tls: { cert_path: '/api.crt', key_path: '/api.key' } },
    ].map(({ networks, warns, ...more }) => ({
      what: `reports who can use the API on ${address}: ${JSON.stringify({ networks, ...more })}`,
      change: { api: { enabled: true, address, allowed_networks: networks, ...more } },
      expected: warns === undefined ? [] : [`warning api.address: the API listens on ${address}${warns}`],
    })),
  ),
  ...['127.0.0.1:8080', '127.1.2.3:8080', '[::1]:8080', '[0:0::1]:8080', 'localhost:8080'].map((address) => ({
    what: `accepts an API on ${address} without tokens`,
    change: { api: { enabled: true, address, allowed_networks: ['0.0.0.0/0'] } },
    expected: [],
  })),
  { what: 'accepts a disabled API without tokens', change: { api: { address: ':8080' } }, expected: [] },
  {
    what: 'rejects one port for API and metrics',
    change: { api: { enabled: true, address: '127.0.0.1:9090' }, metrics: { enabled: true, address: '127.0.0.1:9090' } },
    expected: ['error metrics.address: 127.0.0.1:9090 is also the address of the API; use different ports <api.address>'],
  },
  {
    what: 'rejects an invalid DNS listen address',
    change: { dns: { listen_address: 'localhost:53' } },
    expected: ['error dns.listen_address: localhost is not an IP address'],
  },
  {
    what: 'each address of a list is one',
    change: { dns: { listen_address: ['127.0.0.1:53', '[::1]:53', 'localhost:53'] } },
    expected: ['error dns.listen_address.2: localhost is not an IP address'],
  },
  {
    what: 'secrets of cookies are 16 random bytes',
    change: { dns: { cookies: { secret: '0'.repeat(32), previous_secret: 'abc' } } },
    expected: [
      'error dns.cookies.secret: expected 16 random bytes as 32 hexadecimal digits',
      'error dns.cookies.previous_secret: expected 16 random bytes as 32 hexadecimal digits',
    ],
  },
  {
    what: 'a previous secret has a successor',
    change: { dns: { cookies: { previous_secret: '0123456789abcdef0123456789abcdef' } } },
    expected: ['error dns.cookies.previous_secret: there is no secret that replaced it'],
  },
  ...[':53', '127.0.0.1:53', '[::1]:53'].map((address) => ({
    what: `accepts ${address} as DNS listen address`,
    change: { dns: { listen_address: address } },
    expected: [],
  })),
]);
