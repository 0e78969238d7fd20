/** Objects that are new, move or return: the tables of `yielding-names.ts`, `wildcard-answer.ts`, `former-load-balancers.ts` and `deleted-primary.ts`. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runSteps } from '../../../../src/base/steps.ts';
import { loadBalancerNames } from '../../../../src/commands/kubernetes/cluster-placements.ts';
import { unservedNamesOf } from '../../../../src/commands/kubernetes/unserved-names.ts';
import { answerOf } from '../../../../src/projections/answers/answers.ts';
import { digest } from '../../../../src/projections/digest.ts';
import { evolve } from '../../../../src/projections/evolve.ts';
import { explainCandidate } from '../../../../src/projections/explain/candidates.ts';
import { detachedServices } from '../../../../src/projections/preview.ts';
import { allProblemsOf } from '../../../../src/projections/problems/rankings.ts';
import { serviceLossesOf } from '../../../../src/projections/readiness/service-losses.ts';
import { decodeState, encodeState } from '../../../../src/projections/snapshot.ts';
import { apps, inviting, pinnedCluster, reporting, shop, withClusters, withWildcard } from '../../../support/clusters.ts';
import * as given from '../../../support/given.ts';
import { failover } from '../../../support/traffic-moves.ts';

const { a, a6, b, c, checked, failing } = given;
const d = '192.0.2.44';
const checking = { overwatch: {} };
const manual = { routing_algorithm: 'failover', failback: 'manual', answers: undefined };

function answeredIn(state, name = shop): string[] {
  const variants = Object.values(answerOf(state, name)?.families ?? {}).flatMap((family) => family?.answerSet.variants ?? []);
  return [...new Set<string>(variants.flatMap(({ addresses }) => addresses))].sort();
}

function givenNode(configuration = withWildcard({}, [], checking), terms = {}) {
  const node = withClusters(configuration, terms);
  node.record(given.started());
  const problems = () => allProblemsOf(node.state, answerOf(node.state, shop));
  return {
    ...node,
    pass: (address: string, service = shop) => node.record(...[1, 2, 3].map(() => checked(address, 'ok', { service, port: 443 }))),
    fail: (address: string, service = shop) => node.record(...failing(address, { service, port: 443 })),
    remove: (cluster: string) => node.execute(reporting(cluster, { removed: [shop] })),
    answered: () => answeredIn(node.state),
    problems,
    status: () => problems().reduce((all, { severity, text }) => `${all}${severity}: ${text}\n`, ''),
    event: () => runSteps(unservedNamesOf(node.state, 'eu')).find(({ name }) => name === shop)?.reason ?? '',
    restarts: () => [decodeState(encodeState(node.state)), given.stateOf(given.at(node.state.at, given.restated(node.state)))],
  };
}

describe('a new name below a wildcard that serves', () => {
  function belowWildcard(settings = {}) {
    const node = givenNode(withWildcard(settings, [], checking));
    node.report('us', { name: apps, addresses: [d] });
    node.pass(d, apps);
    node.wait(3_000);
    return node;
  }

  for (const [what, words, check] of [
    ['fails its check', {}, 'fail'],
    ['has no pods', { draining: 'no endpoint' }, 'pass'],
    ['has the weight 0', { weight: 0 }, 'pass'],
  ] as const) {
    it(`keeps the answer of the wildcard while it ${what}, and reports that`, () => {
      const node = belowWildcard();
      node.report('eu', words);
      assert.deepEqual(node.answered(), [d]);
      node[check](a);
      for (const state of [node.state, ...node.restarts(), detachedServices(node.state, [shop])]) assert.deepEqual(answeredIn(state), [d]);
      const answer = answerOf(node.state, shop);
      for (const text of [node.status(), node.event(), explainCandidate(node.state, answer.candidates[0], answer)])
        assert.match(text, /clients receive the servers of \*\.apps\.example\.com/);
      assert.doesNotMatch(node.status(), /critical/);
      node.report('eu', {});
      node.pass(a);
      assert.deepEqual([node.answered(), node.status(), node.event()], [[a], '', '']);
    });
  }

  it('keeps its own fallback after it has served, and returns to the wildcard with the weight 0', () => {
    const node = belowWildcard({ when_all_unhealthy: 'last_healthy' });
    node.report('eu', {});
    node.pass(a);
    node.fail(a);
    for (const state of [node.state, ...node.restarts()]) assert.deepEqual(answeredIn(state), [a]);
    node.report('eu', { weight: 0 });
    assert.deepEqual(node.answered(), [d]);
    node.report('eu', {});
    assert.deepEqual(node.answered(), [d]);
  });

  it('changes with the wildcard, and uses a working spare if that fails', () => {
    const node = belowWildcard();
    node.report('eu', { weight: 0 });
    node.pass(a);
    const changed = failing(d, { service: apps, port: 443 }).flatMap((event) =>
      evolve(node.state, { node: '', v: 1, ...event, position: node.state.position + 1, at: node.state.at }),
    );
    assert.deepEqual([changed.includes(shop), node.answered()], [true, [a]]);
  });

  it('gives its own server to the clients that may not receive the wildcard', () => {
    const regions = [{ name: 'eu', allowed_regions: ['eu'] }, { name: 'us' }];
    const node = givenNode(withWildcard({}, [], { ...checking, regions }));
    node.report('us', { name: apps, addresses: [d] });
    node.pass(d, apps);
    node.report('eu', { weight: 0 });
    node.pass(a);
    const { views } = answerOf(node.state, shop).families.A;
    assert.deepEqual(node.answered(), [d]);
    assert.deepEqual(
      views.map(({ clients, answer }) => [clients, answer.answerSet.variants[0]?.addresses]),
      [[['eu'], [a]]],
    );
  });

  it('has no gap while it waits for its first primary', () => {
    const node = belowWildcard(manual);
    node.report('eu', {});
    node.pass(a);
    assert.deepEqual(node.answered(), [d]);
    node.wait(3_000);
    assert.deepEqual(node.answered(), [a]);
  });
});

describe('a load balancer whose status changes', () => {
  function serving(configuration?) {
    const node = givenNode(configuration);
    node.report('eu', {});
    node.pass(a);
    node.wait(5_000);
    return node;
  }

  it('stays through addresses that do not work, and leaves when one passes', () => {
    const node = serving();
    for (const address of [b, a6, c]) {
      node.report('eu', { addresses: [address] });
      node.fail(address);
      assert.deepEqual([node.reconcile(), node.answered(), answerOf(node.state, shop).candidates.length], [[], [a], 2]);
    }
    assert.match(node.event(), /192.0.2.3:443 is unhealthy.*the earlier address 192.0.2.1 stays/);
    assert.match(node.status(), /192.0.2.1 stays until the new address/);
    node.pass(c);
    assert.deepEqual([node.reconcile(), node.answered(), node.status()], [['server.deregistered'], [c], '']);
  });

  it('leaves at once if only the list becomes shorter, and follows drains while it stays', () => {
    const node = serving();
    node.report('eu', { addresses: [a, b] });
    node.pass(b);
    node.report('eu', { addresses: [b] });
    assert.deepEqual(node.answered(), [b]);
    node.report('us', { addresses: [d] });
    node.pass(d);
    node.report('eu', { addresses: [c], draining: 'no endpoint' });
    assert.deepEqual(node.answered(), [d]);
  });

  it('passes the primary to its own cluster', () => {
    const node = serving(withWildcard(manual, [], checking));
    node.execute(inviting('green', { region: 'eu' }));
    node.record(pinnedCluster('green'));
    node.report('green', { addresses: [b] });
    node.pass(b);
    node.report('eu', { addresses: [c] });
    node.fail(c);
    node.wait(1_000);
    assert.deepEqual(node.answered(), [a]);
    node.pass(c);
    node.reconcile();
    assert.deepEqual(node.answered(), [c]);
  });

  it('has spares, which are answered only if the others fail', () => {
    const node = givenNode(undefined, { dns_suffixes: ['example.org'] });
    node.report('eu', { spares: [b, 'lb.example.org'] });
    for (const address of [a, b]) node.pass(address);
    assert.deepEqual([node.answered(), [...loadBalancerNames(node.state)]], [[a], ['lb.example.org']]);
    node.fail(a);
    for (const state of [node.state, ...node.restarts()])
      assert.deepEqual([answeredIn(state), state.clusterNames], [[b], node.state.clusterNames]);
  });
});

for (const [kind, configuration] of Object.entries({
  derived: withWildcard(manual, [], checking),
  configured: withWildcard({}, [{ name: shop, regions: ['eu', 'us'], ...manual }], checking),
})) {
  describe(`the primary of a ${kind} name whose objects are deleted`, () => {
    const choosing = (to: string) => failover(to, { service: shop });

    /** A failure has moved the primary, so no entry names it. */
    function withPrimaryInUs() {
      const node = givenNode(configuration);
      const create = (cluster: string, address: string, words = {}) => {
        node.report(cluster, { addresses: [address], ...words });
        node.pass(address);
        node.wait(5_000);
      };
      create('eu', a);
      create('us', b);
      node.fail(a);
      node.pass(b);
      node.wait(300_000);
      node.pass(a);
      node.wait(1_000);
      assert.deepEqual(node.answered(), [b]);
      return { ...node, create };
    }

    for (const order of [
      ['eu', 'us'],
      ['us', 'eu'],
    ]) {
      it(`returns with another address and late pods, after deletions in ${order.join(' and ')}`, () => {
        const node = withPrimaryInUs();
        for (const cluster of order) {
          node.remove(cluster);
          assert.equal(node.answered().includes(a), false);
          node.wait(20_000);
        }
        node.wait(3_600_000);
        for (const state of node.restarts()) assert.deepEqual(state.deletedPrimaries, node.state.deletedPrimaries);
        node.report('eu', {});
        assert.deepEqual(node.answered(), []);
        node.create('eu', a);
        assert.match(node.status(), /cluster us has deleted the primary 192.0.2.2/);
        const before = digest(node.state);
        runSteps(serviceLossesOf(node.state, shop));
        assert.equal(digest(node.state), before);
        node.create('us', c, { draining: 'no endpoint' });
        assert.deepEqual(node.answered(), [c]);
        node.create('us', c);
        node.wait(300_000);
        assert.deepEqual([node.answered(), node.status(), node.state.deletedPrimaries.size], [[c], '', 0]);
      });
    }

    it('is lost after the wait, which is a problem until a person chooses', () => {
      const node = withPrimaryInUs();
      node.remove('us');
      node.wait(300_000);
      assert.deepEqual(node.answered(), [a]);
      node.remove('eu');
      node.create('us', b);
      node.create('eu', a);
      assert.deepEqual(node.answered(), [a]);
      assert.match(node.status(), /^warning: a standby took over because cluster us had deleted/);
      assert.match(node.problems()[0].command, /failover shop.apps.example.com --to eu/);
      node.execute(choosing('eu'));
      assert.deepEqual([node.status(), node.state.deletedPrimaries.size], ['', 0]);
    });

    it('is also lost to an unready standby that responds', () => {
      const node = withPrimaryInUs();
      node.report('eu', { draining: 'no endpoint' });
      node.remove('us');
      assert.deepEqual(node.answered(), []);
      node.wait(300_000);
      assert.deepEqual(node.answered(), [a]);
    });

    it('is not awaited after a choice, or if an operator removes its cluster', () => {
      const [chosen, forgotten] = [withPrimaryInUs(), withPrimaryInUs()];
      chosen.remove('us');
      chosen.execute(choosing('eu'));
      forgotten.execute({ kind: 'removeAgent', agent: 'us', reason: 'retired', force: true });
      for (const node of [chosen, forgotten]) assert.deepEqual([node.answered(), node.status()], [[a], '']);
    });
  });
}

