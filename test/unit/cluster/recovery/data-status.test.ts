import assert from 'node:assert/strict';
import { it } from 'node:test';
import { dataStatuses, statusAfterSync, statusAtStart } from '../../../../src/cluster/recovery/data-status.ts';

const restart = { isEmpty: false, position: 90, recordedPosition: 90, marked: undefined };
for (const [name, evidence, expected] of [
  ['a restart', {}, 'complete'],
  ['a restart after later events', { position: 91 }, 'complete'],
  ['the first start after an upgrade', { recordedPosition: undefined }, 'complete'],
  ['a first start', { isEmpty: true, position: 0, recordedPosition: undefined }, 'new'],
  ['a lost log', { isEmpty: true, position: 0 }, 'recovering'],
  ['a lost log with a damaged record', { isEmpty: true, position: 0, recordedPosition: 0 }, 'recovering'],
  ['a restart while it recovers', { marked: 'recovering' }, 'recovering'],
  ['a restore', { marked: 'restored', recordedPosition: undefined }, 'restored'],
  ['an older copy of the log', { position: 89 }, 'restored'],
] as const)
  it(`starts as ${expected}: ${name}`, () => assert.equal(statusAtStart({ ...restart, ...evidence }), expected));

it('is confirmed only by a complete peer, or at the first start of both', () => {
  const table = dataStatuses.map((own) => `${own}: ${dataStatuses.map((peer) => statusAfterSync(own, peer)).join(' ')}`);
  assert.deepEqual(table, [
    'complete: complete complete complete complete',
    'new: complete complete new new',
    'restored: complete restored restored restored',
    'recovering: complete recovering restored recovering',
  ]);
});
