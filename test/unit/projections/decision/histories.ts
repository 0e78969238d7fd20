/**
 * Enumerates the histories of a name with two servers, in the regions eu and us, as one overwatch sees them. The model supplies what
 * `answers/contest.ts` reads from the state. The present is always the time 0, so histories that end in equal worlds are merged.
 */
import type { Condition } from '../../../../src/projections/decision/condition.ts';
import type { Contender, Contest, PrimaryMemory } from '../../../../src/projections/decision/contest.ts';
import { answeredIn } from '../../../../src/projections/decision/only-primary.ts';
import { memoryOf, next, noMemory, type Step } from '../../../../src/projections/decision/primary.ts';
import { standingOf } from '../../../../src/projections/decision/ranks.ts';
import { a, a6, b, b6 } from '../../../support/given.ts';

export const waitMs = 60_000;
export const families = ['A', 'AAAA'] as const;
const regions = ['eu', 'us'];

export const regionOf = (address: string): string => (address === a || address === a6 ? 'eu' : 'us');
export const familyOf = (address: string) => (address === a || address === b ? 'A' : 'AAAA');

export interface Setup {
  readonly addresses: readonly string[];
  readonly failback: Contest['failback'];
  /** Agents and clusters register their servers. Only a cluster deletes a primary. */
  readonly source: 'file' | 'agent' | 'cluster';
  readonly whenAllUnhealthy: 'all' | 'servfail';
}

const both = [a, b, a6, b6];
export const setups: Record<string, Setup> = {
  'servers of the file': { addresses: both, failback: 'manual', source: 'file', whenAllUnhealthy: 'all' },
  'servers of agents': { addresses: both, failback: 'manual', source: 'agent', whenAllUnhealthy: 'servfail' },
  clusters: { addresses: both, failback: 'manual', source: 'cluster', whenAllUnhealthy: 'all' },
  'a first server without IPv6': { addresses: [a, b, b6], failback: 'manual', source: 'file', whenAllUnhealthy: 'servfail' },
  'a first server without IPv4': { addresses: [b, a6, b6], failback: 'manual', source: 'file', whenAllUnhealthy: 'all' },
  'a delayed failback': { addresses: both, failback: waitMs, source: 'file', whenAllUnhealthy: 'all' },
};

interface Address {
  readonly address: string;
  readonly status: 'unchecked' | 'working' | 'failing' | 'removed';
  /** When the address began to work, but at most one wait ago. */
  readonly since: number;
  /** For a failing address: the addresses that have failed or registered themselves since it last worked. */
  readonly doubted: readonly string[];
}

export interface World {
  readonly addresses: readonly Address[];
  readonly drained: readonly string[];
  readonly memory: PrimaryMemory;
  readonly choice: { readonly primary: PrimaryMemory['primary']; readonly until: number } | undefined;
  readonly deleted: string | undefined;
}

export const leaderOf = ({ memory }: World): string | null => memory.primary.A ?? memory.primary.AAAA;

/** Undefined: the event cannot happen in this world. */
type Event = (world: World) => World | undefined;

export function becoming(setup: Setup, status: Address['status'], among: readonly string[]): Event {
  const changes = (each: Address) =>
    among.includes(each.address) && each.status !== status && (each.status === 'removed') === (status === 'unchecked');
  return (world) => {
    if (!world.addresses.some(changes)) return undefined;
    const changed = world.addresses.map((each) => (changes(each) ? { ...each, status, since: 0, doubted: [] } : each));
    const isDoubted = (other: Address, { doubted }: Address) =>
      other.status === 'removed' ? setup.source !== 'file' : other.status === 'failing' || doubted.includes(other.address);
    const doubtedBy = (each: Address) => changed.filter((other) => isDoubted(other, each)).map(({ address }) => address);
    const addresses = changed.map((each) => (each.status === 'failing' ? { ...each, doubted: doubtedBy(each) } : each));
    const leader = leaderOf(world);
    const isLeft = world.choice !== undefined && world.choice.primary.A !== leader;
    const isDeleted = status === 'removed' && setup.source === 'cluster' && among.includes(leader) && !isLeft;
    return { ...world, addresses, deleted: isDeleted ? leader : world.deleted };
  };
}

