/** The rows of the table in `account.ts` that two simulated hosts seldom reach. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { accountOf } from '../../../../../src/outputs/notifications/effects/account.ts';
import { type Courses, followCourses } from '../../../../../src/outputs/notifications/effects/courses.ts';
import { recordTold, type ToldEffects } from '../../../../../src/outputs/notifications/effects/told-effects.ts';

const name = 'www';
const effectOn = (effect: string, ...blamed: string[]) => ({ name, effect, reason: 'errors', served: blamed, blamed, isQuiet: false });

/** The webhook was told the first effect. Each further one begins 20 s after the one before. */
function accountAfter(effects: readonly ReturnType<typeof effectOn>[], seenByPeers: readonly object[] = []) {
  const [courses, told]: [Courses, ToldEffects] = [new Map(), new Map()];
  const timing = { groupMs: 10_000, holdMs: 60_000 };
  for (const [index, present] of effects.entries()) {
    const look = { ...timing, now: 20_000 * (index + 1), isExcused: () => false, open: new Set([name]) };
    followCourses(courses, { unusual: [], of: () => present } as never, look);
  }
  recordTold(told, effects.slice(0, 1), false, 35_000);
  return accountOf(courses, told, { ...timing, now: 100_000, seenByPeers, isDoubtful: false, isMuted: () => false } as never);
}

test('a harm that moves to another address is due, and one that spreads is not', () => {
  assert.equal(accountAfter([effectOn('harmed', 'a'), effectOn('moved', 'a'), effectOn('harmed', 'b')]).dueAt, 75_000);
  assert.equal(accountAfter([effectOn('harmed', 'a'), effectOn('harmed', 'a', 'b')]).dueAt, Infinity);
});

test('a harm of all servers does not move when the first of them leaves for a moment', () => {
  assert.equal(accountAfter([effectOn('harmed', 'a'), effectOn('harmed', 'a', 'b'), effectOn('harmed', 'b')]).dueAt, Infinity);
});

test('an alert stays open while its address harms visitors here, or its name does for a peer', () => {
  const alert = { key: 'host:a', failure: { names: [name], addresses: ['a'] } } as never;
  const recovered = [effectOn('moved', 'a'), effectOn('usual')];
  assert.equal(accountAfter(recovered).holdOf?.(alert), 'short');
  assert.equal(accountAfter(recovered, [{ name, effect: 'harmed' }]).holdOf?.(alert), 'kept');
  assert.equal(accountAfter([effectOn('harmed', 'a')]).holdOf?.(alert), 'kept');
  assert.equal(accountAfter([effectOn('harmed', 'b')]).holdOf?.(alert), undefined);
});

test('two incidents do not flap, although one has a second fault, and a third one does', () => {
  const after = (...effects: string[]) => accountAfter(effects.flatMap((each) => Array(2).fill(effectOn(each, 'a')))).entries[0]?.effect;
  assert.equal(after('moved', 'usual', 'moved', 'harmed'), 'harmed');
  assert.equal(after('moved', 'usual', 'moved', 'usual', 'moved'), 'flapping');
});
