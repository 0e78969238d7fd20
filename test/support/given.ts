/**
 * The words in which tests tell what was given: a configuration from a few servers, facts about them, moments, orders.
 * Configurations go through the real schema, so defaults are the real ones. Nothing here asserts anything.
 */
import type { z } from 'zod';
import type {
  ApplyConfiguration,
  ChangeAtRunTime,
  ClearOverride,
  Command,
  CommandEnvelope,
  SetOverride,
} from '../../src/commands/command.ts';
import type { AgentRejectionReason } from '../../src/events/agents/agents.ts';
import type { AgentClaims, ClaimedBackend, Heartbeat, HostDescription, PredictivePolicy } from '../../src/events/agents/heartbeats.ts';
import { domainSettings, regionSettings } from '../../src/events/configuration/runtime-changes.ts';
import { type Actor, catalogue, type DataOf, type Event, type NewEvent, type NewEventOf } from '../../src/events/event.ts';
import { type Configuration, configuration } from '../../src/events/settings/configuration.ts';
import { checkpointOf } from '../../src/projections/checkpoint.ts';
import { configurationDigest } from '../../src/projections/configuration/configuration.ts';
import { evolve } from '../../src/projections/evolve.ts';
import { initialState, type State } from '../../src/projections/state.ts';

/** The service that tests speak of where they name none. */
export const app = 'app.example.com';
/** Three servers of it by IPv4, and two by IPv6. */
export const [a, b, c] = ['192.0.2.1', '192.0.2.2', '192.0.2.3'] as const;
export const [a6, b6] = ['2001:db8::1', '2001:db8::2'] as const;

export const someone: Actor = { kind: 'human', name: 'kim' };

// --- configurations

type ConfigurationInput = z.input<typeof configuration>;
type DomainInput = NonNullable<ConfigurationInput['domains']>[number];
type RegionInput = NonNullable<ConfigurationInput['regions']>[number];
type ServerInput = NonNullable<RegionInput['servers']>[number];

/** A static server; its region is `eu` where nothing else is said. */
export type ServerWords = Partial<ServerInput> & { readonly address: string; readonly region?: string };

/** `app` and further names, each with server `a` in the region eu and `b` in us. */
export function manyDomains(count: number): Configuration {
  const names = Array.from({ length: count }, (_, index) => (index === 0 ? app : `n${index}.example.com`));
  return configurationOf({
    ...unchecked,
    dns: { zones: ['example.com'] },
    regions: Object.entries({ eu: a, us: b }).map(([name, address]) => ({ name, servers: names.map((service) => ({ service, address })) })),
    domains: names.map((name) => ({ name, regions: ['eu', 'us'], routing_algorithm: 'failover' })),
  });
}

export function drainingRegion(region: string, overMs = 0): Command {
  return { kind: 'drainRegion', region, services: null, overMs, force: false, reason: 'maintenance', expiresInMs: null };
}

export function configurationOf(input: ConfigurationInput): Configuration {
  return configuration.parse(input);
}

/** One domain, `app`, with these servers; regions are listed as the servers first name them. */
export function oneDomain(
  servers: readonly (string | ServerWords)[],
  domain: Partial<DomainInput> = {},
  rest: ConfigurationInput = {},
): Configuration {
  const words = servers.map((server) => (typeof server === 'string' ? { address: server } : server));
  const names = words.length === 0 ? ['eu'] : [...new Set(words.map(regionOf))];
  const regions = names.map((name) => ({ name, servers: words.filter((server) => regionOf(server) === name).map(staticServer) }));
  return configurationOf({ regions, domains: [{ name: app, regions: names, ...domain }], ...rest });
}

function regionOf({ region }: ServerWords): string {
  return region ?? 'eu';
}

function staticServer({ region: _ownedByRegion, ...server }: ServerWords): ServerInput {
  return { service: app, ...server };
}

/** Where servers may be registered or claimed that the configuration does not list: the addresses of documentation. */
export const server_networks = ['192.0.2.0/24', '198.51.100.0/24', '203.0.113.0/24', '2001:db8::/32'];

/** Nothing checks the servers: they are up from the moment that they are registered. */
export const unchecked = { overwatch: { validation: { enabled: false }, server_networks } } satisfies ConfigurationInput;

/** The same, and agents may speak for `app`, wherever its servers are. */
export const believing = {
  overwatch: { ...unchecked.overwatch, server_networks: ['0.0.0.0/0', '::/0'], agent_tokens: { [app]: 'a token, long enough' } },
} satisfies ConfigurationInput;

