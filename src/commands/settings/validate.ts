/**
 * Validates the fields of a configuration against each other; the schema validates single fields. The functions are
 * pure, so a file, a dry run and a command are rejected by the same rules. Settings that are not implemented are
 * rejected and not ignored.
 */

import type { Steps } from '../../base/steps.ts';
import { canonicalAddress, isSameFamily } from '../../base/values/addresses.ts';
import { durationMs } from '../../base/values/duration.ts';
import { hostOf } from '../../base/values/host-port.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { HealthCheck } from '../../events/settings/health-check.ts';
import { redactedSecret } from '../../events/settings/secret-paths.ts';
import { outerChecksIn } from '../../projections/health/check-settings.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import { acmeKeyProblems } from './acme-keys.ts';
import { agentProblems, agentProblemsOfValidPart } from './agents.ts';
import { apiReachability, apiTokens } from './api.ts';
import { clientRegionProblems } from './client-regions.ts';
import { cnameProblems } from './cnames.ts';
import { connectionProblems } from './connections.ts';
import { dnsNameProblems } from './dns-names.ts';
import { healthCheckProblems } from './health-checks.ts';
import { ignoredSettings } from './ignored-settings.ts';
import { leaseProblems } from './leases.ts';
import { monitorNodeProblems, monitorProblems } from './monitors.ts';
import { neighbourRegions } from './neighbour-regions.ts';
import {
  addOrUse,
  type ConfigurationPath,
  type ConfigurationProblem,
  type ConfigurationRule,
  domainNames,
  duplicates,
  error,
  unknownDomain,
  warning,
} from './problem.ts';
import { providerZoneProblems, recordProblems } from './record-publishers.ts';
import { regionFamilies } from './region-families.ts';
import { publicDomainProblems } from './status-page.ts';
import { traefikProblems } from './traefik.ts';
import { unusableAddressProblem } from './unusable-addresses.ts';
import { doubtfulValues } from './values/doubtful-values.ts';
import { foreignKeyProblems } from './values/foreign-keys.ts';
import { webhookProblems } from './webhooks.ts';
import { wildcardProblems } from './wildcards.ts';
import { zoneProblems } from './zones.ts';

/** All problems of the configuration, in the order of the rules. */
export function configurationProblems(configuration: Configuration): readonly ConfigurationProblem[] {
  return rules.flatMap((rule) => [...rule(configuration)]);
}

/** Rules that only warn. */
const warningRules: ReadonlySet<ConfigurationRule> = new Set([ignoredSettings, doubtfulValues, domainsWithoutServers, checkTimes]);

/** The errors of the first rule that finds any. Checks one rule per step. */
export function* configurationErrors(configuration: Configuration): Steps<readonly ConfigurationProblem[]> {
  for (const rule of rules) {
    const errors = warningRules.has(rule) ? [] : [...rule(configuration)].filter(({ severity }) => severity === 'error');
    if (errors.length > 0) return errors;
    yield;
  }
  return [];
}

/**
 * Problems of the valid part of a configuration that also has invalid values: only rules that cannot fail because
 * something is missing.
 */
export function problemsOfValidPart(configuration: Configuration): readonly ConfigurationProblem[] {
  return rulesOfValidPart.flatMap((rule) => [...rule(configuration)]);
}

/** The errors among those problems. The rules that only warn do not run, because they read all names. */
export function errorsOfValidPart(configuration: Configuration): readonly ConfigurationProblem[] {
  const problems = rulesOfValidPart.flatMap((rule) => (warningRules.has(rule) ? [] : [...rule(configuration)]));
  return problems.filter(({ severity }) => severity === 'error');
}

const rulesOfValidPart: readonly ConfigurationRule[] = [
  duplicateNames,
  ignoredSettings,
  duplicateServers,
  serverAddresses,
  checkTimes,
  validGossipKeys,
  agentProblemsOfValidPart,
  unsignedAnswers,
  peers,
  secondAddress,
  listenAddresses,
  monitorProblems,
  webhookProblems,
];

const rules: readonly ConfigurationRule[] = [
  modeProblems,
  leaseProblems,
  duplicateNames,
  ignoredSettings,
  domainRegions,
  serverServices,
  dnsNameProblems,
  duplicateServers,
  serverAddresses,
  domainsWithoutServers,
  checkTimes,
  healthCheckProblems,
  connectionProblems,
  zoneProblems,
  publicDomainProblems,
  foreignKeyProblems,
  doubtfulValues,
  cnameProblems,
  wildcardProblems,
  gossipKeys,
  cookieSecrets,
  agentProblems,
  unsignedAnswers,
  peers,
  secondAddress,
  clientRegionProblems,
  neighbourRegions,
  regionFamilies,
  listenAddresses,
  apiTokens,
  apiReachability,
  monitorNodeProblems,
  monitorProblems,
  webhookProblems,
  recordProblems,
  providerZoneProblems,
  acmeKeyProblems,
  traefikProblems,
];

