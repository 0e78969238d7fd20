/** The order in which a node starts, reloads and stops its features. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { pino } from 'pino';
import { configuration } from '../../src/events/settings/configuration.ts';
import { machineNodeHost } from '../../src/nodes/machine-node-host.ts';
import { runNode } from '../../src/nodes/node-runner.ts';
import { a, oneDomain } from '../support/given.ts';

/** Runs two features that record each call in `steps`. */
function start(t: TestContext, steps: string[], apiPort = 0) {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-runner-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const parsed = configuration.parse({ ...oneDomain([a]), api: { enabled: true, address: `127.0.0.1:${apiPort}` } });
  const step = (name: string) => () => void steps.push(name);
  return runNode(
    { configuration: parsed, path: undefined, version: '1.2.3', logger: pino({ level: 'silent' }) },
    machineNodeHost,
    async (runner) => {
      runner.onStop(step('close what was open before the log'));
      const { node, configure, serve } = await runner.open({ folder, nodeId: 'test', firstNeeded: () => Infinity });
      node.beforeReload(async () => step('prepare')());
      node.onChange(({ cause }) => 'event' in cause && /^(node|configuration)\./.test(cause.event.type) && steps.push(cause.event.type));
      await configure();
      for (const name of ['a', 'b']) {
        node.onStart(step(`start ${name}`), step(`stop ${name}`));
        node.onStop(step(`close ${name}`));
        node.onReload(step(`reload ${name}`));
        node.routes(step(`routes ${name}`));
      }
      node.afterStop(step('after the stop'));
      return serve();
    },
  );
}

test('starts features in order after the ports are bound, and stops them in reverse before the engine', async (t) => {
  const steps: string[] = [];
  const node = await start(t, steps);
  assert.deepEqual(steps.splice(0), ['prepare', 'configuration.applied', 'node.started', 'routes a', 'routes b', 'start a', 'start b']);
  await node.reload({ actor: { kind: 'system', name: 'test' }, force: false });
  assert.deepEqual(steps.splice(0), ['reload a', 'reload b']);
  await node.stop('test');
  assert.deepEqual(steps, [
    'stop b',
    'stop a',
    'close b',
    'close a',
    'close what was open before the log',
    'node.attested',
    'node.stopped',
    'after the stop',
  ]);
});

test('starts no feature if a port is taken, and closes what was open', async (t) => {
  const taken = createServer().listen(0, '127.0.0.1');
  t.after(() => taken.close());
  await once(taken, 'listening');
  const steps: string[] = [];
  await assert.rejects(start(t, steps, (taken.address() as AddressInfo).port), { code: 'api-address-in-use' });
  assert.deepEqual(steps.slice(steps.indexOf('routes b') + 1), [
    'close b',
    'close a',
    'close what was open before the log',
    'after the stop',
  ]);
});
