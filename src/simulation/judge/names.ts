/** One name on one overwatch at one moment: the truth about its addresses beside what each kind of client receives. The rules compare both. */
import type { Domain } from '../../events/settings/domains.ts';
import type { Region } from '../../events/settings/regions.ts';
import type { Address } from './addresses.ts';
import { type Pasts, withSuspicions } from './illnesses/suspicions.ts';
import { readLatencies, type SeenNetwork } from './latencies.ts';
import type { Findings, Results } from './laws.ts';
import type { Entry, Ledger } from './ledger.ts';
import { type NameContext, observeAddresses } from './observe-addresses.ts';
import { type ClientPlace, firstAddressOf, placeOfJudgedClient } from './places.ts';
import { withPolls } from './polls.ts';
import type { Ask, Responses } from './responses.ts';
import type { Lasting, Truth } from './truth.ts';

export interface SeenName {
  readonly now: number;
  readonly overwatch: string;
  readonly service: string;
  /** Its possible values. */
  readonly domains: readonly (Domain | undefined)[];
  /** One of the possible values of each of its regions. */
  readonly regions: ReadonlyMap<string, Pick<Region, 'weight' | 'capacity'> | undefined>;
  /** Undefined: it may have several, or the name may not exist. */
  readonly algorithm: Domain['routing_algorithm'] | undefined;
  readonly wildcard: string | undefined;
  /** A wildcard for clusters, and a name with its settings, exist only while they have servers. */
  readonly exists: boolean;
  readonly mayExist: boolean;
  readonly addresses: readonly Address[];
  /** Those of `addresses` that may be listed. */
  readonly listed: readonly Address[];
  readonly mayBeFrozen: boolean;
  readonly isFrozen: boolean;
  /** The last moment at which it certainly had no freeze. */
  readonly unfrozenAt: number;
  /** Whether each client had a healthy server at the last moment without a freeze. A freeze also holds an outage. */
  readonly wasServedUnfrozen: boolean;
  readonly mayBeShifted: boolean;
  /** Empty unless the name may use them. */
  readonly latencies: readonly SeenNetwork[];
  readonly mayLackDatabases: boolean;
  /** When something that people asked for has last changed for it, or may have. */
  readonly changedAt: number;
  /** The same without changes on this overwatch that said nothing about a primary. */
  readonly commandedAt: number;
  readonly isCommandPending: boolean;
  /** The entries of the ledger on which it depends. */
  readonly used: ReadonlyMap<Entry, boolean>;
  readonly views: readonly View[];
  readonly results: Results;
}

/** What one client receives. */
export interface View extends ClientPlace {
  readonly client: string;
  /** The `allowed_regions` that it may have. */
  readonly restrictions: readonly (readonly string[] | undefined)[];
  readonly isRestricted: boolean;
  /** Whether the overwatch may be unable to locate it. Then `allowed` is empty. */
  readonly mayBeUnlocated: boolean;
  /** Those of `addresses` that it may certainly receive. */
  readonly allowed: readonly Address[];
  /** Those that it may perhaps receive. */
  readonly possible: readonly Address[];
  readonly responses: Readonly<Record<Address['family'], Responses>>;
  /** Of both families. */
  readonly answered: readonly string[];
  readonly selections: number;
}

/** In the range for benchmarks (RFC 2544). With `sticky`, each network gets its own server. */
const unmappedClients = ['198.19.0.1', '198.19.1.1', '198.19.2.1'] as const;
const mappedClientsMax = 8;
const selections = { min: 24, perAddress: 4, max: 256 } as const;

/** A name below a wildcard. */
export const askedName = (service: string): string => service.replace('*', 'simulated');

type Context = Omit<NameContext, 'domains' | 'wildcard'> & { readonly pasts: Pasts; readonly findings: Findings };