describe('a deleted primary after a failover of its wildcard that the name cannot follow', () => {
  function withDeletedPrimary() {
    const node = givenNode(withWildcard(manual, [], checking));
    for (const [cluster, name, address] of [
      ['eu', shop, a],
      ['us', shop, b],
      ['eu', apps, c],
      ['us', apps, d],
    ]) {
      node.report(cluster, { name, addresses: [address] });
      node.pass(address, name);
      node.wait(5_000);
    }
    node.remove('eu');
    return node;
  }

  it('is still awaited, and later reported as lost, if the person chose its region', () => {
    const node = withDeletedPrimary();
    node.execute(failover('eu', { service: apps }));
    assert.deepEqual(node.answered(), []);
    assert.match(node.status(), /cluster eu has deleted the primary/);
    node.wait(300_000);
    node.execute(failover('eu', { service: apps }));
    assert.match(node.status(), /^warning: a standby took over because cluster eu had deleted/);
  });

  it('is forgotten at once if the person chose another region', () => {
    const node = withDeletedPrimary();
    node.wait(300_000);
    assert.equal(node.state.deletedPrimaries.size, 1);
    node.execute(failover(d, { service: apps }));
    assert.deepEqual([node.answered(), node.status(), node.state.deletedPrimaries.size], [[b], '', 0]);
  });
});