function* modeProblems({ mode, agent, monitor, domains, dns }: Configuration): Iterable<ConfigurationProblem> {
  if (mode === 'agent' && agent === undefined) {
    yield error(['agent'], 'required in agent mode', 'add agent: with identity, backends and gossip, or use mode: overwatch');
  }
  // The domains of a zone may be added at run time.
  if (mode === 'overwatch' && domains.length + dns.zones.length === 0) {
    const other = Object.entries({ agent, monitor }).find(([, section]) => section !== undefined)?.[0];
    const remedy = other === undefined ? 'add one under domains:' : `the mode is overwatch; write mode: ${other} if the file is for that`;
    yield error(['domains'], 'at least one name is required', remedy);
  }
}

function* duplicateNames({ regions, domains, dns, api, overwatch, webhooks }: Configuration): Iterable<ConfigurationProblem> {
  const named = (path: ConfigurationPath, items: readonly { readonly name: string }[]) =>
    items.map(({ name }, index) => ({ key: name, path: [...path, index, 'name'] }));
  for (const [what, names] of [
    ['region', named(['regions'], regions)],
    ['name', domainNames(domains)],
    ['zone', named(['dns', 'zones'], dns.zones)],
    ['token', named(['api', 'tokens'], api.tokens)],
    ['vantage point', named(['overwatch', 'validation', 'vantage_points'], overwatch.validation.vantage_points ?? [])],
    ['webhook', named(['webhooks'], webhooks)],
  ] as const) {
    const messageOf = (key: string) => (what === 'name' ? `the name ${key} is listed twice` : `there are two ${what}s named ${key}`);
    yield* duplicates(names, messageOf, 'rename or remove one');
  }
}

function* domainRegions({ domains, regions }: Configuration): Iterable<ConfigurationProblem> {
  const known = new Set(regions.map(({ name }) => name));
  for (const [index, domain] of domains.entries()) {
    const path = (position: number) => ['domains', index, 'regions', position];
    const listed = domain.regions.map((key, position) => ({ key, path: path(position) }));
    for (const { key, path } of listed) {
      if (!known.has(key)) yield error(path, `there is no region named ${key}`, addOrUse('regions', known));
    }
    yield* duplicates(listed, (key) => `the region ${key} is listed twice`, 'keep one');
  }
}

function* serverServices({ domains, regions }: Configuration): Iterable<ConfigurationProblem> {
  const byName = new Map(domains.map((domain) => [domain.name, domain]));
  const namesIn = (region: string) => domains.filter(({ regions }) => regions.includes(region)).map(({ name }) => name);
  for (const [regionIndex, region] of regions.entries()) {
    for (const [serverIndex, { service }] of region.servers.entries()) {
      const path = ['regions', regionIndex, 'servers', serverIndex, 'service'];
      const domain = byName.get(service);
      if (domain === undefined) {
        const { message, remedy } = unknownDomain(service, domains, namesIn(region.name));
        yield error(path, message, remedy);
      } else if (!domain.regions.includes(region.name)) {
        const remedy = `add ${region.name} to the regions of ${service}, or move the server`;
        yield error(path, `name ${service} does not include the region of this server, ${region.name}`, remedy);
      }
    }
  }
}

function* duplicateServers({ regions }: Configuration): Iterable<ConfigurationProblem> {
  const servers = regions.flatMap((region, regionIndex) =>
    region.servers.map(({ service, address, dns_name: name = '', port }, serverIndex) => ({
      key: `${service} at ${endpointText(address ?? name, port)}`,
      path: ['regions', regionIndex, 'servers', serverIndex, address === undefined ? 'dns_name' : 'address'],
    })),
  );
  yield* duplicates(servers, (key) => `there are two servers of ${key}`, 'remove one');
}

function* serverAddresses({ regions, agent }: Configuration): Iterable<ConfigurationProblem> {
  const lists = [
    ...regions.map(({ servers }, index) => ({ path: ['regions', index, 'servers'], servers })),
    { path: ['agent', 'backends'], servers: agent?.backends ?? [] },
  ];
  for (const { path, servers } of lists) {
    for (const [index, { address }] of servers.entries()) {
      const problem = address === undefined ? undefined : unusableAddressProblem(address);
      if (problem !== undefined) yield error([...path, index, 'address'], problem.error, problem.remedy);
    }
  }
}

