/** For each older rule, one log that gives another result before and after the release that ended the rule. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { NewEvent } from '../../../../src/events/event.ts';
import { answerOf } from '../../../../src/projections/answers/answers.ts';
import { variantsOf } from '../../../../src/projections/answers/client-answers.ts';
import { noOlderRules, type OlderRules, olderRulesOf } from '../../../../src/projections/decision/older-rules.ts';
import { evolve } from '../../../../src/projections/evolve.ts';
import { verdictsFor } from '../../../../src/projections/outliers/comparisons.ts';
import { initialState, type State } from '../../../../src/projections/state.ts';
import { apps, inviting, pinnedCluster, reporting, shop, withClusters, withWildcard } from '../../../support/clusters.ts';
import * as given from '../../../support/given.ts';
import { a, a6, app, at, b, b6, c, checked, deregistered, failing, overridden, registered } from '../../../support/given.ts';
import { detecting, illName } from '../../../support/ill-servers.ts';
import { illness } from '../../../support/partial-failures.ts';
import { failingBy, requestsCounted } from '../../../support/request-counts.ts';
import { database, failingWithVotes } from '../../../support/takeovers.ts';
import { regionDrained } from '../../../support/traffic-moves.ts';
import { up } from '../../commands/primaries/overwatches.ts';

const startedAs = (version: string): NewEvent => ({ type: 'node.started', data: { version, configuration: '0'.repeat(64) } });
const inUs = (address: string) => ({ address, region: 'us' });
const manual = { routing_algorithm: 'failover', failback: 'manual', answers: undefined } as const;
const lastHealthy = { when_all_unhealthy: 'last_healthy' } as const;
const d = '192.0.2.4';

function answered(state: State, name = app): string[] {
  const family = answerOf(state, name)?.families.A;
  return [...new Set(family ? variantsOf(family).flatMap(({ addresses }) => addresses) : [])].sort();
}

/** The groups of events are ten seconds apart. */
const ofFile =
  (servers, settings, ...groups: NewEvent[][]) =>
  (start: NewEvent, rest = {}) => {
    const moments = groups.map((events, index) => at((index + 1) * 10_000, ...events));
    return answered(given.stateOf(at(0, start, ...given.configured(given.oneDomain(servers, settings, rest))), ...moments));
  };

const ofClusters =
  (settings, play) =>
  (start: NewEvent, rest = {}) => {
    const node = withClusters(withWildcard(settings, [], { overwatch: {}, ...rest }));
    const respond = (address: string, status = 200, service = shop) => {
      node.record(...given.times(3, checked(address, 'ok', { service, port: 443, status })));
      node.wait(5_000);
    };
    const serve = (cluster: string, address: string, name = shop) => {
      node.report(cluster, { name, addresses: [address] });
      respond(address, 200, name);
    };
    node.record(start);
    const found = play({ ...node, respond, serve });
    return found === undefined ? answered(node.state, shop) : [found];
  };

interface Case {
  readonly play: (start: NewEvent) => readonly string[];
  readonly older: readonly string[];
  readonly current: readonly string[];
}

const chosen: NewEvent = { type: 'primary.chosen', data: { service: app, primaries: [{ A: a, AAAA: null }], reason: 'as on a peer' } };

