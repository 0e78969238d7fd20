import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import {
  type BuiltObject,
  balancedService,
  balancer,
  condition,
  gateway,
  ingress,
  type Meta,
  parentStatus,
  route,
  rule,
  service,
  slice,
} from '../../../../support/kubernetes/source-objects.ts';
import { givenCluster, web } from './given-cluster.ts';

const idle = { rules: [rule('a.test', 'idle')] };
const main = ingress('main', ['a.test']);

/** It has TLS and an address of its own, and its Service does not exist. */
function canary(meta: Meta = {}, value = 'true'): BuiltObject {
  const object = ingress('canary', [], { ...meta, spec: { ...idle, tls: [{ hosts: ['a.test'] }] }, status: balancer('192.0.2.9') });
  const annotations = { ...object.metadata.annotations, 'nginx.ingress.kubernetes.io/canary': value };
  return { ...object, metadata: { ...object.metadata, annotations } };
}

describe('a canary Ingress', () => {
  test('neither drains a name nor supplies its check or address, even if it is older', () => {
    for (const value of ['true', 'True', '1']) {
      const cluster = givenCluster([...web, service('idle'), canary({}, value), main]);
      cluster.expect('a.test', { object: 'main', check: 'http', port: 80, addresses: ['192.0.2.1'], draining: null });
      assert.deepEqual(cluster.reasons(), []);
    }
  });

  test('is an ordinary one with the value "false"', () => {
    givenCluster([...web, main, canary({}, 'false')]).expect('a.test', { object: 'canary', draining: 'Service shop/idle does not exist' });
  });

  test('does not keep a name from draining', () => {
    const cluster = givenCluster([service('web'), service('idle'), slice('idle-1', 'idle'), main, canary()]);
    cluster.expect('a.test', { draining: 'Service shop/web has no serving endpoint' });
  });

  test('does not stand in for a main Ingress whose settings are unknown', () => {
    const cluster = givenCluster([...web, ingress('main', ['a.test'], { annotations: { weight: 'O' } }), canary()]);
    cluster.expect('a.test', { object: 'main', addresses: [] });
  });

  test('is warned only of annotations that differ from those of the main Ingress', () => {
    const annotations = { address: '203.0.113.1', weight: '5' };
    const cluster = givenCluster([...web, ingress('main', ['a.test'], { annotations }), canary({ annotations })]);
    assert.deepEqual(cluster.reasons(), []);
    assert.deepEqual(cluster.put(canary({ annotations: { address: '203.0.113.2', weight: '0' } })), []);
    assert.deepEqual(cluster.reasons(), ['shop/canary IgnoredAnnotation', 'shop/canary IgnoredAnnotation']);
  });

  test('alone keeps the name without draining it, and is warned', () => {
    const cluster = givenCluster([...web, main, canary()]);
    cluster.remove(main);
    cluster.wait(1_000);
    cluster.expect('a.test', { object: 'canary', addresses: ['192.0.2.9'], draining: null });
    assert.deepEqual(cluster.reasons(), ['shop/canary OnlyCanary']);
  });

  test('yields the name to a main Ingress in another namespace', () => {
    const cluster = givenCluster([...web, canary({ namespace: 'preview' })]);
    cluster.expect('a.test', { namespace: 'preview' });
    cluster.put(main);
    cluster.expect('a.test', { namespace: 'shop', object: 'main' });
  });
});

describe('opengslb/readiness: "false"', () => {
  const annotations = { readiness: 'false' };
  const parent = { name: 'one' };
  const status = { parents: [parentStatus(parent, condition('Accepted', 'True'), condition('ResolvedRefs', 'False', 'RefNotPermitted'))] };
  const kinds = {
    'an Ingress': (meta: Meta) => ingress('a', ['a.test'], meta),
    'a route': (meta: Meta) => route('a', ['a.test'], [parent], { ...meta, status }),
    'a Service': (meta: Meta) => balancedService('a', 'a.test', meta),
  };
  for (const [kind, build] of Object.entries(kinds)) {
    test(`ends the drain of ${kind}`, () => {
      const cluster = givenCluster([service('web'), gateway('one', [{}]), build({ annotations: { readiness: 'true' } })]);
      assert.deepEqual(cluster.reasons(), ['shop/a Draining']);
      cluster.put(build({ annotations }));
      cluster.expect('a.test', { draining: null });
      assert.deepEqual(cluster.reasons(), []);
    });
  }

  test('leaves the Services of other objects counted', () => {
    const cluster = givenCluster([...web, ingress('other', [], { spec: idle, annotations }), main]);
    cluster.expect('a.test', { draining: null });
    cluster.remove(web[1]!);
    cluster.wait(1_000);
    cluster.expect('a.test', { draining: 'Service shop/web has no serving endpoint' });
  });

  test('drains nothing if it is mistyped at a restart', () => {
    const cluster = givenCluster([ingress('a', ['a.test'], { annotations: { readiness: 'flase' } })]);
    cluster.expect('a.test', { addresses: [], draining: null });
    assert.deepEqual(cluster.reasons(), ['shop/a InvalidAnnotation']);
  });
});