// --- facts

export function applied(of: Configuration): NewEvent {
  return { type: 'configuration.applied', data: { digest: configurationDigest(of), configuration: of } };
}

/** The configuration and its static servers, as facts. */
export function configured(of: Configuration): NewEvent[] {
  const servers = of.regions.flatMap((region) =>
    region.servers.flatMap(({ dns_name: _resolved, address, ...server }) =>
      address === undefined ? [] : [registered(address, { ...server, region: region.name, source: 'static' })],
    ),
  );
  return [applied(of), ...servers];
}

export function registered(address: string, words: Partial<DataOf<'server.registered'>> = {}): NewEventOf<'server.registered'> {
  const data = { service: app, address, port: 80, source: 'api' as const, region: 'eu', weight: 100 };
  return { type: 'server.registered', data: { ...data, ...words } };
}

export function updated(address: string, words: Partial<DataOf<'server.updated'>> = {}): NewEventOf<'server.updated'> {
  return { type: 'server.updated', data: { service: app, address, port: 80, region: 'eu', weight: 100, ...words } };
}

export function deregistered(address: string, words: Partial<DataOf<'server.deregistered'>> = {}): NewEventOf<'server.deregistered'> {
  return { type: 'server.deregistered', data: { service: app, address, port: 80, ...words } };
}

/** A lookup of a DNS name that returned other addresses than before. */
export function resolved(name: string, ...addresses: readonly string[]): NewEventOf<'dns_name.resolved'> {
  return { type: 'dns_name.resolved', data: { name, addresses: [...addresses] } };
}

/** What a rule of the overwatch took from an agent. */
export function byRule(reason: AgentRejectionReason, fact: NewEvent): NewEvent {
  return { ...fact, actor: { kind: 'system', name: `rule ${reason}` } };
}

/** A check that succeeded, or failed with this error. */
export function checked(
  address: string,
  result: 'ok' | 'failed',
  words: Partial<DataOf<'validation.recorded'>> = {},
): NewEventOf<'validation.recorded'> {
  const ok = result === 'ok';
  const measured = { status: ok ? 200 : 500, error: ok ? null : 'status 500', dnsUs: null, connectUs: 200, tlsUs: null, firstByteUs: 900 };
  return { type: 'validation.recorded', data: { service: app, address, port: 80, ok, ...measured, totalUs: 1_100, ...words } };
}

/** The same check result several times. */
export function times<T>(count: number, fact: T): T[] {
  return Array.from({ length: count }, () => fact);
}

/** Checks that fail until the server is down. */
export function failing(address: string, words: Partial<DataOf<'validation.recorded'>> = {}): NewEventOf<'validation.recorded'>[] {
  return times(3, checked(address, 'failed', words));
}

export function overridden(
  address: string,
  action: 'up' | 'down' | 'drain',
  words: Partial<DataOf<'override.set'>> = {},
): NewEventOf<'override.set'> {
  const data = { service: app, address, port: null, action, reason: 'because', authority: 'human' as const, until: null };
  return { type: 'override.set', data: { ...data, ...words } };
}

export function mapped(cidr: string, region: string, comment: string | null = null): NewEventOf<'geo_mapping.set'> {
  return { type: 'geo_mapping.set', data: { cidr, region, comment } };
}

export function unmapped(cidr: string): NewEventOf<'geo_mapping.removed'> {
  return { type: 'geo_mapping.removed', data: { cidr } };
}

/** A domain that was changed at run time; null: removed. It is in `eu` where nothing else is said. */
export function domainChanged(name: string, words: Partial<z.input<typeof domainSettings>> | null = {}): NewEventOf<'domain.changed'> {
  return { type: 'domain.changed', data: { name, settings: words && domainSettings.parse({ regions: ['eu'], ...words }) } };
}

/** The same of a region. */
export function regionChanged(name: string, words: z.input<typeof regionSettings> | null = {}): NewEventOf<'region.changed'> {
  return { type: 'region.changed', data: { name, settings: words && regionSettings.parse(words) } };
}

/** The configuration file applies to it again. */
export function reset(subject: 'domain' | 'region', name: string, reason: string | null = null): NewEvent {
  return { type: `${subject}.reset`, data: { name, reason } };
}

export function cleared(address: string, words: Partial<DataOf<'override.cleared'>> = {}): NewEventOf<'override.cleared'> {
  return { type: 'override.cleared', data: { service: app, address, port: null, authority: 'human', reason: null, ...words } };
}

