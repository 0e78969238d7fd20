/** The model of caches by which the judge checks a zone that moves. Every TTL is 10 s, and the provider signs with the key 1. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createFindings } from '../../../src/simulation/judge/laws.ts';
import { watchMove } from '../../../src/simulation/judge/rules/move-rules.ts';

const exchanged = { side: 'provider', ds: ['1', '2'], here: ['1', '2'], there: ['1', '2'] };

/** `changes`: by second, from the state in which the keys and DS records are exchanged. Returns the first violations. */
function violationsOf(changes: Record<number, object>): readonly string[] {
  let [second, state] = [0, exchanged];
  const now = () => 1_000 * second;
  const findings = createFindings(now);
  const move = {
    zone: 'example.com',
    referrals: () => [{ sides: [state.side], nsTtl: 10, ds: state.ds, dsTtl: 10 }],
    providerCopies: () => [state.there && { nsTtl: 10, keyTtl: 10, keys: state.there, keySigners: ['1'], answerSigners: ['1'] }],
  };
  const watch = watchMove({ truth: { now, overwatches: ['ow-1'], isClockAhead: () => false }, findings }, move);
  const ask = () => ({ rcode: 'NOERROR', ttlSeconds: 10, data: state.here, signers: ['2'] });
  const names = [{ overwatch: 'ow-1', views: [{ responses: { A: { ttlSeconds: 10 } } }] }];
  for (; second < 100; second += 1) {
    state = { ...state, ...changes[second] };
    watch.checkCaches({ running: new Map([['ow-1', ask]]), names });
  }
  return findings.violations().map(({ at, guarantee }) => `${at / 1_000} ${guarantee}`);
}

const here = { side: 'overwatches' };
const cases = {
  'accepts a move with all waits': [{ 0: { ds: ['1'] }, 5: exchanged, 15: here, 45: { ds: ['2'], here: ['2'], there: undefined } }, []],
  'accepts the way without a DS record': [{ 0: { ds: [], here: ['2'], there: ['1'] }, 10: here, 40: { ds: ['2'] } }, []],
  'finds new nameservers beside a cached DS record': [{ 0: { ds: ['1'] }, 5: exchanged, 10: here }, ['10 moving-zone-validates']],
  'finds new nameservers beside cached keys': [{ 0: { there: ['1'] }, 5: exchanged, 10: here }, ['10 moving-zone-validates']],
  'finds a key of the provider that is not published here': [{ 0: { here: ['2'] }, 10: here }, ['10 moving-zone-validates']],
  'finds an old DS record that is removed while the old keys are cached': [{ 10: here, 35: { ds: ['2'] } }, ['35 moving-zone-validates']],
  'finds a zone that is deleted while its own NS records are cached': [
    { 10: here, 25: { there: undefined } },
    ['25 moving-zone-is-served'],
  ],
};

for (const [name, [changes, expected]] of Object.entries(cases)) test(name, () => assert.deepEqual(violationsOf(changes), expected));