const cases: Record<keyof OlderRules, Case> = {
  returnsStopped: {
    play: ofFile([a], lastHealthy, up(a), failing(a), [overridden(a, 'drain')]),
    older: [a],
    current: [],
  },
  forgetsLastDrained: {
    play: ofFile([a], lastHealthy, up(a), [overridden(a, 'drain')], failing(a)),
    older: [],
    current: [a],
  },
  trustsUntried: {
    play: ofFile([a, b], lastHealthy, up(a, b), [...failing(a), ...failing(b)], [registered(c), deregistered(a)]),
    older: [b, c],
    current: [b],
  },
  endsOverflowWhenBlind: {
    play: ofFile(
      [a, c, inUs(b)],
      { ...lastHealthy, routing_algorithm: 'failover', failover_between: 'regions', overflow: 'proportional' },
      [...up(a, b), ...failing(c)],
      [...failing(a), ...failing(b)],
    ),
    older: [a],
    current: [a, b],
  },
  publishesFallbackLate: {
    play(start) {
      const before = at(0, start, ...given.configured(given.oneDomain([a])), ...failing(a));
      return evolve(given.stateOf(before), given.events(before, at(1_000, checked(a, 'ok'))).at(-1));
    },
    older: [],
    current: [app],
  },
  passesEveryNotFound: {
    play: ofClusters({}, ({ serve, respond }) => {
      serve('eu', a);
      serve('us', b);
      for (let round = 0; round < 3; round++) {
        respond(a, 404);
        respond(b);
      }
    }),
    older: [a, b],
    current: [b],
  },
  answersNewNameAtOnce: {
    play: ofClusters({}, ({ serve, report, respond }) => {
      serve('us', b, apps);
      report('eu', { weight: 0 });
      respond(a);
    }),
    older: [a],
    current: [b],
  },
  replacesDeletedAtOnce: {
    play: ofClusters(manual, ({ serve, execute }) => {
      serve('eu', a);
      serve('us', b);
      execute(reporting('eu', { removed: [shop] }));
    }),
    older: [b],
    current: [],
  },
  ignoresClusterOfSuccessor: {
    play: ofClusters(manual, ({ serve, execute, record, report, respond }) => {
      execute(inviting('second', { region: 'eu' }));
      record(given.pinned('second', { ...pinnedCluster('second').data, region: 'eu' }));
      serve('eu', a);
      serve('second', b);
      report('eu', { addresses: [a, c] });
      respond(c);
      report('eu', { addresses: [c] });
    }),
    older: [b],
    current: [c],
  },
  followsArrival: {
    play: ofFile(
      [],
      manual,
      [b, a].flatMap((address) => [registered(address, { source: 'agent' }), ...up(address)]),
      up(a, b),
    ),
    older: [b],
    current: [a],
  },
  followsFirstIpv6: {
    play: ofFile([a, inUs(b), inUs(b6)], { ...manual, failback: 'delay' }, up(b6, b, a)),
    older: [b],
    current: [a],
  },
  awaitsFailingNewcomer: {
    play: ofFile([a, inUs(b)], manual, up(a, b), [registered(c), checked(c, 'failed')], [deregistered(a)]),
    older: [c],
    current: [b],
  },
  leavesUncheckedRegion: {
    play: ofFile([a, c, d, inUs(b)], { ...manual, failover_between: 'regions', min_healthy_share: 0.6 }, up(a, b, c, d)),
    older: [b],
    current: [a, c, d],
  },
  skipsWaitOfChoice: {
    play: ofFile([a, inUs(b)], manual, [...failing(a), ...failing(b)], up(b), [chosen]),
    older: [b],
    current: [a],
  },
  splitsUnobservedOutage: {
    play: (start) =>
      ofFile(
        [a, b],
        {},
        up(a, b),
        failing(a),
        ...given.times(13, []),
        failing(a),
        [checked(a, 'failed')],
        [checked(a, 'failed')],
        up(a, b),
        [checked(b, 'ok')],
      )(start, detecting()),
    older: [b],
    current: [a, b],
  },
  sparesForAllViews: {
    play(start) {
      const regions = [
        { name: 'eu', allowed_regions: ['eu'], servers: [{ service: app, address: a }] },
        { name: 'us', servers: [{ service: app, address: b }] },
      ];
      const file = given.oneDomain([a, inUs(b)], {}, { ...detecting(), regions });
      const slowly = illness([a], 'slow');
      const state = given.stateOf(
        at(0, start, ...given.configured(file), ...up(a, b), ...failing(a)),
        ...slowly,
        at(31_000, checked(b, 'ok')),
      );
      return [undefined, ['eu']].map((allowed) => verdictsFor(state.comparisons.get(app), allowed)?.get(a));
    },
    older: ['kept', 'kept'],
    current: ['ejected', 'kept'],
  },
  awaitsRemovalOfBetter: {
    play: (start) =>
      ofFile([a, b], {}, up(a, b), failing(a), up(a), failing(a), up(a, b), up(b), [checked(b, 'failed')], up(a))(start, detecting()),
    older: [b],
    current: [a, b],
  },
  keepsDeadOwnHost: {
    play(start) {
      const name = illName([a, b], {}, detecting({ outside_checks: true }));
      name.record(start);
      name.play(40, { [a]: 'sst.', [b]: 't.s.' });
      name.record({ type: 'uplink.judged', data: { service: app, addresses: [a], witnesses: [] } });
      name.play(40, { [b]: 't.s.' });
      name.play(15, { [a]: 'x', [b]: 't.s.' }, 1);
      return name.answered();
    },
    older: [a, b],
    current: [b],
  },
  trustsNewIpv4: {
    play(start) {
      const state = given.stateOf(
        at(
          0,
          start,
          ...given.configured(given.oneDomain([a6, inUs(b), inUs(b6)], { ...manual, address_families: 'ipv4_first' })),
          ...up(a6, b, b6),
        ),
        at(130_000, overridden(b, 'down')),
        at(140_000, registered(c), deregistered(a6), checked(c, 'failed')),
      );
      const { candidates } = answerOf(state, app);
      return candidates.flatMap(({ address, answers }) => (answers ? address : []));
    },
    older: [],
    current: [b6],
  },
  awaitsWeightless: {
    play: ofFile([a, inUs(b)], manual, up(a, b), [registered(c, { weight: 0 }), deregistered(a)], failing(c)),
    older: [c],
    current: [b],
  },
  recoversByChance: {
    play(start) {
      const name = illName([a, b], { routing_algorithm: 'failover', answers: undefined });
      name.record(start, requestsCounted({ [a]: 50 }));
      name.play(100);
      name.record(requestsCounted({ [a]: 1 }, { counts: failingBy(1, { requests: 42, errors: 3, failingNetworks: 3 }) }));
      name.play(1);
      return name.answered();
    },
    older: [a],
    current: [b],
  },
  takesTurns: {
    play(start) {
      const name = illName([a, b, c], { routing_algorithm: 'failover', answers: undefined });
      name.record(start, requestsCounted({ [a]: 50, [b]: 0 }));
      name.play(20);
      name.record(requestsCounted({ [a]: 0, [b]: 40 }));
      name.play(1);
      return name.held();
    },
    older: [a, b],
    current: [],
  },
  datesKeptByFailure: {
    play(start) {
      const name = illName([a, b], lastHealthy);
      name.record(start);
      name.play(20, { [a]: 'x' });
      name.play(40, { [a]: 'x', [b]: 'x' });
      name.play(4, { [a]: '.x', [b]: 'x' });
      name.play(60, { [a]: 'x', [b]: 'x' });
      return name.answered();
    },
    older: [a],
    current: [a, b],
  },
  awaitsAnyIpv4: {
    play: ofFile([a6, inUs(b)], manual, up(a6)),
    older: [b],
    current: [],
  },
  delaysDrainOfIpv6: {
    play(start) {
      const ofAgents = [a, a6].map((address) => registered(address, { source: 'agent' }));
      const file = given.oneDomain([], { ...manual, regions: ['eu', 'us'] }, { regions: [{ name: 'eu' }, { name: 'us' }] });
      const state = given.stateOf(
        at(0, start, ...given.configured(file), ...ofAgents, registered(b, { source: 'agent', region: 'us' }), ...up(a6)),
        at(130_000, ...up(b), regionDrained('eu')),
      );
      return [state.failoverStates.get(app).primary.A];
    },
    older: [null],
    current: [b],
  },
  awaitsDeletedFamily: {
    play: ofClusters(manual, ({ serve, execute, report, respond, state }) => {
      serve('eu', a6);
      serve('us', b);
      execute(reporting('eu', { removed: [shop] }));
      report('eu', { addresses: [a, a6] });
      respond(a);
      return state.failoverStates.get(shop).primary.A;
    }),
    older: [null],
    current: [a],
  },
  skipsUnprovenPrimary: {
    play(start) {
      const file = given.oneDomain([], { ...manual, regions: ['eu', 'us'] }, { regions: [{ name: 'eu' }, { name: 'us' }] });
      const data = { service: app, primaries: [{ A: a, AAAA: null }], reason: 'as on ns2' };
      const adopted = { type: 'primary.chosen', actor: { kind: 'system', name: 'peer' }, data };
      const standby = at(0, start, ...given.configured(file), registered(b, { source: 'agent', region: 'us' }), ...up(b));
      return answered(given.stateOf(standby, at(60_000, adopted)));
    },
    older: [b],
    current: [],
  },
  awaitsClosedHost: {
    play(start) {
      const outage = at(10_000, ...failingWithVotes(c, '-'), ...failingWithVotes(b, '-'), ...failingWithVotes(a, '0'));
      const moments = [outage, at(20_000, ...up(b)), at(30_000, ...failingWithVotes(a, '0'))];
      return answered(given.stateOf(at(0, start, ...given.configured(database()), ...up(a, b, c)), ...moments));
    },
    older: [a],
    current: [b],
  },
};

