/**
 * Follows what the nameservers of one zone serve. Each is asked in rounds of its own, so that a silent one delays no other.
 *
 *     situation                                                        next round        names
 *     a lag began in the last 10 s or is ending, or a round failed     after 1 s         3
 *     a lag began in the last 2 min, or `hurry` was called             after 5 s         3
 *     a write became due in the last 2 min, and requests fail          after 5 s         3
 *     an older lag lasts                                               after 15 s        1
 *     otherwise                                                        after 1 min       1
 *
 * Further zones lengthen the last interval and take turns, because they usually have the same nameservers.
 */
import type { ObservedNameserver } from '../../../events/node/publishers.ts';
import type { Clock } from '../../../platform/clock.ts';
import type { Host } from '../../../platform/host/host.ts';
import { familyOf } from '../../../projections/answers/address-family.ts';
import { providerZonesOf } from '../../../projections/configuration/provider-zone.ts';
import { lagMsMax, type NameserverLag, type ServedName, type ServedNameserver } from '../../../projections/provider/served-zone.ts';
import type { State } from '../../../projections/state.ts';
import type { ProviderView } from '../writer/provider-publisher.ts';
import { addressesToAsk, askNameserver, isPublic, resolveNameserver } from './ask-nameserver.ts';
import { createNameserverCopy, type ExpectedRecords, isSameRecords, type NameRecords, type NameserverCopy } from './nameserver-copy.ts';

const limits = {
  soonMs: 1_000,
  soonForMs: 10_000,
  alertMs: 5_000,
  alertForMs: 120_000,
  behindMs: 15_000,
  quietMs: 60_000,
  namesMax: 3,
  /** Failed rounds in a row for each of its addresses, after which a nameserver is unknown. */
  failuresMax: 2,
  /** A nameserver with stale replies gets this time too, so that a few lost packets do not end its problem. */
  staleSilenceMs: 60_000,
  /** After so long a silence, a nameserver is probably switched off, and resolvers ask the others. */
  goneMs: 900_000,
  lookupMs: 3_600_000,
  nameserversMax: 16,
} as const;

export interface NameserverWatch {
  /** Takes the records as they were last read or written. */
  expect(view: ProviderView, names: ReadonlyMap<string, ServedName>): void;
  /** Begins the rounds that are due. */
  tick(): void;
  /** Requests a round, as for a wait. */
  hurry(): void;
  lagsOf(name: string): readonly Omit<NameserverLag, 'dead'>[];
  /** The addresses to which a nameserver has changed by itself since the view got its records. Undefined: none has. */
  newerThan(view: ProviderView, name: string): readonly string[] | undefined;
  nameservers(): readonly ServedNameserver[];
  /** It changes with what the replies show. */
  revision(): number;
}

export interface WatchOptions {
  readonly state: State;
  readonly clock: Pick<Clock, 'now'>;
  readonly signal: AbortSignal;
  /** A nameserver may be ahead of the last read of the zone. */
  readonly onDifference: () => void;
  /** By nameserver, when the last quiet round of any zone has begun. */
  readonly askedAt: Map<string, number>;
}

interface Nameserver {
  readonly name: string;
  readonly copy: NameserverCopy;
  resolved: { readonly addresses: readonly string[]; readonly until: number };
  doubt: ObservedNameserver['doubt'];
  /** Whether a round has succeeded, or enough of them have failed. */
  isAsked: boolean;
  failuresInRow: number;
  repliedAt: number;
  isGone: boolean;
  /** Whether it has shown an ownership record, and so serves the view of the zone that is written. */
  isOfWrittenView: boolean;
  /** All failed rounds. Each moves on to the next address, unless it got SERVFAIL. */
  failures: number;
  rounds: number;
  /** Infinity during a round. */
  endedAt: number;
  lagBeganAt: number;
  isHurried: boolean;
  /** Whether its last round has brought a lag closer to its end. */
  isRecovering: boolean;
}

/** A nameserver at a private address proves nothing, but its stale replies count. */
const isAnswering = ({ doubt }: Nameserver): boolean => doubt === undefined || doubt === 'private';

