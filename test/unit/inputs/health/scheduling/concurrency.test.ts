import assert from 'node:assert/strict';
import { describe, it, test } from 'node:test';
import { createSlots, type Lane, otherShare, type Slots } from '../../../../../src/inputs/health/scheduling/concurrency.ts';

/** Gives each item its own endpoint. */
const itself = (item: string) => item;

const ticket = (item: string, lane: Lane, isUrgent = false, dueAt = 0) => ({ item, lane, isUrgent, dueAt });

function takeAll(slots: Slots<string>): readonly string[] {
  const taken: string[] = [];
  for (let next = slots.take(); next !== undefined; next = slots.take()) taken.push(next.item);
  return taken;
}

function crowd(slots: Slots<string>, lane: Lane, count: number): void {
  for (let number = 1; number <= count; number++) slots.wait(ticket(`${lane} ${number}`, lane));
}

test('limits each lane and the total', () => {
  const rows: readonly (readonly [maxConcurrent: number, passing: number, other: number])[] = [
    [2, 1, 1],
    [3, 2, 1],
    [16, 14, 8],
    [256, 224, 128],
  ];
  for (const [maxConcurrent, passing, other] of rows) {
    const alone = (lane: Lane) => {
      const slots = createSlots<string>(maxConcurrent, itself);
      crowd(slots, lane, 1_000);
      return takeAll(slots).length;
    };
    assert.deepEqual([alone('passing'), alone('other')], [passing, other], `${maxConcurrent}`);
    const both = createSlots<string>(maxConcurrent, itself);
    crowd(both, 'other', 1_000);
    crowd(both, 'passing', 1_000);
    assert.equal(takeAll(both).length, maxConcurrent);
  }
  assert.throws(() => createSlots(1, itself), /at least 2 slots/);
});

test('gives failing monitors a larger part, and leaves slots for the others', () => {
  for (const [maxConcurrent, other] of [
    [2, 1],
    [3, 2],
    [5_000, 3_750],
  ] as const) {
    const slots = createSlots<string>(maxConcurrent, itself, otherShare.monitors);
    crowd(slots, 'other', 10_000);
    assert.equal(takeAll(slots).length, other);
    crowd(slots, 'passing', 1);
    assert.deepEqual(takeAll(slots), ['passing 1']);
  }
});

test('serves the item that has been due longest, of either lane', () => {
  const slots = createSlots<string>(4, itself);
  slots.wait(ticket('c', 'other', false, 3));
  slots.wait(ticket('d', 'passing', false, 4));
  slots.wait(ticket('b', 'passing', false, 2));
  slots.wait(ticket('a', 'other', false, 1));
  assert.deepEqual(takeAll(slots), ['a', 'b', 'c', 'd']);
});

test('assigns a free slot to the next item', () => {
  const slots = createSlots<string>(2, itself);
  crowd(slots, 'other', 3);
  assert.deepEqual(takeAll(slots), ['other 1']);
  slots.free(ticket('other 1', 'other'), 'normal');
  assert.deepEqual(takeAll(slots), ['other 2']);
});

test('serves urgent items first, and each item once', () => {
  const slots = createSlots<string>(16, itself);
  crowd(slots, 'other', 3);
  slots.wait(ticket('other 3', 'other', true));
  slots.wait(ticket('other 3', 'other'));
  slots.wait(ticket('other 2', 'other'));
  assert.deepEqual(takeAll(slots), ['other 3', 'other 1', 'other 2']);
});

test('does not serve removed items', () => {
  const slots = createSlots<string>(16, itself);
  crowd(slots, 'passing', 2);
  slots.wait(ticket('asked', 'passing', true));
  slots.leave('passing 1');
  slots.leave('asked');
  assert.deepEqual(takeAll(slots), ['passing 2']);
});

describe('endpoint window', () => {
  /** The endpoint is the first letter. */
  const endpointOf = (item: string) => item.slice(0, 1);
  const wait = (slots: Slots<string>, endpoint: string, count: number) => {
    for (let number = 1; number <= count; number++) slots.wait(ticket(`${endpoint}${number}`, 'passing'));
  };

  it('limits the checks of one endpoint, and delays no other', () => {
    const slots = createSlots<string>(256, endpointOf);
    wait(slots, 'a', 40);
    wait(slots, 'b', 2);
    assert.deepEqual(takeAll(slots), ['a1', 'a2', 'a3', 'a4', 'b1', 'b2']);
  });

  it('grows with each check that ends while it is full, and is halved by each slow one', () => {
    const slots = createSlots<string>(256, endpointOf);
    wait(slots, 'a', 200);
    let running = [...takeAll(slots)];
    const sizes: number[] = [];
    for (const isSlow of [false, false, false, true, true, true]) {
      const before = running;
      running = [];
      for (const item of before) {
        slots.free(ticket(item, 'passing'), isSlow ? 'slow' : 'normal');
        running.push(...takeAll(slots));
      }
      sizes.push(running.length);
    }
    assert.deepEqual(sizes, [8, 16, 32, 4, 4, 4]);
  });

  it('does not apply after four unanswered checks in a row, until the next answer', () => {
    const slots = createSlots<string>(256, endpointOf);
    wait(slots, 'a', 4);
    for (const item of takeAll(slots)) slots.free(ticket(item, 'passing'), 'unanswered');
    wait(slots, 'a', 40);
    assert.equal(takeAll(slots).length, 40);
    slots.free(ticket('a1', 'passing'), 'normal');
    wait(slots, 'a', 1);
    assert.deepEqual(takeAll(slots), []);
  });

  it('admits waiting items when others are removed', () => {
    const slots = createSlots<string>(256, endpointOf);
    wait(slots, 'a', 40);
    for (const item of takeAll(slots)) slots.free(ticket(item, 'passing'), 'normal');
    for (let number = 5; number <= 30; number++) slots.leave(`a${number}`);
    assert.deepEqual(takeAll(slots), ['a31', 'a32', 'a33', 'a34']);
  });
});
