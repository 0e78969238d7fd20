import assert from 'node:assert/strict';
import { it } from 'node:test';
import { statusesOf } from '../../../../src/cluster/peers/change-status.ts';
import { app, changing } from '../../../support/given.ts';
import { overwatchState, threeRegions } from '../../../support/traffic-moves.ts';

it('reports the change of a setting as replaced after a later change of the whole domain, but not of another setting', () => {
  const { state, execute } = overwatchState(threeRegions());
  execute(changing('domain', app, { ttl: 7 }));
  const [change] = state.history.changes;
  execute(changing('domain', app, { answers: 'all' }));
  assert.deepEqual(statusesOf(state, [change]), [{ status: 'applied' }]);
  execute(changing('domain', app, { action: 'replace', settings: { regions: ['eu', 'us'] } }));
  assert.deepEqual(statusesOf(state, [change]), [{ status: 'replaced', reason: `by change ${state.history.changes.at(-1).id} on fra` }]);
});
