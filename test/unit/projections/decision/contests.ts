/** Builds the values from which the primary is selected. The regions are eu, us and ap, in this order. */
import type { Condition } from '../../../../src/projections/decision/condition.ts';
import type { Contender, Contest, Primary, PrimaryMemory } from '../../../../src/projections/decision/contest.ts';
import { standingOf } from '../../../../src/projections/decision/ranks.ts';

export const now = 1_000_000;
export const waitMs = 60_000;

export const [eu, euB, euC, eu6, eu6B] = ['192.0.2.1', '192.0.2.2', '192.0.2.3', '2001:db8:e::1', '2001:db8:e::2'];
export const [us, usB, us6] = ['198.51.100.1', '198.51.100.2', '2001:db8:f::1'];
export const [ap, ap6] = ['203.0.113.1', '2001:db8:a::1'];
const regions = { eu: [eu, euB, euC, eu6, eu6B], us: [us, usB, us6], ap: [ap, ap6] };

export const noReports = { responds: undefined, isOtherReached: false, failure: undefined, isUntried: false, isFailureConfirmed: false };

/** Returns the condition of a working server, with these changes. */
export function conditionWith(changes: Partial<Condition> = {}): Condition {
  const status = { administrative: 'none', operational: 'working', frozen: undefined, verdict: undefined, identity: 'proven' } as const;
  return {
    ...status,
    isReady: true,
    isLeaving: false,
    reports: noReports,
    isLateForAgent: false,
    weight: 100,
    isDisabled: false,
    ...changes,
  };
}

/** Returns a server of the file whose condition is ten minutes old. Only a healthy one is answered. */
export function server(address: string, changes: Partial<Condition>, rest: Partial<Contender> = {}): Contender {
  const condition = conditionWith(changes);
  const { tier, rank } = standingOf(condition, { wasHealthyLast: false, returnsFailed: false, staysOut: false });
  return {
    address,
    family: address.includes(':') ? 'AAAA' : 'A',
    regions: Object.keys(regions).filter((region) => regions[region].includes(address)),
    tier,
    tierRank: rank,
    answers: tier === 'healthy',
    since: now - 600_000,
    fullWeight: condition.weight,
    servers: [{ condition }],
    registeredAt: 0,
    isSelfRegistered: false,
    hasOnlyFailed: false,
    followsUnresolved: false,
    mayReachShare: false,
    replacesDeleted: false,
    waitMs,
    failure: { isCertain: condition.administrative !== 'none' },
    proof: { isHealthy: tier === 'healthy', passedPosition: 0, failedAt: 0, selfRegisteredAt: 0, heardAt: 0 },
    ...rest,
  };
}

const inCondition = (changes: Partial<Condition>) => (address: string, rest?: Partial<Contender>) => server(address, changes, rest);
export const up = inCondition({});
/** Nothing proves that a standby has kept working, so a takeover waits. */
export const failing = inCondition({ operational: 'failing' });
export const unchecked = inCondition({ operational: 'unchecked' });
export const drained = inCondition({ administrative: 'drained' });
export const unready = inCondition({ isReady: false });
export const disabled = inCondition({ weight: 0, isDisabled: true });

export function contestOf(contenders: readonly Contender[], rest: Partial<Contest> = {}): Contest {
  const settings = { regions: Object.keys(regions), failback: 'manual', isBetweenRegions: false } as const;
  return { now, families: ['A', 'AAAA'], contenders, frozenAt: undefined, deleted: undefined, inheritance: {}, ...settings, ...rest };
}

export const pair = <T>(A: T | null = null, AAAA: T | null = null) => ({ A, AAAA });
export const memory = (A: string | null = null, AAAA: string | null = null, takeoverSince = pair<number>()): PrimaryMemory => ({
  primary: { A, AAAA },
  takeoverSince,
});

export const none: Primary = { kind: 'none', address: null, dueAt: null };
export const absent = (address: string): Primary => ({ kind: 'absent', address, dueAt: null });
export const serving = (address: string, dueAt: number | null = null): Primary => ({ kind: 'serving', address, dueAt });
export const waiting = (address: string | null, since = now, dueAt: number | null = since + waitMs): Primary => ({
  kind: 'waiting',
  address,
  since,
  dueAt,
});
