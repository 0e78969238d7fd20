import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configuration } from '../../../../../src/events/settings/configuration.ts';
import type { AgentSettings } from '../../../../../src/nodes/agent/agent-settings.ts';
import type { WatchedBackend } from '../../../../../src/nodes/agent/backends/watched-backends.ts';
import { tokensOf } from '../../../../../src/nodes/agent/links/service-tokens.ts';
import { claimsOf } from '../../../../../src/nodes/agent/reports/agent-report.ts';

const key = Buffer.alloc(32, 7).toString('base64');
const [app, api] = ['app.example.com', 'api.example.com'];

function settings(changes: object = {}): AgentSettings {
  const written = {
    identity: { service_token: 'a token for all of it' },
    backends: [
      { service: app, address: '192.0.2.7', port: 80 },
      { service: api, address: '192.0.2.7', port: 81, weight: 5 },
    ],
    gossip: { encryption_key: key, overwatch_nodes: ['192.0.2.53:7946'] },
    ...changes,
  };
  return configuration.parse({ mode: 'agent', agent: written }).agent as AgentSettings;
}

const checked = { since: 1, error: null };
const backend = (changes: Partial<WatchedBackend>): WatchedBackend => {
  return { service: app, address: '192.0.2.7', port: 80, weight: 100, healthy: true, ...checked, ...changes };
};
const noDrains = { reasonOf: () => null };

test('claims an unchecked backend as unhealthy, and each drain with its reason', () => {
  const backends = [backend({}), backend({ healthy: false, port: 81 }), backend({ healthy: null, service: api })];
  const claims = claimsOf(settings(), backends, { reasonOf: (service) => (service === api ? 'new disk' : null) });
  assert.deepEqual(
    claims.backends.map(({ service, port, healthy, draining }) => [service, port, healthy, draining]),
    [
      [app, 80, true, null],
      [app, 81, false, null],
      [api, 80, false, 'new disk'],
    ],
  );
  assert.deepEqual([claims.missedThreshold, claims.predictive], [3, null]);
});

test('claims a failing command also during a drain, within the length of a reason', () => {
  const reasonWith = (drain: string) =>
    claimsOf(settings(), [{ ...backend({ healthy: false }), failsCommand: true }], { reasonOf: () => drain }).backends[0]?.draining;
  assert.equal(reasonWith('reboot'), 'reboot; a health check with a command fails on its agent');
  assert.equal(reasonWith('x'.repeat(1_000))?.length, 1_000);
});

test('claims the thresholds of signals, with a default for leave_threshold', () => {
  const predictive = { enabled: true, cpu: { threshold: 50, leave_threshold: 10, bleed_duration: '2s' }, memory: { threshold: 80 } };
  const policy = claimsOf(settings({ predictive }), [], noDrains).predictive;
  assert.deepEqual(policy?.cpu, { threshold: 50, leave: 10, bleedMs: 2_000 });
  assert.deepEqual(policy?.memory, { threshold: 80, leave: 72, bleedMs: 30_000 });
});

test('uses the token of each service, or the common one', () => {
  const identity = { service_token: 'a token for all of it', tokens: { [api]: 'a token of the api alone' } };
  const tokens = tokensOf(settings({ identity }));
  assert.deepEqual(
    [...tokens],
    [
      [app, 'a token for all of it'],
      [api, 'a token of the api alone'],
    ],
  );
});
