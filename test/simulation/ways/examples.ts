/** A change of each setting, with what gives it an effect. */
import { mistypedPath } from '../../../src/simulation/world/servers.ts';
import { both, type Look, locations, messages, outage, records, requests, slowing, statusPage } from './looks.ts';
import { receiver } from './receivers.ts';
import { below, type Example, noName, oneServer, type Row, rows, type Settings, server, zone } from './sites.ts';

/**
 * Changes that are made in one world. They are all of one kind: a node that ignores a change of one kind would still apply it together
 * with a change of another kind.
 */
export interface Round {
  readonly title: string;
  readonly look: Look;
  readonly given?: Settings;
  readonly examples: readonly Example[];
}

const https = { type: 'https' };
const dns = { type: 'dns', query_name: 'example.org' };
const parts = [{ path: '/a' }, { path: '/b' }];
const checkRows: readonly Row[] = [
  ['type', 'tcp'],
  ['address', '10.0.1.9'],
  ['interval', '2s'],
  ['timeout', '2s'],
  ['path', '/ready'],
  ['path', undefined, { path: '/ready' }],
  ['host', 'www.example.org'],
  ['expected_status', [200, '300-399']],
  ['expected_body', 'ok'],
  ['expected_json', { status: 'UP' }],
  ['conditions', ['$.queue < 100']],
  ['method', 'HEAD'],
  ['verify_tls', false, https],
  ['server_name', 'www.example.org', https],
  ['min_tls_version', 'TLSv1.3', https],
  ['proxy_protocol', 'v2'],
  ['grpc_service', 'shop.Orders', { type: 'grpc' }],
  ['mysql_user', 'watcher', { type: 'mysql' }],
  ['query_name', 'example.net', dns],
  ['query_type', 'MX', dns],
  ['expected_records', ['192.0.2.1'], dns],
  ['all', parts],
  ['any', parts],
  ['of', parts, { at_least: 1, of: [{ path: '/c' }] }],
  ['at_least', 2, { at_least: 1, of: [{ port: 80 }, { port: 8080 }] }],
  ['headers', { 'X-Team': 'shop' }],
  ['ca_path', '/etc/ca.pem', https],
  ['system_ca', true, https],
  ['client_cert_path', '/etc/other.pem', { ...https, client_cert_path: '/etc/client.pem', client_key_path: '/etc/key.pem' }],
  ['client_key_path', '/etc/other-key.pem', { ...https, client_cert_path: '/etc/client.pem', client_key_path: '/etc/key.pem' }],
  ['proxy', 'http://10.0.0.1:3128'],
  ['no_proxy', ['example.org'], { proxy: 'http://10.0.0.1:3128' }],
  ['retry_interval', '5s', { failure_threshold: 100 }],
  ['failure_threshold', 100],
  ['success_threshold', 100],
];
const checks = {
  'a name': 'domains[].health_check.',
  'a region': 'regions[].health_check.',
  'a server': 'regions[].servers[].health_check.',
};

const failover = { routing_algorithm: 'failover' };
const byRegion = { ...failover, failover_between: 'regions' };
const weighted = { '/domains[].routing_algorithm': 'weighted' };
const ipv6Standby = { '/regions[1].servers[1]': server('fd00:0:2::1') };
const spare = { '/regions[1].capacity': '500%' };
const proxies = {
  regions: ['site-a'],
  '/domains[1]': { name: `*.site.${zone}`, regions: ['site-b'] },
  '/regions[1].servers[].service': `*.site.${zone}`,
};
const nameRows: readonly Row[] = [
  ['aliases', [`www.site.${zone}`]],
  ['routing_algorithm', 'failover'],
  ['regions', ['site-b', 'site-a'], failover],
  ['ttl', 45],
  ['ttl', undefined, { ttl: 45 }],
  ['answers', 'all'],
  ['when_all_unhealthy', 'all'],
  ['fallback_cname', 'status.example.org'],
  ['failover_between', 'regions', failover],
  ['min_healthy_share', 0.6, byRegion],
  ['overflow', 'proportional', { ...byRegion, ...spare }],
  ['address_families', 'independent', { ...failover, ...ipv6Standby }],
  ['failback', 'manual', failover],
  ['failback_delay', '1s', { ...failover, failback: 'delay' }],
  [
    'slow_start',
    '1h',
    { ...weighted, '/regions[].servers[].weight': 1, '/regions[].servers[1].weight': 10, '/regions[1].servers[].weight': 10 },
  ],
  ['behind', `*.site.${zone}`, proxies],
];

