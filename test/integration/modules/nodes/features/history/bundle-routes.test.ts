/** Bundles of a running node: the state of the node at another place. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { openBundle } from '../../../../../../src/history/bundle.ts';
import { newestMoment } from '../../../../../../src/history/moments/moment.ts';
import { stateAt } from '../../../../../../src/history/past-state.ts';
import { digest } from '../../../../../../src/projections/digest.ts';
import { a, app, b, checked, oneDomain } from '../../../../../support/given.ts';
import { assertError, runApi, start } from '../../../../../support/running-api.ts';
import { until } from '../../../../../support/until.ts';

/** Four events at the start, and one a minute later. */
async function withHistory(test: Parameters<typeof runApi>[0]) {
  const running = await runApi(test, { configuration: oneDomain([a, b]) });
  const { engine, clock, log } = running;
  engine.observe(checked(a, 'ok'));
  await until(() => engine.state.position === 4, { pause: 0 });
  await clock.moveTo(start + 60_000);
  engine.observe(checked(b, 'failed'));
  await until(() => engine.state.position === 5, { pause: 0 });
  await clock.moveTo(start + 61_000);
  await until(() => log.synced.position === 5, { pause: 0 });
  const get = (query: string) => fetch(`http://127.0.0.1:${running.port}/api/v1/bundle${query}`);
  return { ...running, get };
}

it('returns the events since a moment, and the state before them', async (test) => {
  const { get, log } = await withHistory(test);
  const response = await get('?from=2026-11-21T03:12:30Z');
  assert.equal(response.headers.get('content-type'), 'application/gzip');
  const bundle = await openBundle(await response.blob(), 'response');
  assert.deepEqual([bundle.header?.state, bundle.header?.from, bundle.header?.redacted], [4, start + 60_000, false]);
  assert.equal(digest(await stateAt(bundle, newestMoment)), digest(await stateAt(log, newestMoment)));
  assert.equal(bundle.bundle?.end?.events, 1);
});

it('returns the whole log without parameters, and pseudonyms on request', async (test) => {
  const { get } = await withHistory(test);
  const bundle = await openBundle(await (await get('?redact=true')).blob(), 'response');
  const { position, configuration } = await stateAt(bundle, newestMoment);
  assert.deepEqual([bundle.header?.state, position, configuration?.domains.size], [null, 5, 1]);
  assert.ok(!configuration?.domains.has(app));
});

it('rejects moments without events or in the future', async (test) => {
  const { ask } = await withHistory(test);
  assertError(
    await ask('GET', '/bundle?from=2026-11-21T03:13:00.500Z'),
    400,
    'request-invalid',
    'the log has no events in this time',
    'select a longer time',
  );
  const { status, body } = await ask<{ error: string }>('GET', '/bundle?from=6');
  assert.deepEqual([status, body.error], [400, '6 is in the future: the last position is 5']);
});
