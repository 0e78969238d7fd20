/** The version in responses, and the rejection of command lines that are too old. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { a, oneDomain, unchecked } from '../../../../support/given.ts';
import { assertError, runApi } from '../../../../support/running-api.ts';

const configuration = oneDomain([a], {}, unchecked);
const ofCommandLine = { accept: 'application/json', 'opengslb-compatibility': 'none' };
const remedy = 'upgrade it. For nodes, follow the steps from an older release in "opengslb manual upgrading"';

for (const [version, headers] of [
  ['0.5.0', { ...ofCommandLine, 'user-agent': 'opengslb/0.5.0' }],
  ['0.6.0', { 'user-agent': 'opengslb/0.6.0' }],
  ['an old release', ofCommandLine],
] as const) {
  test(`rejects a command line of ${version}`, async (context) => {
    const { ask } = await runApi(context, { configuration });
    const answer = await ask('GET', '/services', { headers });
    assertError(answer, 400, 'request-invalid', `this command line runs ${version}, but 0.7.0 or later is required`, remedy);
  });
}

for (const [client, path, headers] of [
  ['a command line of 0.7.0', '/services', { ...ofCommandLine, 'user-agent': 'opengslb/0.7.0' }],
  ['a command line of 0.10.0', '/services', { 'user-agent': 'opengslb/0.10.0' }],
  ['curl with the retired header', '/services', { ...ofCommandLine, 'user-agent': 'curl/8.5.0' }],
  ['a program without a user agent', '/services', { accept: 'application/json' }],
  ['such a program with the retired header', '/services', { 'opengslb-compatibility': 'none' }],
  ['a health check of an old node', '/live', { 'user-agent': 'opengslb/0.6.0' }],
] as const) {
  test(`serves ${client}`, async (context) => {
    const { ask } = await runApi(context, { configuration });
    assert.equal((await ask('GET', path, { headers })).status, 200);
  });
}

test('names the version of the node in responses and errors', async (context) => {
  const { ask } = await runApi(context, { configuration });
  const { version } = (await ask<{ version: string }>('GET', '/version')).body;
  for (const path of ['/live', '/services', '/nothing']) assert.equal((await ask('GET', path)).headers['opengslb-version'], version, path);
});
