import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sharedPageOf } from '../../../../src/projections/intent/status-page.ts';
import { overwatchesWith } from '../../../support/applied-files.ts';

const switching = (enabled: boolean, settings = {}) => ({ kind: 'setStatusPage', enabled, ...settings });

test('keeps its port and title while it is off, and records no repetition', () => {
  const [{ run, state }] = overwatchesWith(1);
  run(switching(false, { port: 9000 }));
  assert.equal(sharedPageOf(state.intent), undefined);
  for (const command of [switching(true, { port: 9000, title: 'Shop' }), switching(false), switching(true)]) run(command);
  assert.deepEqual(sharedPageOf(state.intent), { enabled: true, port: 9000, title: 'Shop' });
  assert.deepEqual(run(switching(true)), []);
});

test('rejects a port of the overwatch itself', () => {
  const [{ run, state }] = overwatchesWith(1);
  Object.assign(state.configuration.configuration.api, { enabled: true, address: '127.0.0.1:8080' });
  assert.equal(run(switching(true, { port: 8080 })).error, 'the overwatch uses port 8080 for api');
});