function choosing(own: readonly string[]): Event {
  const [A = null, AAAA = null] = families.map((family) => own.find((address) => familyOf(address) === family));
  const choice = { primary: { A, AAAA }, until: waitMs };
  return (world) => ({ ...world, choice, deleted: world.deleted === (A ?? AAAA) ? world.deleted : undefined });
}

export function later(world: World, ms: number): World {
  const { addresses, memory, choice } = world;
  const [A, AAAA] = families.map((family) => (memory.takeoverSince[family] === null ? null : memory.takeoverSince[family] - ms));
  return {
    ...world,
    addresses: addresses.map((each) => (each.status === 'working' ? { ...each, since: Math.max(each.since - ms, -waitMs) } : each)),
    memory: { primary: memory.primary, takeoverSince: { A, AAAA } },
    choice: choice !== undefined && choice.until > ms ? { ...choice, until: choice.until - ms } : undefined,
  };
}

function eventsOf(setup: Setup): readonly (readonly [string, Event])[] {
  const events: Record<string, Event> = {
    'all pass': becoming(setup, 'working', setup.addresses),
    'all fail': becoming(setup, 'failing', setup.addresses),
    'half a wait passes': (world) => later(world, waitMs / 2),
    'a wait passes': (world) => later(world, waitMs),
  };
  for (const address of setup.addresses) {
    events[`${regionOf(address)} ${familyOf(address)} passes`] = becoming(setup, 'working', [address]);
    events[`${regionOf(address)} ${familyOf(address)} fails`] = becoming(setup, 'failing', [address]);
  }
  for (const region of regions) {
    const own = setup.addresses.filter((address) => regionOf(address) === region);
    events[`${region} is removed`] = becoming(setup, 'removed', own);
    events[`${region} returns`] = becoming(setup, 'unchecked', own);
    events[`${region} is chosen`] = choosing(own);
    events[`the drain of ${region} begins or ends`] = (world) => ({
      ...world,
      drained: regions.filter((each) => world.drained.includes(each) !== (each === region)),
    });
  }
  return Object.entries(events);
}

const reports = { responds: undefined, isOtherReached: false, failure: undefined, isUntried: false, isFailureConfirmed: false };

function contenderOf(setup: Setup, world: World, { address, status, since, doubted }: Address) {
  const isDrained = world.drained.includes(regionOf(address));
  const isSelfRegistered = setup.source !== 'file';
  const condition: Condition = {
    administrative: isDrained ? 'drained' : 'none',
    operational: status as Condition['operational'],
    frozen: undefined,
    isReady: true,
    identity: isSelfRegistered && status === 'unchecked' ? 'unproven' : 'proven',
    reports,
    weight: 100,
    isDisabled: false,
  };
  const { tier, rank } = standingOf(condition, { wasHealthyLast: false, returnsFailed: setup.whenAllUnhealthy === 'all', staysOut: false });
  // Only the order of these times counts: the later an address has failed, the more failures doubt it.
  const failedAt = (other: string) => world.addresses.filter((each) => each.doubted.includes(other)).length;
  const checks = status === 'failing' ? { position: 0, workedAt: Math.min(...doubted.map(failedAt)) } : undefined;
  return {
    address,
    family: familyOf(address),
    regions: [regionOf(address)],
    tier,
    tierRank: rank,
    answers: tier !== undefined,
    since,
    fullWeight: 100,
    servers: [{ condition }],
    registeredAt: -Infinity,
    isSelfRegistered,
    hasOnlyFailed: false,
    followsUnresolved: false,
    mayReachShare: false,
    replacesDeleted: world.deleted !== undefined && regionOf(world.deleted) === regionOf(address),
    waitMs,
    failure: { isCertain: isDrained, checks },
    proof: { isHealthy: tier === 'healthy', passedPosition: 1, failedAt: failedAt(address), selfRegisteredAt: -Infinity, heardAt: 0 },
  } satisfies Contender;
}