const ofSixth = [
  'splitsUnobservedOutage',
  'awaitsAnyIpv4',
  'delaysDrainOfIpv6',
  'awaitsDeletedFamily',
  'sparesForAllViews',
  'awaitsRemovalOfBetter',
  'datesKeptByFailure',
];
const releasesOf = {
  returnsStopped: ['0.2.0', '0.3.0'],
  awaitsClosedHost: ['0.6.0', '0.7.0'],
  skipsUnprovenPrimary: ['0.6.0', '0.7.0'],
  takesTurns: ['0.6.0', '0.7.0'],
  recoversByChance: ['0.6.0', '0.7.0'],
  keepsDeadOwnHost: ['0.6.0', '0.7.0'],
  trustsNewIpv4: ['0.6.0', '0.7.0'],
  awaitsWeightless: ['0.6.0', '0.7.0'],
  ...Object.fromEntries(ofSixth.map((rule) => [rule, ['0.5.0', '0.6.0']])),
};

for (const rule of new Set([...Object.keys(noOlderRules), ...Object.keys(cases)])) {
  const [last, next] = releasesOf[rule] ?? ['0.3.0', '0.4.0'];
  it(`applies ${rule} to a log of ${last}, and not to one of ${next}`, () => {
    const { play, ...expected } = cases[rule];
    assert.deepEqual({ older: play(startedAs(last)), current: play(startedAs(next)) }, expected);
  });
}

