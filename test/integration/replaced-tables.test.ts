/** A DNS worker allocates next to nothing, so it must release replaced answer tables by itself. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { releaseUnusedMemory } from '../../src/platform/host/release-memory.ts';
import { openStage, zonesWith } from '../support/dns-stage.ts';
import { until } from '../support/until.ts';

const mebibyte = 2 ** 20;

it('releases most of 100 MiB of replaced tables, and keeps answering', async (t) => {
  const zones = [zonesWith(3_000), zonesWith(3_100)];
  const stage = await openStage(1, {}, zones[1]);
  t.after(() => stage.close());
  const clients = await stage.clients(1);
  const before = process.memoryUsage().arrayBuffers;
  for (let [round, bytes] = [0, 0]; bytes < 100 * mebibyte; round += 1) {
    bytes += stage.readers.writer.size().bufferBytes;
    stage.replaceZones(zones[round % 2]);
    const { answered } = clients.figures();
    await until(() => clients.figures().answered > answered, { pause: 0 });
  }
  assert.equal((await clients.stop()).wrong, 0);
  await releaseUnusedMemory();
  const keptMiB = (process.memoryUsage().arrayBuffers - before) / mebibyte;
  assert(keptMiB < 50, `${keptMiB} MiB`);
});
