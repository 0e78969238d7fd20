/**
 * Ranks a server by the evidence that it works. DNS returns only the addresses of the best rank (I5), so an answer neither empties nor
 * shrinks when all servers are drained or all checks fail. Users see the coarser tier, and the identifier of the row that has decided.
 *
 * A report of an agent or a peer can only make a rank worse. So reports never remove the last address, and never add an address.
 * Only the silence of a peer can add an address, beside one that is certainly broken.
 */
import type { tiers } from '../../base/values/vocabulary.ts';
import { type Condition, isFailure, mayBeKept, type Summary, summaryOf } from './condition.ts';

export type Tier = (typeof tiers)[number];

/** A higher number is worse. */
export const ranks = {
  healthy: 0,
  outlier: 1,
  unready: 2,
  working: 3,
  passesInside: 4,
  empty: 5,
  healthyLast: 6,
  spare: 7,
  reported: 8,
  unknown: 9,
  failedTrial: 10,
  unchecked: 11,
  failed: 12,
  none: 13,
} as const;

export interface Standing {
  /** The identifier of the row. */
  readonly rule: string;
  /** Undefined: the server is excluded from answers at present. */
  readonly tier: Tier | undefined;
  readonly rank: number;
}

/** What the settings and the earlier answers of a name mean for one address. */
export interface Fallback {
  /** `when_all_unhealthy: last_healthy` applies to the address. */
  readonly wasHealthyLast: boolean;
  /** `when_all_unhealthy: all` applies to the address, or its failure is too brief to leave the name without one. */
  readonly returnsFailed: boolean;
  /** The server still responds, and takes the place of a worse one in the fallback: `answers/responding-servers.ts`. */
  readonly stepsIn?: true;
  /** The address is drained and has left the answers, so its server may have been stopped. */
  readonly staysOut: boolean;
}

interface Facts {
  readonly server: Condition;
  readonly fallback: Fallback;
  readonly summary: Summary;
  /** Whether the server is drained or unready. */
  readonly isDraining: boolean;
  /** The summary, or the observation that a drain hides. */
  readonly evidence: Summary;
}

/** The tier `own` is the one that the server would have by `lastRows`. */
type Row = readonly [rule: string, tier: Tier | 'own' | undefined, rank: keyof typeof ranks, applies: (facts: Facts) => boolean];

const hasFailed = ({ evidence }: Facts): boolean => evidence === 'failing' || evidence === 'self-failed';
const isEmpty = (facts: Facts): boolean => hasFailed(facts) && facts.server.reports.responds === 'empty';
const isFrozenAsWorking = ({ frozen, operational }: Condition): boolean => frozen === 'working' && isFailure(operational);
const isSpare = ({ weight, reports, isReady }: Condition): boolean => weight === 0 || reports.isUntried || !isReady;

const healthyLastRows: readonly Row[] = [
  ['healthy-last-reported', 'own', 'reported', ({ fallback, server }) => fallback.wasHealthyLast && server.reports.failure !== undefined],
  ['healthy-last-spare', 'own', 'spare', ({ fallback, server }) => fallback.wasHealthyLast && isSpare(server)],
  ['healthy-last', 'own', 'healthyLast', ({ fallback }) => fallback.wasHealthyLast],
];

const lastRows: readonly Row[] = [
  ['failing-returned', 'unhealthy', 'failed', ({ evidence }) => evidence === 'failing'],
  ['weightless-stale', 'draining', 'spare', ({ evidence, server }) => evidence === 'stale' && server.weight === 0],
  ['weightless-unchecked', 'draining', 'unchecked', ({ server }) => server.weight === 0],
  ['failed-trial', 'unknown', 'failedTrial', ({ evidence, server }) => evidence === 'unchecked' && server.reports.hasFailedTrial === true],
  ['unknown', 'unknown', 'unknown', () => true],
];

