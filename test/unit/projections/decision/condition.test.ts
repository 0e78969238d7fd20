/** Users see the status, and decisions read the condition. Both come from the same sources, and must agree for every combination. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type Condition, evidenceOf, isFailure, mayBeKept, summaryOf } from '../../../../src/projections/decision/condition.ts';
import { conditionOf } from '../../../../src/projections/servers/condition.ts';
import { serversOf } from '../../../../src/projections/servers/registry.ts';
import { administrativeOf, type Sources, statusOf } from '../../../../src/projections/servers/status.ts';
import { a, app, at, configured, oneDomain, stateOf } from '../../../support/given.ts';
import { combinations } from './combinations.ts';
import { conditionWith, noReports } from './contests.ts';
import { itFollows } from './rows.ts';

const from = (status, ...sources) => sources.map((decidedBy) => ({ status, decidedBy, since: 0, reason: 'because', causes: [] }));
const overrides = ['human-override', 'tool-override'];
const observations = {
  working: from('healthy', 'validation', 'agent-claim', 'registration'),
  failing: from('unhealthy', 'validation'),
  'self-failed': from('unhealthy', 'agent-claim'),
  conflicting: from('unhealthy', 'registration'),
  stale: from('stale', 'liveness'),
  unchecked: from('unknown', 'nothing'),
};
const requests = {
  working: from('healthy', ...overrides),
  down: from('unhealthy', ...overrides),
  drained: from('draining', ...overrides, 'region-drain', 'address-drain', 'cordon', 'agent-drain'),
};

it('derives a status and a condition that agree, with the precedence of I4', () => {
  const state = stateOf(at(0, ...configured(oneDomain([a]))));
  const [server] = serversOf(state.registry, app);
  const meanings = [...Object.entries(observations), ...Object.entries(requests)];
  for (const sources of combinations<Sources>({
    requested: [undefined, ...Object.values(requests).flat()],
    isLeaving: [false, true],
    unready: [undefined, { ...from('draining', 'agent-drain')[0], unready: true }],
    hold: [undefined, ...Object.values(observations).flat()],
    observed: Object.values(observations).flat(),
  })) {
    const first = sources.requested ?? sources.unready ?? sources.hold ?? sources.observed;
    const meaning = meanings.find(([, statuses]) => statuses.includes(first))?.[0] ?? 'unready';
    const status = statusOf(sources);
    const condition = conditionOf(state, server, sources, { isAdded: () => false, weightOf: () => 100 } as never);
    assert.deepEqual(
      [status.status, status.decidedBy, summaryOf(condition), condition.administrative],
      [first.status, first.decidedBy, meaning, administrativeOf(status)],
    );
    assert.ok(observations[condition.operational].includes(sources.observed));
    assert.equal(status.failure !== undefined, status.status === 'draining' && sources.observed.status === 'unhealthy');
  }
});

it('counts three values as a failure', () => {
  const summaries = [...Object.keys(observations), 'down', 'drained', 'unready'];
  assert.deepEqual(summaries.filter(isFailure), ['failing', 'self-failed', 'conflicting']);
});

describe('a server', () => {
  const late = { isLateForAgent: true };
  itFollows(
    (changes: Partial<Condition>) => mayBeKept(conditionWith(changes)),
    [
      ['may be kept if it is set up, whatever was observed', true, { administrative: 'up', operational: 'conflicting' }],
      ['is not kept against a drain', false, { administrative: 'drained', ...late }],
      ['is not kept if its agent drains it', false, { administrative: 'self-drained' }],
      ['may be kept if its agent drains it only for a timeout', true, { administrative: 'self-drained', ...late }],
      ['is not kept while it is unready', false, { isReady: false }],
      ['is not kept while it is unproven', false, { identity: 'unproven' }],
      ['is not kept if it responds without the application', false, { reports: { ...noReports, responds: 'empty' } }],
      ['may be kept while it works', true, {}],
      ['may be kept while its checks fail', true, { operational: 'failing' }],
      ['may be kept while it is stale', true, { operational: 'stale' }],
      ['is not kept if its agent fails it', false, { operational: 'self-failed' }],
      ['may be kept if its agent fails it only for a timeout', true, { operational: 'self-failed', ...late }],
      ['is not kept while a freeze holds it as unchecked', false, { held: 'unchecked', ...late }],
    ],
  );
  itFollows(
    (changes: Partial<Condition>) => evidenceOf(conditionWith(changes)),
    [
      ['has the evidence of its checks while it is unready', 'failing', { isReady: false, operational: 'failing' }],
      ['has its summary as evidence otherwise', 'drained', { administrative: 'drained' }],
    ],
  );
});
