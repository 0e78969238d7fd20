/** One row for each row of the truth table of `host-description.ts`, and texts that no message can contain. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { decodeAgentMessage, encodeAuthenticated } from '../../../../../src/cluster/identity/agent-messages.ts';
import { hostDescription } from '../../../../../src/events/agents/heartbeats.ts';
import { docker, host } from '../../../../../src/events/settings/discovery.ts';
import { hostDescriptionOf } from '../../../../../src/nodes/agent/reports/host-description.ts';

const tailscaleAddress = '100.64.0.7';
const public_addresses = ['203.0.113.7', '2001:db8::7'];

for (const [name, settings, address, expected] of [
  ['the setting', { private_address: '10.0.0.7', public_addresses }, tailscaleAddress, '10.0.0.7'],
  ['the Tailscale address', { public_addresses }, tailscaleAddress, tailscaleAddress],
  ['the first public address', { public_addresses }, undefined, '203.0.113.7'],
  ['unknown', {}, undefined, null],
] as const) {
  it(`describes a private address: ${name}`, () => {
    const described = hostDescriptionOf({ host: host.parse(settings) }, [], address);
    assert.equal(described?.privateAddress, expected);
  });
}

it('describes no host without settings, but reports restarts of its containers', () => {
  assert.equal(hostDescriptionOf({}, [], tailscaleAddress), null);
  const restarts = [{ container: 'app', reason: 'unhealthy', at: 1 }];
  assert.deepEqual(hostDescriptionOf({ docker: docker.parse({}) }, restarts), {
    publicAddresses: [],
    privateAddress: null,
    priority: 50,
    capabilities: [],
    restarts,
  });
});

it('reports restarts in texts that a message can contain', () => {
  const restarts = [`exit\n\u001b[31m${'ü'.repeat(600)}`, ''].map((reason, at) => ({ container: 'é'.repeat(200), reason, at }));
  const described = hostDescriptionOf({ host: host.parse({}) }, restarts);
  assert(described !== null);
  assert(hostDescription.safeParse(described).success);
  const claims = { missedThreshold: 3, predictive: null, backends: [], host: described };
  const mark = { agent: 'web-1', boot: 1, sequence: 1, intervalMs: 1_000, signals: null };
  const decoded = decodeAgentMessage(encodeAuthenticated({ type: 'heartbeat', ...mark, claims }, new Uint8Array(32)));
  assert('message' in decoded && decoded.message.type === 'heartbeat');
  assert.deepEqual(decoded.message.claims?.host, described);
});

it('says how many backends are containers, also if the host has as many capabilities as possible', () => {
  const capabilities = Array.from({ length: 32 }, (_, index) => `c${index}`);
  const described = hostDescription.parse(hostDescriptionOf({ host: host.parse({ capabilities }) }, [], undefined, 3));
  assert.deepEqual(described.capabilities.slice(0, 2), ['opengslb.containers=3', 'c0']);
});
