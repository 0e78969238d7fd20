import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { balancedService, gateway, httpsListener, ingress, route } from '../../../../support/kubernetes/source-objects.ts';
import { givenCluster, web } from './given-cluster.ts';

type Annotations = Readonly<Record<string, string>>;

const tls = { tls: [{ hosts: ['a.test'] }] };
const routed = (listener: object) => (annotations: Annotations) => [
  ...web,
  gateway('one', [listener]),
  route('a', ['a.test'], [{ name: 'one' }], { annotations }),
];
const balanced =
  (...ports: readonly object[]) =>
  (annotations: Annotations) => [balancedService('web', 'a.test', { spec: { ports }, annotations }), web[1]!];

const objects = {
  'an Ingress': (annotations: Annotations) => [...web, ingress('a', ['a.test'], { annotations })],
  'an Ingress with TLS': (annotations: Annotations) => [...web, ingress('a', ['a.test'], { annotations, spec: tls })],
  'a route with HTTP on 8080': routed({ port: 8080 }),
  'a route with HTTPS on 8443': routed({ ...httpsListener, port: 8443 }),
  'a Service with 22, 80 and 443': balanced({ port: 22 }, { port: 80 }, { port: 443 }),
  'a Service with 8080 and HTTPS on 8443': balanced({ port: 8080 }, { port: 8443, name: 'https' }),
  'a Service with 9000': balanced({ port: 9000 }),
};

describe('the check', () => {
  const cases: readonly (readonly [keyof typeof objects, Annotations, string, number])[] = [
    ['an Ingress', { check: 'https' }, 'https', 443],
    ['an Ingress', { check: 'https', port: '8443' }, 'https', 8443],
    ['an Ingress', { check: 'tcp' }, 'tcp', 80],
    ['an Ingress', { port: '443' }, 'https', 443],
    ['an Ingress', { port: '443', check: 'http' }, 'http', 443],
    ['an Ingress with TLS', { check: 'http' }, 'http', 80],
    ['an Ingress with TLS', { check: 'tcp' }, 'tcp', 443],
    ['a route with HTTP on 8080', { check: 'https' }, 'https', 443],
    ['a route with HTTP on 8080', { check: 'http' }, 'http', 8080],
    ['a route with HTTP on 8080', { port: '443' }, 'https', 443],
    ['a route with HTTPS on 8443', { check: 'https' }, 'https', 8443],
    ['a route with HTTPS on 8443', { check: 'http' }, 'http', 80],
    ['a route with HTTPS on 8443', { check: 'tcp' }, 'tcp', 8443],
    ['a Service with 22, 80 and 443', { check: 'https' }, 'https', 443],
    ['a Service with 22, 80 and 443', { check: 'http' }, 'http', 80],
    ['a Service with 22, 80 and 443', { check: 'tcp' }, 'tcp', 22],
    ['a Service with 22, 80 and 443', { port: '443' }, 'tcp', 443],
    ['a Service with 8080 and HTTPS on 8443', { check: 'https' }, 'https', 8443],
    ['a Service with 8080 and HTTPS on 8443', { check: 'http' }, 'http', 8080],
    ['a Service with 9000', { check: 'https' }, 'https', 9000],
  ];
  for (const [object, annotations, check, port] of cases) {
    test(`of ${object} and ${JSON.stringify(annotations)} is ${check} on port ${port}`, () => {
      const cluster = givenCluster(objects[object](annotations));
      cluster.expect('a.test', { check, port, healthPath: null });
      assert.deepEqual(cluster.reasons(), []);
    });
  }

  for (const object of ['an Ingress', 'a Service with 9000'] as const) {
    test(`of ${object} has no health path if it is tcp, and the object is warned`, () => {
      const cluster = givenCluster(objects[object]({ check: 'tcp', 'health-path': '/up' }));
      cluster.expect('a.test', { check: 'tcp', healthPath: null });
      assert.match(cluster.reasons().join(), /^shop\/\w+ IgnoredAnnotation$/);
      assert.match(cluster.texts(), /health-path does not apply to a tcp check/);
    });
  }

  test('of a shared host is that of the annotation, on the port of the object with TLS', () => {
    const annotations = { check: 'tcp' };
    const cluster = givenCluster([...web, ingress('plain', ['a.test'], { annotations }), ingress('secure', ['a.test'], { spec: tls })]);
    cluster.expect('a.test', { object: 'plain', check: 'tcp', port: 80 });
    cluster.put(ingress('secure', ['a.test'], { spec: tls, annotations }));
    cluster.expect('a.test', { object: 'secure', check: 'tcp', port: 443 });
    assert.deepEqual(cluster.reasons(), []);
    cluster.put(ingress('plain', ['a.test'], { annotations: { check: 'http' } }));
    assert.deepEqual(cluster.reasons(), ['shop/plain IgnoredAnnotation']);
  });

  test('of a route stays when its Gateway is deleted', () => {
    const cluster = givenCluster(objects['a route with HTTPS on 8443']({ check: 'tcp' }));
    assert.deepEqual(cluster.remove(gateway('one', [])), []);
  });
});
