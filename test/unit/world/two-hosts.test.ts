/** The computed clients and the targets of `npm run world -- two-hosts`. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { primary, standby } from '../../world/two-hosts/network.ts';
import { type Answers, outageSecondsOf } from '../../world/two-hosts/outage.ts';
import { missedTargetsOf } from '../../world/two-hosts/results.ts';

function outageOf(answersAt: (second: number) => Answers): number {
  const ticks = Array.from({ length: 1_400 }, (_, tick) => (tick < 200 ? [{ addresses: ['a'], ttl: 30 }] : answersAt((tick - 200) / 2)));
  return outageSecondsOf(ticks, 200, (address) => address === 'b');
}

describe('the outage of computed clients, when server a is dead for 600 s', () => {
  const rows: readonly (readonly [string, (second: number) => string[][], number])[] = [
    ['is the whole time if the answers stay', () => [['a'], ['a']], 600],
    ['is the detection and half a TTL if both nameservers move', (second) => (second < 10 ? [['a'], ['a']] : [['b'], ['b']]), 25],
    ['is the same if only one nameserver responds', (second) => (second < 10 ? [['a']] : [['b']]), 25],
    ['is about half if one nameserver stays', () => [['a'], ['b']], 307],
    ['is about half if the answers have both addresses', () => [['a', 'b']], 307],
    ['includes the time without any answer', (second) => (second < 100 ? [] : [['b']]), 100],
  ];
  for (const [title, answersAt, seconds] of rows) {
    test(title, () => {
      assert.equal(Math.round(outageOf((second) => answersAt(second).map((addresses) => ({ addresses, ttl: 30 })))), seconds);
    });
  }

  test('is shorter if the last answers with it have a short TTL', () => {
    // For 4 s resolvers get 30 s more of it, and for 5 s they get 5 s more: 15 + 4 + 5 * 5 / 30.
    const outage = outageOf((second) => [{ addresses: [second < 9 ? 'a' : 'b'], ttl: second >= 4 && second < 9 ? 5 : 30 }]);
    assert.equal(Math.round(outage), 20);
  });
});

describe('the targets of two hosts', () => {
  const result = (computedSeconds: number) => ({
    computedSeconds,
    unboundSeconds: 0,
    bindSeconds: 0,
    failedShareOfPrimary: 1,
    answers: {},
  });
  const rows = [
    ['closed-firewall', 'release', 300, 38],
    ['lossy-uplink', 'gdnsd', 90, 30],
    ['blind-peer', 'release', 100, 115],
  ] as const;
  for (const [name, other, seconds, most] of rows) {
    test(`allow ${most} s for ${name} if ${other} has ${seconds} s`, () => {
      const missedWith = (own: number) => missedTargetsOf(name, { build: result(own), [other]: result(seconds) }, 600).length;
      assert.deepEqual([missedWith(most), missedWith(most + 1)], [0, 1]);
    });
  }

  const [a, b] = [primary.address, standby.address];
  const ofProvider = [
    ['host-goes-dark', { 30: [b] }, 0],
    ['host-goes-dark', { 30.5: [b] }, 1],
    ['host-goes-dark', { 20: [a, b] }, 1],
    ['partition-from-clients', { 20: [a, b] }, 0],
    ['partition-from-clients', { 20: [a, b], 90: [a] }, 1],
    ['partition', { 10: [b], 20: [a, b], 400: [a] }, 0],
    ['partition', { 10: [b], 20: [a, b], 400: [a], 500: [a, b] }, 1],
  ] as const;
  for (const [name, changes, missed] of ofProvider) {
    test(`${missed === 0 ? 'allow' : 'reject'} ${JSON.stringify(changes)} at the provider for ${name}`, () => {
      const provider = [[-90, [a]], ...Object.entries(changes)].map(([at, addresses]) => ({ seconds: Number(at), addresses }));
      assert.equal(missedTargetsOf(name, { provider: { ...result(0), answers: { provider } } }, 600).length, missed);
    });
  }
});
