/** The check of a monitor, with the secrets that the state replaces by digests. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { redactMonitors } from '../../../../src/inputs/configuration/secrets.ts';
import { hadOtherHolder } from '../../../../src/inputs/monitors/datacenter-lease.ts';
import { checkTargetOfMonitor, scheduledMonitors } from '../../../../src/inputs/monitors/scheduled-monitors.ts';
import { evolveMonitors } from '../../../../src/projections/monitors/monitors.ts';
import { at, events, stateOf } from '../../../support/given.ts';
import { monitor, monitorChecked, monitorDefined, monitorOutdated } from '../../../support/given-monitors.ts';

test('a check needs every secret of its monitor, also one that looks like a digest', () => {
  const headers = { 'X-Key': 'a secret', 'X-Signature': `hmac-sha256:${'0'.repeat(64)}` };
  const { monitors, secrets } = redactMonitors([monitor({ headers })], new Uint8Array(32));
  const [redacted = assert.fail()] = monitors;
  assert.deepEqual(checkTargetOfMonitor(redacted, secrets)?.headers, headers);
  for (const digest of secrets.keys()) {
    const others = new Map(secrets);
    others.delete(digest);
    assert.equal(checkTargetOfMonitor(redacted, others), undefined);
  }
});

test('the runner forgets the status of a monitor after another holder, once', () => {
  const { monitors } = stateOf(at(1_000, monitorDefined()), at(2_000, monitorChecked('ok')));
  const list = scheduledMonitors(monitors, new Map());
  assert.equal(list()[0]?.newest?.isConfirmed, true);
  evolveMonitors(monitors, events(at(3_000, monitorOutdated()))[0] as Parameters<typeof evolveMonitors>[1]);
  const [after] = list();
  assert.deepEqual([after?.newest?.isConfirmed, after?.availability], [false, 'unknown']);
  assert.equal(list()[0], after);
});

test('a rejection or a skipped token shows another holder, but a restart does not', () => {
  const answer = (isHolder: boolean, token: number) => ({ isHolder, term: { lease: 'l', holder: 'h', token, beganAt: 0 }, remainingMs: 1 });
  assert.equal(hadOtherHolder(answer(false, 6), 5, 'etcd'), true);
  assert.deepEqual(
    [5, 6, 7].map((token) => hadOtherHolder(answer(true, token), 5, 'postgres')),
    [false, false, true],
  );
  assert.equal(hadOtherHolder(answer(true, 900), 5, 'local'), false);
});
