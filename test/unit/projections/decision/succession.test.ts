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
  ['a', 'b', 'stay'],
  ['c>a', 'a=b=d', 'stay'],
  ['a=c', 'd=a=b', 'stay'],
  ['a=c|d', 'a=b', 'stay'],
  ['a', 'b>a=c', 'follow'],
  ['a', 'a>b>a=c', 'follow'],
  ['a>b=d', 'a>b=c', 'follow'],
  ['a=c', 'd=b', 'stay'],
  ['a=c', 'd=a>b', 'stay'],
  ['a=b=a', 'a=c', 'stay'],
  ['a', 'b=a', 'count'],
  ['a=b=d', 'a=c=e=f', 'follow'],
];
for (const [own, theirs, reaction] of table) {
  it(`${own} here and ${theirs} on a peer: ${reaction}`, () => {
    assert.equal(reactionTo(succession(theirs), succession(own), { ...comparison, registeredAt: 0 }), reaction);
  });
}

it('follows no vote from before its primary was registered', () => {
  assert.equal(reactionTo(succession('a=b'), succession('a'), { ...comparison, registeredAt: 5 }), 'stay');
});

it('follows a vote from the moment at which its primary was registered', () => {
  assert.equal(reactionTo(succession('a=b'), succession('a'), { ...comparison, registeredAt: 1 }), 'follow');
});

for (const [behaviour, own, theirs, reaction] of [
  ['follows a peer that decided alone', 'a', 'a>b', 'follow'],
  ['stays if the peer has left another primary', 'c', 'a>b', 'stay'],
]) {
  it(`${behaviour}, after its own primary has failed by a vote`, () => {
    assert.equal(reactionTo(succession(theirs), succession(own), { ...comparison, registeredAt: 0, hasPrimaryFailed: true }), reaction);
  });
}
