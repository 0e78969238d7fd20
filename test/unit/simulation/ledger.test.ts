/** Which values the judge allows on an overwatch: one test for each row of the table in `ledger.ts`, and for delivery and expiry. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createLedger } from '../../../src/simulation/judge/ledger.ts';
import { edit } from '../../../src/simulation/judge/subjects.ts';
import { watchLinks } from '../../../src/simulation/judge/truth.ts';

function twoOverwatches() {
  const world = { now: 1, isCut: false, isLossy: false, wrongClock: '' };
  const truth = {
    now: () => world.now,
    overwatches: ['a', 'b'],
    agents: [],
    runningSince: () => 0,
    areConnected: (one, other) => one !== other && !world.isCut,
    mayBeConnected: (one, other) => truth.areConnected(one, other),
    isReliable: () => !world.isLossy,
    hasFullDisk: () => false,
    hasRightClock: (node) => node !== world.wrongClock,
  };
  const links = watchLinks(truth);
  const ledger = createLedger(truth, links, [edit('record', '', 'www', 'first')]);
  function pass(seconds: number): void {
    for (let second = 0; second < seconds; second += 1) {
      world.now += 1_000;
      for (const [one, other] of ['ab', 'ba']) links(one, other);
      ledger.deliver();
    }
  }
  const begin = (on: string, value: string, { isFile = false, ...more } = {}) =>
    ledger.begin(on, [{ ...edit('record', '', 'www', value), ...more }], isFile);
  const set = (...args: Parameters<typeof begin>) => ledger.acknowledge(begin(...args));
  const values = () => ['a', 'b'].map((node) => ledger.readerOf(node).possible('record', '', 'www').map(String).join(' or '));
  return { world, ledger, pass, begin, set, values };
}

test('a change is possible on a peer at once, and certain after its delivery', () => {
  const { set, pass, values } = twoOverwatches();
  set('a', 'new');
  assert.deepEqual(values(), ['new', 'first or new']);
  pass(12);
  assert.deepEqual(values(), ['new', 'new']);
});

test('a change without a result stays possible, and a rejected one does not', () => {
  const { begin, ledger, pass, values } = twoOverwatches();
  const change = begin('a', 'new');
  pass(30);
  assert.deepEqual(values(), ['first or new', 'first or new']);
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
    const { world, set, pass, values } = twoOverwatches();
    Object.assign(world, { isCut: true, wrongClock });
    set('a', 'earlier', earlier);
    pass(5);
    set('b', value, later);
    pass(20);
    assert.deepEqual(values(), ['earlier', value]);
    world.isCut = false;
    pass(12);
    assert.deepEqual(values(), [expected, expected]);
  });
}

test('a change wins over one that its overwatch had, with any clock', () => {
  const { world, set, pass, values } = twoOverwatches();
  world.wrongClock = 'a';
  set('a', 'earlier');
  pass(12);
  set('b', 'later');
  pass(12);
  assert.deepEqual(values(), ['later', 'later']);
});

test('a value is uncertain around its expiry, and gone afterwards', () => {
  const { set, pass, values } = twoOverwatches();
  set('a', 'new', { expiresAt: 60_000 });
  const seen = [50, 10, 10].map((seconds) => {
    pass(seconds);
    return values()[1];
  });
  assert.deepEqual(seen, ['new', 'new or undefined', 'undefined']);
});
