/** A compact configuration is equal to the original for reading, copying and serialization. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { describe, it } from 'node:test';
import { runSteps } from '../../../../src/base/steps.ts';
import { configuration } from '../../../../src/events/settings/configuration.ts';
import { compactConfiguration } from '../../../../src/projections/configuration/compact-configuration.ts';
import { configurationDigest } from '../../../../src/projections/configuration/configuration.ts';

const names = Array.from({ length: 300 }, (_, index) => `svc-${index}.example.com`);
const whole = configuration.parse({
  regions: [
    { name: 'eu', servers: names.map((service, index) => ({ service, address: `192.0.2.${index % 250}`, weight: index })) },
    { name: 'us', health_check: { path: '/up' }, servers: [{ service: names[0], address: '2001:db8::1', host: 'ä' }] },
  ],
  domains: names.map((name, index) => ({ name, regions: ['eu', 'us'], ...(index === 7 && { ttl: 7, when_all_unhealthy: 'all' }) })),
  overwatch: {
    agent_tokens: { '10': 'a token of many letters', '9': 'a token of many letters', 'a.example.com': 'a token of many letters' },
  },
});

describe('compact configuration', () => {
  const compact = runSteps(compactConfiguration(structuredClone(whole)));

  it('is equal to the original, also as a copy and as JSON', () => {
    assert.deepEqual(compact, whole);
    assert.deepEqual(structuredClone(compact), whole);
    assert.deepEqual(JSON.parse(JSON.stringify(compact)), whole);
    assert.deepEqual({ ...compact.regions[0] }, whole.regions[0]);
  });

  it('shares equal lists', () => {
    assert.equal(compact.domains[0]?.regions, compact.domains[299]?.regions);
  });

  it('does not keep the servers of a large region in memory', () => {
    const [large, small] = compact.regions;
    assert.notEqual(large?.servers, large?.servers);
    assert.equal(small?.servers, small?.servers);
  });

  it('has the same digest as the original: that of its JSON with sorted keys', () => {
    const sorted = (value: unknown): unknown => {
      if (Array.isArray(value)) return value.map(sorted);
      if (typeof value !== 'object' || value === null) return value;
      const entries = Object.entries(value).filter(([, inner]) => inner !== undefined);
      return Object.fromEntries(entries.sort(([a], [b]) => (a < b ? -1 : 1)).map(([key, inner]) => [key, sorted(inner)]));
    };
    const expected = createHash('sha256')
      .update(JSON.stringify(sorted(whole)))
      .digest('hex');
    assert.equal(configurationDigest(whole), expected);
    assert.equal(configurationDigest(compact), expected);
  });
});
