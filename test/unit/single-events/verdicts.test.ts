/** The verdicts of the table of single events. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cellsWith } from '../../single-events/cells.ts';
import { listText, parseList, parseRecord, recordText } from '../../single-events/record.ts';
import { isBad, listFindings, nextList, recordFindings } from '../../single-events/verdicts.ts';

const recorded = { lost: 10, plain: 20, message: 15 };
const outcome = (change = {}) => ({ name: 'dies init', isHarmless: false, ...recorded, ...change });
const findingOf = (change, record = {}) => recordFindings(outcome(change), { ...recorded, ...record }).join();

test('the record keeps its figures, also that of a missing message', () => {
  const table = new Map([
    ['dies init', { ...recorded, lost: 10.1 }],
    ['restart agents', { lost: 0, plain: 0, message: null }],
  ]);
  assert.deepEqual(parseRecord(recordText(table)), table);
});

test('a loss may exceed its record by 1 s or 5 %', () => {
  assert.deepEqual([findingOf({ lost: 11 }), findingOf({ lost: 105 }, { lost: 100 })], ['', '']);
  assert.match(findingOf({ lost: 11.1 }), /lose 11.1 s, and the record is 10 s. Correct the rule/);
  assert.match(findingOf({ lost: 105.1 }, { lost: 100 }), /Correct the rule/);
});

test('a message fails if it is more than 2 s later, missing or new', () => {
  assert.deepEqual([findingOf({ message: 17 }), findingOf({ message: null }, { message: null })], ['', '']);
  assert.match(findingOf({ message: 18 }), /a message after 18 s.*Correct the rule/);
  assert.match(findingOf({ message: null }), /gets no message.*Correct the rule/);
  assert.match(findingOf({ message: 0 }, { message: null }), /the record has no message. Correct the rule/);
});

test('a cell that is clearly better, or has no record, asks for a new record', () => {
  assert.equal(findingOf({ lost: 8, message: 11 }), '');
  assert.match(findingOf({ lost: 7.9 }), /Keep the gain/);
  assert.match(findingOf({ message: 10 }), /Keep the gain/);
  assert.match(recordFindings(outcome(), undefined).join(), /has no record/);
});

test('a cell is bad beyond plain failover plus 5 s, and with any loss in a harmless event', () => {
  const changes = [{ lost: 25 }, { lost: 25.1 }, { lost: 0, isHarmless: true }, { lost: 0.1, isHarmless: true }];
  assert.deepEqual(changes.map(outcome).map(isBad), [false, true, false, true]);
});

test('exactly the listed cells are bad', () => {
  const [bad, listed] = [outcome({ lost: 30 }), parseList(listText(['dies init']))];
  assert.deepEqual([...listFindings(outcome(), []), ...listFindings(bad, listed)], []);
  assert.match(listFindings(bad, []).join(), /dies init is bad/);
  assert.match(listFindings(outcome(), listed).join(), /dies init is no longer bad/);
});

test('a new record adds no cell to an existing list, even to an empty one', () => {
  const outcomes = [outcome({ name: 'old init', lost: 30 }), outcome({ name: 'new init', lost: 30 }), outcome({ name: 'mended init' })];
  assert.deepEqual(nextList(outcomes, ['old init', 'mended init']), ['old init']);
  assert.deepEqual(nextList(outcomes, parseList(listText([]))), []);
});

test('words select events and set-ups, but no cell that cannot exist', () => {
  const namesOf = (...words: string[]) => cellsWith(words).map(({ name }) => name);
  assert.deepEqual(namesOf('power-loss', 'init'), ['power-loss init']);
  assert.deepEqual(namesOf('deploy'), ['deploy-move defaults', 'deploy-move-and-retire defaults']);
});