const record = (type: string, fields: object, ...changes: readonly (readonly [string, unknown])[]): Row[] =>
  changes.map(([field, to]) => [`[].${field}`, to, { '[]': { name: 'host.site', type, ...fields } }]);
const withDelegation = ([path, to, given]: Row): Row => [
  path,
  to,
  { ...given, '[1]': { name: 'host.site', type: 'NS', target: 'one.example.net' } },
];
const hex = (digit: string) => digit.repeat(64);
const binding = { priority: 1, target: 'one.example.net', params: { alpn: ['h2'] } };
const recordRows: readonly Row[] = [
  ...record('A', { address: '192.0.2.1' }, ['name', 'other.site'], ['ttl', 45], ['address', '192.0.2.2']),
  ...record('CNAME', { target: 'one.example.net' }, ['type', 'PTR'], ['target', 'two.example.net']),
  ...record('ALIAS', { target: 'one.example.net' }, ['target', 'two.example.net']),
  ...record('MX', { preference: 10, target: 'one.example.net' }, ['preference', 20]),
  ...record('SRV', { priority: 0, weight: 0, port: 1, target: 'one.example.net' }, ['priority', 1], ['weight', 1], ['port', 2]),
  ...record('TXT', { text: 'a' }, ['text', 'a "b"; c']),
  ...record(
    'CAA',
    { flags: 0, tag: 'issue', value: 'one.example.net' },
    ['flags', 128],
    ['tag', 'issuewild'],
    ['value', 'two.example.net'],
  ),
  ...record(
    'TLSA',
    { usage: 3, selector: 1, matching_type: 1, certificate: hex('a') },
    ['usage', 2],
    ['selector', 0],
    ['matching_type', 0],
    ['certificate', hex('b')],
  ),
  ...record(
    'SSHFP',
    { algorithm: 4, fingerprint_type: 2, fingerprint: hex('a') },
    ['algorithm', 1],
    ['fingerprint_type', 9],
    ['fingerprint', hex('b')],
  ),
  ...record(
    'NAPTR',
    { order: 1, preference: 1, flags: 'U', service: 'E2U+sip', regexp: '!^.*$!sip:a@example.com!', target: '.' },
    ['order', 2],
    ['service', 'E2U+tel'],
    ['regexp', '!^.*$!sip:b@example.com!'],
  ),
  ...record(
    'HTTPS',
    binding,
    ['params.mandatory', ['alpn']],
    ['params.alpn', ['h3']],
    ['params.no-default-alpn', true],
    ['params.port', 8443],
  ),
  ...record(
    'SVCB',
    binding,
    ['params.ipv4hint', ['192.0.2.1']],
    ['params.ipv6hint', ['2001:db8::1']],
    ['params.ech', 'AAEC'],
    ['params.dohpath', '/q{?dns}'],
    ['params.ohttp', true],
  ),
  ...record(
    'DS',
    { key_tag: 1, algorithm: 13, digest_type: 2, digest: hex('a') },
    ['key_tag', 2],
    ['digest_type', 3],
    ['digest', hex('b')],
  ).map(withDelegation),
  ...record('TYPE65280', { data: '\\# 1 00' }, ['data', '\\# 1 01']),
  ['[]', { name: 'host.site', type: 'TXT', text: 'new' }],
  ['[]', undefined, { '[]': { name: 'host.site', type: 'TXT', text: 'old' } }],
];

