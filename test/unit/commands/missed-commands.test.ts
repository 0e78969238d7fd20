import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isRejection } from '../../../src/commands/command.ts';
import { decide } from '../../../src/commands/decide.ts';
import { missedCommands, repetitionOf } from '../../../src/commands/missed-commands.ts';
import type { OperatorCommand, OperatorEvent } from '../../../src/events/operator-events.ts';
import { operatorCommand } from '../../../src/events/operator-events.ts';
import { a, at, b, configured, oneDomain, overridden, registered, server_networks, someone, stateOf } from '../../support/given.ts';

/** By the clock of another node, which is 700 s ahead of that of this node. */
const executedAt = 701_000;
const command = (key: string, age_ms: number, ...events: readonly object[]): OperatorCommand =>
  operatorCommand.parse({ key, digest: `digest of ${key}`, actor: someone, at: executedAt, age_ms, events });
const keysOf = (commands: readonly OperatorCommand[]) => commands.map(({ key }) => key);

describe('missed commands', () => {
  const drain = command('drain', 5_000, overridden(a, 'drain'));
  const down = command('down', 3_000, overridden(a, 'down'));

  it('are those that were not executed here, oldest first', () => {
    const other = command('other', 9_000, overridden(b, 'down'));
    assert.deepEqual(keysOf(missedCommands([], [drain, other])), ['other', 'drain']);
    assert.deepEqual(keysOf(missedCommands([drain], [drain, other])), ['other']);
    assert.deepEqual(missedCommands([], []), []);
  });

  it('are not repeated if a later one has the same target, here or elsewhere', () => {
    assert.deepEqual(keysOf(missedCommands([], [drain, down])), ['down']);
    assert.deepEqual(missedCommands([down], [drain]), []);
    // Executed at different times by different nodes: the first execution counts.
    assert.deepEqual(keysOf(missedCommands([], [down, { ...drain, age_ms: 2_000 }, drain])), ['down']);
  });

  it('keep the targets that no later one changed', () => {
    const both = command('both', 9_000, overridden(a, 'drain'), overridden(b, 'drain'));
    const [repeated] = missedCommands([down], [both]);
    assert.deepEqual(
      repeated?.events.map((event) => (event as OperatorEvent & { data: { address: string } }).data.address),
      [b],
    );
  });
});

describe('a repeated command', () => {
  const state = stateOf(at(1_000, ...configured(oneDomain([a, b], {}, { overwatch: { server_networks } }))));
  const repeat = (of: OperatorCommand) => {
    const decision = decide({ command: repetitionOf(of), actor: someone, idempotencyKey: of.key }, state);
    assert(!isRejection(decision) && 'facts' in decision, JSON.stringify(decision));
    return decision.facts;
  };

  it('has the same events and idempotency key, and keeps the remaining time of an override', () => {
    // For 10 s, of which 4 s have passed.
    const set = command('set', 4_000, overridden(a, 'down', { until: 711_000 }));
    const [event] = repeat(set);
    assert.deepEqual(event?.request, { key: 'set', digest: 'digest of set' });
    assert.deepEqual([event?.type, event?.data], ['override.set', overridden(a, 'down', { until: 7_000 }).data]);
    assert.deepEqual(repeat({ ...set, age_ms: 10_000 }), []);
  });

  it('leaves out what this node would reject, and is rejected if nothing remains', () => {
    const known = registered('192.0.2.9');
    const unknown = registered('192.0.2.9', { service: 'gone.example.com' });
    assert.deepEqual(
      repeat(command('servers', 0, known, unknown)).map(({ data }) => data),
      [known.data],
    );
    const gone = command('gone', 0, unknown);
    const decision = decide({ command: repetitionOf(gone), actor: someone, idempotencyKey: 'gone' }, state);
    assert(isRejection(decision) && decision.rejected === 'unknown-service');
  });
});
