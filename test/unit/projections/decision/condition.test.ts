/** Users see the status, and decisions read the condition. They must agree for every combination of sources. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type Condition,
  evidenceOf,
  hidesFailure,
  isFailedOrDown,
  isFailure,
  isMaskedByFreeze,
  isRequestedOut,
  mayBeKept,
  operationalStates,
  reallyWorks,
  summaryOf,
} from '../../../../src/projections/decision/condition.ts';
import { flagsOf, type Sources } from '../../../../src/projections/servers/sources.ts';
import { bareStatusOf, isDrainedOrDown, isManual } from '../../../../src/projections/servers/status.ts';
import { combinations } from './combinations.ts';
import { conditionWith, noReports } from './contests.ts';
import { itFollows } from './rows.ts';

const observations = operationalStates.map((operational) => ({ operational, source: 'validation', since: 1, causes: [1] }));
const requests = [
  { administrative: 'up', source: 'human-override' },
  { administrative: 'down', source: 'tool-override' },
  { administrative: 'drained', source: 'region-drain' },
  { administrative: 'self-drained', source: 'agent-drain' },
].map((request) => ({ ...request, since: 2, causes: [2] }));
const shown = { up: 'healthy', down: 'unhealthy', working: 'healthy', stale: 'stale', unchecked: 'unknown' };

it('derives a status that agrees with the condition, with the precedence of I4', () => {
  for (const sources of combinations<Sources>({
    requested: [undefined, ...requests],
    isLeaving: [false, true],
    unready: [undefined, { source: 'agent-drain', since: 3, causes: [3] }],
    frozen: [undefined, ...observations.map((each) => ({ ...each, since: 4 }))],
    observed: observations,
  })) {
    const first = sources.requested ?? sources.unready ?? sources.frozen ?? sources.observed;
    const expected = shown[first.administrative ?? first.operational] ?? (first.operational ? 'unhealthy' : 'draining');
    const [status, flags] = [bareStatusOf(sources), flagsOf(sources)];
    assert.deepEqual([status.status, status.decidedBy, status.since], [expected, first.source, first.since]);
    assert.deepEqual([isManual(status), isDrainedOrDown(status)], [flags.administrative !== 'none', isRequestedOut(flags)]);
    assert.equal(summaryOf(flags) === 'unready', first === sources.unready);
  }
});

it('counts three values as a failure', () => {
  const summaries = [...operationalStates, 'down', 'drained', 'unready'];
  assert.deepEqual(summaries.filter(isFailure), ['failing', 'self-failed', 'conflicting']);
  assert.deepEqual(summaries.filter(isFailedOrDown), ['failing', 'self-failed', 'conflicting', 'down']);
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
      ['is not kept while a freeze holds it as unchecked', false, { frozen: 'unchecked', ...late }],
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

describe('a failure', () => {
  itFollows(
    (changes: Partial<Condition>) => [hidesFailure, reallyWorks, isMaskedByFreeze].filter((is) => is(conditionWith(changes))),
    [
      ['is absent from a working server', [reallyWorks], {}],
      ['is not hidden without a request or a freeze', [], { operational: 'failing' }],
      ['of checks is hidden by an up override', [hidesFailure], { administrative: 'up', operational: 'failing' }],
      ['of another kind is overruled by an up override', [reallyWorks], { administrative: 'up', operational: 'stale', frozen: 'working' }],
      ['of any kind is hidden by a freeze', [hidesFailure, isMaskedByFreeze], { frozen: 'working', operational: 'stale' }],
      ['is masked if it began during a freeze', [hidesFailure, isMaskedByFreeze], { frozen: 'working', operational: 'failing' }],
      ['is absent if a freeze agrees with the checks', [reallyWorks], { frozen: 'working' }],
      ['outlasts the recovery during a freeze', [isMaskedByFreeze], { frozen: 'failing' }],
      ['is the same for a freeze if only its kind changes', [], { frozen: 'failing', operational: 'self-failed' }],
      ['is not masked while the server is unready', [], { isReady: false, frozen: 'working', operational: 'failing' }],
    ],
  );
});