const located = {
  'overwatch.geolocation': { database_path: '/etc/cities.mmdb', asn_database_path: '/etc/asns.mmdb', default_region: 's1-a' },
  'domains[].routing_algorithm': 'geolocation',
};

const webhook = { name: 'site', url: `${receiver.http}/site` };
const secure = (host: string) => ({ url: `https://${host}:9443/site` });
const trusted = { ...secure(receiver.name), ca_path: '/etc/ca.pem' };
const email = { template: 'email', url: `smtp://${receiver.address}:25`, from: 'site@example.com', to: ['a@example.com'] };
const webhookRows: readonly Row[] = [
  ['url', `${receiver.http}/site/other`],
  ['template', 'slack'],
  ['headers', { 'X-Team': 'shop' }],
  ['repeat_interval', '2s'],
  ['min_severity', 'critical'],
  ['alert_labels', { team: 'marked' }, { template: 'alertmanager', url: `${receiver.http}/site/api/v2/alerts` }],
  ['routing_key', 'marked'.padEnd(32, '2'), { template: 'pagerduty', routing_key: 'marked'.padEnd(32, '1') }],
  ['from', 'site@example.org', email],
  ['to', ['b@example.com'], email],
  ['secret', 'a-secret-for-signatures'],
  ['link', 'https://example.org/marked'],
  ['verify_tls', false, secure(receiver.name)],
  ['ca_path', '/etc/ca.pem', secure(receiver.name)],
  ['server_name', receiver.name, { ...trusted, server_name: 'example.org' }],
  ['client_cert_path', '/etc/other.pem', { ...trusted, client_cert_path: '/etc/client.pem', client_key_path: '/etc/key.pem' }],
  ['proxy', receiver.http],
  ['no_proxy', [receiver.address], { proxy: receiver.http }],
  ['address_family', 'ipv4', { url: `http://${receiver.name}:9000/site` }],
];
const commonName = {
  regions: [{ name: 'eu', servers: ['10.0.0.1', '10.0.0.2'].map((address) => server(address, { service: `www.${zone}` })) }],
  domains: [{ name: `www.${zone}`, regions: ['eu'] }],
  'overwatch.notifications': { group_wait: '1s', peer_wait: '1s' },
};

const named = { '[]': server('', { address: undefined, dns_name: 'one.site.example.net' }) };
const inFailover = below('/domains[].', failover);
const thirdRegion = {
  '/regions[2]': { name: 'site-c', servers: [server('10.0.3.1')] },
  '/domains[].regions': ['site-a', 'site-b', 'site-c'],
};

