/** Which results an overwatch records for the servers of an address family that it cannot use. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { createBorrowedFamilies } from '../../../../src/cluster/health/borrowed-families.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';
import { evolve } from '../../../../src/projections/evolve.ts';
import { healthOf } from '../../../../src/projections/health/health.ts';
import { untimedResult } from '../../../../src/projections/health/inside-reports.ts';
import { a, a6, app, at, b6, checked, configured, oneDomain, stateOf } from '../../../support/given.ts';

const withoutReply = (error: string) => ({ ok: false, status: null, firstByteUs: null, error });
const [noRoute, silent] = [withoutReply('network unreachable'), withoutReply('no answer within 5s (connecting)')];
const [passes, fails] = [{}, { ok: false, status: 503, error: 'status 503' }];

/** What the checks of an overwatch find at the first and the second IPv6 address. `isInside`: the first is on its own host. */
interface Sight {
  readonly found: readonly [object, object];
  readonly isInside?: boolean;
}

/** Returns the status of the first IPv6 address on the first overwatch, after all have checked every ten seconds. */
async function statusAfter(seconds: number, ...sights: readonly Sight[]): Promise<string> {
  const clock = virtualClock(0);
  const views: object[] = [];
  const nodes = sights.map(({ found, isInside = false }, index) => {
    const state = stateOf(at(0, ...configured(oneDomain([a, a6, b6]))));
    const record = (data) => evolve(state, { type: 'validation.recorded', data, position: state.position + 1, at: clock.now() });
    const serve = (_operation, handle) =>
      views.push({ name: `ns${index + 1}`, connection: 'connected', peer: { request: async (_asked, request) => handle(request) } });
    const exchange = { views: () => (index === 0 ? views.slice(1) : []) };
    const parts = { engine: { state }, clock, channel: { serve }, exchange, record };
    const { takes } = createBorrowedFamilies({ ...parts, isInside: (address) => isInside && address === a6 });
    const results = [checked(a, 'ok'), checked(a6, 'ok', found[0]), checked(b6, 'ok', found[1])];
    return { state, checkAll: () => results.map(({ data }) => takes([data]) || record(data)) };
  });
  for (let second = 0; second < seconds; second += 1) {
    if (second % 10 === 0) for (const { checkAll } of nodes.toReversed()) checkAll();
    await clock.moveTo(clock.now() + 1_000);
    await setImmediate();
  }
  return healthOf(nodes[0].state.health, app, a6, 80).status;
}

const [unrouted, unanswered] = [{ found: [noRoute, noRoute] }, { found: [silent, silent] }] as const;
const [outside, failing] = [{ found: [passes, passes] }, { found: [fails, passes] }] as const;
const inside = { ...outside, isInside: true };

for (const [what, sights, expected, seconds = 120] of [
  ['without a route, a pass of a peer counts', [unrouted, outside], 'healthy', 2],
  ['without a route, a pass on the host of a peer counts', [unrouted, inside], 'healthy'],
  ['a pass from outside overrules the failure of another peer', [unrouted, failing, outside], 'healthy'],
  ['a pass on the host of a peer does not overrule the failure of another peer', [unrouted, inside, failing], 'unhealthy'],
  ['a peer without a route has no say', [unrouted, inside, unrouted], 'healthy'],
  ['a result that a peer has borrowed does not count', [unrouted, { found: [untimedResult(null), passes] }], 'unhealthy'],
  ['one server without a route has failed', [{ found: [noRoute, passes] }, outside], 'unhealthy'],
  ['a short silence of the family counts here', [unanswered, outside], 'unhealthy', 60],
  ['after a long silence, a pass of a peer counts', [unanswered, outside], 'healthy'],
  ['a pass on the host of a peer does not overrule that silence', [unanswered, inside], 'unhealthy'],
] as const)
  test(what, async () => assert.equal(await statusAfter(seconds, ...sights), expected));
