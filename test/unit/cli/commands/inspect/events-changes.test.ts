/** What `events changes` says beside its lines. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { omittedText, unlistedOutagesText } from '../../../../../src/cli/commands/inspect/events-changes.ts';

test('names an outage that no line shows', () => {
  const answer = (tier: 'healthy' | 'unhealthy') => ({ A: { tier, addresses: [{ address: '192.0.2.1', share: 1 }] } });
  const service = 'app.example.com';
  const services = [{ service, changes: 1, outages: 1, without_healthy_ms: 11_500 }];
  const textAfter = (before: ReturnType<typeof answer>, after: ReturnType<typeof answer>) =>
    unlistedOutagesText({ services, entries: [{ kind: 'answer', at: '2026-12-23T03:12:00.000Z', service, before, after }] });
  assert.match(String(textAfter(answer('unhealthy'), answer('healthy'))), /^app\.example\.com lost its last healthy server .*\(12s /);
  assert.equal(textAfter(answer('healthy'), answer('unhealthy')), undefined);
});

test('advises --name for omitted changes, unless it is set', () => {
  assert.equal(omittedText(9, undefined), '9 earlier changes are not shown; select one name with --name, or a shorter period');
  assert.equal(omittedText(9, 'app.example.com'), '9 earlier changes are not shown; select a shorter period');
});
