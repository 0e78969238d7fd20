/** One name on one overwatch at one moment: the truth about its addresses beside what each kind of client receives. The rules compare both. */
import type { Domain } from '../../events/settings/domains.ts';
import { type Address, type NameContext, observeAddresses } from './addresses.ts';
import type { Entry, Ledger } from './ledger.ts';
import { type ClientPlace, firstAddressOf, placeOfJudgedClient } from './places.ts';
import type { Ask, Responses } from './responses.ts';
import type { Values } from './subjects.ts';
import { hasHappened, type Truth } from './truth.ts';

export interface SeenName {
  readonly overwatch: string;
  readonly service: string;
  /** Its possible values. */
  readonly domains: readonly (Domain | undefined)[];
  /** Undefined: it may have several, or the name may not exist. */
  readonly algorithm: Domain['routing_algorithm'] | undefined;
  /** What it answers if no server passes, under the same condition. */
  readonly fallback: NonNullable<Domain['when_all_unhealthy']> | 'cname' | undefined;
  readonly wildcard: string | undefined;
  /** A wildcard for clusters, and a name with its settings, exist only while they have servers. */
  readonly exists: boolean;
  readonly mayExist: boolean;
  readonly addresses: readonly Address[];
  /** Those of `addresses` that may be listed. */
  readonly listed: readonly Address[];
  readonly mayBeFrozen: boolean;
  readonly isFrozen: boolean;
  readonly mayBeShifted: boolean;
  readonly hasRegionWeights: boolean;
  /** Whether a region may state a capacity that is too small for the clients of another one. */
  readonly mayLackCapacity: boolean;
  /** When a request other than a freeze has last had an effect on it. Infinity: one may still have. */
  readonly changedAt: number;
  /** The same without changes on this overwatch that said nothing about a primary. */
  readonly commandedAt: number;
  readonly isCommandPending: boolean;
  /** The entries of the ledger that give its values. */
  readonly used: ReadonlySet<Entry>;
  readonly views: readonly [View, ...View[]];
}

/** What one client receives. */
export interface View extends ClientPlace {
  readonly client: string;
  readonly isRestricted: boolean;
  /** Whether the overwatch may be unable to locate it. */
  readonly mayBeUnlocated: boolean;
  /** Those of `listed` that it may certainly receive. */
  readonly allowed: readonly Address[];
  /** Those of `addresses` that it may perhaps receive. */
  readonly possible: readonly Address[];
  readonly responses: Readonly<Record<Address['family'], Responses>>;
  /** Of both families. */
  readonly texts: readonly string[];
  /** Those that the judge knows. */
  readonly answered: readonly Address[];
  readonly selections: number;
}

/** In the range for benchmarks (RFC 2544). With `sticky`, each network gets its own server. */
const unmappedClients = ['198.19.0.1', '198.19.1.1', '198.19.2.1'] as const;
const mappedClientsMax = 8;
const selections = { min: 24, perAddress: 4, max: 256 } as const;

/** A name below a wildcard. */
export const askedName = (service: string): string => service.replace('*', 'simulated');

type Context = Omit<NameContext, 'domains' | 'wildcard'>;

export function observeName(context: Context, ask: Ask): SeenName {
  const { truth, ledger, reader, overwatch, service } = context;
  const own = reader.possible('domain', service, '');
  const wildcard = own.every(Boolean) ? undefined : wildcardAbove(context);
  const domains = wildcard === undefined ? own : [...own.filter(Boolean), ...reader.possible('domain', wildcard, '')];
  const addresses = observeAddresses({ ...context, domains, wildcard });
  const needsServers = wildcard !== undefined || (service.startsWith('*') && truth.clusters.length > 0);
  const hasOwn = (isListed: (address: Address) => boolean): boolean =>
    !needsServers || addresses.some((each) => !each.isInherited && isListed(each));
  const scopes = [service, wildcard ?? service];
  const freezes = ['', ...scopes].map((scope) => reader.possible('freeze', scope, ''));
  const mayBeShifted = scopes.map((name) => reader.possible('shift', name, '').some(Boolean)).includes(true);
  for (const name of scopes) reader.possible('primary', name, '');
  const regions = [...new Set(addresses.flatMap((each) => each.regions))].flatMap((name) => reader.possible('region', '', name));
  const isSticky = domains.some((domain) => domain?.routing_algorithm === 'sticky');
  const resolvers = truth.providers.map(({ networks }) => firstAddressOf(networks[0] as string));
  const clients = new Set([...unmappedClients.slice(0, isSticky ? undefined : 1), ...mappedClients(ledger), ...resolvers]);
  const views = Array.from(clients, (client) => viewOf(context, ask, addresses, client)) as [View, ...View[]];
  const requests = [...reader.received].filter(({ kind, change }) => change.origin !== '' && kind !== 'freeze');
  const lastOf = (entries: readonly Entry[]): number => Math.max(...entries.map((entry) => ledger.effectiveAt(entry, overwatch)));
  const isCommand = ({ change }: Entry): boolean => !change.isPending && !(change.isQuiet && change.origin === overwatch);
  return {
    overwatch,
    service,
    domains,
    algorithm: settingOf({ domains }, (domain) => domain.routing_algorithm),
    fallback: settingOf({ domains }, (domain) => fallbackOf(truth, domain)),
    wildcard,
    exists: domains.every(Boolean) && hasOwn(({ isListed }) => isListed),
    mayExist: domains.some(Boolean) && hasOwn(({ mayBeListed }) => mayBeListed),
    addresses,
    listed: addresses.filter(({ mayBeListed }) => mayBeListed),
    mayBeFrozen: freezes.some((values) => values.some(Boolean)),
    isFrozen: freezes.some((values) => values.every(Boolean)),
    mayBeShifted,
    hasRegionWeights: regions.some((region) => region?.weight !== undefined),
    mayLackCapacity: mayLackCapacity(regions, domains),
    changedAt: lastOf(requests),
    commandedAt: lastOf(requests.filter(isCommand)),
    isCommandPending: requests.some(({ change }) => change.isPending),
    used: reader.used,
    views,
  };
}

