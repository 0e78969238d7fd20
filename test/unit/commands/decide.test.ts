/** Deciding commands: acceptance, rejection, and idempotency. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type Command, isRejection } from '../../../src/commands/command.ts';
import { decide } from '../../../src/commands/decide.ts';
import type { RejectionReason } from '../../../src/commands/rejection-reasons.ts';
import type { NewEvent } from '../../../src/events/event.ts';
import { digest } from '../../../src/projections/digest.ts';
import { evolve } from '../../../src/projections/evolve.ts';
import type { State } from '../../../src/projections/state.ts';
import {
  a,
  app,
  applying,
  at,
  b,
  c,
  clearingOverride,
  configured,
  events,
  oneDomain,
  order,
  overridden,
  settingOverride,
  someone,
  stateOf,
  unchecked,
} from '../../support/given.ts';

const known = () => stateOf(at(1_000, ...configured(oneDomain([a, b], {}, unchecked))));

function rejectionOf(command: Command, state: State, key?: string): RejectionReason | undefined {
  const ruling = decide(order(command, key), state);
  return isRejection(ruling) ? ruling.rejected : undefined;
}

function factsOf(command: Command, state: State, key?: string): readonly NewEvent[] {
  const ruling = decide(order(command, key), state);
  assert.ok('facts' in ruling, JSON.stringify(ruling));
  return ruling.facts;
}

function execute(command: Command, state: State, key?: string): void {
  for (const event of events(at(state.at, ...factsOf(command, state, key)))) evolve(state, { ...event, position: state.position + 1 });
}

describe('a command', () => {
  const commands: readonly { readonly command: Command; readonly facts: readonly NewEvent['type'][] }[] = [
    { command: applying(oneDomain([a], {}, unchecked)), facts: ['configuration.applied', 'server.deregistered'] },
    { command: settingOverride(a, 'down'), facts: ['override.set'] },
    { command: clearingOverride(b), facts: ['override.cleared'] },
    {
      command: { kind: 'registerServer', service: app, address: c, port: 80, region: 'eu', weight: 1, force: false },
      facts: ['server.registered'],
    },
    { command: { kind: 'updateServer', service: app, address: a, port: 80, weight: 1, force: false }, facts: ['server.updated'] },
    { command: { kind: 'startNode', version: '1' }, facts: ['node.started'] },
    { command: { kind: 'stopNode', reason: 'asked' }, facts: ['node.attested', 'node.stopped'] },
    { command: { kind: 'attestAnswers' }, facts: ['node.attested'] },
  ];
  for (const { command, facts } of commands) {
    it(`of kind ${command.kind} records ${facts.join(', ')}`, () => {
      const state = known();
      execute(settingOverride(b, 'up'), state);
      const before = digest(state);
      const forced = 'force' in command ? { ...command, force: true } : command;
      assert.deepEqual(
        factsOf(forced, state).map(({ type }) => type),
        facts,
      );
      assert.equal(digest(state), before, 'the decision does not modify the state');
    });
  }

  it('adds the actor and the idempotency key to each event', () => {
    const state = known();
    for (const fact of factsOf({ kind: 'stopNode', reason: 'asked' }, state, 'key')) {
      assert.deepEqual(fact.actor, someone);
      assert.equal(fact.request?.key, 'key');
      assert.match(fact.request?.digest ?? '', /^[0-9a-f]{64}$/);
    }
    assert.equal('request' in (factsOf({ kind: 'attestAnswers' }, state)[0] as NewEvent), false);
  });

  it('has the same result for the same state', () => {
    assert.deepEqual(decide(order(settingOverride(a, 'down'), 'key'), known()), decide(order(settingOverride(a, 'down'), 'key'), known()));
  });

  it('records nothing when it is rejected', () => {
    assert.equal(rejectionOf(settingOverride('192.0.2.99', 'down'), known()), 'unknown-server');
  });

  it('bypasses the guard only with force', () => {
    const state = known();
    execute(settingOverride(a, 'down'), state);
    assert.equal(rejectionOf(settingOverride(b, 'down'), state), 'would-empty-service');
    assert.equal(factsOf(settingOverride(b, 'down', { force: true }), state).length, 1);
  });
});

describe('a command with an idempotency key', () => {
  const command = settingOverride(a, 'down');

  it('is not executed twice', () => {
    const state = known();
    execute(command, state, 'key');
    const ruling = decide(order(command, 'key'), state);
    assert.ok('executed' in ruling);
    assert.deepEqual([ruling.executed.first, ruling.executed.last], [4, 4]);
  });

  it('is recognized regardless of the order of its fields', () => {
    const state = known();
    execute(command, state, 'key');
    const turned = Object.fromEntries(Object.entries(command).reverse()) as unknown as Command;
    assert.ok('executed' in decide(order(turned, 'key'), state));
  });

  it('is rejected if the key was used for another command', () => {
    const state = known();
    execute(command, state, 'key');
    for (const other of [settingOverride(b, 'down'), settingOverride(a, 'drain'), settingOverride(a, 'down', { force: true })]) {
      assert.equal(rejectionOf(other, state, 'key'), 'idempotency-key-reused');
    }
    assert.equal(rejectionOf({ kind: 'attestAnswers' }, state, 'key'), 'idempotency-key-reused');
  });

  it('is executed again with another key, and without a key', () => {
    const state = known();
    execute(command, state, 'key');
    assert.equal(factsOf(command, state, 'other').length, 1);
    assert.equal(factsOf(command, state).length, 1);
  });

  it('may be retried after a rejection', () => {
    const state = known();
    assert.equal(rejectionOf(clearingOverride(a), state, 'key'), 'unknown-override');
    execute(settingOverride(a, 'down'), state);
    assert.equal(factsOf(clearingOverride(a), state, 'key').length, 1);
  });

  it('is executed again after a day', () => {
    const state = known();
    execute(command, state, 'key');
    const [later] = events(at(state.at + 86_400_000, overridden(b, 'up')));
    evolve(state, { ...(later as NonNullable<typeof later>), position: state.position + 1 });
    assert.equal(factsOf(command, state, 'key').length, 1);
  });
});
