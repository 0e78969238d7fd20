import assert from 'node:assert/strict';
import { test } from 'node:test';
import { statusesOf } from '../../../../../src/cluster/peers/change-status.ts';
import { recordSetIn } from '../../../../../src/projections/configuration/record-sets.ts';
import { allEntries, changesOf } from '../../../../../src/projections/intent/intent.ts';
import { configurationWith, meet, overwatchesWith, settingText } from '../../../../support/applied-files.ts';
import { changing } from '../../../../support/given.ts';
import { seed } from '../../../../support/tries.ts';
import { drawsFrom } from '../../../../torture/chance.ts';

const service = configurationWith().domains[0].name;
const adding = (text: string) => ({ ...settingText('x', text), only: 'add' });
const removing = (text: string) => ({ ...settingText('x', text), only: 'remove' });
const updating = (settings: object) => changing('domain', service, { action: 'update', settings }, true);
const undoing = (change) => ({ kind: 'undoChange', id: change.id, authority: 'human', force: true });

const textsOf = ({ state }) =>
  recordSetIn(state.configuration.configuration.dns.zones, 'x.example.com TXT')?.records.map(({ text }) => String(text)) ?? [];
const domainOf = ({ state }) => state.configuration.domains.get(service);
const conflictsOf = ({ state }) => [...allEntries(state.intent)].flatMap(({ conflict }) => conflict ?? []);

function change(node, command) {
  const events = node.run(command);
  assert(Array.isArray(events), events.error);
  return events.at(-1).data.change;
}

function assertTexts(nodes, ...texts: string[]): void {
  meet(...nodes);
  for (const node of nodes) assert.deepEqual(textsOf(node), texts);
}

test('adds a value to an earlier replacement of the set', () => {
  const [one, two] = overwatchesWith(2, configurationWith({ x: 'old' }));
  change(one, settingText('x', 'set'));
  change(two, adding('added'));
  assertTexts([one, two], 'added', 'set');
});

test('lets a later replacement state all values', () => {
  const [one, two] = overwatchesWith(2, configurationWith({ x: 'old' }));
  const added = change(two, adding('added'));
  change(one, settingText('x', 'set'));
  assertTexts([one, two], 'set');
  assert.equal(statusesOf(two.state, [added])[0].status, 'replaced');
});

test('keeps an added value beside an applied file, and beside a removal of the set', () => {
  const [one, two] = overwatchesWith(2, configurationWith({ x: 'old' }));
  one.apply(configurationWith({ x: 'applied' }));
  change(two, adding('added'));
  assertTexts([one, two], 'added', 'applied');
  change(one, settingText('x', null));
  change(two, adding('later'));
  assertTexts([one, two], 'later');
});

test('applies only what a client has edited in the set that it read', () => {
  const [one, two] = overwatchesWith(2, configurationWith({ x: 'old' }));
  change(one, adding('elsewhere'));
  change(two, adding('meanwhile'));
  change(two, { ...settingText('x', 'edited'), read: settingText('x', 'old').records });
  assertTexts([one, two], 'edited', 'elsewhere', 'meanwhile');
});

test('lists both changes as applied, and undoes each alone', () => {
  const [one, two] = overwatchesWith(2, configurationWith({ x: 'old' }));
  const changes = [change(one, adding('a')), change(two, removing('old'))];
  assertTexts([one, two], 'a');
  assert.deepEqual(statusesOf(one.state, changes), [{ status: 'applied' }, { status: 'applied' }]);
  change(one, undoing(changes[1]));
  assertTexts([one, two], 'a', 'old');
  change(one, undoing(changes[0]));
  assertTexts([one, two], 'old');
});

test('keeps a value that was added beside an undo', () => {
  const [one, two] = overwatchesWith(2);
  change(one, adding('a'));
  const second = change(one, adding('b'));
  meet(one, two);
  change(two, adding('c'));
  change(one, undoing(second));
  assertTexts([one, two], 'a', 'c');
});

