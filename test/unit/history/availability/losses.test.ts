import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Losses, servedNameOf } from '../../../../src/history/availability/losses.ts';
import { priceText, servedText } from '../../../../src/history/availability/price-text.ts';

const fine: Losses = [[0, []]];
/** The times are seconds, and the period has 1,000 of them. */
function between(from: number, to: number, loss: Record<string, number> | null = { a: 1 }): Losses {
  return [...fine, [1_000 * from, loss && Object.entries(loss)], [1_000 * to, []]];
}
const about = (seconds: number) => `Visitors had errors for about ${seconds} s`;
const uncertain = 'Visitors may have had errors for up to 25 s';

const rows: readonly (readonly [title: string, losses: readonly Losses[], share: string, incidents: readonly string[]])[] = [
  ['nothing fails', [fine, fine], '100 %', []],
  ['half of the visitors count half', [between(100, 140, { a: 0.5 })], '98.00 %', [about(20)]],
  ['a peer knows the time in which this overwatch was off', [between(95, 400, null), between(100, 125)], '97.50 %', [about(25)]],
  ['the overwatches notice it at different moments', [between(104, 130), between(100, 126)], '97.40 %', [about(26)]],
  ['errors that one overwatch denies are a range', [fine, between(100, 125)], '97.50 % to 100 %', [uncertain]],
  [
    'so are errors that each sees on the other host',
    [between(100, 150, { a: 0.5 }), between(100, 150, { b: 0.5 })],
    '97.50 % to 100 %',
    [uncertain],
  ],
  ['and those that no overwatch is sure of', [between(100, 125, { '?': 1 })], '97.50 % to 100 %', [uncertain]],
  [
    'only the address that fails for both is certain',
    [between(100, 140, { a: 0.5, b: 0.5 }), between(100, 140, { a: 0.5 })],
    '96.00 % to 98.00 %',
    ['Visitors had errors for at least 20 s, and perhaps for up to 40 s'],
  ],
  [
    'they may answer with different failed addresses',
    [between(100, 120, { a: 1, b: 0 }), between(100, 120, { a: 0, b: 1 })],
    '98.00 %',
    [about(20)],
  ],
  ['one failed check of one overwatch is nothing', [fine, between(100, 106)], '100 %', []],
  ['unknown time does not count', [[...between(100, 110), ...between(500, 1_000, null).slice(1)]], '98.00 %', [about(10)]],
  ['a pause separates incidents', [[...between(100, 110), ...between(500, 520).slice(1)]], '97.00 %', [about(10), about(20)]],
];
for (const [title, losses, share, incidents] of rows)
  test(title, () => {
    const served = servedNameOf('www', losses, { from: 0, to: 1_000_000 });
    assert.deepEqual([servedText(served), served.incidents.map(priceText)], [share, incidents]);
  });
