import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { balancedService, balancer, ingress, rule, service, slice } from '../../../../../support/kubernetes/source-objects.ts';
import { givenCluster, web } from '../../../../../unit/inputs/discovery/kubernetes/given-cluster.ts';

const drained = { draining: 'Service shop/web has no serving endpoint' };

describe('a name drains', () => {
  test('150 ms after its last endpoint, and returns at once', () => {
    const cluster = givenCluster([...web, slice('web-2', 'web'), ingress('a', ['a.test'])]);
    assert.deepEqual([cluster.remove(web[1]!), cluster.table.nextDrainAt()], [[], undefined]);
    assert.deepEqual([cluster.put(slice('web-2', 'web', [{ ready: false }])), cluster.table.nextDrainAt()], [[], 150]);
    assert.deepEqual([cluster.wait(149), cluster.wait(1), cluster.table.nextDrainAt()], [[], ['a.test'], undefined]);
    cluster.expect('a.test', drained);
    assert.deepEqual([cluster.put(web[1]!), cluster.reasons()], [['a.test'], []]);
  });

  test('not when a slice is deleted just before its successor is added', () => {
    const cluster = givenCluster([...web, ingress('a', ['a.test'])]);
    const changes = [cluster.remove(web[1]!), cluster.wait(100), cluster.put(slice('web-2', 'web')), cluster.wait(1_000)];
    changes.push(cluster.remove(slice('web-2', 'web')), cluster.wait(100));
    assert.deepEqual(changes.flat(), []);
  });

  test('not while the endpoints may be outdated', () => {
    const cluster = givenCluster([...web, ingress('a', ['a.test'])]);
    cluster.update({ areEndpointsCurrent: false });
    const moved = (weight: string) => ingress('a', [], { spec: { rules: [rule('a.test', 'new')] }, annotations: { weight } });
    assert.deepEqual([cluster.put(moved('100')), cluster.wait(60_000)], [[], []]);
    cluster.put(moved('5'));
    cluster.expect('a.test', { draining: null });
    assert.deepEqual(cluster.update({ areEndpointsCurrent: true }), ['a.test']);
    cluster.expect('a.test', { draining: 'Service shop/new does not exist' });
  });

  test('if any of its Services has no endpoint, and the other hosts of the object do not', () => {
    const rules = [rule('a.test', 'api'), rule('a.test', 'web'), rule('b.test', 'api')];
    const cluster = givenCluster([web[0]!, service('api'), slice('api-1', 'api'), ingress('a', [], { spec: { rules } })]);
    cluster.expect('a.test', drained);
    cluster.expect('b.test', { draining: null });
  });
});

