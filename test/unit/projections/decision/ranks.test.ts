/** Every combination of a condition and a fallback, against invariants that do not depend on the rows or their order. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { it } from 'node:test';
import { administrativeStates, type Condition, operationalStates, type Reports } from '../../../../src/projections/decision/condition.ts';
import {
  type Fallback,
  rankRules,
  ranks,
  type Standing,
  standingBesideOtherFamily,
  standingOf,
} from '../../../../src/projections/decision/ranks.ts';
import { combinations } from './combinations.ts';
import { conditionWith, noReports } from './contests.ts';

const either = [false, true];
const fallbacks = combinations<Fallback>({ wasHealthyLast: either, returnsFailed: either, staysOut: either }).filter(
  // These are two values of one setting.
  ({ wasHealthyLast, returnsFailed }) => !wasHealthyLast || !returnsFailed,
);
const allReports = combinations<Reports>({
  responds: [undefined, 'inside', 'empty'],
  isOtherReached: either,
  failure: [undefined, { source: 'agent web1', position: 1 }],
  isUntried: either,
  isFailureConfirmed: either,
}).filter(({ responds, isOtherReached }) => responds === 'empty' || !isOtherReached);
const servers = combinations<Omit<Condition, 'reports'>>({
  administrative: administrativeStates,
  operational: operationalStates,
  frozen: [undefined, ...operationalStates],
  isReady: either,
  identity: ['proven', 'unproven', 'unconfirmed'],
  weight: [0, 100],
  isDisabled: either,
}).filter(({ weight, isDisabled }) => weight === 0 || !isDisabled);

const isDrained = ({ administrative }: Condition) => administrative === 'drained' || administrative === 'self-drained';
const isLeftAlone = ({ administrative, isReady }: Condition) => administrative === 'none' && isReady;
/** A freeze holds only the status that is shown. */
const seen = (server: Condition) => (isLeftAlone(server) ? (server.frozen ?? server.operational) : server.operational);
const isUp = (server: Condition) => server.administrative === 'up' || (isLeftAlone(server) && seen(server) === 'working');
const fails = (server: Condition) => !isUp(server) && (seen(server) === 'failing' || seen(server) === 'self-failed');

function brokenAnywhere(server: Condition, { staysOut, wasHealthyLast }: Fallback, { tier, rank }: Standing): string | undefined {
  if ((tier === undefined) !== (rank === ranks.none)) return 'a server has both a tier and a rank, or neither';
  if ((tier === 'healthy') !== (rank === ranks.healthy)) return 'the best rank is the tier healthy';
  if (tier === undefined) return undefined;
  if (server.administrative === 'down') return 'a server that is set down is never answered';
  if (server.identity === 'unproven') return 'an unproven server is never answered';
  if (server.identity === 'unconfirmed' && !isUp(server)) return 'an unconfirmed server is no fallback';
  if (isDrained(server) && staysOut) return 'a drained server that has left stays out';
  if (seen(server) === 'conflicting' && !isUp(server) && server.frozen !== 'working') return 'another application is never answered';
  if (rank <= ranks.working !== (isUp(server) || seen(server) === 'working')) return 'servers that work precede all others';
  if (rank === ranks.unready && (server.isReady || isDrained(server) || server.weight === 0)) return 'a spare server cannot take over';
  if (rank === ranks.healthyLast && (!wasHealthyLast || server.weight === 0 || server.reports.failure || server.reports.isUntried))
    return 'only a server without a known flaw counts as healthy last';
  return undefined;
}

