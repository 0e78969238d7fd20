import assert from 'node:assert/strict';
import { test } from 'node:test';
import { concurrentChecksWithinFileLimit } from '../../../src/platform/file-limit.ts';
import { openFilesLimitIn } from '../../../src/platform/host/system.ts';

const limits = (soft: string) =>
  `Max processes             96000    96000    processes\nMax open files            ${soft}    524288    files\n`;

for (const [name, text, configured, used] of [
  ['half of a low limit', limits('200'), 256, 100],
  ['all but 1,024 of a high limit', limits('4096'), 10_000, 3_072],
  ['the configured number if it fits', limits('512'), 256, 256],
  ['the configured number without a limit', limits('unlimited'), 10_000, 10_000],
  ['the configured number if the limit is unknown', undefined, 10_000, 10_000],
  ['all that fit if no number is configured', limits('4096'), 0, 3_072],
] as const) {
  test(`allows checks ${name}`, () => {
    const warned: unknown[] = [];
    const warn = (fields: unknown) => void warned.push((fields as { used: number }).used);
    assert.equal(concurrentChecksWithinFileLimit(configured, openFilesLimitIn(text), { warn }), used);
    assert.deepEqual(warned, used === configured || configured === 0 ? [] : [used]);
  });
}