describe('a primary with `failover_between: regions`', () => {
  it('is awaited in its region, with both families', () => {
    const node = givenNode(withWildcard({ ...manual, failover_between: 'regions' }, [], checking));
    const create = (cluster: string, ...addresses: string[]) => {
      node.report(cluster, { addresses });
      for (const address of addresses) node.pass(address);
      node.wait(5_000);
    };
    create('eu', a, a6);
    create('us', b);
    node.remove('eu');
    assert.deepEqual(node.answered(), []);
    create('eu', c, a6);
    assert.deepEqual([node.answered(), node.status()], [[c, a6].sort(), '']);
  });
});

describe('a standby beside a primary that has failed', () => {
  it('is an outage while it waits for its takeover', () => {
    const node = givenNode(withWildcard(manual, [], checking));
    for (const [cluster, address] of Object.entries({ eu: a, us: b })) {
      node.report(cluster, { addresses: [address] });
      node.pass(address);
      node.wait(5_000);
    }
    for (const address of [b, a]) node.fail(address);
    node.wait(1_000);
    node.pass(b);
    assert.deepEqual(node.answered(), [a]);
    assert.match(node.status(), /critical: the healthy standby 192.0.2.2 waits until .*opengslb failover shop.apps.example.com --to us/);
  });
});
