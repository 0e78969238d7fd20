/** The tables of `personal-entries.ts` and `restore-personal.ts`, through commands. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Command } from '../../../../src/commands/command.ts';
import { decide } from '../../../../src/commands/decide.ts';
import { personalWarnings } from '../../../../src/commands/intent/personal-entries.ts';
import type { Actor } from '../../../../src/events/event.ts';
import { allEntries } from '../../../../src/projections/intent/intent.ts';
import type { State } from '../../../../src/projections/state.ts';
import { allAddressDrains } from '../../../../src/projections/traffic-moves/address-drains.ts';
import { allDrains } from '../../../../src/projections/traffic-moves/traffic-moves.ts';
import { a, app, b, pinned, registered, settingOverride, someone, unchecked } from '../../../support/given.ts';
import { drain, drainHost, overwatchState, shift, threeRegions, undrain, undrainHost } from '../../../support/traffic-moves.ts';

const pipeline: Actor = { kind: 'tool', name: 'pipeline' };
const web = { agent: 'web-1' };
const d = '192.0.2.4';
const minute = 60_000;
const ofApp = { services: [app] };

const cordon = (reason = 'disk'): Command => ({ kind: 'cordonAgent', ...web, reason, force: true });
const uncordon: Command = { kind: 'uncordonAgent', ...web, reason: 'done', force: true };
const freeze = (forMs: number, services: string[] | null = null): Command => ({ kind: 'startFreeze', services, forMs, reason: 'work' });
const thaw: Command = { kind: 'endFreeze', services: null, force: true };
const endShift: Command = { kind: 'endShift', service: app, force: true };
const removal: Command = { kind: 'deregisterServer', service: app, address: d, port: 80, force: true };
const revocation: Command = { kind: 'revokeAgent', ...web, reason: 'leak', force: true };

type Request = Command | 'undo';
type Step = readonly [Actor, Request];
const person = (request: Request): Step => [someone, request];
const tool = (request: Request): Step => [pipeline, request];

function nodeOf(name = 'fra') {
  const node = overwatchState(threeRegions(unchecked), name);
  node.record(pinned(), registered(d, { region: 'eu', ...web }));
  const origin = { node: name, id: Buffer.from(name).toString('hex').padEnd(12, '0') };
  function envelopeOf([actor, request]: Step) {
    const id = node.state.history.changes.at(-1)?.id ?? '';
    const given = request === 'undo' ? ({ kind: 'undoChange', id, authority: 'human', force: true } as const) : request;
    return { actor, command: ('authority' in given ? { ...given, authority: actor.kind } : given) as Command };
  }
  /** Returns the reason of the rejection, or the warnings. */
  function run(step: Step): string | readonly string[] {
    node.wait(10);
    const envelope = envelopeOf(step);
    const warnings = personalWarnings(envelope, node.state);
    const decision = decide({ ...envelope, origin }, node.state);
    assert.equal(Object(decide(envelope, node.state)).rejected, Object(decision).rejected, 'the dry run');
    if (!('facts' in decision)) return Object(decision).rejected;
    node.record(...decision.facts);
    return warnings.map(({ message }) => message);
  }
  return { ...node, run, envelopeOf };
}

/** What keeps servers out, and who has set it. */
function entriesIn(state: State): readonly string[] {
  const kinds = {
    cordon: [...state.cordons.values()],
    address: allAddressDrains(state),
    drain: allDrains(state).filter(({ to }) => to === 0),
    shift: [...state.shifts.values()],
    freeze: [...state.freezes.values()],
  };
  return Object.entries(kinds).flatMap(([kind, all]) => all.map(({ actor }) => `${kind} ${actor?.name}`));
}

function outcomeOf(steps: readonly Step[]): readonly [string | readonly string[], readonly string[]] {
  const node = nodeOf();
  const outcomes = steps.map(node.run);
  assert.deepEqual(
    outcomes.slice(0, -1).filter((each) => typeof each === 'string'),
    [],
  );
  return [outcomes.at(-1) ?? '', entriesIn(node.state)];
}

type Row = readonly [name: string, steps: readonly Step[], outcome: string | readonly string[], left: readonly string[]];

