/** Reports of a cluster that an overwatch takes from a peer: the tables of `report-progress.ts` and `progressAfter`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isAheadOf } from '../../../../src/projections/kubernetes/report-progress.ts';
import { hostOfCluster, pinnedCluster, reporting, shop, withClusters } from '../../../support/clusters.ts';
import { a, at, b, restated, started, stateOf } from '../../../support/given.ts';

const markAt = (sequence, boot = 1) => ({ boot, sequence });
const progressAt = (sequence, words = {}) => ({ holder: null, at: 0, latest: markAt(sequence), complete: markAt(sequence), ...words });
const all = { range: { after: null, through: null } };
const progressOf = (node) => node.state.clusterStatuses.get('eu')?.progress;
const taking = (node, progress, words = {}) => ({
  kind: 'takeNames',
  cluster: 'eu',
  peer: 'ns2',
  since: progressOf(node),
  progress,
  names: [hostOfCluster({ addresses: [b] })],
  removed: [],
  ...words,
});

function afterRestart() {
  const node = withClusters();
  node.execute(reporting('eu', { ...all, names: [hostOfCluster()], mark: markAt(10) }));
  node.record(started());
  return node;
}

test('a peer is ahead only if all its names are newer than any of this node', () => {
  for (const [theirs, own, expected] of [
    [progressAt(9, { complete: null }), undefined, false],
    [progressAt(1), undefined, true],
    [progressAt(1, { holder: 'one', at: 2 }), progressAt(9, { holder: 'other', at: 1 }), true],
    [progressAt(9, { holder: 'one', at: 1 }), progressAt(1, { holder: 'other', at: 2 }), false],
    [progressAt(9), progressAt(5), true],
    [progressAt(5), progressAt(5), false],
    [progressAt(9, { complete: markAt(4) }), progressAt(5, { complete: markAt(1) }), false],
  ])
    assert.equal(isAheadOf(theirs, own), expected, JSON.stringify([theirs, own]));
});

test('the progress follows pages and changes, but not polls', () => {
  const node = withClusters();
  for (const [words, mark, expected] of [
    [{ range: { after: null, through: shop } }, markAt(1), [1, undefined]],
    [{ range: { after: shop, through: null } }, markAt(2), [2, 2]],
    [{}, markAt(3), [2, 2]],
    [{ removed: [shop] }, markAt(4), [4, 4]],
    [{ ...all, kinds: [] }, markAt(5, 2), [4, 4]],
    [{ removed: [shop] }, markAt(6, 2), [6, 4]],
    [{}, markAt(7, 2), [7, 7]],
  ]) {
    node.execute(reporting('eu', { ...words, mark }));
    assert.deepEqual([progressOf(node).latest.sequence, progressOf(node).complete?.sequence], expected);
  }
});

test('takes newer reports, but no older ones, and none after a message of the agent', () => {
  const node = afterRestart();
  assert.deepEqual(node.execute(taking(node, progressAt(9))), []);
  const overtaken = taking(node, progressAt(20));
  node.execute(reporting('eu', { names: [hostOfCluster()], mark: markAt(11) }));
  assert.deepEqual([node.execute(overtaken), node.answered()], [[], [a]]);
  node.execute(taking(node, progressAt(20)));
  assert.deepEqual([node.answered(), node.state.clusterStatuses.get('eu').isListed], [[b], false]);
  node.execute(taking(node, progressAt(30), { names: [], removed: [shop] }));
  assert.deepEqual([node.execute(taking(node, progressAt(20))), node.answered()], [[], []]);
});

test('takes 10,000 names in events of the size of a message', () => {
  const node = withClusters();
  const names = Array.from({ length: 10_000 }, (_, index) => hostOfCluster({ name: `n${index}.apps.example.com` }));
  const types = node.execute(taking(node, progressAt(1), { names }));
  assert.deepEqual([types.filter((type) => type === 'cluster.reported').length, node.state.registry.size], [20, 10_000]);
});

test('the progress and the holder survive a checkpoint', () => {
  const node = afterRestart();
  node.execute({ kind: 'pinAgent', ...pinnedCluster('eu').data, claim: { uid: 'one', isPreferred: false } });
  const { trust, clusterStatuses } = stateOf(at(node.state.at, restated(node.state)));
  assert.deepEqual([trust.get('eu').holder.uid, clusterStatuses.get('eu').progress], ['one', progressOf(node)]);
});
