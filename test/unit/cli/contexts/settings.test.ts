import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { ClientSettings } from '../../../../src/cli/contexts/client-settings.ts';
import { type ClientFlags, clientSettings } from '../../../../src/cli/contexts/settings.ts';
import { SettingsError } from '../../../../src/cli/contexts/settings-error.ts';
import { machineIo } from '../../../../src/cli/machine-io.ts';
import type { Environment } from '../../../../src/inputs/configuration/environment.ts';
import { settingsFolder } from './settings-folder.ts';

const file = `
context: one
contexts:
  one: { endpoints: [http://one], token: token-of-one, timeout: 3s }
  two: { endpoints: [http://two, http://two/, http://deux] }
`;
const one = { endpoints: ['http://one'], token: 'token-of-one', timeoutMs: 3_000 };
const two = { endpoints: ['http://two', 'http://deux'], timeoutMs: 10_000 };

type Row = readonly [name: string, flags: ClientFlags, variables: Environment, settings: Omit<ClientSettings, 'source'>];
const rows: readonly Row[] = [
  ['no option: the context of the file', {}, {}, one],
  ['--context', { context: 'two' }, {}, two],
  ['--context takes precedence over OPENGSLB_API', { context: 'two' }, { OPENGSLB_API: 'http://x' }, two],
  ['--api, without the token of any context', { api: ['x:1', 'y:2'] }, {}, { endpoints: ['http://x:1', 'http://y:2'], timeoutMs: 10_000 }],
  [
    '--api takes precedence over OPENGSLB_CONTEXT',
    { api: ['x:1'] },
    { OPENGSLB_CONTEXT: 'one' },
    { endpoints: ['http://x:1'], timeoutMs: 10_000 },
  ],
  ['OPENGSLB_API', {}, { OPENGSLB_API: 'x:1, y:2' }, { endpoints: ['http://x:1', 'http://y:2'], timeoutMs: 10_000 }],
  ['OPENGSLB_CONTEXT', {}, { OPENGSLB_CONTEXT: 'two' }, two],
  ['--token', { token: 'mine' }, { OPENGSLB_TOKEN: 'other' }, { ...one, token: 'mine' }],
  ['OPENGSLB_TOKEN', {}, { OPENGSLB_TOKEN: 'other' }, { ...one, token: 'other' }],
  ['--timeout', { timeout: '500ms' }, { OPENGSLB_TIMEOUT: '1s' }, { ...one, timeoutMs: 500 }],
  ['OPENGSLB_TIMEOUT', {}, { OPENGSLB_TIMEOUT: '1s' }, { ...one, timeoutMs: 1_000 }],
  ['a bare number of seconds', { timeout: '7' }, {}, { ...one, timeoutMs: 7_000 }],
  ['empty variables count as not set', {}, { OPENGSLB_API: '', OPENGSLB_CONTEXT: '', OPENGSLB_TOKEN: '', OPENGSLB_TIMEOUT: '' }, one],
];
describe('precedence', () => {
  for (const [name, flags, variables, expected] of rows) {
    test(name, async (context) => {
      const folder = settingsFolder(context, variables);
      folder.write(file);
      const { source, pastTimeoutMs, ...settings } = await clientSettings(machineIo, flags, folder.environment);
      assert.notEqual(source, '');
      assert.equal(pastTimeoutMs, settings.timeoutMs === 10_000 ? 300_000 : undefined);
      assert.deepEqual(settings, expected);
    });
  }
});

test('uses the local node without a file', async (context) => {
  const { environment } = settingsFolder(context);
  assert.deepEqual((await clientSettings(machineIo, {}, environment)).endpoints, ['http://127.0.0.1:8080']);
});

test('uses the only context', async (context) => {
  const folder = settingsFolder(context);
  folder.write('contexts:\n  only: { endpoints: [http://only] }\n');
  assert.deepEqual((await clientSettings(machineIo, {}, folder.environment)).endpoints, ['http://only']);
});

test('does not read the file if URLs are given', async (context) => {
  const folder = settingsFolder(context);
  folder.write('contexts: [');
  assert.deepEqual((await clientSettings(machineIo, { api: ['x:1'] }, folder.environment)).endpoints, ['http://x:1']);
  await assert.rejects(() => clientSettings(machineIo, {}, folder.environment), /is not valid YAML/);
});

test('reads only the token file of the selected context', async (context) => {
  const folder = settingsFolder(context);
  folder.write('contexts:\n  a: { endpoints: [http://a], token_file: a.token }\n  b: { endpoints: [http://b], token_file: gone.token }\n');
  folder.write('from-the-file\n', { name: 'a.token' });
  assert.equal((await clientSettings(machineIo, { context: 'a' }, folder.environment)).token, 'from-the-file');
  await assert.rejects(() => clientSettings(machineIo, { context: 'b' }, folder.environment), /gone\.token:1:1: file not found/);
});

const wrong: readonly (readonly [name: string, flags: ClientFlags, variables: Environment, message: RegExp, remedy: RegExp])[] = [
  ['two options', { api: ['x:1'], context: 'one' }, {}, /--api and --context exclude each other/, /only one/],
  ['two variables', {}, { OPENGSLB_API: 'x:1', OPENGSLB_CONTEXT: 'one' }, /OPENGSLB_API and OPENGSLB_CONTEXT/, /only one/],
  ['an unknown context', { context: 'tow' }, {}, /--context: unknown context "tow"/, /did you mean two\?/],
  ['an invalid URL', { api: ['http://user:secret@x'] }, {}, /^--api: invalid node URL$/, /without password/],
  ['an invalid URL in the variable', {}, { OPENGSLB_API: 'ftp://x' }, /^OPENGSLB_API: invalid node URL/, /http:/],
  ['a token that is too long', { token: 'x'.repeat(16_385) }, {}, /^--token exceeds 16 KiB$/, /fewer claims/],
  ['an invalid token', { token: 'se cret' }, {}, /^--token is not a valid token$/, /without spaces/],
  ['an invalid token in the variable', {}, { OPENGSLB_TOKEN: 'se\ncret' }, /^OPENGSLB_TOKEN is not a valid token$/, /without spaces/],
  ['an invalid duration', { timeout: 'soon' }, {}, /^--timeout: /, /from 10ms to 10m/],
  ['a long timeout', {}, { OPENGSLB_TIMEOUT: '1h' }, /^OPENGSLB_TIMEOUT: /, /from 10ms to 10m/],
  ['too many nodes', { api: Array.from({ length: 65 }, (_, index) => `x:${index + 1}`) }, {}, /more than 64 nodes/, /fewer/],
];
describe('reports invalid settings without their values', () => {
  for (const [name, flags, variables, message, remedy] of wrong) {
    test(name, async (context) => {
      const folder = settingsFolder(context, variables);
      folder.write(file);
      await assert.rejects(
        () => clientSettings(machineIo, flags, folder.environment),
        (error) => {
          assert(error instanceof SettingsError);
          assert.match(error.message, message);
          assert.match(error.remedy, remedy);
          assert.doesNotMatch(error.message + error.remedy, /secret|se cret/);
          return true;
        },
      );
    });
  }
  test('several contexts without a default', async (context) => {
    const folder = settingsFolder(context);
    folder.write(file.replace('context: one', ''));
    await assert.rejects(() => clientSettings(machineIo, {}, folder.environment), {
      name: 'SettingsError',
      remedy: /context use NAME.*one, two/,
    });
  });
});