describe('beside the cordon or drain of a host, a tool', () => {
  const table: readonly Row[] = [
    [
      'drains and undrains a cordoned host',
      [person(drainHost(web)), tool(drainHost(web, { reason: 'deploy' })), tool(undrainHost(web))],
      [],
      ['cordon kim'],
    ],
    ['cordons a cordoned host', [person(cordon()), tool(cordon('deploy'))], [], ['cordon kim']],
    ['cannot uncordon', [person(cordon()), tool(uncordon)], 'outranked', ['cordon kim']],
    ['cannot undo a cordon', [person(cordon()), tool('undo')], 'outranked', ['cordon kim']],
    ['cannot undo the new reason of a cordon', [person(cordon()), person(cordon('fan')), tool('undo')], 'outranked', ['cordon kim']],
    ['cannot undo the drain of an address', [person(drainHost(a)), tool('undo')], 'outranked', ['address kim']],
    ['cannot end a cordon that a person has repeated', [tool(cordon()), person(cordon()), tool(uncordon)], 'outranked', ['cordon kim']],
    [
      'leaves a host whose drain a person has repeated',
      [tool(drainHost(web)), person(drainHost(web)), tool(undrainHost(web))],
      [],
      ['cordon kim'],
    ],
    ['ends its own cordon', [person(cordon()), person(uncordon), tool(cordon()), tool(uncordon)], [], []],
    [
      'revokes a cordoned agent',
      [person(cordon()), tool(revocation)],
      ['the change of a tool overrules the cordon of agent web-1, which a person has set'],
      [],
    ],
  ];
  for (const [name, steps, ...expected] of table) it(name, () => assert.deepEqual(outcomeOf(steps), expected));
});

describe('a tool is rejected if it', () => {
  const table: readonly (readonly [string, Command, Request, string])[] = [
    ['undrains a region', drain('eu'), undrain('eu', { force: true }), 'the drain of region eu'],
    ['returns one name to it', drain('eu'), undrain('eu', ofApp), 'the drain of region eu'],
    ['extends its drain', drain('eu', { expiresInMs: minute }), drain('eu'), 'the drain of region eu'],
    ['hastens its drain', drain('eu', { overMs: minute }), drain('eu'), 'the drain of region eu'],
    ['undoes its drain', drain('eu', ofApp), 'undo', `the drain of region eu for ${app}`],
    ['ends a shift', shift('us'), endShift, `the shift of ${app}`],
    ['replaces a shift', shift('us'), shift('ap'), `the shift of ${app}`],
    ['removes the target of a shift', shift(d), removal, `the shift of ${app}`],
    ['ends a freeze', freeze(minute), thaw, 'the freeze of all names'],
    ['extends a freeze', freeze(minute, [app]), freeze(2 * minute, [app]), `the freeze of ${app}`],
    ['sets up a server of a cordoned host', cordon(), settingOverride(d, 'up'), 'the cordon of agent web-1'],
  ];
  for (const [name, ofPerson, ofTool, text] of table)
    it(name, () => {
      const steps = [person(ofPerson), tool(ofTool)];
      assert.deepEqual(outcomeOf(steps), ['outranked', outcomeOf(steps.slice(0, 1))[1]]);
      const node = nodeOf();
      node.run(person(ofPerson));
      const { error, remedy } = Object(decide(node.envelopeOf(tool(ofTool)), node.state));
      assert.ok(error.startsWith(`${text} belongs to a person`), error);
      assert.match(remedy, /"opengslb tokens create NAME --role operator --kind human"/);
      for (const same of [person, tool]) assert.deepEqual(outcomeOf([same(ofPerson), same(ofTool)])[0], []);
    });
});

