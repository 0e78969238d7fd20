import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { regionLosses, type Segments } from '../../../../src/projections/clients/packet-loss.ts';

type Regions = Readonly<Record<string, string>>;

const segmentsOf: Readonly<Record<string, Segments>> = { x: { sent: 50, retransmitted: 10 }, '.': { sent: 50, retransmitted: 0 } };

/** Each position is one network: `x` is lossy, `.` is clean, and a space has no connection to the region. */
function judged(regions: Regions) {
  const networksOf = (row: string) => new Map([...row].flatMap((mark, hash) => (mark === ' ' ? [] : [[hash, segmentsOf[mark]!] as const])));
  return regionLosses(new Map(Object.entries(regions).map(([region, row]) => [region, networksOf(row)])));
}

describe('a client network', () => {
  for (const [title, sent, retransmitted, measured, lossy] of [
    ['is not measured with nine segments', 9, 9, 0, 0],
    ['is lossy with two retransmissions of ten', 10, 2, 1, 1],
    ['is clean with one retransmission', 10, 1, 1, 0],
    ['is lossy at 3 %', 1_000, 30, 1, 1],
    ['is clean below 3 %', 1_000, 29, 1, 0],
  ] as const)
    test(title, () => {
      const [loss] = regionLosses(new Map([['eu', new Map([[1, { sent, retransmitted }]])]]));
      assert.deepEqual([loss?.measured, loss?.lossy], [measured, lossy]);
    });
});

describe('packet loss', () => {
  const rows: readonly (readonly [title: string, regions: Regions, affected: string])[] = [
    ['affects the region where all networks are lossy', { eu: 'xxxxxxxxxx', us: '..........' }, 'eu'],
    ['affects a region with half of its networks', { eu: 'xxxxx.....', us: '..........' }, 'eu'],
    ['affects no region with less than half', { eu: 'xxxxx......', us: '...........' }, ''],
    ['affects no region with four networks', { eu: 'xxxx', us: '..........' }, ''],
    ['affects the only region', { eu: 'xxxxx' }, 'eu'],
    ['is not compared with a region of four networks', { eu: 'xxxxx', us: '     xxxx' }, 'eu'],
    ['affects a region whose clients use no other', { eu: 'xxxxx', us: '     .....' }, 'eu'],
    ['affects no region if the same networks are lossy in all', { eu: 'xxxxxxxxxx', us: 'xxxxxxxxxx' }, ''],
    ['affects no region that has mostly such networks', { eu: 'xxxxx.', us: 'xxxxx...............' }, ''],
    ['affects a region that has further lossy networks', { eu: 'xxxxxxxxxx', us: 'xxx.......' }, 'eu'],
    ['affects two regions if a third serves their networks well', { eu: 'xxxxx', us: 'xxxxx', ap: '.....' }, 'eu us'],
    ['affects no region if other networks are half as often lossy elsewhere', { eu: 'xxxxxx', us: '      xxx...' }, ''],
  ];
  for (const [title, regions, affected] of rows)
    test(title, () => {
      const found = judged(regions).flatMap(({ region, isAffected }) => (isAffected ? region : []));
      assert.equal(found.join(' '), affected);
    });

  test('is compared with the best other region', () => {
    const [eu] = judged({ eu: 'xxxxxx', us: 'xx....', ap: 'x.....' });
    assert.deepEqual(eu, { region: 'eu', measured: 6, lossy: 6, isAffected: true, best: { region: 'ap', measured: 6, lossy: 1 } });
  });
});