export function watchNameservers(host: Host, options: WatchOptions): NameserverWatch {
  const { state, clock, askedAt } = options;
  const expected = new Map<string, ExpectedRecords>();
  let zone: AskedZone | undefined;
  let servers = new Map<string, Nameserver>();
  let revision = 0;

  function expect(view: ProviderView, names: ReadonlyMap<string, ServedName>): void {
    const hosts = [...new Set([...view.nameservers, ...view.delegation.nameservers])].slice(0, limits.nameserversMax);
    // After a restart, the log tells what the zone and its nameservers had.
    const recorded = zone === undefined ? state.observedZones.get(view.publisher)?.names : undefined;
    if (hosts.length === 0 && zone === undefined) return;
    servers = new Map(hosts.map((name) => [name, servers.get(name) ?? newNameserver(name, expected)]));
    const asked = new Map([...names].filter(([, { isOwned, isProxied, addresses }]) => isOwned && !isProxied && addresses.length > 0));
    for (const name of expected.keys()) {
      if (asked.has(name)) continue;
      expected.delete(name);
      for (const { copy } of servers.values()) copy.forget(name);
    }
    for (const [name, records] of asked) {
      const known = expected.get(name);
      if (known !== undefined && isSameRecords(known, records)) continue;
      const { addresses, isOwned, former } = records;
      const beforeFirstWrite = zone && { addresses: former.length > 0 ? former : addresses, isOwned: false };
      const before = known ?? recorded?.get(name) ?? beforeFirstWrite ?? records;
      expected.set(name, { addresses, isOwned, changedAt: isSameRecords(before, records) ? 0 : clock.now() });
      for (const server of servers.values()) {
        const lag = recorded?.get(name)?.differing.find(({ nameserver }) => nameserver === server.name);
        const kept = lag ?? before;
        server.copy.noteChange(name, { addresses: kept.addresses, isOwned: kept.isOwned, staleSince: lag?.since });
        if (server.copy.lagOf(name) !== undefined) server.lagBeganAt = clock.now();
      }
    }
    const unseen = view.failure === undefined ? [] : [...asked].filter(([, { differsSince }]) => differsSince !== undefined);
    const unseenSince = unseen.reduce((last, [, { differsSince = last }]) => Math.max(last, differsSince), -Infinity);
    const newer = zone !== undefined && zone.view.records === view.records ? zone.newer : new Map();
    zone = { view, expected, newer, unseen: unseen.map(([name]) => name), unseenSince };
  }

  /** Implements the table above. */
  function gapMs({ unseenSince }: AskedZone, server: Nameserver): number {
    const lagMs = server.copy.openNames().length === 0 ? Infinity : clock.now() - server.lagBeganAt;
    if (isAnswering(server) && (lagMs < limits.soonForMs || server.isRecovering || server.failuresInRow > 0)) return limits.soonMs;
    if (Math.min(lagMs, clock.now() - unseenSince) < limits.alertForMs || server.isHurried) return limits.alertMs;
    if (lagMs < Infinity && isAnswering(server)) return limits.behindMs;
    return limits.quietMs * Math.max(1, providerZonesOf(state.configuration?.configuration).length);
  }

  return {
    expect,
    tick() {
      if (zone === undefined || expected.size === 0) return;
      for (const server of servers.values()) {
        const gap = gapMs(zone, server);
        const turnAt = gap < limits.quietMs ? 0 : (askedAt.get(server.name) ?? 0) + limits.quietMs;
        if (clock.now() < Math.max(server.endedAt + gap, turnAt)) continue;
        server.endedAt = Infinity;
        if (gap >= limits.quietMs) askedAt.set(server.name, clock.now());
        void askRound(host, options, zone, server, gap < limits.behindMs && isAnswering(server)).then((isChanged) => {
          server.endedAt = clock.now();
          if (isChanged) revision += 1;
        });
      }
    },
    hurry() {
      for (const server of servers.values()) server.isHurried = true;
    },
    lagsOf: (name) =>
      [...servers.values()].flatMap((server) => {
        const lag = server.copy.lagOf(name);
        // Silence does not show that a nameserver has followed, so a lag that was a problem stays one until it is gone.
        const counts = isAnswering(server) || (!server.isGone && server.repliedAt - (lag?.staleSince ?? Infinity) >= lagMsMax);
        return lag && counts ? { nameserver: server.name, addresses: lag.addresses, isOwned: lag.isOwned, staleSince: lag.staleSince } : [];
      }),
    newerThan: ({ records }, name) => (zone?.view.records === records ? zone?.newer.get(name) : undefined),
    nameservers: () =>
      Array.from(servers.values(), ({ name, doubt, isAsked }) =>
        expected.size === 0 ? { name, isAsked: true } : { name, isAsked, ...(doubt && { doubt }) },
      ),
    revision: () => revision,
  };
}

interface AskedZone {
  readonly view: ProviderView;
  readonly expected: ReadonlyMap<string, ExpectedRecords>;
  readonly newer: Map<string, readonly string[]>;
  /** While requests fail, only the nameservers can show that these names have got their change, from a peer or a person. */
  readonly unseen: readonly string[];
  readonly unseenSince: number;
}

function newNameserver(name: string, expected: AskedZone['expected']): Nameserver {
  return {
    name,
    copy: createNameserverCopy(expected),
    resolved: { addresses: [], until: -Infinity },
    doubt: undefined,
    isAsked: false,
    failuresInRow: 0,
    repliedAt: -Infinity,
    isGone: false,
    isOfWrittenView: false,
    failures: 0,
    rounds: 0,
    endedAt: -Infinity,
    lagBeganAt: -Infinity,
    isHurried: true,
    isRecovering: false,
  };
}