function brokenAlone(server: Condition, fallback: Fallback, { tier, rank }: Standing): string | undefined {
  if ((tier === 'healthy') !== (isUp(server) && server.weight > 0 && server.identity !== 'unproven'))
    return 'healthy means working and ready or set up, with a weight';
  const isOut = server.identity !== 'proven' || server.administrative === 'down' || (isDrained(server) && fallback.staysOut);
  if (isOut || seen(server) === 'conflicting') return undefined;
  const isWanted = !fails(server) || fallback.returnsFailed || fallback.wasHealthyLast;
  if (isWanted && tier === undefined) return 'only a failure without a fallback excludes a server';
  if (!fails(server) || server.reports.responds !== undefined || server.frozen === 'working') return undefined;
  if (tier !== (isWanted ? 'unhealthy' : undefined)) return 'a failed server is answered only as a configured fallback';
  return fallback.returnsFailed && rank !== ranks.failed ? 'a failed server comes last' : undefined;
}

function brokenByReport(standing: Standing, unreported: Standing): string | undefined {
  if (standing.rank < unreported.rank) return 'a report never improves a rank';
  return standing.tier === unreported.tier ? undefined : 'a report neither adds nor removes a server';
}

function brokenBeside(server: Condition, beside: Standing, atLostSite: Standing): string | undefined {
  if (atLostSite.rank < beside.rank) return 'the loss of a site never improves a rank';
  if (server.reports.responds === 'inside') return undefined;
  if (atLostSite.tier !== undefined && seen(server) !== 'unchecked') return 'a lost site is not answered in the other family';
  if (!fails(server) || !isLeftAlone(server) || server.identity !== 'proven') return undefined;
  const isCertain = server.reports.isFailureConfirmed || seen(server) === 'self-failed';
  return beside.tier === (isCertain ? undefined : 'unknown') ? undefined : 'only a certain failure withholds a family';
}

it('keeps the invariants of the ranks in every condition, and reaches every rule', () => {
  const reached = new Set<string>();
  for (const own of servers)
    for (const reports of allReports) {
      const server = { reports, ...own };
      const unreported = { reports: { ...reports, failure: undefined, isOtherReached: false }, ...own };
      for (const fallback of fallbacks) {
        const alone = standingOf(server, fallback);
        const beside = standingBesideOtherFamily(server, fallback, false);
        const broken =
          brokenAnywhere(server, fallback, alone) ??
          brokenAnywhere(server, fallback, beside) ??
          brokenAlone(server, fallback, alone) ??
          brokenByReport(alone, standingOf(unreported, fallback)) ??
          brokenBeside(server, beside, standingBesideOtherFamily(server, fallback, true));
        if (broken !== undefined) assert.fail(`${broken}: ${JSON.stringify({ server, fallback, alone, beside })}`);
        reached.add(alone.rule).add(beside.rule);
      }
    }
  assert.deepEqual([...reached, 'kept', 'outlier', 'cut-off', 'failed-trial', 'fails-by-name', 'responds'].sort(), [...rankRules].sort());
});

function brokenByVerdict(server: Condition, before: Standing, after: Standing): string | undefined {
  if (after.rule === before.rule) return undefined;
  if (server.verdict === 'ejected')
    return before.rank === ranks.healthy && after.rank === ranks.healthy + 1 ? undefined : 'an outlier stands just below healthy';
  if (after.rank !== ranks.healthy || server.weight === 0) return 'a kept server ranks as healthy, and has a weight';
  if (server.administrative === 'down' || server.administrative === 'drained') return 'no server is kept against a request';
  const observed = server.frozen ?? server.operational;
  if ((server.administrative === 'self-drained' || observed === 'self-failed') && !server.isLateForAgent)
    return 'no server is kept against an explicit report of its agent';
  const lacksApplication = !server.isReady || server.identity !== 'proven' || server.reports.responds !== undefined;
  return lacksApplication || observed === 'conflicting' || observed === 'unchecked' ? 'only a proven application is kept' : undefined;
}