function contestOf(setup: Setup, world: World): Contest {
  const contenders = world.addresses.filter(({ status }) => status !== 'removed').map((each) => contenderOf(setup, world, each));
  for (const each of contenders)
    each.answers &&= !contenders.some((other) => other.family === each.family && other.tierRank < each.tierRank);
  return {
    now: 0,
    families,
    contenders,
    regions,
    failback: setup.failback,
    isBetweenRegions: false,
    frozenAt: undefined,
    deleted: world.deleted === undefined ? undefined : { address: world.deleted, family: familyOf(world.deleted) },
    inheritance: {},
  };
}

export const entryOf = (world: World, address: string | null) => world.addresses.find((each) => each.address === address);
export const isPresent = (world: World, address: string | null): boolean => (entryOf(world, address)?.status ?? 'removed') !== 'removed';
export const works = (world: World, address: string | null): boolean =>
  entryOf(world, address)?.status === 'working' && !world.drained.includes(regionOf(address));

export interface Transition {
  readonly setup: Setup;
  /** The world after the event, with the memory from before. */
  readonly before: World;
  readonly after: World;
  readonly primaries: Step['primaries'];
}

export function decide(setup: Setup, before: World): Transition {
  const { primaries, endsChoice } = next(before.memory, contestOf(setup, before), before.choice?.primary);
  const after = { ...before, memory: memoryOf(primaries), choice: endsChoice ? undefined : before.choice };
  const leader = leaderOf(after);
  if (isPresent(after, leader) && (works(after, leader) || regionOf(leader) !== regionOf(after.deleted))) after.deleted = undefined;
  return { setup, before, after, primaries };
}

/** The addresses among which routing selects, with `failback: manual`. Routing prefers the primary. */
export function answerable(setup: Setup, world: World): readonly string[] {
  const contest = contestOf(setup, world);
  const working = new Set(families.filter((family) => works(world, world.memory.primary[family])));
  const answered = answeredIn(contest, world.memory, { working, returnsUnhealthy: setup.whenAllUnhealthy === 'all' });
  return (answered ?? contest.contenders.filter(({ answers }) => answers)).map(({ address }) => address);
}

export function keyOf({ addresses, drained, memory: { primary, takeoverSince }, choice, deleted }: World): string {
  let key = `${drained} ${primary.A} ${primary.AAAA} ${takeoverSince.A} ${takeoverSince.AAAA} ${choice?.primary.A} ${choice?.until} ${deleted}`;
  for (const { status, since, doubted } of addresses) key += status + since + doubted;
  return key;
}

export function beginningsOf(setup: Setup) {
  const addresses = setup.addresses.map((address): Address => ({ address, status: 'unchecked', since: 0, doubted: [] }));
  const first: World = { addresses, drained: [], memory: noMemory, choice: undefined, deleted: undefined };
  const passed = decide(setup, becoming(setup, 'working', setup.addresses)(first)).after;
  return { 'first start': first, 'all work': decide(setup, later(passed, waitMs)).after };
}

/** Visits each distinct step of the histories of up to `length` events, shortest first, after a first start and after a quiet time. */
export function enumerate(setup: Setup, length: number, visit: (transition: Transition, history: string) => void): void {
  let ends = Object.entries(beginningsOf(setup));
  const [events, decided, reached] = [eventsOf(setup), new Set<string>(), new Set<string>()];
  const isNew = (known: Set<string>, world: World) => known.size < known.add(keyOf(world)).size;
  for (let step = 1; step <= length; step++) {
    const longer: typeof ends = [];
    for (const [history, world] of ends)
      for (const [name, event] of events) {
        const before = event(world);
        if (before === undefined || !isNew(decided, before)) continue;
        const transition = decide(setup, before);
        visit(transition, `${history}, ${name}`);
        if (step < length && isNew(reached, transition.after)) longer.push([`${history}, ${name}`, transition.after]);
      }
    ends = longer;
  }
}