/** Domains with an agent token may have no servers in the file, because agents add them. */
function* domainsWithoutServers({ mode, overwatch, domains, regions }: Configuration): Iterable<ConfigurationProblem> {
  if (mode !== 'overwatch') return;
  const served = new Set(regions.flatMap(({ servers }) => servers.map(({ service }) => service)));
  for (const [index, { name, behind = name }] of domains.entries()) {
    if (served.has(name) || [name, behind].some((covering) => Object.hasOwn(overwatch.agent_tokens, covering))) continue;
    const message =
      behind === name
        ? `${name} has no servers: queries return SERVFAIL until one is registered`
        : `${name} has no servers behind ${behind}`;
    yield warning(['domains', index, 'name'], message, `add a server with service: ${name} to one of its regions`);
  }
}

interface Times {
  readonly interval: string;
  /** Undefined: the default, which is never longer than the interval. */
  readonly timeout?: string | undefined;
}

/** A check that takes longer than the interval delays the next one. A section inherits missing values from the surrounding section. */
function* checkTimes({ overwatch, regions, domains, agent }: Configuration): Iterable<ConfigurationProblem> {
  const { check_interval: interval, check_timeout: timeout } = overwatch.validation;
  const outer = { interval, timeout };
  yield* tooLong(['overwatch', 'validation', 'check_timeout'], outer, outer);
  const outerOf = outerChecksIn({ domains });
  const ofRegions = new Map(regions.map(({ name, health_check: check }) => [name, timesOf(check)]));
  for (const [index, { regions: names, health_check: check }] of domains.entries()) {
    if (check === undefined) continue;
    const [path, own] = [['domains', index, 'health_check', 'timeout'], timesOf(check)];
    yield* names.flatMap((name) => [...tooLong(path, own, { ...outer, ...ofRegions.get(name), ...own })]).slice(0, 1);
  }
  for (const [regionIndex, region] of regions.entries()) {
    const regional = { ...outer, ...timesOf(region.health_check) };
    yield* tooLong(['regions', regionIndex, 'health_check', 'timeout'], timesOf(region.health_check), regional);
    for (const [serverIndex, { service, health_check: check }] of region.servers.entries()) {
      if (check === undefined) continue;
      const path = ['regions', regionIndex, 'servers', serverIndex, 'health_check', 'timeout'];
      yield* tooLong(path, timesOf(check), { ...outer, ...timesOf(outerOf(region.health_check, service)), ...timesOf(check) });
    }
  }
  for (const [index, { health_check: check }] of (agent?.backends ?? []).entries()) {
    const path = ['agent', 'backends', index, 'health_check', 'timeout'];
    yield* tooLong(path, check, check);
  }
}

function timesOf(check: Pick<HealthCheck, 'interval' | 'timeout'> | undefined): Partial<Times> {
  return {
    ...(check?.interval !== undefined && { interval: check.interval }),
    ...(check?.timeout !== undefined && { timeout: check.timeout }),
  };
}

/** Only a section with its own values can cause the problem. */
function* tooLong(path: ConfigurationPath, own: Partial<Times>, { interval, timeout }: Times): Iterable<ConfigurationProblem> {
  if (own.interval === undefined && own.timeout === undefined) return;
  if (timeout === undefined || durationMs(timeout) <= durationMs(interval)) return;
  const message = `a timeout of ${timeout} is longer than the interval of ${interval}, so checks that time out delay the next one`;
  yield warning(path, message, 'shorten the timeout or lengthen the interval');
}

const gossipKeyRemedy = 'generate one with: opengslb gossip-key generate';

function* gossipKeys(configuration: Configuration): Iterable<ConfigurationProblem> {
  const { mode, overwatch } = configuration;
  if (mode === 'overwatch' && overwatch.gossip !== undefined && overwatch.gossip.encryption_key === undefined) {
    const path = ['overwatch', 'gossip', 'encryption_key'];
    yield error(path, 'gossip requires an encryption key', `${gossipKeyRemedy}, or remove the section`);
  }
  yield* validGossipKeys(configuration);
}

function* validGossipKeys({ overwatch, agent }: Configuration): Iterable<ConfigurationProblem> {
  yield* invalidKey(['overwatch', 'gossip', 'encryption_key'], overwatch.gossip?.encryption_key);
  yield* invalidKey(['agent', 'gossip', 'encryption_key'], agent?.gossip.encryption_key);
}

/** A configuration from the log contains a digest here, which cannot be validated as a key. */
function* invalidKey(path: ConfigurationPath, key: string | undefined): Iterable<ConfigurationProblem> {
  if (key === undefined || redactedSecret.test(key) || isKey(key)) return;
  yield error(path, 'expected exactly 32 bytes in base64', gossipKeyRemedy);
}

