/** A short run of `npm run torture -- power`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Installation } from '../installation.ts';
import { playPowerCuts } from './campaign.ts';

test('starts every node again after a power loss, and loses no acknowledged change', async () => {
  const figures = await playPowerCuts({ seed: 1, losses: 60 });
  for (const [name, count] of Object.entries(figures)) assert(count > 0, `${name} is reached`);
});

test('notices a disk that only pretends to sync', async () => {
  const prepare = ({ world }: Installation) => {
    for (const { disk } of world.machines) {
      const { filesFor } = disk;
      disk.filesFor = (lifetime) => ({ ...filesFor(lifetime), fsyncSync() {} });
    }
  };
  await assert.rejects(playPowerCuts({ seed: 1, losses: 60, prepare }), /by itself|stays|starts again/);
});
