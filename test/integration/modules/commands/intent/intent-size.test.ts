/** The limits of the intent in bytes, and entries that a node cannot apply or compile. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runSteps } from '../../../../../src/base/steps.ts';
import { statusesOf } from '../../../../../src/cluster/peers/change-status.ts';
import { createIntentDigests } from '../../../../../src/cluster/peers/intent-digests.ts';
import { decide } from '../../../../../src/commands/decide.ts';
import { beyondLimit, compactIntent } from '../../../../../src/commands/intent/intent-size.ts';
import { repeatedRecordProblems } from '../../../../../src/commands/settings/repeated-records.ts';
import { evolve } from '../../../../../src/projections/evolve.ts';
import { allEntries, changesOf } from '../../../../../src/projections/intent/intent.ts';
import { a, at, configured, oneDomain, settingOverride, someone, stateOf } from '../../../../support/given.ts';

const textOf = (strings: number) => Array(strings).fill('x'.repeat(250));
const setting = (owner: string, strings: number) => ({
  kind: 'setRecords',
  owner: `${owner}.example.com`,
  type: 'TXT',
  records: strings === 0 ? null : [{ name: `${owner}.example.com.`, type: 'TXT', text: textOf(strings) }],
  force: false,
});

function nodeOf(name: string) {
  const state = stateOf(at(1_000, ...configured(oneDomain([a], {}, { dns: { zones: ['example.com'] } }))));
  const record = (events) => {
    for (const event of events) evolve(state, { ...event, position: state.position + 1, at: state.at, node: name, v: 1 });
  };
  function run(command) {
    const decision = decide({ command, actor: someone, origin: { node: name, id: name.repeat(12) } }, state);
    record(decision.facts ?? []);
    return decision.facts?.at(-1)?.data.change ?? decision;
  }
  return {
    state,
    run,
    undo: ({ id }) => run({ kind: 'undoChange', id, authority: 'human', force: false }),
    receive: (changes) => run({ kind: 'mergeIntent', from: 'peer', changes }),
    changes: () => changesOf(allEntries(state.intent)),
    compact: (earlierBytesMax: number) => record(runSteps(compactIntent(state, { earlierBytesMax }))),
    names: () => state.configuration.configuration.dns.zones[0].records.map((each) => each.name.split('.')[0]).sort(),
  };
}

describe('earlier values', () => {
  /** Removes a record of 250 bytes, then three of 5,000. */
  function withRemovals() {
    const node = nodeOf('a');
    const added = Object.entries({ small: 1, one: 20, two: 20, three: 20 }).map(([owner, size]) => node.run(setting(owner, size)));
    return { node, added, removals: ['small', 'one', 'two', 'three'].map((owner) => node.run(setting(owner, 0))) };
  }

  it('of the oldest large changes are dropped, and the others can be undone', () => {
    const { node, removals } = withRemovals();
    node.compact(11_000);
    const results = removals.map(node.undo);
    assert.deepEqual(node.names(), ['small', 'three', 'two']);
    assert.deepEqual([results[1].rejected, results[1].remedy], ['final-change', 'set them again, for example with "opengslb apply"']);
    assert.equal(node.state.history.changes.find(({ id }) => id === removals[1].id).entries[0].previous, undefined);
  });

  it('of the newest one stay at any size', () => {
    const { node, removals } = withRemovals();
    node.compact(0);
    removals.forEach(node.undo);
    assert.deepEqual(node.names(), ['small', 'three']);
  });

  it('make no difference to a peer that keeps them, and nothing returns', () => {
    const { node, added } = withRemovals();
    const [peer, absent] = [nodeOf('b'), nodeOf('c')];
    peer.receive(node.changes());
    absent.receive(added);
    node.compact(0);
    const compacted = node.changes();
    assert.notDeepEqual(compacted, peer.changes());
    node.receive([...peer.changes(), ...absent.changes()]);
    absent.receive(node.changes());
    assert.deepEqual([node.changes(), node.names(), absent.names()], [compacted, [], []]);
    assert.equal(new Set([node, peer, absent].map(({ state }) => createIntentDigests(state.intent).root())).size, 1);
  });
});

it('rejects only a change that adds large values beyond the limit', () => {
  const node = nodeOf('a');
  node.run(setting('one', 20));
  const rejectionOf = (command, valueBytesMax: number) => {
    const { entries } = decide({ command, actor: someone, origin: { node: 'a', id: 'a'.repeat(12) } }, node.state).facts.at(-1).data.change;
    return runSteps(beyondLimit(entries, node.state, { subjectsMax: 100, valueBytesMax }))?.rejected;
  };
  assert.deepEqual([rejectionOf(setting('two', 20), 11_000), rejectionOf(setting('two', 20), 10_000)], [undefined, 'change-too-large']);
  for (const command of [setting('one', 10), setting('one', 0), setting('two', 1), { ...settingOverride(a, 'down'), force: true }])
    assert.equal(rejectionOf(command, 0), undefined);
});

describe('an entry of a peer', () => {
  const changeOf = (time: number, entries) => ({
    id: String(time).repeat(12),
    version: `${String(time).padStart(15, '0')}-${'b'.repeat(12)}`,
    node: 'b',
    at: 0,
    entries,
  });
  const set = (owner: string, record) => ({
    section: 'record',
    name: `${owner}.example.com ${record.type}`,
    value: { settings: { records: [record] } },
  });

  for (const subject of [
    { section: 'cordon', name: 'web-1' },
    { section: 'domain', name: 'www.example.com' },
  ]) {
    it(`is suspended if the rule of its ${subject.section} throws`, () => {
      const node = nodeOf('a');
      const value = Object.defineProperty({}, 'settings', { enumerable: true, get: () => assert.fail('planted') });
      const faulty = changeOf(1, [{ ...subject, value }]);
      node.receive([faulty, changeOf(2, [set('other', { type: 'TXT', text: 'x' })])]);
      assert.deepEqual([node.run({ kind: 'resumeIntent' }), node.names()], [{ facts: [] }, ['other']]);
      assert.match(statusesOf(node.state, [faulty])[0].reason, /this release fails on its value: planted/);
    });
  }

  it('is suspended if the answer table cannot hold what its CNAMEs repeat', () => {
    const node = nodeOf('a');
    const data = `\\# 8000 ${'00'.repeat(8_000)}`;
    const large = Array.from({ length: 100 }, (_, index) => set('large', { type: `TYPE${300 + index}`, data }));
    const cnames = Array.from({ length: 700 }, (_, index) => set(`*.c${index}`, { type: 'CNAME', target: 'large.example.com' }));
    const change = changeOf(2, cnames);
    node.receive([changeOf(1, large)]);
    node.receive([change, changeOf(3, [set('other', { type: 'CNAME', target: 'example.org' })])]);
    assert.deepEqual([...new Set(node.names())], ['large', 'other']);
    assert.match(statusesOf(node.state, [change])[0].reason, /would repeat 2243360000 bytes of their targets/);
  });
});

it('counts what a CNAME repeats through other CNAMEs and wildcards, and twice with signatures', () => {
  const records = [
    { name: '*.wild', type: 'TXT', text: textOf(44_000) },
    { name: 'next', type: 'CNAME', target: 'a.b.wild.example.com' },
    { name: 'loop', type: 'CNAME', target: 'loop.example.com' },
    ...Array.from({ length: 100 }, (_, index) => ({ name: `c${index}`, type: 'CNAME', target: 'next.example.com' })),
  ];
  const counts = [false, true].map((isSigned) => [...repeatedRecordProblems([{ name: 'example.com', records }], isSigned)].length);
  assert.deepEqual(counts, [0, 102]);
});