export function started(): NewEvent {
  return { type: 'node.started', data: { version: '1.2.3', configuration: '0'.repeat(64) } };
}

// --- facts about agents

/** The agent that tests speak of where they name none. */
export const agent1 = 'web-1';
export const fingerprintOf = (name: string): string => Buffer.from(name).toString('hex').padEnd(64, '0').slice(0, 64);

export function pinned(agent: string = agent1, words: Partial<DataOf<'agent.pinned'>> = {}): NewEventOf<'agent.pinned'> {
  const data = { agent, fingerprint: fingerprintOf(agent), certificate: 'AAAA', region: 'eu', services: [app], address: '192.0.2.50:7946' };
  return { type: 'agent.pinned', data: { ...data, legacy: false, ...words } };
}

export function claimed(address: string, words: Partial<ClaimedBackend> = {}): ClaimedBackend {
  return { service: app, address, port: 80, weight: 100, healthy: true, draining: null, ...words };
}

/** Claims of these backends, healthy where only an address is said, and void after three intervals of silence. */
export function claims(...backends: readonly (string | ClaimedBackend)[]): AgentClaims {
  return { missedThreshold: 3, backends: backends.map((backend) => (typeof backend === 'string' ? claimed(backend) : backend)) };
}

/** A heartbeat every ten seconds. */
export function heartbeat(sequence: number, words: Partial<Heartbeat> = {}): Heartbeat {
  return { agent: agent1, boot: 1, sequence, intervalMs: 10_000, ...words };
}

export function received(...heartbeats: readonly Heartbeat[]): NewEventOf<'heartbeat.received'> {
  return { type: 'heartbeat.received', data: { heartbeats: [...heartbeats] } };
}

/** An agent that is let in, claims these servers, and speaks for them. */
export function joined(agent: string, ...addresses: readonly string[]): NewEvent[] {
  return [
    pinned(agent),
    received(heartbeat(1, { agent, claims: claims(...addresses) })),
    ...addresses.map((address) => registered(address, { source: 'agent', agent })),
  ];
}

/** An agent with these backends, of which the last is a container. */
export function joinedWithContainer(...backends: readonly ClaimedBackend[]): NewEvent[] {
  const host = { publicAddresses: [], privateAddress: null, priority: 50, capabilities: ['opengslb.containers=1'], restarts: [] };
  return [
    pinned(),
    received(heartbeat(1, { claims: { ...claims(...backends), host } })),
    ...backends.map(({ address }) => registered(address, { source: 'agent', agent: agent1 })),
  ];
}

export function draining(address: string, words: Partial<DataOf<'drain.started'>> = {}): NewEventOf<'drain.started'> {
  return { type: 'drain.started', data: { agent: agent1, service: app, address, port: 80, reason: 'deploy', ...words } };
}

export function drained(address: string, words: Partial<DataOf<'drain.ended'>> = {}): NewEventOf<'drain.ended'> {
  return { type: 'drain.ended', data: { agent: agent1, service: app, address, port: 80, reason: 'deploy', ...words } };
}

export function cordoned(agent: string = agent1, reason = 'new disk'): NewEventOf<'agent.cordoned'> {
  return { type: 'agent.cordoned', data: { agent, reason }, actor: someone };
}

export function uncordoned(agent: string = agent1): NewEventOf<'agent.uncordoned'> {
  return { type: 'agent.uncordoned', data: { agent, reason: 'done' } };
}

/** A host with one address for clients and one for other hosts. */
export function hostOf(words: Partial<HostDescription> = {}): HostDescription {
  const addresses = { publicAddresses: ['203.0.113.10'], privateAddress: '100.64.0.1' };
  return { ...addresses, priority: 80, capabilities: ['gpu'], restarts: [], ...words };
}

/** CPU from 90 % on, memory and errors never; a tenth of the weight a second. */
export const cpuPolicy: PredictivePolicy = {
  cpu: { threshold: 90, leave: 80, bleedMs: 10_000 },
  memory: { threshold: 1_000, leave: 900, bleedMs: 5_000 },
  errorRate: { threshold: 1_000, leave: 900, bleedMs: 0 },
};

export function measuring(cpu: number | null, memory: number | null = 0, errorRate: number | null = 0): Heartbeat['signals'] & {} {
  return { cpu, memory, errorRate };
}

// --- facts about keys of zones

/** The public part of a key that exists in name alone. */
export const publicKeyOf = (name: string): string => Buffer.alloc(64, name).toString('base64');