it('changes a rank by a verdict only within its limits', () => {
  const reached = new Set<string>();
  const verdicts = combinations({ verdict: ['ejected', 'kept'], isLateForAgent: either });
  for (const own of servers)
    for (const responds of [undefined, 'inside', 'empty'])
      for (const verdict of verdicts) {
        const plain = { reports: { ...allReports[0], responds }, ...own };
        const [before, after] = [plain, { ...plain, ...verdict }].map((server) => standingOf(server, fallbacks[0]));
        const broken = brokenByVerdict({ ...plain, ...verdict }, before, after);
        if (broken !== undefined) assert.fail(`${broken}: ${JSON.stringify({ plain, verdict, before, after })}`);
        if (after.rule !== before.rule) reached.add(after.rule);
      }
  assert.deepEqual([...reached].sort(), ['kept', 'outlier']);
});

const reporting = (reports: Partial<Reports>) => ({ operational: 'failing', reports: { ...noReports, ...reports } }) as const;
const failure = { source: 'agent web1', position: 1 };
const [healthyLast, all] = [{ wasHealthyLast: true }, { returnsFailed: true }];

/** The rows of `docs/reference/ranks.md`, whose ranks count from 1: the rule, the rank, the server and its fallback. */
const documented: readonly (readonly [string, number | undefined, string, Partial<Condition>, Partial<Fallback>?])[] = [
  ['unproven', undefined, 'is unproven', { identity: 'unproven' }],
  ['outlier', 2, 'is ejected', { verdict: 'ejected' }],
  ['fails-by-name', 2, 'passes only the plain request', { isBehindByName: true }],
  ['responds', 7, 'fails, and steps in', { operational: 'failing' }, { stepsIn: true }],
  ['healthy', 1, 'works', { weight: 1 }],
  ['outlier', 2, 'is ejected with the least weight', { verdict: 'ejected', weight: 1 }],
  ['kept', 1, 'fails, and is kept', { operational: 'failing', verdict: 'kept', weight: 1 }],
  ['weightless', 4, 'works with weight 0', { weight: 0 }],
  ['unconfirmed', undefined, 'is stale and unconfirmed', { operational: 'stale', identity: 'unconfirmed' }],
  ['set-down', undefined, 'is set down', { administrative: 'down' }],
  ['drained-out', undefined, 'is drained, and stays out', { administrative: 'drained' }, { staysOut: true }],
  ['unready', 3, 'is unready, and works', { isReady: false, weight: 1 }],
  ['unready-frozen', 9, 'is unready and fails during a freeze', { isReady: false, frozen: 'working', operational: 'failing' }],
  ['draining', 4, 'is drained, and works', { administrative: 'drained' }],
  ['draining', 4, 'is unready with weight 0 during a freeze', { isReady: false, frozen: 'working', weight: 0 }],
  ['draining-stale', 8, 'is drained and stale', { administrative: 'drained', operational: 'stale' }],
  ['draining-unchecked', 12, 'is drained and unchecked', { administrative: 'drained', operational: 'unchecked' }],
  ['conflicting', undefined, 'has the name of another application', { operational: 'conflicting' }],
  ['empty-spare', 8, 'has a new 404 while a peer reaches another', reporting({ responds: 'empty', isOtherReached: true })],
  ['empty', 6, 'has a new 404', reporting({ responds: 'empty' })],
  ['passes-inside', 5, 'passes only from inside', reporting({ responds: 'inside' })],
  ['cut-off', 7, 'fails beside a silent host', reporting({ isCutOff: true })],
  ['failed', undefined, 'is drained, and fails beside a silent host', { ...reporting({ isCutOff: true }), administrative: 'drained' }],
  ['unknown', 10, 'is stale beside a silent host', { ...reporting({ isCutOff: true }), operational: 'stale' }],
  ['failed', undefined, 'fails', { operational: 'failing' }],
  ['failed', undefined, 'is drained and fails during a freeze', { administrative: 'drained', frozen: 'working', operational: 'failing' }],
  [
    'failed',
    undefined,
    'passes from inside, but is failed by its agent',
    { ...reporting({ responds: 'inside' }), operational: 'self-failed' },
  ],
  ['self-failed-returned', 13, 'is failed by its agent, and returned', { operational: 'self-failed' }, all],
  ['healthy-last-reported', 9, 'was healthy last, and is reported', reporting({ failure }), healthyLast],
  ['healthy-last-spare', 8, 'was healthy last, and has weight 0', { operational: 'failing', weight: 0 }, healthyLast],
  ['healthy-last-spare', 8, 'was healthy last, and is unready', { operational: 'failing', isReady: false }, healthyLast],
  ['healthy-last-spare', 8, 'counts as healthy last, and has never passed', reporting({ isUntried: true }), healthyLast],
  ['healthy-last', 7, 'was healthy last', { operational: 'failing' }, healthyLast],
  ['failing-returned', 13, 'is reported, and returned', reporting({ failure }), all],
  ['failed', undefined, 'fails while a peer reaches another', reporting({ isOtherReached: true })],
  ['failed', undefined, 'works while a freeze holds it as failing', { frozen: 'failing' }],
  ['unready', 3, 'is unready while drained servers stay out', { isReady: false }, { staysOut: true }],
  ['failing-returned', 13, 'fails, and is returned', { operational: 'failing' }, all],
  ['weightless-stale', 8, 'is stale with weight 0', { operational: 'stale', weight: 0 }],
  ['failed-trial', 11, 'has failed its trial', { ...reporting({ hasFailedTrial: true }), operational: 'unchecked' }],
  ['weightless-unchecked', 12, 'is unchecked with weight 0', { operational: 'unchecked', weight: 0 }],
  ['unknown', 10, 'is unchecked', { operational: 'unchecked' }],
  ['unknown', 10, 'is stale, whatever it has responded', { ...reporting({ responds: 'empty' }), operational: 'stale' }],
];