describe('beside the drain of a region, a shift or a freeze, a tool', () => {
  const stays = (text: string): readonly string[] => [`${text} stays, because a person has set it`];
  const table: readonly Row[] = [
    ['does not shorten a drain', [person(drain('eu')), tool(drain('eu', { expiresInMs: minute }))], [], ['drain kim']],
    [
      'does not slow a drain for one name',
      [person(drain('eu', { overMs: minute })), tool(drain('eu', { ...ofApp, overMs: 9 * minute }))],
      [],
      ['drain kim'],
    ],
    ['does not shorten a freeze', [person(freeze(9 * minute)), tool(freeze(minute))], [], ['freeze kim']],
    [
      'ends its own freeze',
      [person(freeze(minute, [app])), tool(freeze(minute)), tool(thaw)],
      stays(`the freeze of ${app}`),
      ['freeze kim'],
    ],
    [
      'drains and undrains a region beside one name',
      [person(drain('eu', { ...ofApp, expiresInMs: minute })), tool(drain('eu')), tool(undrain('eu'))],
      stays(`the drain of region eu for ${app}`),
      ['drain kim'],
    ],
    [
      'drains a region that a person returns',
      [person(drain('eu')), person(undrain('eu', { overMs: minute })), tool(drain('eu'))],
      [],
      ['drain pipeline'],
    ],
    [
      'cannot end a drain that a person has repeated',
      [tool(drain('eu')), person(drain('eu')), tool(undrain('eu'))],
      'outranked',
      ['drain kim'],
    ],
    ['cannot end a shift that a person has repeated', [tool(shift('us')), person(shift('us')), tool(endShift)], 'outranked', ['shift kim']],
    ['drains the target of a shift', [person(shift('us')), tool(drainHost(b))], [], ['address pipeline', 'shift kim']],
  ];
  for (const [name, steps, ...expected] of table) it(name, () => assert.deepEqual(outcomeOf(steps), expected));
});

describe('overwatches that could not reach each other', () => {
  const versionsIn = ({ intent }: State) => Array.from(allEntries(intent), ({ name, change }) => `${name} ${change.version}`).sort();

  /** The steps on `ams` are the later ones. */
  function afterMeeting(shared: readonly Step[], onFra: readonly Step[], onAms: readonly Step[]): readonly string[] {
    const results = [0, 1].map((first) => {
      const [fra, ams] = [nodeOf('fra'), nodeOf('ams')];
      for (const step of shared) fra.run(step);
      ams.wait(fra.state.at - ams.state.at);
      ams.mergeFrom(fra.state);
      for (const step of onFra) fra.run(step);
      ams.wait(1_000);
      for (const step of onAms) ams.run(step);
      fra.wait(ams.state.at - fra.state.at);
      for (let turn = first; turn < first + 4; turn++) turn % 2 === 0 ? fra.mergeFrom(ams.state) : ams.mergeFrom(fra.state);
      assert.deepEqual([entriesIn(ams.state), versionsIn(ams.state)], [entriesIn(fra.state), versionsIn(fra.state)]);
      return entriesIn(fra.state);
    });
    assert.deepEqual(results[0], results[1]);
    return results[0] ?? [];
  }

  const kinds = {
    cordon: [cordon(), uncordon],
    drain: [drain('eu'), undrain('eu')],
    shift: [shift('us'), endShift],
    freeze: [freeze(minute), thaw],
  } as const;
  for (const [kind, [start, end]] of Object.entries(kinds)) {
    it(`keep the ${kind} of a person against a tool that had not seen it`, () => {
      assert.deepEqual(afterMeeting([], [person(start)], [tool(start)]), [`${kind} kim`]);
      assert.deepEqual(afterMeeting([], [person(start)], [tool(start), tool(end)]), [`${kind} kim`]);
      assert.deepEqual(afterMeeting([person(start), person(end)], [person(start)], [tool(start), tool(end)]), [`${kind} kim`]);
    });
    it(`revive no ${kind} that a person has ended`, () => {
      assert.deepEqual(afterMeeting([person(start)], [], [person(end), tool(start), tool(end)]), []);
      assert.deepEqual(afterMeeting([], [person(start)], [tool(start), person(end)]), []);
      assert.deepEqual(afterMeeting([], [tool(start)], [tool(start), tool(end)]), []);
    });
  }

  for (const [kind, [start, end]] of Object.entries(kinds))
    it(`let a tool end on one of them the ${kind} that it began on the other`, () => {
      assert.deepEqual(afterMeeting([tool(start)], [], [tool(end)]), []);
    });
});
