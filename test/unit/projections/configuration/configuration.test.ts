/** The active configuration: lookups by name, and its digest. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Domain } from '../../../../src/events/settings/domains.ts';
import {
  configurationDigest,
  fallbackPolicyOf,
  servicesOf,
  ttlSecondsOf,
} from '../../../../src/projections/configuration/configuration.ts';
import { a, app, at, configurationOf, configured, oneDomain, stateOf } from '../../../support/given.ts';

const domainOf = (domain: Parameters<typeof oneDomain>[1], dns = {}) => {
  const configuration = oneDomain([a], domain, { dns });
  return [configuration, configuration.domains[0] as Domain] as const;
};

describe('active configuration', () => {
  it('is the last one applied, with its event and time', () => {
    const state = stateOf(at(5, ...configured(oneDomain([a]))), at(9, ...configured(configurationOf({}))));
    assert.deepEqual([state.configuration?.position, state.configuration?.at], [3, 9]);
    assert.deepEqual([...servicesOf(state.configuration)], []);
  });

  it('finds domains and regions by name', () => {
    const { configuration } = stateOf(at(5, ...configured(oneDomain([{ address: a, region: 'us' }]))));
    assert.deepEqual([...servicesOf(configuration)], [app]);
    assert.equal(configuration?.domains.get(app)?.name, app);
    assert.equal(configuration?.regions.get('us')?.servers[0]?.address, a);
  });

  it('has no services before it is applied', () => {
    assert.deepEqual([...servicesOf(stateOf().configuration)], []);
  });

  it('uses the TTL of the domain, or the default', () => {
    assert.equal(ttlSecondsOf(...domainOf({ ttl: 0 })), 0);
    assert.equal(ttlSecondsOf(...domainOf({}, { default_ttl: 7 })), 7);
  });

  it('uses the fallback policy of the domain, or dns.return_last_healthy', () => {
    const returnLast = { return_last_healthy: true };
    assert.equal(fallbackPolicyOf(...domainOf({})), 'servfail');
    assert.equal(fallbackPolicyOf(...domainOf({}, returnLast)), 'last_healthy');
    assert.equal(fallbackPolicyOf(...domainOf({ when_all_unhealthy: 'all' }, returnLast)), 'all');
  });
});

describe('configurationDigest', () => {
  it('does not depend on the order of keys', () => {
    const written = oneDomain([a]);
    const reordered = Object.fromEntries(Object.entries(written).reverse()) as typeof written;
    assert.equal(configurationDigest(reordered), configurationDigest(written));
  });

  it('depends on every value and on the order of lists', () => {
    const names = [
      oneDomain([a]),
      oneDomain([a], { ttl: 61 }),
      oneDomain([{ address: a, weight: 1 }]),
      oneDomain([
        { address: a, region: 'eu' },
        { address: a, region: 'us', port: 81 },
      ]),
      oneDomain([
        { address: a, region: 'us', port: 81 },
        { address: a, region: 'eu' },
      ]),
    ].map(configurationDigest);
    assert.equal(new Set(names).size, names.length);
  });

  it('treats undefined as missing', () => {
    const written = oneDomain([a]);
    assert.equal(configurationDigest({ ...written, agent: undefined } as never), configurationDigest(written));
  });
});
