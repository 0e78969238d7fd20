/** Which values the judge allows on an overwatch: one test for each row of the table in `ledger.ts`, and for its two outlooks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createLedger, type Outlook } from '../../../src/simulation/judge/ledger.ts';
import { edit } from '../../../src/simulation/judge/subjects.ts';

function twoOverwatches() {
  const world = { now: 1, isCut: false, isLossy: false, wrongClock: '', fullDisk: '' };
  const truth = {
    now: () => world.now,
    overwatches: ['a', 'b'],
    mayBeLinked: (one, other) => one !== other && !world.isCut,
    areLinked: (one, other) => truth.mayBeLinked(one, other) && !world.isLossy,
    hasDiskFault: (node) => node === world.fullDisk,
    hasRightClock: (node) => node !== world.wrongClock,
  };
  const ledger = createLedger(truth, [edit('record', '', 'www', 'first')]);
  function pass(seconds: number): void {
    world.now += 1_000 * seconds;
    ledger.deliver();
  }
  /** The world comes to rest. */
  function settle(): void {
    pass(1);
    ledger.settle();
  }
  const begin = (on: string, value: string, { isFile = false, ...more } = {}) =>
    ledger.begin(on, [{ ...edit('record', '', 'www', value), ...more }], isFile);
  const set = (...args: Parameters<typeof begin>) => ledger.acknowledge(begin(...args));
  const values = (outlook: Outlook = 'now') =>
    ['a', 'b'].map((node) => ledger.readerOf(node, outlook).possible('record', '', 'www').map(String).join(' or '));
  return { world, ledger, pass, settle, begin, set, values };
}

test('a change is possible on a peer now, certain eventually, and certain now only after a rest', () => {
  const { set, pass, settle, values } = twoOverwatches();
  set('a', 'new');
  pass(3_600);
  assert.deepEqual([...values('now'), ...values('eventual')], ['new', 'first or new', 'new', 'new']);
  settle();
  assert.deepEqual(values('now'), ['new', 'new']);
});

test('a change is certain now on a peer that has confirmed it', () => {
  const { ledger, begin, values } = twoOverwatches();
  ledger.acknowledge(begin('a', 'new'), ['b']);
  assert.deepEqual(values('now'), ['new', 'new']);
});

for (const [situation, fault, expected] of [
  ['behind a partition is impossible', { isCut: true }, 'first'],
  ['behind a lossy link stays uncertain', { isLossy: true }, 'first or new'],
  ['from a full disk stays uncertain', { fullDisk: 'a' }, 'first or new'],
] as const)
  test(`a change ${situation} in both outlooks`, () => {
    const { world, set, settle, values } = twoOverwatches();
    Object.assign(world, fault);
    set('a', 'new');
    settle();
    assert.deepEqual([values('now')[1], values('eventual')[1]], [expected, expected]);
  });

test('a gradual change is certain only eventually, also on its own overwatch', () => {
  const { ledger, begin, settle, values } = twoOverwatches();
  ledger.acknowledge(Object.assign(begin('a', 'new'), { isGradual: true }));
  assert.deepEqual([values('now')[0], values('eventual')[0]], ['first or new', 'new']);
  settle();
  assert.equal(values('now')[0], 'new');
});

test('an overwatch that has lost a change will get it again from its peer', () => {
  const { ledger, set, pass, settle, values } = twoOverwatches();
  set('a', 'new');
  settle();
  ledger.lose('b', 1);
  pass(1);
  assert.deepEqual([values('now')[1], values('eventual')[1]], ['first or new', 'new']);
});

test('a change without a result stays possible, and a rejected one does not', () => {
  const { begin, ledger, settle, values } = twoOverwatches();
  const change = begin('a', 'new');
  settle();
  assert.deepEqual([...values('now'), ...values('eventual')], Array(4).fill('first or new'));
  ledger.withdraw(change);
  assert.deepEqual(values(), ['first', 'first']);
});

const rivals = [
  ['a later command wins', {}, {}, '', 'later', 'later'],
  ['a later file wins over a file', { isFile: true }, { isFile: true }, '', 'later', 'later'],
  ['a later file need not win over a command', {}, { isFile: true }, '', 'later', 'earlier or later'],
  ['a command that changed nothing need not win', {}, {}, '', 'first', 'earlier or first'],
  ['either wins if a clock was wrong', {}, {}, 'a', 'later', 'earlier or later'],
] as const;

for (const [title, earlier, later, wrongClock, value, expected] of rivals) {
  test(`in a partition, ${title}`, () => {
    const { world, set, pass, settle, values } = twoOverwatches();
    Object.assign(world, { isCut: true, wrongClock });
    set('a', 'earlier', earlier);
    pass(5);
    set('b', value, later);
    pass(20);
    assert.deepEqual(values(), ['earlier', value]);
    world.isCut = false;
    settle();
    assert.deepEqual(values(), [expected, expected]);
  });
}

test('a change wins over one that its overwatch had, with any clock', () => {
  const { world, set, settle, values } = twoOverwatches();
  world.wrongClock = 'a';
  set('a', 'earlier');
  settle();
  set('b', 'later');
  settle();
  assert.deepEqual(values(), ['later', 'later']);
});

test('a value is uncertain near its expiry, and is then gone eventually, and gone now after a rest', () => {
  const { set, pass, settle, values } = twoOverwatches();
  set('a', 'new', { expiresAt: 60_000 });
  const seen = [50, 5, 10].map((seconds) => {
    pass(seconds);
    return `${values('now')[0]}; ${values('eventual')[0]}`;
  });
  assert.deepEqual(seen, ['new; new', 'new or undefined; new or undefined', 'new or undefined; undefined']);
  settle();
  assert.equal(values('now')[0], 'undefined');
});

test('an expiry stays uncertain after a wrong clock', () => {
  const { ledger, set, pass, settle, values } = twoOverwatches();
  set('a', 'new', { expiresAt: 60_000 });
  ledger.doubtTime();
  pass(120);
  settle();
  assert.equal(values('eventual')[0], 'new or undefined');
});