/** The names that may be stale, the one that changed last, and then all in turn. A quiet round takes the next one of these. */
function sampleOf({ expected, unseen }: AskedZone, { copy, rounds }: Nameserver, isAlert: boolean): readonly string[] {
  const names = unseen.length > 0 ? unseen : [...expected.keys()];
  const [last] = [...expected].reduce((one, other) => (other[1].changedAt > one[1].changedAt ? other : one));
  const open = copy.openNames();
  const telling = open.length > 0 ? open : [last];
  const inTurn = (turn: number): readonly string[] => names.slice(turn % names.length).slice(0, 1);
  if (isAlert) return [...new Set([...telling, ...inTurn(rounds), ...inTurn(rounds + 1)])].slice(0, limits.namesMax);
  return rounds % 2 === 0 || open.length > 0 ? telling.slice(-1) : inTurn(Math.floor(rounds / 2));
}

/** The zone itself has the addresses of a nameserver within it, so that one needs no resolver. */
async function addressesOf(
  host: Host,
  { clock, signal }: WatchOptions,
  { view }: AskedZone,
  server: Nameserver,
): Promise<readonly string[]> {
  const inZone = (view.records?.found.sets ?? []).flatMap(({ name, values }) => (name === server.name ? values : []));
  if (inZone.length > 0) return addressesToAsk(inZone);
  if (clock.now() >= server.resolved.until) {
    const found = await resolveNameserver(host, server.name, signal);
    if (found.length > 0) server.resolved = { addresses: addressesToAsk(found), until: clock.now() + limits.lookupMs };
  }
  return server.resolved.addresses;
}

/** Resolves to whether anything has changed. It never rejects. */
async function askRound(host: Host, options: WatchOptions, zone: AskedZone, server: Nameserver, isAlert: boolean): Promise<boolean> {
  const { clock, signal, onDifference } = options;
  const summary = (): string => `${server.isAsked} ${server.doubt} ${server.isGone}`;
  const [sample, before] = [sampleOf(zone, server, isAlert), summary()];
  [server.isHurried, server.rounds] = [false, server.rounds + 1];
  const addresses = await addressesOf(host, options, zone, server);
  const address = addresses[server.failures % addresses.length];
  const replies = new Map<string, NameRecords>();
  let failure = 'unresolved' as Nameserver['doubt'];
  async function ask(at: string, name: string): Promise<void> {
    const type = zone.expected.get(name)?.addresses.some((each) => familyOf(each) === 'A') ? 'A' : 'AAAA';
    const reply = await askNameserver(host, at, { ...zone.view.zone.settings, name, type }, signal);
    if (typeof reply === 'string') return void (failure = reply);
    const { offersRecursion, ...records } = reply;
    server.isOfWrittenView ||= records.isOwned;
    if (offersRecursion && !server.isOfWrittenView) failure = 'inner-view';
    else replies.set(name, records);
  }
  if (address !== undefined) await Promise.all(sample.map((name) => ask(address, name)));
  if (address === undefined || replies.size === 0) {
    [server.failures, server.failuresInRow] = [server.failures + Number(failure !== 'failing'), server.failuresInRow + 1];
    const hasResponded = failure !== 'silent' && failure !== 'unresolved';
    const isStale = server.copy.openNames().some((name) => server.copy.lagOf(name)?.staleSince !== undefined);
    const isAwaited = isStale && clock.now() - server.repliedAt < limits.staleSilenceMs;
    const hasGivenUp = server.failuresInRow >= limits.failuresMax * Math.max(1, addresses.length) && !isAwaited;
    // The silence of one address changes nothing that another address has shown.
    if (hasGivenUp && (isAnswering(server) || hasResponded)) [server.isAsked, server.doubt] = [true, failure];
    server.isGone = clock.now() - server.repliedAt >= limits.goneMs;
    return before !== summary();
  }
  const isForPublic = [...zone.expected.values()].some((records) => records.addresses.some(isPublic));
  [server.isAsked, server.failuresInRow, server.doubt] = [true, 0, isForPublic && !isPublic(address) ? 'private' : undefined];
  [server.repliedAt, server.isGone] = [clock.now(), false];
  const newer = [...replies].filter(([name, records]) => records.isOwned && server.copy.isUnexpected(name, records));
  for (const [name, records] of newer) zone.newer.set(name, records.addresses);
  const result = server.copy.noteReplies(replies, clock.now());
  server.isRecovering = result === 'recovering';
  if (result === 'changed' && server.copy.openNames().length > 0) {
    server.lagBeganAt = clock.now();
    onDifference();
  }
  return result === 'changed' || newer.length > 0 || before !== summary();
}
