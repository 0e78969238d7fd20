/** The names of a displaced cluster: the table of `kept-names.ts`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasDeadKeptName } from '../../../../src/commands/kubernetes/kept-names.ts';
import { hostOfCluster, pinnedCluster, reporting, shop, withClusters, withWildcard } from '../../../support/clusters.ts';
import { a, at, b, checked, failing, restated, server_networks, started, stateOf } from '../../../support/given.ts';

const ofShop = { service: shop, port: 443 };
const [moved, blog] = [hostOfCluster({ addresses: [b] }), hostOfCluster({ name: 'blog.apps.example.com' })];

/** The cluster `one` has reported the shop, and `copy` holds its identity. */
function displaced(binding = {}) {
  const node = withClusters(withWildcard({}, [], { overwatch: { server_networks } }));
  let sequence = 0;
  const bind = (uid, words = {}) => node.record({ type: 'cluster.bound', data: { agent: 'eu', uid, displaced: null, ...words } });
  const list = (names, invitedAt = 1) =>
    node.execute(reporting('eu', { names, range: { after: null, through: null }, mark: { boot: 1, sequence: ++sequence }, invitedAt }));
  const stored = (state = node.state) => {
    const report = state.clusterNames.get('eu')?.get(shop);
    return report && [...report.addresses, report.keptFor];
  };
  bind('one');
  list([hostOfCluster()]);
  node.record(checked(a, 'ok', ofShop));
  bind('copy', binding);
  const fail = () => {
    for (const result of failing(a, ofShop)) node.record(result);
  };
  return { ...node, bind, list, stored, fail };
}

test('a successor changes a name only if it has the same load balancer, a later invitation, or nothing serves', () => {
  for (const [names, invitedAt, hasFailed, expected] of [
    [[], 1, false, [a, 'one']],
    [[], 1, true, [a, 'one']],
    [[blog], 1, false, [a, 'one']],
    [[moved], 1, false, [a, 'one']],
    [[hostOfCluster({ addresses: [], draining: 'no pods' })], 1, false, [a, 'one']],
    [[hostOfCluster()], 1, false, [a, undefined]],
    [[blog], 1, true, undefined],
    [[moved], 1, true, [b, undefined]],
    [[moved], 2, false, [b, undefined]],
    [[], 2, false, undefined],
  ]) {
    const node = displaced();
    if (hasFailed) node.fail();
    node.list(names, invitedAt);
    assert.deepEqual(node.stored(), expected, JSON.stringify([names, invitedAt, hasFailed]));
  }
});

test('nothing is kept for a cluster that was overruled', () => {
  const node = displaced({ overruled: 'one' });
  node.list([moved]);
  assert.deepEqual(node.stored(), [b, undefined]);
});

test('a kept name survives a checkpoint and a third cluster, and follows the cluster that returns', () => {
  const node = displaced();
  node.list([blog]);
  node.bind('third');
  node.list([moved]);
  assert.deepEqual(node.stored(stateOf(at(node.state.at, restated(node.state)))), [a, 'one']);
  node.execute({ kind: 'pinAgent', ...pinnedCluster('eu').data, claim: { uid: 'one', isPreferred: true } });
  assert.equal(node.state.trust.get('eu').holder.overruled, 'third');
  node.list([]);
  assert.equal(node.stored(), undefined);
});

test('a new list is due when a kept name of a listed kind fails', () => {
  const node = displaced();
  const isDue = (kinds) => hasDeadKeptName(node.state, { agent: 'eu', kinds });
  node.list([moved]);
  assert.equal(isDue(['Ingress']), false);
  node.fail();
  assert.deepEqual([isDue(['Ingress']), isDue(['Service'])], [true, false]);
});

test('a peer passes on an empty list only from the displaced cluster, or after a later invitation', () => {
  for (const [words, expected] of [
    [{ holder: 'copy' }, [a, undefined]],
    [{ holder: 'one' }, undefined],
    [{ holder: 'copy', invitedAt: 2 }, undefined],
  ]) {
    const node = displaced();
    node.record(started());
    const mark = { boot: 9, sequence: 1 };
    const progress = { invitedAt: 1, at: node.state.at + 1, latest: mark, complete: mark, ...words };
    const since = node.state.clusterStatuses.get('eu').progress;
    node.execute({ kind: 'takeNames', cluster: 'eu', peer: 'ns2', since, progress, names: [], removed: [shop] });
    assert.deepEqual(node.stored(), expected, JSON.stringify(words));
  }
});