export function observeName(context: Context, ask: Ask, before: SeenName | undefined): SeenName {
  const { truth, reader, overwatch, service } = context;
  const now = truth.now();
  const own = reader.possible('domain', service, '');
  const wildcard = own.every(Boolean) ? undefined : wildcardAbove(context);
  const domains = wildcard === undefined ? own : [...own.filter(Boolean), ...reader.possible('domain', wildcard, '')];
  const [ofName, earlier] = [{ ...context, domains, wildcard }, before?.addresses ?? []];
  const observed = observeAddresses(ofName, earlier);
  const polled = mayWaitForPrimary(ofName) ? withPolls(ofName, observed, earlier) : observed;
  const needsServers = wildcard !== undefined || (service.startsWith('*') && truth.clusters.length > 0);
  const hasOwn = (isListed: (address: Address) => boolean): boolean =>
    !needsServers || polled.some((each) => !each.isInherited && isListed(each));
  const freezes = ['', service, ...(wildcard === undefined ? [] : [wildcard])].map((scope) => reader.possible('freeze', scope, ''));
  const mayBeFrozen = freezes.some((values) => values.some(Boolean));
  const mayBeShifted = [service, wildcard ?? service].some((name) => reader.possible('shift', name, '').some(Boolean));
  const addresses = withSuspicions({ ...ofName, mayBeFrozen, mayMove: !hasManualFailback(ofName) }, polled);
  for (const name of [service, wildcard ?? service]) reader.possible('primary', name, '');
  const latencies = readLatencies(ofName);
  const isSticky = domains.some((domain) => domain?.routing_algorithm === 'sticky');
  const resolvers = truth.providers.map(({ networks }) => firstAddressOf(networks[0] as string));
  const clients = new Set([...unmappedClients.slice(0, isSticky ? undefined : 1), ...mappedClients(context.ledger), ...resolvers]);
  const mayLackDatabases = truth.mayLackDatabases(overwatch);
  const views = Array.from(clients, (client) => viewOf(context, ask, addresses, client));
  const moving = before === undefined ? [] : movingEntries(reader.used, before.used);
  const isCommand = (entry: Entry): boolean =>
    !entry.change.isPending && !(entry.change.isQuiet && entry.change.origin === overwatch) && !isOwnWorkOfAgent(entry);
  return {
    now,
    overwatch,
    service,
    domains,
    regions: new Map(observed.flatMap(({ regions }) => regions.map((name) => [name, reader.possible('region', '', name)[0]] as const))),
    algorithm: settingOf(ofName, (domain) => domain.routing_algorithm),
    wildcard,
    exists: domains.every(Boolean) && hasOwn(({ isListed }) => isListed),
    mayExist: domains.some(Boolean) && hasOwn(({ mayBeListed }) => mayBeListed),
    addresses,
    listed: addresses.filter(({ mayBeListed }) => mayBeListed),
    mayBeFrozen,
    isFrozen: freezes.some((values) => values.every(Boolean)),
    unfrozenAt: mayBeFrozen ? (before?.unfrozenAt ?? 0) : now,
    wasServedUnfrozen: mayBeFrozen ? before?.wasServedUnfrozen === true : views.every(hasUsable),
    mayBeShifted,
    latencies,
    mayLackDatabases,
    changedAt:
      before === undefined || moving.length > 0 || mayLackDatabases || addresses.some(isUncertainBalancer) ? now : before.changedAt,
    commandedAt: [...moving, ...reader.arriving].some(isCommand) ? now : (before?.commandedAt ?? 0),
    isCommandPending: moving.some(({ change }) => change.isPending),
    used: reader.used,
    views,
    results: context.findings.resultsOf(overwatch, service),
  };
}

const isUncertainBalancer = ({ balancer, isListed, mayBeListed }: Address): boolean => balancer !== undefined && isListed !== mayBeListed;
const hasUsable = ({ allowed }: View): boolean => allowed.some(({ usableMs }) => usableMs >= 0);
const isOwnWorkOfAgent = ({ kind, values }: Entry): boolean => kind === 'cluster-name' || (kind === 'agent-leave' && !values.some(Boolean));

/** The closest one. Undefined: there is none, or no cluster has the name. */
function wildcardAbove({ truth, ledger, service }: Context): string | undefined {
  if (!truth.clusters.some(({ names }) => names.includes(service))) return undefined;
  const wildcards = service.split('.').map((_, index, labels) => ['*', ...labels.slice(index + 1)].join('.'));
  return wildcards.find((name) => name !== service && ledger.subjects('domain', name).length > 0);
}

