import assert from 'node:assert/strict';
import { test } from 'node:test';
import { shownResult } from '../../../../src/dashboard/hosts/shown-result.ts';
import { someNames } from '../../../../src/projections/waits/drain-status.ts';
import { waitResultOf } from '../../../../src/projections/waits/wait-result.ts';

function shown(cachedSeconds, { services = [], records = [] }) {
  const others = { services: someNames(services), records: someNames(records), cached_seconds: 0 };
  const status = {
    services: 1,
    findings: [],
    publishers: [],
    rest_of_hosts: [],
    moving: null,
    ttl_seconds: 30,
    cached_seconds: cachedSeconds,
    others,
    expires_seconds: null,
  };
  const wait = { direction: 'drain', scope: { host: 'web1', addresses: ['192.0.2.10'] } };
  return shownResult(waitResultOf(wait, [{ node: 'web2', status }], 0)).join(': ');
}

test('calls a host with static records drained only when the caches have expired', () => {
  const records = ['mail.example.com'];
  assert.equal(shown(12, { records }), 'notice: not safe to stop yet: resolvers may cache it for 12 s');
  assert.match(shown(0, { records }), /^warning: drained web1; these static records have no substitute/);
  assert.equal(shown(0, {}), 'fine: safe to stop web1');
});

test('forbids a stop at once', () => {
  assert.match(shown(12, { services: ['www.example.com'] }), /^warning: drained host web1, but do not stop/);
});
