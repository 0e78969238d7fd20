/** Questions about the past on a host without threads. `test/integration/history-thread.test.ts` has those in a thread. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Io } from '../../../../src/cli/io.ts';
import { type History, openHistory } from '../../../../src/history/open-history.ts';
import { version } from '../../../../src/platform/version.ts';
import { createWorld } from '../../../../src/simulation/world/world.ts';
import { a, app, checked, configured, oneDomain } from '../../../support/given.ts';
import { asNode } from '../../../support/simulated-storage.ts';

/** The log has several chunks. */
function withHistory(use: (history: History) => Promise<void>): Promise<void> {
  const machine = createWorld({ seed: 1 }).addMachine({ name: 'ns1', addresses: ['192.0.2.53'] });
  return machine.call(async (io: Io) => {
    const log = await io.logs.openOwn('/var/lib/log', asNode('ow-1'));
    await log.append(configured(oneDomain([a])), 1, { sync: false });
    await log.append([{ type: 'node.started', data: { version, configuration: '0'.repeat(64) } }], 2, { sync: false });
    for (let at = 3; at <= 600; at += 1) await log.append([checked(a, 'ok')], at, { sync: at === 600 });
    await use(openHistory(io, log, { countryDatabase: () => undefined }));
  });
}

test('cancels a question without an interested client, and answers the next one', () =>
  withHistory(async (history) => {
    const gone = new Error('client disconnected');
    let pauses = 0;
    const cancelled = history.queries(async () => {
      if (++pauses === 2) throw gone;
    });
    await assert.rejects(cancelled.overview({ position: 590 }), gone);
    assert.equal((await history.queries(() => undefined).explain({ position: 590 }, app))?.position, 590);
  }));

test('ends a running question when it is closed', () =>
  withHistory(async (history) => {
    let pauses = 0;
    const past = history.queries(() => (++pauses === 2 ? history.close() : undefined));
    await assert.rejects(past.overview({ position: 590 }), { code: 'log-closed' });
  }));