export const rounds: readonly Round[] = [
  ...Object.entries(checks).map(([owner, prefix]) => ({
    title: `the check of ${owner}`,
    look: requests,
    given: oneServer,
    examples: rows(prefix, ...checkRows),
  })),
  { title: 'names', look: outage, examples: rows('domains[].', ...nameRows) },
  {
    title: 'latencies',
    look: slowing,
    given: {
      'domains[].routing_algorithm': 'latency',
      'domains[].latency_config': { min_samples: 1, max_latency_ms: 2_000, smoothing_factor: 0.9 },
    },
    examples: rows('domains[].latency_config.', ['max_latency_ms', 420], ['min_samples', 1_000], ['smoothing_factor', 0.001]),
  },
  {
    title: 'what is shown and compared of a name',
    look: both(statusPage, requests),
    given: { 'overwatch.validation.outlier_detection': true, 'overwatch.status_page': { address: '127.0.0.1:8090' } },
    examples: rows('domains[].', ['outlier_detection', false], ['public', true]),
  },
  {
    title: 'the name of a region',
    look: requests,
    given: { 'domains[].routing_algorithm': 'failover' },
    examples: [{ set: { 'regions[1].name': 'site-c', 'domains[].regions': ['site-c', 'site-a'] } }],
  },
  {
    title: 'client networks',
    look: locations,
    given: {
      ...located,
      'overwatch.geolocation': { default_region: 'site-a', custom_mappings: [{ cidr: '198.18.9.0/24', region: 'site-a' }] },
    },
    examples: rows('overwatch.geolocation.', ['custom_mappings[1]', { cidr: '198.18.2.0/24', region: 'site-b' }]),
  },
  {
    title: 'servers',
    look: both(requests, outage),
    examples: rows(
      'regions[].servers',
      ['[].address', '10.0.1.9', inFailover],
      ['[].port', 8080, inFailover],
      ['[].weight', 300, weighted],
      ['[].weight', 0],
      ['[].host', 'www.example.org'],
      ['[].dns_name', 'two.site.example.net', named],
      ['[].answer', 'cname', { ...named, ...inFailover }],
      [
        '[].service',
        `shop.site.${zone}`,
        { '/domains[1]': { name: `shop.site.${zone}`, regions: ['site-a'] }, '[2]': server('10.0.1.9', { service: `shop.site.${zone}` }) },
      ],
      ['[2]', server('10.0.1.9')],
      ['[]', undefined],
    ),
  },
  {
    title: 'regions',
    look: both(locations, outage),
    given: located,
    examples: rows(
      'regions[1].',
      ['countries', ['DE'], { '/regions[].coordinates': [35, 139] }],
      ['continents', ['AS']],
      ['subdivisions', ['US-CA']],
      ['asns', [64_500]],
      ['coordinates', [40, -3], { '/regions[].coordinates': [35, 139] }],
      ['nearest', ['site-c'], { ...thirdRegion, countries: ['FR'], 'servers[].weight': 0 }],
      ['weight', 1_000, weighted],
      ['/regions[].capacity', '200%', { ...below('/domains[].', { ...byRegion, overflow: 'proportional' }), ...spare }],
    ),
  },
  // This setting concerns the clients of all names.
  {
    title: 'allowed regions',
    look: locations,
    given: { 'overwatch.geolocation.custom_mappings[]': { cidr: '198.18.1.0/24', region: 'site-b' } },
    examples: rows('regions[1].', ['allowed_regions', ['site-b']]),
  },
  { title: 'records', look: records, given: noName, examples: rows('dns.zones[].records', ...recordRows) },
  { title: 'webhooks', look: messages, given: { ...commonName, 'webhooks[]': webhook }, examples: rows('webhooks[].', ...webhookRows) },
];

export interface HarmfulExample extends Example {
  /** The reason of the guard. */
  readonly verdict: RegExp;
}

const failsTrial = (example: Example): HarmfulExample => ({ ...example, verdict: /helth|:81\b/ });
const wildcard = { 'dns.zones[].records[]': { name: '*.site', type: 'A', address: '192.0.2.1' } };

/** Their sites have one server. */
export const harmfulExamples: readonly HarmfulExample[] = [
  ...Object.values(checks).map((prefix) => failsTrial({ set: { [`${prefix}path`]: mistypedPath } })),
  failsTrial({ set: { 'regions[].servers[].port': 81 } }),
  { set: { 'regions[].servers[]': undefined }, verdict: /would have 0 healthy servers/ },
  { set: { 'domains[]': undefined, 'regions[].servers': [] }, verdict: /healthy server/ },
  { set: { 'domains[].name': `shop.site.${zone}`, 'regions[].servers[].service': `shop.site.${zone}` }, verdict: /healthy server/ },
  { set: { 'dns.zones[].records[1]': { name: 'www.site', type: 'TXT', text: 'proof' } }, given: wildcard, verdict: /wildcard/ },
  {
    set: { 'dns.zones[].records[]': undefined },
    given: { 'dns.zones[].records[]': { name: '@', type: 'MX', target: 'one.example.net' } },
    verdict: /mail|MX/,
  },
];
