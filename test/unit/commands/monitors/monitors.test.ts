/** Monitors that are defined by the configuration and by a database: one row for each row of the table of `monitors.ts`. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { CommandEnvelope } from '../../../../src/commands/command.ts';
import { decide } from '../../../../src/commands/decide.ts';
import type { NewEvent } from '../../../../src/events/event.ts';
import type { MonitorSettings } from '../../../../src/events/settings/monitor.ts';
import { a, applying, at, configurationOf, oneDomain, order, stateOf } from '../../../support/given.ts';
import { monitor, monitorDefined, monitorRemoved } from '../../../support/given-monitors.ts';

const fast = { interval: '5s' };
const byDatabase = (...monitors: readonly MonitorSettings[]) => order({ kind: 'defineMonitors', monitors });
const byFile = (...monitors: readonly MonitorSettings[]) =>
  order(
    applying(
      configurationOf({
        mode: 'monitor',
        monitor: { datacenter: '1', monitors: [...monitors], from_database: true },
        postgres: { url: 'postgres://db/x' },
      }),
    ),
  );

/** The events about monitors that a command leads to. */
function monitorEvents(command: CommandEnvelope, before: readonly NewEvent[]) {
  const decision = decide(command, stateOf(at(1, ...before)));
  assert.ok('facts' in decision, JSON.stringify(decision));
  return decision.facts.filter(({ type }) => type.startsWith('monitor.')).map(({ type, data }) => ({ type, data }));
}

describe('definitions of monitors', () => {
  const table = [
    ['new in a database', [], byDatabase(monitor()), [monitorDefined({}, 'database')]],
    ['new in the configuration', [], byFile(monitor()), [monitorDefined()]],
    ['changed', [monitorDefined()], byFile(monitor(fast)), [monitorDefined(fast)]],
    ['unchanged', [monitorDefined({}, 'database')], byDatabase(monitor()), []],
    ['added to the configuration', [monitorDefined({}, 'database')], byFile(monitor()), [monitorDefined()]],
    ['defined by the configuration already', [monitorDefined()], byDatabase(monitor(fast)), []],
    ['removed from a database', [monitorDefined({}, 'database')], byDatabase(), [monitorRemoved()]],
    ['never in the database', [monitorDefined()], byDatabase(), []],
    [
      'removed from the configuration',
      [monitorDefined()],
      byFile(monitor({ id: 'other' })),
      [monitorRemoved(), monitorDefined({ id: 'other' })],
    ],
  ] as const;
  for (const [name, before, command, expected] of table) {
    it(name, () => {
      assert.deepEqual(monitorEvents(command, before), expected);
    });
  }

  it('ignores the monitors of other modes', () => {
    const shared = configurationOf({ ...oneDomain([a]), monitor: { monitors: [monitor()] } });
    assert.deepEqual(monitorEvents(order(applying(shared)), []), []);
  });
});
