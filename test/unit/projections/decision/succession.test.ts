import assert from 'node:assert/strict';
import { it } from 'node:test';
import { reactionTo } from '../../../../src/projections/decision/succession.ts';

const primaries = (A: string) => ({ A, AAAA: null });

/** `a=b>c~d`: b took over by a vote, c without one, and d while this overwatch was away. After `|`, another present primary. */
function succession(text: string) {
  const takeovers = Array.from(text.matchAll(/(\w)([=>~])(?=(\w))/g), ([, from, kind, to], index) => ({
    generation: index + 1,
    from: primaries(from),
    to: primaries(to),
    isConfirmed: kind === '=',
    at: kind === '~' ? 2 : 1,
  }));
  return { primaries: primaries(text.at(-1)), takeovers };
}

const comparison = {
  areApart: (one, other) => one.A !== other.A,
  precedes: (one, other) => one.A < other.A,
  wasMissed: ({ at }) => at === 2,
};

const table = [
  ['a', 'a', 'stay'],
  ['a=b', 'a=b', 'stay'],
  ['a=b=a', 'a=b', 'stay'],
  ['a', 'a>b>a', 'count'],
  ['a', 'a=b', 'follow'],
  ['a', 'a~b=c', 'follow'],
  ['a>b', 'a>b=c', 'follow'],
  ['b', 'a>b=c', 'follow'],
  ['a', 'a>b', 'stay'],
  ['a', 'a>b=c', 'stay'],
  ['a', 'a=b|c', 'stay'],
  ['c', 'a=b', 'stay'],
  ['a=c', 'a=b', 'follow'],
  ['a=b', 'a=c', 'stay'],
  ['a=b', 'a=c=d', 'follow'],
  ['a>c', 'a=b', 'stay'],
  ['a=c', 'a>b', 'stay'],
  ['a=c|d', 'a=b', 'stay'],
];
for (const [own, theirs, reaction] of table) {
  it(`${own} here and ${theirs} on a peer: ${reaction}`, () => {
    assert.equal(reactionTo(succession(theirs), succession(own), { ...comparison, registeredAt: 0 }), reaction);
  });
}

it('follows no vote from before its primary was registered', () => {
  assert.equal(reactionTo(succession('a=b'), succession('a'), { ...comparison, registeredAt: 5 }), 'stay');
});
