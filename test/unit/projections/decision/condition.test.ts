/** Users see the status, and decisions read the condition. Both come from the same sources, and must agree for every combination. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { summaryOf } from '../../../../src/projections/decision/condition.ts';
import { conditionOf } from '../../../../src/projections/servers/condition.ts';
import { serversOf } from '../../../../src/projections/servers/registry.ts';
import { administrativeOf, type Sources, statusOf } from '../../../../src/projections/servers/status.ts';
import { a, app, at, configured, oneDomain, stateOf } from '../../../support/given.ts';
import { combinations } from './combinations.ts';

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
