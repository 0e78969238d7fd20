import assert from 'node:assert/strict';
import { it } from 'node:test';
import { announcePeers } from '../../../../src/inputs/agents/peer-list.ts';
import { machineNodeHost } from '../../../../src/nodes/machine-node-host.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';

it('announces no peers while its data are unconfirmed', async () => {
  const clock = virtualClock(0);
  const announced = [];
  let isUnconfirmed = true;
  const node = {
    host: machineNodeHost,
    engine: { state: { intent: new Map() } },
    world: { clock },
    onChange() {},
    onStart: (start) => start(),
  };
  const agents = { announcer: { announce: (list) => announced.push(list) } };
  announcePeers(
    node,
    { peers: () => [], serve() {} },
    agents,
    () => [],
    () => isUnconfirmed,
  );
  await clock.moveTo(30_000);
  assert.deepEqual(announced, []);
  isUnconfirmed = false;
  await clock.moveTo(40_000);
  assert.deepEqual(announced, [{ members: [], removed: [] }]);
});