it('has the ranks that the manual states', () => {
  const page = readFileSync(new URL('../../../../docs/reference/ranks.md', import.meta.url), 'utf8');
  for (const [rule, rank] of documented) assert.match(page, new RegExp(`^\\| \`${rule}\` .* ${rank ?? '-'} \\|$`, 'm'));
});

for (const [rule, rank, what, changes, fallback] of documented) {
  it(`ranks a server that ${what} by the rule ${rule}`, () => {
    const standing = standingOf(conditionWith(changes), { ...fallbacks[0], ...fallback });
    assert.deepEqual([standing.rule, standing.tier && standing.rank + 1], [rule, rank]);
  });
}

for (const [what, changes, isSiteOut, rule] of [
  ['is unchecked at a site that is out', { operational: 'unchecked' }, true, 'unknown'],
  ['is unconfirmed, and fails', { operational: 'failing', identity: 'unconfirmed' }, false, 'unconfirmed'],
  ['passes from inside at a site that is out', reporting({ responds: 'inside' }), true, 'passes-inside'],
  ['is stale at a site that is out', { operational: 'stale' }, true, 'family-withheld'],
  ['fails without a confirmation at a site that is out', { operational: 'failing' }, true, 'family-withheld'],
  ['fails without a confirmation', { operational: 'failing' }, false, 'family-unreached'],
  ['fails with a confirmation', reporting({ isFailureConfirmed: true }), false, 'family-withheld'],
  ['fails during a drain', { administrative: 'drained', operational: 'failing' }, false, 'family-withheld'],
  ['is set down at a site that is out', { administrative: 'down' }, true, 'set-down'],
  ['is stale', { operational: 'stale' }, false, 'unknown'],
] as const) {
  it(`ranks a server that ${what} by the rule ${rule} beside the other family`, () => {
    assert.equal(standingBesideOtherFamily(conditionWith(changes), { ...fallbacks[0], ...all }, isSiteOut).rule, rule);
  });
}

it('leaves a server that was healthy last in the tier of its status', () => {
  const tierOf = (operational) => standingOf(conditionWith({ operational }), { ...fallbacks[0], ...healthyLast }).tier;
  assert.deepEqual(['failing', 'stale'].map(tierOf), ['unhealthy', 'unknown']);
});
