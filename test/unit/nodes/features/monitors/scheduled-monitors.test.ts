/** The check of a monitor, with the secrets that the state replaces by digests. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { redactMonitors } from '../../../../../src/configuration/secrets.ts';
import { targetOf } from '../../../../../src/nodes/features/monitors/scheduled-monitors.ts';
import { monitor } from '../../../../support/given-monitors.ts';

test('a check needs every secret of its monitor, also one that looks like a digest', () => {
  const headers = { 'X-Key': 'a secret', 'X-Signature': `hmac-sha256:${'0'.repeat(64)}` };
  const { monitors, secrets } = redactMonitors([monitor({ headers })], new Uint8Array(32));
  const [redacted = assert.fail()] = monitors;
  assert.deepEqual(targetOf(redacted, secrets)?.headers, headers);
  for (const digest of secrets.keys()) {
    const others = new Map(secrets);
    others.delete(digest);
    assert.equal(targetOf(redacted, others), undefined);
  }
});