describe('ownership', () => {
  const [older, newer] = [ingress('a', ['a.test'], { namespace: 'old' }), ingress('a', ['a.test', 'b.test'])];
  const foreign = (hosts: readonly string[]) => ingress('a', hosts, { namespace: 'old', status: balancer('192.0.2.66') });

  test('goes to the oldest object, and the other hosts of the loser are served', () => {
    const cluster = givenCluster([...web, newer, foreign(['a.test', 'c.test'])]);
    cluster.expect('a.test', { namespace: 'shop', addresses: ['192.0.2.1'], draining: null, isAssigned: false });
    assert.deepEqual([cluster.hosts(), cluster.stored.at(-1)], [['a.test', 'b.test', 'c.test'], { 'a.test': 'shop' }]);
    assert.match(cluster.texts(), /a\.test belongs to the namespace shop/);
  });

  test('is not taken by an edit of an older object, also after a restart', () => {
    const cluster = givenCluster([...web, foreign([]), newer]);
    assert.deepEqual(cluster.stored, [{}]);
    assert.deepEqual([cluster.put(foreign(['a.test'])), cluster.reasons()], [[], ['old/a HostConflict']]);
    const restarted = givenCluster([...web, older, newer], { holders: { ...cluster.stored.at(-1), 'deleted.test': 'shop' } });
    restarted.expect('a.test', { namespace: 'shop' });
    assert.deepEqual(restarted.stored.at(-1), { 'a.test': 'shop' });
  });

  test('stays with the namespace while any of its objects has the name, and then passes on', () => {
    const cluster = givenCluster([...web, newer, older, ingress('successor', ['a.test'])]);
    cluster.remove(newer);
    cluster.expect('a.test', { namespace: 'shop', object: 'successor' });
    cluster.remove(ingress('successor', []));
    cluster.expect('a.test', { namespace: 'old' });
    assert.deepEqual(cluster.stored, [{}, { 'a.test': 'shop' }, {}]);
  });

  test('is not won while the kind of the holder is unlisted', () => {
    const objects = [...web, newer, balancedService('tcp', 'a.test,b.test', { namespace: 'other' })];
    const cluster = givenCluster(objects, { kinds: ['Service'], holders: { 'a.test': 'shop' } });
    assert.deepEqual([cluster.hosts(), cluster.stored.length], [['b.test'], 1]);
    cluster.update({ kinds: ['Ingress', 'HTTPRoute', 'Service'] });
    for (const host of ['a.test', 'b.test']) cluster.expect(host, { namespace: 'shop' });
  });

  test('follows the most specific assignment, before age and stored holders', () => {
    const hosts = ['a.test', 'b.a.x.test', '*.x.test', 'own.x.test', 'x.test', 'free.example'];
    const assignments = { '*.test': ['old'], '*.x.test': ['third', 'shop'], 'own.x.test': ['old'], 'a.test': ['shop'] };
    const cluster = givenCluster([...web, foreign(hosts), ingress('a', hosts)], { assignments, holders: { 'a.test': 'old' } });
    const owners = hosts.map((host) => `${cluster.table.names.get(host)?.namespace} ${cluster.table.names.get(host)?.isAssigned}`);
    assert.deepEqual(owners, ['shop true', 'shop true', 'shop true', 'old true', 'old true', 'old false']);
    assert.match(cluster.texts(), /b\.a\.x\.test is assigned to the namespace third or shop/);
    assert.deepEqual(cluster.stored.at(-1), { 'free.example': 'old' });
    cluster.remove(ingress('a', []));
    assert.equal(cluster.table.names.has('a.test'), false);
  });

  test('of a wildcard is apart from that of the names below it', () => {
    const cluster = givenCluster([...web, ingress('a', ['*.x.test'])]);
    assert.deepEqual([cluster.put(foreign(['a.b.x.test'])), cluster.hosts()], [['a.b.x.test'], ['*.x.test', 'a.b.x.test']]);
  });
});

describe('many objects', () => {
  test('cost a change no more work than few', () => {
    const application = (name: string) => [
      service(name),
      slice(name, name),
      ingress(name, [], { spec: { rules: [rule(`${name}.test`, name)] } }),
    ];
    for (const count of [5, 500]) {
      const objects = Array.from({ length: count }, (_, index) => application(`n${index}`)).flat();
      const cluster = givenCluster(objects);
      const before = cluster.computed();
      assert.deepEqual(cluster.put(...objects, slice('n1', 'n1', [{ ready: true }, { ready: false }])), []);
      assert.equal(cluster.computed(), before);
      assert.deepEqual(cluster.put(ingress('n1', ['n1.test'])), []);
      assert.deepEqual([cluster.wait(150), cluster.computed() - before], [['n1.test'], 3]);
    }
  });

  test('have at most 10,000 names: the oldest, and the next one when there is room', () => {
    const hosts = Array.from({ length: 9_999 }, (_, index) => `n${index}.test`);
    const [many, second, third] = [ingress('many', hosts), ingress('second', ['z.test']), ingress('third', ['a.test'])];
    const cluster = givenCluster([...web, ingress('many', []), ingress('second', [])]);
    cluster.put(third, second, many);
    assert.deepEqual([cluster.table.names.size, cluster.table.excess(), cluster.reasons()], [10_000, 1, ['shop/third TooManyNames']]);
    assert.deepEqual([cluster.remove(second), cluster.table.excess(), cluster.reasons()], [['z.test', 'a.test'], 0, []]);
  });
});