function* cookieSecrets({ dns: { cookies } }: Configuration): Iterable<ConfigurationProblem> {
  const remedy = 'generate one with: openssl rand -hex 16';
  for (const name of ['secret', 'previous_secret'] as const) {
    const secret = cookies[name];
    if (secret === undefined || redactedSecret.test(secret) || /^(?!0{32}$)[0-9a-fA-F]{32}$/.test(secret)) continue;
    yield error(['dns', 'cookies', name], 'expected 16 random bytes as 32 hexadecimal digits', remedy);
  }
  if (cookies.previous_secret !== undefined && cookies.secret === undefined) {
    yield error(['dns', 'cookies', 'previous_secret'], 'there is no secret that replaced it', `add dns.cookies.secret; ${remedy}`);
  }
}

/** 32 bytes in base64 are 43 digits and one `=`. */
function isKey(text: string): boolean {
  return /^[A-Za-z0-9+/]{43}=$/.test(text);
}

/** Identical to the original, so that its configurations are accepted. */
export const unsignedAcknowledgment =
  'I understand that disabling DNSSEC removes cryptographic authentication of DNS responses and allows DNS spoofing attacks against my zones';

function* unsignedAnswers({ overwatch: { dnssec, zone_at_provider: isAtProvider } }: Configuration): Iterable<ConfigurationProblem> {
  if (dnssec.enabled || isAtProvider || dnssec.security_acknowledgment === unsignedAcknowledgment) return;
  const remedy = `remove enabled: false, or set security_acknowledgment to exactly: ${unsignedAcknowledgment}`;
  yield error(['overwatch', 'dnssec', 'security_acknowledgment'], 'DNSSEC is disabled without the required acknowledgment', remedy);
}

/**
 * Private keys are sent only to known peers, so each peer is configured with the fingerprint of its certificate.
 *
 *     URL of the peer        fingerprint           problem
 *     not https://HOST:PORT  any                   invalid URL
 *     valid                  missing               missing fingerprint
 *     valid                  that of another peer  duplicate fingerprint
 */
function* peers({ overwatch }: Configuration): Iterable<ConfigurationProblem> {
  const { listen_address: earlier, peers: ofKeySync } = overwatch.dnssec.key_sync;
  yield* peerList(['overwatch', 'peers'], overwatch.peers ?? []);
  yield* peerList(['overwatch', 'dnssec', 'key_sync', 'peers'], ofKeySync);
  if (overwatch.peer_address !== undefined && earlier !== undefined && earlier !== overwatch.peer_address) {
    yield error(['overwatch', 'peer_address'], 'differs from overwatch.dnssec.key_sync.listen_address', 'remove one of them');
  }
}

function* secondAddress({ overwatch }: Configuration): Iterable<ConfigurationProblem> {
  const { nameserver_address: first, second_nameserver_address: second } = overwatch;
  if (second === undefined || (first !== undefined && !isSameFamily(first, second))) return;
  const message = 'needs an overwatch.nameserver_address of the other family';
  yield error(['overwatch', 'second_nameserver_address'], message, 'set one IPv4 and one IPv6 address, or remove this setting');
}

function* peerList(place: readonly string[], list: NonNullable<Configuration['overwatch']['peers']>): Iterable<ConfigurationProblem> {
  const seen = new Set<string>();
  for (const [index, { url, fingerprint }] of list.entries()) {
    const path = [...place, index];
    const { protocol, username, password, pathname, search, hash } = new URL(url);
    if (protocol !== 'https:' || `${username}${password}${search}${hash}` !== '' || pathname !== '/') {
      yield error(path, `invalid peer URL ${url}`, 'use https://HOST:PORT with the port of overwatch.peer_address on that node');
    } else if (fingerprint === undefined) {
      yield error(
        path,
        `missing certificate fingerprint of peer ${url}`,
        'run "opengslb dnssec identity --config FILE" on that overwatch, and add its output as {url: ..., fingerprint: ...}',
      );
    } else if (seen.has(fingerprint)) {
      yield error(
        [...path, 'fingerprint'],
        'duplicate fingerprint',
        'use the fingerprint of this peer; each overwatch has its own certificate',
      );
    }
    if (fingerprint !== undefined) seen.add(fingerprint);
  }
}

function* listenAddresses({ dns, api, metrics }: Configuration): Iterable<ConfigurationProblem> {
  for (const [index, address] of [dns.listen_address].flat().entries()) {
    const host = hostOf(address);
    if (host === '' || canonicalAddress(host) !== undefined) continue;
    yield error(
      ['dns', 'listen_address', ...(typeof dns.listen_address === 'string' ? [] : [index])],
      `${host} is not an IP address`,
      'use an address such as 127.0.0.1:5353, or :53 for all addresses',
    );
  }
  if (api.enabled && metrics.enabled && api.address === metrics.address) {
    yield error(['metrics', 'address'], `${api.address} is also the address of the API`, 'use different ports', ['api', 'address']);
  }
}
