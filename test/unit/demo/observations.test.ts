import assert from 'node:assert/strict';
import { test } from 'node:test';
import { answerSets } from '../../../src/demo/observations.ts';
import { failureRuns, summarizeObservations } from '../../support/observations.ts';
import { answer, failed, one, served, three, two } from './entries.ts';

test('limits a change to the time between the last old and the first new answer', () => {
  const entries = [answer(100, [two, one]), answer(200, [one, two]), answer(300, [one]), answer(400, [one]), answer(500, [one, two])];
  assert.deepEqual(answerSets(entries, 'client'), [
    { addresses: [one, two], notBefore: null, notAfter: null },
    { addresses: [one], notBefore: 197, notAfter: 300 },
    { addresses: [one, two], notBefore: 397, notAfter: 500 },
  ]);
});

test('separates client and witness', () => {
  const entries = [answer(100, [one, two]), answer(150, [one], 'witness'), answer(200, [one])];
  assert.deepEqual(
    answerSets(entries, 'witness').map(({ addresses }) => addresses),
    [[one]],
  );
  assert.equal(answerSets(entries, 'client').length, 2);
});

test('groups consecutive failures by address and error', () => {
  const entries = [failed(10, two), served(11, one), failed(12, two), failed(13, two, 'timed out'), failed(14, three), failed(15, null)];
  assert.deepEqual(failureRuns(entries), [
    { address: two, error: 'refused', first: 10, last: 12, requests: 2 },
    { address: two, error: 'timed out', first: 13, last: 13, requests: 1 },
    { address: three, error: 'refused', first: 14, last: 14, requests: 1 },
    { address: null, error: 'refused', first: 15, last: 15, requests: 1 },
  ]);
});

test('starts with the first query', () => {
  const entries = [answer(100, [one]), answer(110, [one, two], 'witness'), failed(120, two)];
  const { from, to, client, witness, failures } = summarizeObservations(entries);
  assert.deepEqual([from, to, client.length, witness.length, failures.length], [97, 120, 1, 1, 1]);
});
