/** The reports of Kubernetes clusters on an overwatch: the truth tables of `cluster-reports.ts`, `cluster-placements.ts` and `derived-domains.ts`. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runSteps } from '../../../../../src/base/steps.ts';
import { mayWithdraw } from '../../../../../src/commands/agents/server-owner.ts';
import { unknownService } from '../../../../../src/commands/configuration/unknown-service.ts';
import { loadBalancerNames } from '../../../../../src/commands/kubernetes/cluster-placements.ts';
import { unservedNamesOf } from '../../../../../src/commands/kubernetes/unserved-names.ts';
import { serversMax } from '../../../../../src/commands/servers/servers.ts';
import { answerOf } from '../../../../../src/projections/answers/answers.ts';
import { digest } from '../../../../../src/projections/digest.ts';
import { checkSettingsOf } from '../../../../../src/projections/health/check-settings.ts';
import { allProblemsOf } from '../../../../../src/projections/problems/rankings.ts';
import { serversIn, serversOf } from '../../../../../src/projections/servers/registry.ts';
import { decodeState, encodeState } from '../../../../../src/projections/snapshot.ts';
import { apps, hostOfCluster, inviting, pinnedCluster, reporting, shop, withClusters, withWildcard } from '../../../../support/clusters.ts';
import * as given from '../../../../support/given.ts';

const { a, a6, applying, b, c, changing, checked, failing, resolved } = given;
const checking = { overwatch: {} };
const ofShop = { service: shop, port: 443 };
const unserved = ({ state }, cluster = 'eu') => runSteps(unservedNamesOf(state, cluster));
const reasons = (node, cluster = 'eu') =>
  unserved(node, cluster)
    .map(({ reason }) => reason)
    .join();
const zoneWith = (...records) => withWildcard({}, [], { dns: { zones: [{ name: 'example.com', records }] } });

function inBoth(configuration = withWildcard(), terms = {}) {
  const node = withClusters(configuration, terms);
  node.report('eu', {});
  node.report('us', { addresses: [b] });
  return node;
}

describe('a name of clusters', () => {
  it('has its own answer with the settings of its wildcard, and follows their changes', () => {
    const node = inBoth(withWildcard({ ttl: 7, aliases: ['apps.example.com'] }));
    node.report('eu', { name: 'blog.apps.example.com', addresses: [c] });
    assert.deepEqual([node.answered(), node.answered('blog.apps.example.com'), node.answered(apps)], [[a, b], [c], []]);
    assert.equal(answerOf(node.state, shop).ttlSeconds, 7);
    node.execute(changing('domain', apps, { routing_algorithm: 'failover', regions: ['us', 'eu'], ttl: 9 }));
    assert.deepEqual([answerOf(node.state, shop).ttlSeconds, answerOf(node.state, shop).algorithm], [9, 'failover']);
    assert.equal(node.state.configuration.domains.get(shop).aliases, undefined);
  });

  it('is checked with its name, and with a health path only if it has one', () => {
    const node = withClusters(withWildcard({}, [], checking));
    const checkOf = (words, name = shop) => {
      node.report('eu', { name, ...words });
      const { type, host, path, expectedStatus } = checkSettingsOf(node.state.configuration, [...serversOf(node.state.registry, name)][0]);
      return [type, host, path, expectedStatus.flat().join('-')];
    };
    assert.deepEqual(checkOf({}), ['https', shop, '/', '200-499']);
    assert.deepEqual(checkOf({ check: 'http', healthPath: '/ready' }), ['http', shop, '/ready', '200-299']);
    assert.equal(checkOf({}, apps)[1], 'opengslb-check.apps.example.com');
  });

  it('keeps the default check that 0.8.0 stored, until the inherited path has passed', () => {
    const node = withClusters(withWildcard({ health_check: { path: '/ready' } }, [], checking));
    node.report('eu', {});
    const health_check = { type: 'https', path: '/', expected_status: ['200-499'] };
    const data = { ...ofShop, address: a, region: 'eu', weight: 100, host: shop, agent: 'eu', health_check };
    node.record({ type: 'server.updated', data }, checked(a, 'ok', ofShop));
    node.report('eu', { weight: 50 });
    assert.equal(checkSettingsOf(node.state.configuration, [...serversOf(node.state.registry, shop)][0]).path, '/ready');
    assert.deepEqual(node.state.pendingChecks.get(shop)?.get(`${a}:443`)?.old.own, health_check);
  });

  it('leaves a cluster without endpoints, and one whose check fails', () => {
    const node = inBoth(withWildcard({}, [], checking));
    node.record(checked(a, 'ok', ofShop), checked(b, 'ok', ofShop));
    assert.deepEqual(node.report('eu', { draining: 'no endpoint' }), ['cluster.reported', 'drain.started']);
    assert.deepEqual([node.answered(), unserved(node)], [[b], []]);
    assert.deepEqual(node.report('eu', {}), ['cluster.reported', 'drain.ended']);
    node.record(...failing(b, ofShop));
    assert.deepEqual(node.answered(), [a]);
    assert.match(reasons(node, 'us'), /^192.0.2.2:443 is unhealthy by health checks/);
  });

  it('gives a cluster the same weight however many addresses it has', () => {
    const node = withClusters();
    node.report('eu', { addresses: [a, b, a6], weight: 300 });
    assert.deepEqual(
      [...serversOf(node.state.registry, shop)].map(({ weight }) => weight),
      [150, 150, 300],
    );
  });

  it('keeps a healthy address until the next one passes, unless it drains', () => {
    for (const [draining, expected] of [
      [null, [a, b]],
      ['no endpoint', [b]],
    ]) {
      const node = inBoth(withWildcard({}, [], checking));
      node.record(checked(a, 'ok', ofShop), checked(b, 'ok', ofShop));
      node.wait(1_000);
      node.report('eu', { addresses: [c], draining });
      assert.deepEqual(node.answered(), expected);
      node.record(checked(c, 'ok', ofShop));
      node.reconcile();
      assert.deepEqual(node.answered(), draining === null ? [b, c] : [b]);
    }
  });

  it('is no problem of its wildcard, which needs no server', () => {
    const { state } = inBoth();
    assert.deepEqual(allProblemsOf(state, answerOf(state, apps)), []);
  });

  it('is denied by the wildcard only after each cluster has listed all its names', () => {
    const node = withClusters();
    const isDenied = () => answerOf(node.state, apps).families.A.answerSet.isNodata === true;
    const all = { range: { after: null, through: null } };
    for (const [cluster, words] of [
      ['eu', all],
      ['us', { ...all, kinds: ['Service'] }],
      ['us', { range: { after: null, through: shop } }],
    ]) {
      node.execute(reporting(cluster, words));
      assert.equal(isDenied(), false);
    }
    node.execute(reporting('us', { range: { after: shop, through: null } }));
    node.execute(reporting('us', { kinds: [], problems: [{ reason: 'down', remedy: 'start it' }] }));
    assert.equal(isDenied(), true);
    for (const lose of [() => node.record(given.started()), () => node.wait(60_000)]) {
      node.record(given.received(given.heartbeat(node.state.position, { agent: 'eu', claims: given.claims() })));
      lose();
      assert.equal(isDenied(), false);
      for (const cluster of ['eu', 'us']) node.execute(reporting(cluster, {}));
      assert.equal(isDenied(), true);
    }
  });

  it('is explained by its label if it is missing', () =>
    assert.match(unknownService(inBoth().state, `x.${shop}`).remedy, /opengslb\/enabled/));

  it('survives a snapshot and a checkpoint', () => {
    const node = inBoth();
    node.execute(reporting('eu', { problems: [{ reason: 'forbidden', remedy: 'allow it' }] }));
    const restored = given.stateOf(given.at(node.state.at, given.restated(node.state)));
    for (const state of [decodeState(encodeState(node.state)), restored]) {
      assert.deepEqual([state.clusterNames, state.clusterStatuses], [node.state.clusterNames, node.state.clusterStatuses]);
      assert.deepEqual(state.configuration.domains.get(shop), node.state.configuration.domains.get(shop));
    }
    assert.equal(digest(decodeState(encodeState(node.state))), digest(node.state));
  });
});

describe('only a deletion removes a name', () => {
  it('removes the domain with its last cluster', () => {
    const node = inBoth();
    assert.deepEqual(node.execute(reporting('eu', { removed: [shop] })), ['cluster.reported', 'server.deregistered']);
    assert.deepEqual(node.execute(reporting('us', { removed: [shop] })), ['cluster.reported', 'server.deregistered', 'domain.removed']);
  });

  it('removes what a range lacks, within its bounds', () => {
    const node = withClusters();
    const names = ['a', 'b', 'c', 'd'].map((label) => `${label}.apps.example.com`);
    node.report('eu', ...names.map((name) => ({ name })));
    node.execute(reporting('eu', { range: { after: names[0], through: names[2] }, names: [hostOfCluster({ name: names[1] })] }));
    assert.deepEqual([...node.state.registry.keys()], [names[0], names[1], names[3]]);
    node.execute(reporting('eu', { range: { after: null, through: null } }));
    assert.equal(node.state.registry.size, 0);
  });

  it('keeps names of a kind that the agent could not list, also against another kind', () => {
    const node = inBoth();
    const blind = { kinds: ['Service'], range: { after: null, through: null } };
    assert.deepEqual(node.execute(reporting('eu', blind)), []);
    assert.deepEqual(node.execute(reporting('eu', { ...blind, names: [hostOfCluster({ kind: 'Service', addresses: [c] })] })), []);
  });

  it('keeps the load balancer when the status is empty or not permitted, and still drains it', () => {
    for (const addresses of [[], ['169.254.169.254']]) {
      const node = inBoth();
      assert.deepEqual(node.report('eu', { addresses, draining: 'no endpoint' }), ['cluster.reported', 'drain.started']);
      node.report('eu', { addresses });
      assert.deepEqual(node.answered(), [a, b]);
    }
  });

  it('changes nothing when the agent is stale, has left, or is past remove_after', () => {
    const node = inBoth();
    node.record(given.received(given.heartbeat(1, { agent: 'eu', claims: given.claims() })));
    node.record({ type: 'agent.left', data: { agent: 'eu', boot: 9, sequence: 9 } });
    node.wait(86_400_000);
    assert.deepEqual([node.execute({ kind: 'forgetAgent', agent: 'eu' }), node.reconcile(), node.answered()], [[], [], [a, b]]);
  });

  it('keeps the servers of a name whose new address exceeds the limit of servers', () => {
    const node = inBoth();
    const addresses = Array.from({ length: 64 }, (_, index) => `10.0.0.${index + 1}`);
    node.report(
      'us',
      ...Array.from({ length: Math.ceil(serversMax / 64) }, (_, index) => ({ name: `n${index}.apps.example.com`, addresses })),
    );
    assert.equal(serversIn(node.state.registry), serversMax);
    node.report('eu', { addresses: [c] });
    assert.deepEqual(node.answered(), [a, b]);
    assert.match(reasons(node), /limit of 20000 servers/);
  });

  it('records nothing for a repeated report', () => assert.deepEqual(inBoth().report('eu', {}), []));
});

describe('a cluster cannot take', () => {
  const rows = [
    [
      'a name outside its invitation',
      withWildcard({}, [{ name: 'www.example.com', regions: ['eu'] }]),
      { name: 'www.example.com' },
      /outside the invitation/,
    ],
    ['an alias', withWildcard({}, [{ name: 'www.example.com', regions: ['eu'], aliases: [shop] }]), {}, /alias of www/],
    ['an address record', zoneWith({ name: 'shop.apps', type: 'A', address: c }), {}, /record of type A$/],
    ['a CNAME', zoneWith({ name: 'shop.apps', type: 'CNAME', target: 'example.org.' }), {}, /record of type CNAME/],
    ['a delegated name', zoneWith({ name: 'shop.apps', type: 'NS', target: 'ns.example.org.' }), { name: `a.${shop}` }, /is delegated/],
    ['another zone', withWildcard({}, [], { dns: { zones: [{ name: 'example.com' }, { name: shop }] } }), {}, /in the zone shop/],
    [
      'a nameserver',
      withWildcard({}, [], { dns: { zones: [{ name: 'apps.example.com' }] } }),
      { name: 'ns7.apps.example.com' },
      /nameserver/,
    ],
    ['the name of a challenge', withWildcard(), { name: `_acme-challenge.${shop}` }, /no host name/],
    ['a name behind proxies', withWildcard({}, [{ name: shop, regions: ['eu'], behind: apps }]), {}, /proxies/],
    ['a domain without its region', withWildcard({}, [{ name: shop, regions: ['us'] }]), {}, /does not have the region eu/],
    [
      'a loopback address',
      withWildcard({}, [], { overwatch: { server_networks: ['10.0.0.0/8'] } }),
      { addresses: ['127.0.0.1'] },
      /outside the networks/,
    ],
    ['a host name without a suffix', withWildcard(), { addresses: [], dnsNames: ['lb.example.org'] }, /not permitted/],
  ];
  for (const [what, configuration, words, reason] of rows) {
    it(what, () => {
      const node = withClusters(configuration);
      assert.deepEqual(node.report('eu', words, { name: 'other.apps.example.com' }), [
        'cluster.reported',
        'domain.derived',
        'server.registered',
      ]);
      assert.deepEqual([...node.state.registry.keys()], ['other.apps.example.com']);
      assert.match(reasons(node), reason);
    });
  }

  it('an address outside the networks of its invitation, or of another cluster', () => {
    const node = withClusters(withWildcard(), { networks: [`${a}/32`, `${b}/32`] });
    node.report('eu', { addresses: [a, c] });
    node.report('us', { addresses: [a, b] });
    assert.deepEqual(
      [...serversOf(node.state.registry, shop)].map(({ agent, address }) => `${agent} ${address}`),
      [`eu ${a}`, `us ${b}`],
    );
    assert.match(reasons(node), /192.0.2.3 is outside/);
    assert.match(reasons(node, 'us'), /192.0.2.1 is the load balancer of cluster eu/);
  });

  it('a name with configured servers, unless its invitation lists the name', () => {
    const regions = [{ name: 'eu', servers: [{ address: c, port: 443, service: shop }] }, { name: 'us' }];
    const node = withClusters(withWildcard({}, [{ name: shop, regions: ['eu'], answers: 'all' }], { regions }));
    node.report('eu', {});
    assert.deepEqual(node.answered(), [c]);
    node.execute(inviting('eu', { names: [apps, shop] }, true));
    node.reconcile();
    assert.deepEqual(node.answered(), [a, c]);
  });

  it('the names of a cluster, as an agent with another token', () => {
    const node = inBoth();
    node.record(given.pinned('web-1', { services: [shop, apps] }));
    assert.equal(node.report('web-1', { addresses: [c] }), 'unknown-agent');
    const [server] = serversOf(node.state.registry, shop);
    assert.equal(mayWithdraw(node.state, { ...node.state.trust.get('web-1'), address: `${a}:7946` }, server, server), false);
  });
});

describe('a namespace', () => {
  it('cannot take a name from another namespace in another cluster, until that deletes it', () => {
    const node = withClusters();
    node.report('us', { addresses: [b] });
    node.report('eu', { namespace: 'other' });
    assert.deepEqual([node.answered(), node.reconcile()], [[b], []]);
    assert.match(reasons(node), /belongs to the namespace shop in cluster us/);
    node.execute(reporting('us', { removed: [shop] }));
    assert.deepEqual(node.answered(), [a]);
  });

  it('reserves no name with an object that has no load balancer', () => {
    const node = withClusters();
    node.report('eu', { namespace: 'other', addresses: [] });
    node.report('us', { addresses: [b] });
    assert.deepEqual(node.answered(), [b]);
  });

  it('does not inherit the place of another one in its own cluster', () => {
    const node = inBoth();
    node.report('eu', { namespace: 'other' });
    assert.deepEqual([node.answered(), node.reconcile()], [[b], []]);
  });

  it('may differ between clusters that assign the name, in whichever order they report', () => {
    for (const order of [
      ['eu', 'us'],
      ['us', 'eu'],
    ]) {
      const node = withClusters();
      const report = (cluster, isAssigned) =>
        node.report(cluster, { namespace: `shop-${cluster}`, isAssigned, addresses: [cluster === 'eu' ? a : b] });
      for (const cluster of order) report(cluster, cluster === 'us');
      assert.deepEqual(node.answered(), [b]);
      report('eu', true);
      assert.deepEqual(node.answered(), [a, b]);
    }
  });
});

describe('a load balancer with a host name', () => {
  it('is looked up only within the suffixes, and keeps the earlier servers until it has addresses', () => {
    const node = inBoth(withWildcard(), { dns_suffixes: ['elb.example.org'] });
    node.report('eu', { addresses: [], dnsNames: ['x.elb.example.org', 'xelb.example.org'] });
    assert.deepEqual([[...loadBalancerNames(node.state)], node.answered()], [['x.elb.example.org'], [a, b]]);
    node.record(resolved('x.elb.example.org', c, '169.254.169.254'));
    node.reconcile();
    assert.deepEqual(node.answered(), [b, c]);
    node.execute(applying(withWildcard({ ttl: 11 })));
    assert.deepEqual([node.state.dnsNames.has('x.elb.example.org'), node.reconcile()], [true, []]);
  });
});

describe('operators', () => {
  it('drain a cluster by its region or its agent, but not the last one', () => {
    for (const drain of [given.drainingRegion, (agent) => ({ kind: 'cordonAgent', agent, reason: 'upgrade', force: false })]) {
      const node = inBoth();
      node.execute(drain('eu'));
      assert.deepEqual([node.answered(), node.execute(drain('us'))], [[b], 'would-empty-service']);
    }
  });

  it('give one name settings of its own, and take them back, without a gap', () => {
    const node = inBoth(withWildcard({ ttl: 7 }));
    assert.deepEqual(node.execute(changing('domain', shop, { routing_algorithm: 'weighted' })), ['domain.changed']);
    assert.deepEqual([answerOf(node.state, shop).algorithm, answerOf(node.state, shop).ttlSeconds], ['weighted', 7]);
    node.execute(changing('domain', shop, 'remove'));
    assert.deepEqual([answerOf(node.state, shop).algorithm, node.answered(), node.reconcile()], ['round-robin', [a, b], []]);
  });

  it('need force to remove the wildcard or its regions, or to put a record in the place of a name', () => {
    const other = { name: 'www.example.com', regions: ['eu'] };
    const record = { name: 'shop.apps', type: 'CNAME', target: 'example.org.' };
    const commands = [
      changing('domain', apps, 'remove'),
      changing('domain', apps, { aliases: [shop] }),
      changing('domain', apps, { regions: ['asia'] }),
      applying(withWildcard({}, [], { domains: [other] })),
      applying(withWildcard({}, [other], { dns: { zones: [{ name: 'example.com', records: [record] }] } })),
      { kind: 'setRecords', owner: shop, type: 'CNAME', records: [{ ...record, name: `${shop}.` }], force: false },
    ];
    for (const command of commands) {
      const node = inBoth(withWildcard({}, [other], { regions: [{ name: 'eu' }, { name: 'us' }, { name: 'asia' }] }));
      assert.equal(node.execute(command), 'would-empty-service', JSON.stringify(command).slice(0, 100));
    }
  });

  it('cannot change or remove the server of a cluster, which its report would restore', () => {
    for (const kind of ['updateServer', 'deregisterServer'])
      assert.equal(inBoth().execute({ kind, ...ofShop, address: a, weight: 5, force: true }), 'cluster-server');
  });

  it('add another server to a name of clusters only if their invitations list it', () => {
    const node = inBoth(withWildcard({}, [], given.unchecked));
    const register = () => node.execute({ kind: 'registerServer', ...ofShop, address: c, region: 'eu', weight: 100, force: false });
    for (const cluster of ['eu', 'us']) {
      assert.equal(register(), 'cluster-server');
      node.execute(inviting(cluster, { names: [apps, shop] }, true));
    }
    assert.deepEqual([register(), node.reconcile(), node.answered()], [['server.registered'], [], [a, b, c]]);
  });

  it('cordon an invited cluster before its agent enrolls', () => {
    const node = inBoth();
    node.execute(inviting('green', { region: 'eu' }));
    assert.deepEqual(node.execute({ kind: 'cordonAgent', agent: 'green', reason: 'not ready', force: false }), ['agent.cordoned']);
    node.record(pinnedCluster('green'));
    node.report('green', { addresses: [c] });
    assert.deepEqual([node.answered(), [...serversOf(node.state.registry, shop)].length], [[a, b], 3]);
  });

  it('get the names back with the wildcard, without the agents', () => {
    const other = { name: 'www.example.com', regions: ['eu'] };
    const node = inBoth(withWildcard({}, [other]));
    node.execute(changing('domain', apps, 'remove', true));
    node.reconcile();
    assert.equal(node.state.registry.size, 0);
    node.undo();
    node.reconcile();
    assert.deepEqual(node.answered(), [a, b]);
  });

  it('remove a cluster with its invitation, on peers too', () => {
    for (const kind of ['removeAgent', 'revokeAgent']) {
      const [node, peer] = [inBoth(), inBoth()];
      for (const each of [node, peer]) each.wait(1_000);
      node.execute({ kind, agent: 'eu', reason: 'retired', force: true });
      peer.mergeFrom(node.state);
      for (const each of [node, peer]) assert.deepEqual([each.answered(), each.state.clusterNames.has('eu')], [[b], false]);
      assert.deepEqual(node.execute(inviting('eu')), []);
    }
  });

  it('cannot invite a cluster twice, for a missing domain or region, or with terms that drop its names', () => {
    const node = inBoth(withWildcard({}, [{ name: 'www.example.com', regions: ['eu'] }]));
    node.record(given.pinned('web-1'));
    const commands = [
      inviting('eu'),
      inviting('web-1', { region: 'eu' }),
      inviting('new', { region: 'eu' }, true),
      inviting('new', { region: 'asia' }),
      inviting('new', { region: 'eu', names: ['*.example.org'] }),
      inviting('eu', { names: ['www.example.com'] }, true),
      inviting('eu', { networks: ['10.0.0.0/8'] }, true),
    ];
    for (const command of commands) assert.equal(node.execute(command), 'cannot-invite', JSON.stringify(command));
  });
});
