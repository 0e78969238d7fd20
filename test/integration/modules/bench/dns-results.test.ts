/** The evaluation of DNS benchmark results: pairs of one round, medians, and goals. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cases, chosenCases } from '../../../bench/dns/cases.ts';
import { goalsText, tableText } from '../../../bench/dns/report.ts';
import { createResults, median, type Results } from '../../../bench/dns/results.ts';

const [plain] = cases;

function resultsOf(ours: readonly number[], floor: readonly number[]): Results {
  const results = createResults();
  const measured = (usEach: number) => ({ usEach, perSecond: 1e6 / usEach, busy: 1, bytesEach: 55, lost: 0 });
  for (const each of ours) results.add(plain!, 'overwatch', measured(each));
  for (const each of floor) results.add(plain!, 'floor', measured(each));
  return results;
}

const lineWith = (text: string, words: string) => text.split('\n').find((line) => line.includes(words)) ?? '';
const measurements = (results: Results) => ({ results, latency: undefined, rssMiB: undefined, leftOut: new Map([['signed', 'no keys']]) });

test('compares the results of each round, not the medians', () => {
  // The machine was slower in the second round; the ratio of the medians would be 3 to 4.
  const results = resultsOf([3, 6, 3], [2, 4, 4]);
  assert.equal(results.ratio(['plain-10', 'overwatch'], ['plain-10', 'floor']), 1.5);
  assert.equal(results.difference(['plain-10', 'overwatch'], ['plain-10', 'floor']), 1);
});

test('returns no ratio for missing measurements', () => {
  const results = resultsOf([3], []);
  assert.equal(results.ratio(['plain-10', 'overwatch'], ['plain-10', 'floor']), undefined);
  assert.equal(median([]), undefined);
  assert.equal(median([4, 1, 3, 2]), 2.5);
});

test('reports a goal as met up to its limit, not met above it, and open without measurements', () => {
  const met = goalsText(measurements(resultsOf([2.3], [2])));
  assert.match(lineWith(met, 'plain, of the floor'), /^ {2}met .* 1\.150$/);
  assert.match(lineWith(goalsText(measurements(resultsOf([2.4], [2]))), 'plain, of the floor'), /^ {2}not met .* 1\.200$/);
  assert.match(lineWith(met, 'signed, of plain'), /^ {2}open .* no keys$/);
});

test('lists a skipped case with the reason', () => {
  const table = tableText(measurements(resultsOf([2.3], [2])));
  assert.match(lineWith(table, 'overwatch'), /^ {2}plain-10 +overwatch +2\.30 +434783 +100 +55 +1\.150$/);
  assert.match(lineWith(table, 'signed '), /left out: no keys$/);
});

test('adds the baselines of the selected cases', () => {
  assert.deepEqual(
    chosenCases(['two-workers']).map(({ id }) => id),
    ['sixteen-clients', 'two-workers'],
  );
  assert.equal(chosenCases(['all']).length, cases.length);
});

test('measures by default what the goals beside gdnsd and of client subnets need', () => {
  const results = createResults();
  for (const usEach of [1, 1.4, 1]) {
    for (const one of chosenCases([])) {
      for (const server of one.servers)
        results.add(one, server, { usEach: server === 'overwatch' ? usEach : 1, perSecond: 1, busy: 1, bytesEach: 55, lost: 0 });
    }
  }
  const text = goalsText(measurements(results));
  for (const id of ['plain-10', 'uniform-100000', 'zipf-100000']) {
    assert.match(lineWith(text, `${id}, of gdnsd `), /^ {2}met .* 1\.000$/);
    assert.match(lineWith(text, `${id}, of gdnsd, worst round`), /^ {2}not met .* 1\.400$/);
  }
  assert.match(lineWith(text, 'client-subnet, of plain'), /^ {2}met /);
});
