/** Two comparisons whose requests are function calls. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { createAnswerComparison } from '../../../../src/cluster/health/answer-comparison.ts';
import { PeerError } from '../../../../src/cluster/peers/operation.ts';
import type { NewEvent } from '../../../../src/events/event.ts';
import { createKeptViews } from '../../../../src/projections/kept-views.ts';
import { answerOccurrences } from '../../../../src/projections/problems/answer-differences.ts';
import { a, app, at, b, checked, configured, failing, oneDomain, stateOf } from '../../../support/given.ts';

function pair(ofOne: readonly NewEvent[], ofTwo: readonly NewEvent[], interval = '5s') {
  const file = oneDomain([a, b], { routing_algorithm: 'failover', health_check: { interval } });
  const link = { isUp: true, joining: '', requests: [] as string[] };
  const handlers = new Map();
  let [now, timers] = [0, [] as (() => void)[]];
  const clock = { now: () => now, schedule: (_: number, run: () => void) => void timers.push(run) };
  const comparisons = Object.entries({ one: ofOne, two: ofTwo }).map(([node, events]) => {
    const state = stateOf(at(1_000, ...configured(file)), at(2_000, checked(a, 'ok'), checked(b, 'ok')), at(3_000, ...events));
    const name = node === 'one' ? 'two' : 'one';
    async function request({ path, response }, message) {
      if (!link.isUp) throw new PeerError('timeout');
      const result = response.parse(handlers.get(name + path)(message));
      link.requests.push(`${path} ${JSON.stringify(result)}`);
      return result;
    }
    const channel = { serve: ({ path }, handle) => handlers.set(node + path, handle) };
    const [equalPeers, isJoining] = [() => [{ name, peer: { request } }], () => link.joining === node];
    return createAnswerComparison({ views: createKeptViews(state), clock, channel, node, equalPeers, isJoining });
  });
  timers = comparisons.map(({ start }) => start);
  /** Runs the rounds of this time, and returns the addresses that each overwatch then reports. */
  async function pass(ms: number): Promise<string[]> {
    for (const end = now + ms; now < end; now += 5_000)
      for (const run of timers.splice(0)) {
        run();
        await new Promise(setImmediate);
      }
    return comparisons.map(({ differences }) =>
      differences()
        .map(({ address }) => address)
        .join(),
    );
  }
  return { link, pass, comparisons };
}

it('sends nothing while all checks pass', async () => {
  const { link, pass } = pair([], []);
  await pass(60_000);
  assert.deepEqual(link.requests, []);
});

it('sends only digests while the same servers fail everywhere', async () => {
  const { link, pass } = pair(failing(a), failing(a));
  assert.deepEqual(await pass(60_000), ['', '']);
  assert.deepEqual(new Set(link.requests), new Set(['/v1/failures {}']));
});

it('reports a difference after 30 s, also on the overwatch whose checks all pass', async () => {
  const { pass } = pair(failing(a), []);
  assert.deepEqual(
    [await pass(30_000), await pass(5_000)],
    [
      ['', ''],
      [a, a],
    ],
  );
});

it('waits for three intervals of slow checks', async () => {
  const { pass } = pair(failing(a), [], '1m');
  assert.deepEqual(
    [await pass(180_000), await pass(5_000)],
    [
      ['', ''],
      [a, a],
    ],
  );
});

it('keeps a difference through a lost response, and ends it without the peer', async () => {
  const { link, pass } = pair(failing(a), []);
  await pass(60_000);
  link.isUp = false;
  assert.deepEqual(
    [await pass(5_000), await pass(15_000)],
    [
      [a, a],
      ['', ''],
    ],
  );
});

it('does not compare an overwatch that is joining', async () => {
  const { link, pass } = pair(failing(a), []);
  link.joining = 'two';
  assert.deepEqual(await pass(60_000), ['', '']);
});

it('describes all names of an address once, in the same words on both overwatches', async () => {
  const { pass, comparisons } = pair([], failing(a));
  await pass(60_000);
  for (const { differences } of comparisons) {
    const answerDifferences = differences().flatMap((each) => [{ ...each, service: 'www.example.com' }, each]);
    const [occurrence, ...others] = answerOccurrences({ state: stateOf(), answerDifferences });
    const start = `passes the checks of one and fails those of two, so the answers differ for ${app} (one answers ${a}; two answers ${b})`;
    assert.deepEqual([others, occurrence.describe().text.split('. ')[0]], [[], `${start}, and for 1 more name`]);
  }
});