test('takes a value that a peer has written without versions of parts as a replacement', () => {
  const [one, two] = overwatchesWith(2);
  const first = change(one, adding('a'));
  change(one, adding('b'));
  // An undo by a peer copies an earlier value together with its versions.
  const copy = { ...first, id: 'c'.repeat(12), version: `${String(one.state.at + 1).padStart(15, '0')}-${'c'.repeat(12)}` };
  two.run({ kind: 'mergeIntent', from: 'peer', changes: [copy] });
  assertTexts([one, two], 'a');
});

test('keeps a field of a check beside an earlier replacement of the name', () => {
  const [one, two] = overwatchesWith(2, configurationWith({}, { health_check: { path: '/old', interval: '20s' } }));
  one.apply(configurationWith({}, { health_check: { path: '/old', interval: '30s' } }));
  change(two, updating({ health_check: { path: '/new' } }));
  meet(one, two);
  for (const node of [one, two]) assert.deepEqual(domainOf(node).health_check, { path: '/new', interval: '30s' });
});

test('keeps a region that was added before a file was applied elsewhere', () => {
  const [one, two] = overwatchesWith(2);
  const { regions } = domainOf(one);
  change(one, changing('region', 'new', { action: 'add', settings: {} }, true));
  change(one, updating({ regions: [...regions, 'new'] }));
  two.apply(configurationWith({}, { ttl: 77 }));
  meet(one, two);
  for (const node of [one, two]) assert.deepEqual([domainOf(node).ttl, domainOf(node).regions], [77, [...regions, 'new']]);
});

test('repeats only the named field in a command that changes nothing', () => {
  const [one, two] = overwatchesWith(2, configurationWith({}, { health_check: { path: '/old', interval: '20s' } }));
  change(one, updating({ health_check: { path: '/new', interval: '30s' } }));
  two.run(updating({ health_check: { path: '/old' } }), undefined, { restates: true });
  meet(one, two);
  for (const node of [one, two]) assert.deepEqual(domainOf(node).health_check, { path: '/old', interval: '30s' });
});

test('keeps the later check if its interval is shorter than a concurrent timeout, until the next change', () => {
  const [one, two] = overwatchesWith(2, configurationWith({}, { health_check: { interval: '20s', timeout: '2s' } }));
  change(one, updating({ health_check: { timeout: '15s' } }));
  change(two, updating({ health_check: { interval: '5s' } }));
  meet(one, two);
  for (const node of [one, two]) {
    assert.deepEqual(domainOf(node).health_check, { interval: '5s', timeout: '2s' });
    assert.match(String(conflictsOf(node)), /timeout/);
  }
  change(one, updating({ health_check: { timeout: '4s' } }));
  assert.deepEqual(conflictsOf(one), []);
});

test('limits the versions of removed values', () => {
  const [one] = overwatchesWith(1, configurationWith({ x: 'kept' }));
  for (let count = 0; count < 205; count += 1) for (const command of [adding, removing]) change(one, command(`v${count}`));
  assert(JSON.stringify(changesOf(allEntries(one.state.intent))).length < 15_000);
});

test('gives each value its last change, in whatever order and however often four nodes merge', () => {
  for (let round = 0; round < 40; round += 1) {
    const draws = drawsFrom(seed * 100 + round);
    const nodes = overwatchesWith(4, configurationWith({ x: 'a' }));
    let expected = new Set(['a']);
    for (let step = 0; step < 30; step += 1) {
      const [node, other, text] = [draws.pick(nodes), draws.pick(nodes), draws.pick(['a', 'b', 'c', 'd', 'e'])];
      if (draws.happens(0.5)) node.receive(other);
      else if (draws.happens(0.1)) {
        change(node, settingText('x', `set ${step}`));
        expected = new Set([`set ${step}`]);
      } else if (textsOf(node).includes(text)) {
        change(node, removing(text));
        expected.delete(text);
      } else {
        change(node, adding(text));
        expected.add(text);
      }
    }
    assertTexts(nodes, ...[...expected].sort());
  }
});
