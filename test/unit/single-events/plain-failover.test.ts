/** The model with which the table of single events compares the product. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { virtualClock } from '../../../src/platform/clock.ts';
import { createPlainFailover } from '../../single-events/plain-failover.ts';
import { plainNamesOf } from '../../single-events/plain-names.ts';

const service = 'www.example.com';
const [first, second, third] = ['10.0.0.1', '10.0.0.2', '10.0.0.3'];
const failover = { routing_algorithm: 'failover', health_check: { interval: '5s', timeout: '4s' } };
const refused = { afterMs: 0, status: null, error: 'connection refused' };

function namesOf(domain = {}, dns = {}, addresses = [first, second]) {
  const regions = [{ name: 'home', servers: addresses.map((address) => ({ service, address, port: 80 })) }];
  return plainNamesOf({ dns: { zones: [], ...dns }, regions, domains: [{ name: service, regions: ['home'], ...domain }] });
}

/** The first server is checked at second 1 of each interval, and the second one at second 2. */
function start(names) {
  const clock = virtualClock(0);
  const responses = new Map();
  const plain = createPlainFailover({
    now: clock.now,
    schedule: clock.schedule,
    send: ({ address }) => (responses.has(address) ? responses.get(address) : { afterMs: 0, status: 200, error: null }),
    phaseOf: (address) => ({ [first]: 61_000, [second]: 62_000 })[address],
    onStatus() {},
  });
  plain.load(names);
  function passTo(seconds: number): void {
    while (clock.fireNext(1_000 * seconds));
  }
  function answerAt(seconds: number): string {
    passTo(seconds);
    return plain.answer(service, 'A')?.addresses.join(' ') ?? 'SERVFAIL';
  }
  return { plain, responses, passTo, answerAt, answersAt: (...times: number[]) => times.map(answerAt) };
}

test('uses the documented defaults, and asks by address unless a host is written', () => {
  const [{ check, ttlSeconds, returnsLastHealthy }] = namesOf();
  assert.deepEqual(check, { type: 'http', path: '/health', host: undefined, intervalMs: 30_000, timeoutMs: 5_000 });
  assert.deepEqual([ttlSeconds, returnsLastHealthy], [60, false]);
  assert.equal(namesOf({ health_check: { host: service } })[0].check.host, service);
});

test('fails over at the third failure on its schedule, and back at the second success', () => {
  const { responses, answersAt } = start(namesOf(failover));
  responses.set(first, refused);
  assert.deepEqual(answersAt(10.9, 11), [first, second]);
  responses.clear();
  assert.deepEqual(answersAt(20.9, 21), [second, first]);
});

test('counts silence as a failure only after the timeout', () => {
  const { responses, answersAt } = start(namesOf(failover));
  responses.set(first, undefined);
  assert.deepEqual(answersAt(14.9, 15), [first, second]);
});

test('forgets failures after a success', () => {
  const { responses, answerAt } = start(namesOf(failover));
  responses.set(first, refused);
  answerAt(7);
  responses.clear();
  answerAt(12);
  responses.set(first, refused);
  assert.equal(answerAt(22), first);
});

test('stays with the standby under manual failback, also if no query arrives during the outage', () => {
  const { responses, passTo, answerAt } = start(namesOf({ ...failover, failback: 'manual' }));
  responses.set(first, refused);
  passTo(11);
  responses.clear();
  assert.equal(answerAt(60), second);
});

test('returns SERVFAIL if all servers fail, or the primary if they were healthy together', () => {
  const answers = [{}, { return_last_healthy: true }].map((dns) => {
    const { responses, answerAt } = start(namesOf(failover, dns));
    responses.set(first, refused).set(second, refused);
    return answerAt(12);
  });
  assert.deepEqual(answers, ['SERVFAIL', first]);
});

test('returns the standby as the last healthy server if the primary has failed long before', () => {
  const { responses, answerAt } = start(namesOf(failover, { return_last_healthy: true }));
  responses.set(first, refused);
  answerAt(20);
  responses.set(second, refused);
  assert.equal(answerAt(60), second);
});

test('answers with the servers in turn, singly or all', () => {
  assert.deepEqual(start(namesOf()).answersAt(1, 1, 1), [first, second, first]);
  assert.deepEqual(start(namesOf({ answers: 'all' })).answersAt(1, 1), [`${first} ${second}`, `${second} ${first}`]);
});

test('follows a file and a drain at once', () => {
  const { plain, answerAt } = start(namesOf(failover));
  plain.load(namesOf(failover, {}, [third, second]));
  assert.equal(answerAt(0), third);
  plain.drain(third);
  assert.equal(answerAt(0), second);
});
