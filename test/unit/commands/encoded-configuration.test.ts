/** The encoding that a reload brings with its configuration reaches the event, and changes nothing that is stored. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide } from '../../../src/commands/decide.ts';
import { initialState } from '../../../src/projections/state.ts';
import { applying, configurationOf, order } from '../../support/given.ts';

test('an encoding is passed on, and is no part of the digest of the command', () => {
  const command = applying(configurationOf({ regions: [{ name: 'eu' }], domains: [{ name: 'app.example.com', regions: ['eu'] }] }), {
    force: true,
  });
  const encoded = Uint8Array.of(1);
  const [plain, withEncoding] = [command, { ...command, encoded }].map((each) => {
    const decision = decide({ ...order(each), idempotencyKey: 'key' }, initialState());
    assert('facts' in decision);
    return decision.facts.find(({ type }) => type === 'configuration.applied');
  });
  assert.notEqual(plain?.request, undefined);
  assert.deepEqual(withEncoding, { ...plain, encoded: { configuration: encoded } });
});