/** Entries that are new or uncertain now, or were uncertain. One that only waits for a pending change is not. */
function movingEntries(used: SeenName['used'], before: SeenName['used']): readonly Entry[] {
  const moving = [...used].filter(([entry, isUncertain]) => isUncertain || before.get(entry) !== false).map(([entry]) => entry);
  return moving.filter((entry) => entry.change.origin !== '' && !moving.some(({ replaces }) => replaces.has(entry)));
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
  const mayBeUnlocated = mayBeUndetermined(context, place);
  return {
    client,
    ...place,
    restrictions,
    isRestricted: restrictions.some(Boolean),
    mayBeUnlocated,
    allowed: mayBeUnlocated ? [] : addresses.filter((address) => restrictions.every((allowed) => isAllowed(address, allowed))),
    possible: addresses.filter((address) => address.regions.length > 1 || restrictions.some((allowed) => isAllowed(address, allowed))),
    responses,
    answered: [...responses.A.data, ...responses.AAAA.data],
    selections: count,
  };
}

/** Without its databases, an overwatch cannot tell whether a client in no mapping is restricted, and responds with SERVFAIL. */
function mayBeUndetermined({ truth, ledger, reader, overwatch }: Context, { mappedRegions }: ClientPlace): boolean {
  const mayRestrict = (name: string): boolean => reader.possible('region', '', name).some((region) => region?.allowed_regions);
  return (
    truth.mayLackDatabases(overwatch) &&
    mappedRegions.includes(undefined) &&
    ledger.subjects('region').some(({ name }) => mayRestrict(name))
  );
}

/** The value that a setting of the domain certainly has; undefined: it may have several, or the name may not exist. */
export function settingOf<T>({ domains }: Pick<SeenName, 'domains'>, read: (domain: Domain) => T): T | undefined {
  const values = new Set(domains.map((domain) => domain && read(domain)));
  return values.size === 1 ? [...values][0] : undefined;
}

const isManual = (domain: Domain | undefined): boolean => domain?.routing_algorithm === 'failover' && domain.failback === 'manual';
export const hasManualFailback = ({ domains }: Pick<SeenName, 'domains'>): boolean => domains.length > 0 && domains.every(isManual);
/** Whether a standby takes over only after a wait. */
export const mayWaitForPrimary = ({ domains }: Pick<SeenName, 'domains'>): boolean => domains.some(isManual);

/** The longest time in which checks settle, in either direction. */
export const settlesMs = ({ addresses }: SeenName): number => Math.max(0, ...addresses.map((each) => each.leavesMs + each.returnsMs));

/** A takeover is final after a minute, or after as many checks as a recovery needs, and one more. */
export const takeoverMs = ({ addresses }: SeenName): number =>
  Math.max(0, ...addresses.map(({ returnsMs, intervalMs }) => Math.max(60_000, returnsMs + intervalMs) + intervalMs));

/** Counts only the time since the last start of the overwatch, and since the last change of the name. */
export function lastingFor(truth: Truth, lasting: Lasting, { overwatch, service, changedAt, now }: SeenName): Lasting {
  const steadyMs = now - Math.max(changedAt, truth.runningSince(overwatch) ?? now);
  return (key, isTrue) => Math.min(steadyMs, lasting(`${overwatch} ${service} ${key}`, isTrue));
}

export const addressIn = ({ addresses }: SeenName, text: string): Address | undefined => addresses.find(({ address }) => address === text);

export const byOverwatch = (names: readonly SeenName[]): ReadonlyMap<string, readonly SeenName[]> =>
  Map.groupBy(names, ({ overwatch }) => overwatch);
export const isEverywhere = (all: readonly SeenName[], address: string, isTrue: (each: Address) => boolean): boolean =>
  all.every(({ addresses }) => addresses.some((each) => each.address === address && isTrue(each)));
export const clientKey = ({ overwatch, service }: SeenName, { client }: View): string => `${overwatch} ${service} ${client}`;
export const clientText = ({ client, isRestricted }: View): string => (isRestricted ? ` for the restricted client ${client}` : '');
export const secondsText = (ms: number): string => `${Math.floor(ms / 1_000)} s`;
