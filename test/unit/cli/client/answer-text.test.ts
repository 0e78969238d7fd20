import assert from 'node:assert/strict';
import { test } from 'node:test';
import { answerLine } from '../../../../src/cli/client/answer-text.ts';
import type { Families } from '../../../../src/cli/client/node-api.ts';

type Variant = readonly [share: number, ...addresses: string[]];
const family = (tier: string | null, ...variants: readonly Variant[]): Families[string] => ({
  tier,
  variants: variants.map(([share, ...addresses]) => ({ share, addresses })),
});

const ofRegion = (region: string, address: string) => ({ region, variants: [{ share: 1, addresses: [address] }] });

const cases: readonly (readonly [name: string, families: Families | null, text: string])[] = [
  ['no such service', null, 'not served'],
  ['no address', {}, 'no addresses'],
  ['one address', { A: family('healthy', [1, 'a']) }, 'a'],
  ['equal shares, in any order', { A: family('healthy', [0.5, 'b'], [0.5, 'a']) }, 'a b'],
  ['thirds are equal', { A: family('healthy', [1 / 3, 'a'], [1 / 3, 'b'], [1 / 3, 'c']) }, 'a b c'],
  ['weights', { A: family('healthy', [0.8, 'a'], [0.2, 'b']) }, 'a 80% b 20%'],
  ['all in every answer', { A: family('healthy', [0.5, 'a', 'b'], [0.5, 'b', 'a']) }, 'a b'],
  ['a fallback tier', { A: family('draining', [1, 'a']) }, 'a (draining)'],
  ['no server', { A: family(null), AAAA: family(null) }, 'SERVFAIL'],
  ['no server, with NODATA', { A: { ...family(null), nodata: true }, AAAA: { ...family(null), nodata: true } }, 'NODATA'],
  ['two families, in any order', { AAAA: family(null), A: family('healthy', [1, 'a']) }, 'a | SERVFAIL'],
  [
    'client regions, also of one family',
    { A: { ...family('healthy', [1, 'a']), regions: [ofRegion('us', 'c'), ofRegion('ap', 'b')] }, AAAA: family('draining', [1, 'd']) },
    'default a | d (draining); ap b | d (draining); us c | d (draining)',
  ],
];
for (const [name, families, text] of cases) test(`${name}: ${text}`, () => assert.equal(answerLine(families), text));
