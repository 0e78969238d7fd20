/** The servers of a service: registered, updated and deregistered ones, and events about unknown servers. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { serverOf, serversIn, serversOf } from '../../../../src/projections/servers/registry.ts';
import { a, a6, app, at, b, c, deregistered, registered, stateOf, updated } from '../../../support/given.ts';

describe('server registry', () => {
  it('contains a registered server with its event and time', () => {
    const check = { path: '/up' };
    const { registry } = stateOf(at(5, registered(a, { weight: 7, region: 'us', host: 'web', health_check: check })));
    assert.deepEqual(serverOf(registry, app, a, 80), {
      service: app,
      address: a,
      port: 80,
      source: 'api',
      region: 'us',
      weight: 7,
      host: 'web',
      healthCheck: check,
      agent: undefined,
      dnsName: undefined,
      position: 1,
      registeredAt: 5,
      updatedAt: 5,
    });
  });

  it('replaces all attributes on an update, except source and origin', () => {
    const { registry } = stateOf(at(5, registered(a, { host: 'web', source: 'agent' })), at(9, updated(a, { weight: 1 })));
    const server = serverOf(registry, app, a, 80);
    assert.deepEqual([server?.weight, server?.host, server?.source], [1, undefined, 'agent']);
    assert.deepEqual([server?.position, server?.registeredAt, server?.updatedAt], [1, 5, 9]);
  });

  it('treats a second registration as an update that can change the source', () => {
    const { registry } = stateOf(at(5, registered(a)), at(9, registered(a, { source: 'static', weight: 3 })));
    const server = serverOf(registry, app, a, 80);
    assert.deepEqual([server?.weight, server?.source, server?.position, server?.registeredAt], [3, 'static', 1, 5]);
  });

  it('ignores updates and deregistrations of unknown servers', () => {
    const state = stateOf(at(5, updated(a), deregistered(a)));
    assert.equal(state.registry.size, 0);
    const other = stateOf(at(5, registered(b), registered(c), updated(a), deregistered(a)));
    assert.deepEqual(
      [...serversOf(other.registry, app)].map(({ address }) => address),
      [b, c],
    );
  });

  it('distinguishes the ports of an address', () => {
    const { registry } = stateOf(at(5, registered(a6), registered(a6, { port: 81 }), deregistered(a6)));
    assert.deepEqual(
      [...serversOf(registry, app)].map(({ port }) => port),
      [81],
    );
  });

  it('separates services, and removes those without servers', () => {
    const { registry } = stateOf(at(5, registered(a), registered(a, { service: 'other.example.com' }), deregistered(a)));
    assert.deepEqual([...registry.keys()], ['other.example.com']);
  });

  it('removes a large service without servers', () => {
    const addresses = Array.from({ length: 40 }, (_, index) => `192.0.2.${index}`);
    const { registry } = stateOf(
      at(5, ...addresses.map((address) => registered(address))),
      at(6, ...addresses.map((address) => deregistered(address))),
    );
    assert.equal(registry.size, 0);
  });

  it('handles many servers like few: in order, replaced in place, each one separately', () => {
    const addresses = Array.from({ length: 40 }, (_, index) => `192.0.2.${index}`);
    const facts = addresses.map((address) => registered(address));
    const { registry } = stateOf(
      at(5, ...facts, updated('192.0.2.3', { weight: 7 }), updated('192.0.2.30', { weight: 8 }), deregistered('192.0.2.5')),
    );
    const expected = addresses.filter((address) => address !== '192.0.2.5');
    assert.deepEqual(
      [...serversOf(registry, app)].map(({ address }) => address),
      expected,
    );
    assert.deepEqual([serverOf(registry, app, '192.0.2.3', 80)?.weight, serverOf(registry, app, '192.0.2.30', 80)?.weight], [7, 8]);
    assert.equal(serversIn(registry), expected.length);
  });

  it('distinguishes servers with a single difference', () => {
    const { registry } = stateOf(
      at(
        5,
        registered(a, { health_check: { path: '/a' } }),
        registered(b, { health_check: { path: '/b' } }),
        registered(c, { health_check: { path: '/b' } }),
      ),
      at(6, registered('192.0.2.77', { health_check: { path: '/b' } })),
    );
    assert.deepEqual(
      [...serversOf(registry, app)].map(({ healthCheck, registeredAt }) => [healthCheck?.path, registeredAt]),
      [
        ['/a', 5],
        ['/b', 5],
        ['/b', 5],
        ['/b', 6],
      ],
    );
  });
});
