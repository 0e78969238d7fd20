/** Mutes as shared changes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mutesOf } from '../../../../src/projections/intent/mutes.ts';
import { a, app } from '../../../support/given.ts';
import { overwatchState, threeRegions } from '../../../support/traffic-moves.ts';

const mute = (target) => ({ kind: 'startMute', target, forMs: 60_000, reason: 'disk' });
const end = (target) => ({ kind: 'endMute', target });
const targetsOf = ({ intent, at }) => mutesOf(intent, at).map(({ target }) => target);

test('has no effect on answers, and ends one by one, all at once or by time', () => {
  const { state, execute, undo, wait } = overwatchState(threeRegions({}), 'fra');
  assert.deepEqual(
    [null, `${app.toUpperCase()}.`, a].flatMap((target) => execute(mute(target))),
    [],
  );
  assert.deepEqual(targetsOf(state), ['*', app, a]);
  execute(end(app));
  assert.deepEqual(targetsOf(state), ['*', a]);
  execute(end(null));
  assert.deepEqual(targetsOf(state), []);
  undo();
  assert.deepEqual(targetsOf(state), ['*', a]);
  wait(60_000);
  assert.deepEqual(targetsOf(state), []);
});

test('rejects an unknown word', () => {
  const { execute } = overwatchState(threeRegions({}), 'fra');
  assert.deepEqual([execute(mute('web9')), execute(end('web9'))], ['unknown-host', 'unknown-host']);
});