const withSpare = [a, { ...inUs(b), weight: 0 }];

for (const [what, play, inMode, otherwise] of [
  ['a standby of weight 0', ofFile(withSpare, { ...manual, ...lastHealthy }, up(a, b), failing(a)), [b], [a]],
  ['the recovered primary again', ofFile(withSpare, manual, up(a, b), failing(a), up(b), up(a)), [a], [a]],
  ['a drained standby', ofFile([a, inUs(b)], manual, up(a, b), [overridden(b, 'drain')], failing(a)), [b], []],
  ['a standby that waits', ofFile([a, inUs(b)], manual, up(a, b), [...failing(a), ...failing(b)], up(b)), [b], [a]],
  ['the standby of a deleted primary', cases.replacesDeletedAtOnce.play, [b], []],
]) {
  it(`answers ${what} in the mode of 0.3.0, and as 0.4.0 in other modes`, () => {
    assert.deepEqual(play(given.started(), { compatibility: '2026-12-29' }), inMode);
    for (const compatibility of [undefined, '2026-12-17', '2026-12-25'])
      assert.deepEqual(play(given.started(), { compatibility }), otherwise);
  });
}

const rulesAfter = (...events: NewEvent[]) => olderRulesOf(given.stateOf(at(0, ...events)));

it('applies all older rules after a checkpoint of the first two releases, which has no version and no history', () => {
  const { version: _version, history: _history, ...data } = given.restated(initialState()).data;
  assert.deepEqual(new Set(Object.values(rulesAfter({ type: 'log.checkpoint', data }))), new Set([true]));
  assert.deepEqual(rulesAfter({ type: 'log.checkpoint', data }, given.started()), noOlderRules);
});

it('applies no older rule to a new state, or after its checkpoint', () =>
  assert.deepEqual([rulesAfter(), rulesAfter(given.restated(initialState()))], [noOlderRules, noOlderRules]));

it('restores three rules in the mode of 0.3.0', () => {
  const rules = olderRulesOf({ version: '0.7.0', configuration: { configuration: { compatibility: '2026-12-29' } } });
  assert.deepEqual(rules, { ...noOlderRules, replacesDeletedAtOnce: true, answersStandbys: true, keepsShiftToUnready: true });
});
