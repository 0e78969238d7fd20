/** An applied file against what commands have set, and against its own plan. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runSteps } from '../../../../src/base/steps.ts';
import { currentPlan, planOf, unusedPruneNames } from '../../../../src/commands/configuration/apply-shared-file.ts';
import { applyingFile, configurationWith, meet, overwatchesWith, settingText } from '../../../support/applied-files.ts';
import { a, app, b, c, changing } from '../../../support/given.ts';
import { shift } from '../../../support/traffic-moves.ts';

const file = (texts = { x: '1' }, domain = {}, servers = [a, b]) => configurationWith(texts, domain, {}, servers);
const addingC = { kind: 'registerServer', service: app, address: c, port: 80, region: 'eu', weight: 100, force: false };
const undoOf = ({ state }) => ({ kind: 'undoChange', id: state.history.changes.at(-1).id, authority: 'human', force: true });

function applied(count = 1) {
  const nodes = overwatchesWith(count, configurationWith({}, {}, { guards: { min_healthy_servers: 0 } }));
  nodes[0].apply(file());
  meet(...nodes);
  return nodes;
}

describe('the guard of changes', () => {
  const other = { ...file(), domains: [{ ...file().domains[0], name: 'www.example.com' }], regions: undefined };
  for (const [name, commands, next, reverted] of [
    ['an earlier apply', [], file({ y: '2' }, { ttl: 9 }, [b]), undefined],
    ['a record of a command', [settingText('x', 'mine')], file(), 'record x.example.com TXT'],
    ['a pruned record of a command', [settingText('y', 'mine')], file(), 'record y.example.com TXT'],
    ['a removal by a command', [settingText('x', null)], file(), 'record x.example.com TXT'],
    ['a setting of a command', [changing('domain', app, { ttl: 7 })], file(), `name ${app}`],
    [
      'another setting than that of a command',
      [changing('domain', app, { ttl: 7 })],
      file(undefined, { ttl: 7, answers: 'all' }),
      undefined,
    ],
    ['a pruned server of a command', [addingC], file(), `server ${app} ${c}:80`],
    ['only the place of such a server', [addingC], file(undefined, {}, [c, a, b]), undefined],
    ['the domain of such a server', [addingC], other, `server ${app} ${c}:80`],
    ['the target of a shift', [shift(b, { force: true })], file(undefined, {}, [a]), `shift ${app}`],
    ['another server than the target', [shift(b, { force: true })], file(undefined, {}, [b]), undefined],
    ['the servers of the region of a shift, for others', [shift('eu', { force: true })], file(undefined, {}, [c]), undefined],
    ['the undo of an apply', [applyingFile(file({ x: '2' })), undoOf], file({ x: '2' }), 'record x.example.com TXT'],
    ['the undo of a command', [settingText('x', 'mine'), undoOf], file({ x: '2' }), undefined],
    ['an undo to an earlier command', [settingText('x', 'a'), settingText('x', 'b'), undoOf], file(), 'record x.example.com TXT'],
    ['a command that a file has taken over', [settingText('x', 'mine'), applyingFile(file({ x: 'mine' }))], file(), undefined],
  ]) {
    it(`${reverted === undefined ? 'accepts' : 'needs force for'} a file that replaces ${name}`, () => {
      const [node] = applied();
      for (const command of commands) assert.ok(node.run(typeof command === 'function' ? command(node) : command).length > 0);
      const outcome = node.run(applyingFile(next, { prune: true }));
      assert.equal(
        outcome.error?.replace(/ at 1970-\S+Z$/, ''),
        reverted && `the file would revert what was set by a command: ${reverted}, changed by on-call on ns1`,
      );
      if (reverted !== undefined) assert.ok(node.run(applyingFile(next, { prune: true, force: true })).length > 0);
    });
  }
});

describe('a plan', () => {
  const next = file({ x: '2' });
  function planned(node, words = { prune: true }) {
    const command = applyingFile(next, words);
    return { ...words, plan: currentPlan(command, runSteps(planOf(command, node.state)).differences, node.state) };
  }

  it('runs on another overwatch, also after changes of other subjects', () => {
    const [one, two] = applied(2);
    const words = planned(one, {});
    two.run(settingText('y', 'mine'));
    two.apply(next, words);
    assert.deepEqual(two.texts(), { x: '2', y: 'mine' });
  });

  for (const [name, command, subject] of [
    ['that it changes', settingText('x', 'mine'), 'record x.example.com TXT'],
    ['that it found unchanged', changing('domain', app, { ttl: 7 }), `domain ${app}`],
    ['that it would prune now', settingText('y', 'mine'), 'record y.example.com TXT'],
  ]) {
    it(`is rejected, also with force, after a change of a subject ${name}`, () => {
      const [one, two] = applied(2);
      const words = planned(one);
      one.run(command);
      two.receive(one);
      const { rejected, error } = two.apply(next, { ...words, force: true });
      assert.equal(rejected, 'plan-outdated');
      assert.match(error, new RegExp(`: ${subject}, last changed by on-call on ns1 at 1970-01-01T00:00:\\d\\dZ$`));
    });
  }

  it('does not run again after its rollback', () => {
    const [node] = applied();
    const words = planned(node);
    node.apply(next, words);
    node.apply(file());
    assert.equal(node.apply(next, words).rejected, 'plan-outdated');
  });

  it('is rejected with another file or prune', () => {
    const [node] = applied();
    const words = planned(node);
    for (const outcome of [node.apply(file({ x: '3' }), words), node.apply(next, { ...words, prune: false })])
      assert.match(outcome.error, /made for another file/);
  });
});

it('prunes only the given names, also by an assertion', () => {
  const [one, two] = applied(2);
  one.apply(file({ shop: '1', 'a.shop': '1', workshop: '1' }));
  two.assert(
    { dns: file({}).dns, domains: [], regions: [] },
    { prune: true, force: true, pruneNames: ['*.shop.example.com', 'x.example.com'] },
  );
  meet(one, two);
  assert.deepEqual(
    [one.texts(), one.state.configuration.domains.size, one.state.configuration.regions.has('eu')],
    [{ shop: '1', workshop: '1' }, 1, true],
  );
});

it('names a name to prune that matches nothing', () => {
  const command = applyingFile(file({}), { prune: true, pruneNames: [app, 'x.example.com', 'aap.example.com'] });
  const notes = unusedPruneNames(command, runSteps(planOf(command, applied()[0].state)).differences);
  assert.deepEqual(notes, ['the name to prune aap.example.com matches nothing in the file, and nothing to remove: check its spelling']);
});
