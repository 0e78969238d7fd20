import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Configuration } from '../../../../src/events/settings/configuration.ts';
import { cookieSecretsOf } from '../../../../src/inputs/configuration/dns-settings.ts';
import { redactSecrets } from '../../../../src/inputs/configuration/secrets.ts';
import type { State } from '../../../../src/projections/state.ts';
import { configurationOf } from '../../../support/given.ts';

const [current, previous] = ['0123456789abcdef0123456789abcdef', 'fedcba9876543210fedcba9876543210'];
const stored = new Uint8Array(32).fill(7);

describe('the secrets of DNS cookies', () => {
  const rows: readonly (readonly [what: string, cookies: Partial<Configuration['dns']['cookies']>, secrets: string])[] = [
    ['are those that were stored, without others', {}, '07'.repeat(32)],
    ['are the configured one alone', { secret: current }, current + current],
    ['are both where one was replaced', { secret: current, previous_secret: previous }, current + previous],
  ];
  for (const [what, cookies, expected] of rows) {
    it(what, () => {
      const { configuration, secrets } = redactSecrets(configurationOf({ dns: { cookies } }), new Uint8Array(32));
      assert.ok(!JSON.stringify(configuration).includes(current), 'the state has digests');
      const state = { configuration: { configuration } } as unknown as State;
      assert.equal(Buffer.from(cookieSecretsOf(state, { current: secrets }, stored)).toString('hex'), expected);
    });
  }
});
