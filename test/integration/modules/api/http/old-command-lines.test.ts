/** The version in responses, the rejection of command lines that are too old, and the fields for those of the last release. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { a, oneDomain, unchecked } from '../../../../support/given.ts';
import { assertError, runApi } from '../../../../support/running-api.ts';

const configuration = oneDomain([a], {}, unchecked);
const remedy = 'upgrade it. For nodes, follow the steps from an older release in "opengslb manual upgrading"';

test('rejects a command line of 0.7.0', async (context) => {
  const { ask } = await runApi(context, { configuration });
  const answer = await ask('GET', '/services', { headers: { 'user-agent': 'opengslb/0.7.0' } });
  assertError(answer, 400, 'request-invalid', 'this command line runs 0.7.0, but 0.8.0 or later is required', remedy);
});

for (const [client, path, headers] of [
  ['a command line of 0.8.0', '/services', { 'user-agent': 'opengslb/0.8.0' }],
  ['a command line of 0.10.0', '/services', { 'user-agent': 'opengslb/0.10.0' }],
  ['a program without a user agent', '/services', { accept: 'application/json', 'opengslb-compatibility': 'none' }],
  ['a health check of an old node', '/live', { 'user-agent': 'opengslb/0.7.0' }],
] as const) {
  test(`serves ${client}`, async (context) => {
    const { ask } = await runApi(context, { configuration });
    assert.equal((await ask('GET', path, { headers })).status, 200);
  });
}

test('adds a former field only for a command line of 0.8.0, and not to an error', async (context) => {
  const { ask } = await runApi(context, { configuration });
  const fieldFor = async (version: string, query = `addresses=${a}`) =>
    (await ask('GET', `/drain-status?${query}`, { headers: { 'user-agent': `opengslb/${version}` } })).body.may_return;
  assert.deepEqual([await fieldFor('0.8.0'), await fieldFor('0.9.0'), await fieldFor('0.8.0', '')], [false, undefined, undefined]);
});

test('names the version of the node in responses and errors', async (context) => {
  const { ask } = await runApi(context, { configuration });
  const { version } = (await ask<{ version: string }>('GET', '/version')).body;
  for (const path of ['/live', '/services', '/nothing']) assert.equal((await ask('GET', path)).headers['opengslb-version'], version, path);
});