/** The first row that applies decides. */
const rows: readonly Row[] = [
  ['unproven', undefined, 'none', ({ server }) => server.identity === 'unproven'],
  ['outlier', 'healthy', 'outlier', ({ summary, server }) => summary === 'working' && server.weight > 0 && server.verdict === 'ejected'],
  [
    'fails-by-name',
    'healthy',
    'outlier',
    ({ summary, server }) => server.isBehindByName === true && summary === 'working' && server.weight > 0,
  ],
  ['healthy', 'healthy', 'healthy', ({ summary, server }) => summary === 'working' && server.weight > 0],
  ['kept', 'healthy', 'healthy', ({ server }) => server.verdict === 'kept' && server.weight > 0 && mayBeKept(server)],
  ['weightless', 'draining', 'working', ({ summary }) => summary === 'working'],
  ['unconfirmed', undefined, 'none', ({ server }) => server.identity === 'unconfirmed'],
  ['set-down', undefined, 'none', ({ summary }) => summary === 'down'],
  ['drained-out', undefined, 'none', ({ summary, fallback }) => summary === 'drained' && fallback.staysOut],
  [
    'unready',
    'draining',
    'unready',
    ({ summary, evidence, server }) => summary === 'unready' && evidence === 'working' && server.weight > 0,
  ],
  ['unready-frozen', 'draining', 'reported', ({ summary, server }) => summary === 'unready' && isFrozenAsWorking(server)],
  ['draining', 'draining', 'working', ({ isDraining, evidence }) => isDraining && evidence === 'working'],
  // A drained server that is not known to work may have been stopped.
  ['draining-stale', 'draining', 'spare', ({ isDraining, evidence }) => isDraining && evidence === 'stale'],
  ['draining-unchecked', 'draining', 'unchecked', ({ isDraining, evidence }) => isDraining && evidence === 'unchecked'],
  ['conflicting', undefined, 'none', ({ evidence }) => evidence === 'conflicting'],
  ['empty-spare', 'unhealthy', 'spare', (facts) => isEmpty(facts) && facts.server.reports.isOtherReached],
  ['empty', 'unhealthy', 'empty', isEmpty],
  ['passes-inside', 'unhealthy', 'passesInside', ({ evidence, server }) => evidence === 'failing' && server.reports.responds === 'inside'],
  ['cut-off', 'unhealthy', 'healthyLast', (facts) => hasFailed(facts) && !facts.isDraining && facts.server.reports.isCutOff === true],
  ['responds', 'unhealthy', 'healthyLast', ({ summary, fallback }) => summary === 'failing' && fallback.stepsIn === true],
  ['failed', undefined, 'none', (facts) => hasFailed(facts) && !facts.fallback.returnsFailed && !facts.fallback.wasHealthyLast],
  ['self-failed-returned', 'unhealthy', 'failed', ({ evidence }) => evidence === 'self-failed'],
  ...healthyLastRows,
  ...lastRows,
];

const unreachedRows: readonly Row[] = [...healthyLastRows, ['family-unreached', 'unknown', 'unknown', () => true]];
const familyWithheld: Standing = { rule: 'family-withheld', tier: undefined, rank: ranks.none };

export const rankRules: readonly string[] = [...new Set([...rows, ...unreachedRows].map(([rule]) => rule)), familyWithheld.rule];

function factsOf(server: Condition, fallback: Fallback): Facts {
  const summary = summaryOf(server);
  const isDraining = summary === 'drained' || summary === 'unready';
  return { server, fallback, summary, isDraining, evidence: isDraining ? server.operational : summary };
}

function firstOf(table: readonly Row[], facts: Facts): Standing {
  const [rule, tier, rank] = table.find((row) => row[3](facts)) as Row;
  return { rule, tier: tier === 'own' ? firstOf(lastRows, facts).tier : tier, rank: ranks[rank] };
}

export function standingOf(server: Condition, fallback: Fallback): Standing {
  return firstOf(rows, factsOf(server, fallback));
}

/**
 * The standing in an address family without healthy servers, while clients can use the other family. `isSiteOut`: the region of the
 * server has addresses of the other family, and none of those works. Clients such as musl fail if either family gets SERVFAIL, so a
 * family without an address gets NODATA.
 *
 *     the server                                                    standing
 *     is unchecked, unproven or unconfirmed, or passes inside       as usual
 *     is at a site that is out                                      none
 *     has IPv4, and its failure is brief                            as usual: clients without IPv6 would cache the NODATA
 *     fails its checks, and the failure is not confirmed            unknown: perhaps only this node cannot reach the family
 *     has failed in any other way, also during a drain, or is down  none
 *     is stale or draining, or has weight 0                         as usual
 */
export function standingBesideOtherFamily(server: Condition, fallback: Fallback, isSiteOut: boolean, isIpv4 = false): Standing {
  const facts = factsOf(server, fallback);
  const usual = firstOf(rows, facts);
  if (facts.summary === 'unchecked' || ['unproven', 'unconfirmed', 'passes-inside'].includes(usual.rule)) return usual;
  if (!isSiteOut && facts.summary === 'failing' && !server.reports.isFailureConfirmed)
    return { ...firstOf(unreachedRows, facts), tier: 'unknown' };
  if (!isSiteOut && isIpv4 && server.reports.isBrief) return usual;
  return usual.tier !== undefined && (isSiteOut || usual.tier === 'unhealthy') ? familyWithheld : usual;
}