/** A key of `app`, which is a zone of its own where no zones are configured: its first, or a successor. */
export function keyMade(keyTag: number, words: Partial<DataOf<'key.generated'>> = {}): NewEventOf<'key.generated'> {
  const data = { zone: app, keyTag, algorithm: 13 as const, publicKey: publicKeyOf(String(keyTag)), successorOf: null, waitSeconds: 0 };
  return { type: 'key.generated', data: { ...data, ...words } };
}

export function keyEntered(
  keyTag: number,
  stage: 'announced' | 'trusted' | 'active',
  words: Partial<DataOf<'key.stage_entered'>> = {},
): NewEventOf<'key.stage_entered'> {
  return { type: 'key.stage_entered', data: { zone: app, keyTag, stage, waitSeconds: 0, evidence: 'it was seen', ...words } };
}

export function keyImported(keyTag: number, words: Partial<DataOf<'key.imported'>> = {}): NewEventOf<'key.imported'> {
  const { data } = keyMade(keyTag);
  return { type: 'key.imported', data: { ...data, createdAt: 0, from: 'overwatch-2', ...words } };
}

export function keyRemoved(keyTag: number, words: Partial<DataOf<'key.removed'>> = {}): NewEventOf<'key.removed'> {
  return { type: 'key.removed', data: { zone: app, keyTag, reason: 'because', ...words } };
}

/** Everything that this state holds, restated. */
export function restated(state: State): NewEventOf<'log.checkpoint'> {
  return { type: 'log.checkpoint', data: checkpointOf(state) };
}

/** The same fact, as part of the command that this key names. */
export function requested<F extends NewEvent>(fact: F, key: string, digest = 'body'): F {
  return { ...fact, request: { key, digest } };
}

// --- moments

export interface Moment {
  readonly at: number;
  readonly facts: readonly NewEvent[];
}

export function at(moment: number, ...facts: readonly NewEvent[]): Moment {
  return { at: moment, facts };
}

const newest: ReadonlyMap<string, number> = new Map(catalogue.map(({ type, v }) => [type, v]));

/** Facts with their places in a log, which begins at position 1. */
export function events(...moments: readonly Moment[]): Event[] {
  return moments
    .flatMap(({ at, facts }) => facts.map((fact) => ({ at, fact })))
    .map(({ at, fact }, index) => ({ position: index + 1, at, node: 'test', v: newest.get(fact.type), ...fact }) as Event);
}

/** What a log of these facts means. */
export function stateOf(...moments: readonly Moment[]): State {
  const state = initialState();
  for (const event of events(...moments)) evolve(state, event);
  return state;
}

/** The same value, with every map and object in it filled in the opposite order, however deep. */
export function turnedRound<T>(value: T): T {
  if (value instanceof Map) return new Map([...value].reverse().map(([key, inner]) => [key, turnedRound(inner)])) as T;
  if (Array.isArray(value) || typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value)
      .reverse()
      .map(([key, inner]) => [key, turnedRound(inner)]),
  ) as T;
}

// --- orders

export function order(command: Command, idempotencyKey?: string): CommandEnvelope {
  return { command, actor: someone, ...(idempotencyKey !== undefined && { idempotencyKey }) };
}

export function settingOverride(address: string, action: 'up' | 'down' | 'drain', words: Partial<SetOverride> = {}): SetOverride {
  const target = { service: app, address, port: null };
  return { kind: 'setOverride', ...target, action, reason: 'because', authority: 'human', expiresInMs: null, force: false, ...words };
}

export function clearingOverride(address: string, words: Partial<ClearOverride> = {}): ClearOverride {
  return { kind: 'clearOverride', service: app, address, port: null, reason: null, authority: 'human', force: false, ...words };
}

export function applying(of: Configuration, words: Partial<ApplyConfiguration> = {}): ApplyConfiguration {
  return { kind: 'applyConfiguration', configuration: of, force: false, ...words };
}

/** A change of a domain or region at run time. Settings alone change these, and leave the others as they are. */
export function changing(
  subject: 'domain' | 'region',
  name: string,
  change: ChangeAtRunTime['change'] | 'remove' | 'reset' | { readonly action?: never; readonly [setting: string]: unknown },
  force = false,
): ChangeAtRunTime {
  if (typeof change === 'string') return { kind: 'changeAtRunTime', subject, name, change: { action: change }, force };
  const isWhole = (words: typeof change): words is ChangeAtRunTime['change'] => words.action !== undefined;
  return { kind: 'changeAtRunTime', subject, name, change: isWhole(change) ? change : { action: 'update', settings: change }, force };
}
