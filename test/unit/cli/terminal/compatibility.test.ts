/** Lines that only some states of a node have. `test/releases/old-scripts.test.ts` compares the others with those of the release. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Command } from 'commander';
import type { ShownMonitors } from '../../../../src/cli/client/monitors.ts';
import { monitorRows } from '../../../../src/cli/commands/inspect/monitors.ts';
import { machineIo } from '../../../../src/cli/machine-io.ts';
import { readinessLines } from '../../../../src/cli/terminal/change.ts';
import { addCompatibility, laterLines } from '../../../../src/cli/terminal/compatibility.ts';

/** What `read` returns during the command: with the mode, and then without it, so that the mode is off afterwards. */
function during<T>(name: string, read: () => T): readonly T[] {
  try {
    return ['2026-12-25', ''].map((release) => {
      process.env.OPENGSLB_COMPATIBILITY = release;
      const root = new Command();
      addCompatibility(machineIo, root, [root, root.command(name).action(() => {})]);
      root.parse([name], { from: 'user' });
      return read();
    });
  } finally {
    delete process.env.OPENGSLB_COMPATIBILITY;
  }
}

test('a dry run has no lines about readiness in the mode, unless its command is a later one', () => {
  const count = () => readinessLines(machineIo, { readiness: ['eu would be overloaded'] }).length;
  assert.deepEqual(during('drain', count), [0, 1]);
  assert.deepEqual(during('apply', count), [1, 1]);
});

test('deploy has no later lines in the mode', () => {
  assert.deepEqual(
    during('deploy', () => laterLines(machineIo, ['a note'])),
    [[], ['a note']],
  );
});

test('a monitor whose newest check failed is "up" in the mode', () => {
  const monitor = { id: 'shop', name: 'Shop', status: 'up', failing: true, since: '2026-12-25T00:00:00Z', reason: 'timeout', last: null };
  const shown = { monitors: [monitor], lease: { state: 'active' }, webhooks: [] } as unknown as ShownMonitors;
  assert.deepEqual(
    during('status', () => /up, failing/.test(monitorRows(machineIo, shown))),
    [false, true],
  );
});