/** A standby needs room for the clients of the primary. A region that shares the clients needs room for its own too. */
function mayLackCapacity(regions: readonly (Values['region'] | undefined)[], domains: SeenName['domains']): boolean {
  const percentNeeded = domains.every((domain) => domain?.routing_algorithm === 'failover') ? 100 : 200;
  const suffices = ({ capacity = '100%', weight }: Partial<Values['region']> = {}): boolean =>
    typeof capacity === 'string' && weight === undefined && Number.parseFloat(capacity) >= percentNeeded;
  return regions.some((region) => region?.capacity !== undefined) && !regions.every(suffices);
}

function fallbackOf({ configuration }: Truth, domain: Domain): SeenName['fallback'] {
  if (domain.fallback_cname !== undefined) return domain.when_all_unhealthy ?? 'cname';
  return domain.when_all_unhealthy ?? (configuration.dns.return_last_healthy ? 'last_healthy' : 'servfail');
}

/** The closest one. Undefined: there is none, or no cluster has the name. */
function wildcardAbove({ truth, ledger, service }: Context): string | undefined {
  if (!truth.clusters.some(({ names }) => names.includes(service))) return undefined;
  const wildcards = service.split('.').map((_, index, labels) => ['*', ...labels.slice(index + 1)].join('.'));
  return wildcards.find((name) => name !== service && ledger.subjects('domain', name).length > 0);
}

function mappedClients(ledger: Ledger): readonly string[] {
  return ledger
    .subjects('network')
    .slice(0, mappedClientsMax)
    .map(({ name }) => firstAddressOf(name));
}

function viewOf(context: Context, ask: Ask, addresses: readonly Address[], client: string): View {
  const place = placeOfJudgedClient(context, client);
  const restrictions = place.regions.flatMap((region) =>
    region === undefined ? [undefined] : context.reader.possible('region', '', region).map((value) => value?.allowed_regions),
  );
  const isAllowed = ({ regions }: Address, allowed: readonly string[] | undefined): boolean =>
    allowed === undefined || regions.every((region) => allowed.includes(region));
  const count = Math.min(selections.max, Math.max(selections.min, selections.perAddress * addresses.length));
  const name = askedName(context.service);
  const responses = { A: ask(name, 'A', client, count), AAAA: ask(name, 'AAAA', client, count) };
  const texts = [...responses.A.data, ...responses.AAAA.data];
  return {
    client,
    ...place,
    isRestricted: restrictions.some(Boolean),
    mayBeUnlocated: place.mappedRegions.includes(undefined) && mayLackDatabases(context),
    allowed: addresses.filter((address) => address.mayBeListed && restrictions.every((allowed) => isAllowed(address, allowed))),
    possible: addresses.filter((address) => address.regions.length > 1 || restrictions.some((allowed) => isAllowed(address, allowed))),
    responses,
    texts,
    answered: addresses.filter(({ address }) => texts.includes(address)),
    selections: count,
  };
}

/** An overwatch may not have noticed yet that its databases have returned. */
function mayLackDatabases({ truth, reader, overwatch }: Context): boolean {
  const isLost = ({ databases_lost: node }: { readonly databases_lost?: string | undefined }): boolean => node === overwatch;
  return reader.outlook === 'now' ? hasHappened(truth, isLost) : truth.faults().some(isLost);
}

/** The value that a setting of the domain certainly has; undefined: it may have several, or the name may not exist. */
export function settingOf<T>({ domains }: Pick<SeenName, 'domains'>, read: (domain: Domain) => T): T | undefined {
  const values = new Set(domains.map((domain) => domain && read(domain)));
  return values.size === 1 ? [...values][0] : undefined;
}

const isManual = (domain: Domain | undefined): boolean => domain?.routing_algorithm === 'failover' && domain.failback === 'manual';
export const hasManualFailback = ({ domains }: SeenName): boolean => domains.length > 0 && domains.every(isManual);
export const mayBeManual = ({ domains }: SeenName): boolean => domains.some(isManual);
export const mayOverflow = ({ domains }: SeenName): boolean => domains.some((domain) => domain?.overflow === 'proportional');
export const hasHealthyShare = ({ domains }: SeenName): boolean => domains.some((domain) => (domain?.min_healthy_share ?? 0) > 0);

/** IPv4 leads, if the client receives it. */
export function leadingAddresses({ answered }: View): readonly Address[] {
  const ipv4 = answered.filter(({ family }) => family === 'A');
  return ipv4.length > 0 ? ipv4 : answered;
}

/** The address of the primary, or its region with `failover_between: regions`. Undefined: the client receives no address. */
export function answeredPlace(name: SeenName, view: View): string | undefined {
  const isRegion = settingOf(name, ({ failover_between: between }) => between) === 'regions';
  const places = leadingAddresses(view).map(({ address, regions }) => (isRegion ? regions.join() : address));
  return [...new Set(places)].join(' and ') || undefined;
}

export const addressIn = ({ addresses }: SeenName, text: string): Address | undefined => addresses.find(({ address }) => address === text);
export const clientKey = ({ overwatch, service }: SeenName, { client }: View): string => `${overwatch} ${service} ${client}`;
export const clientText = ({ client, isRestricted }: View): string => (isRestricted ? ` for the restricted client ${client}` : '');
export const answerText = ({ texts, responses }: View): string => texts.join(' ') || `no address (${responses.A.rcode})`;
