/** The start of DNS waits for the country database a few seconds only; the database is used as soon as it is loaded. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { pino } from 'pino';
import { mmdbFile } from '../../../../../src/demo/mmdb-file.ts';
import { startDelayMaxMs, watchCountryDatabase } from '../../../../../src/dns/geography/current-databases.ts';
import { createGeography } from '../../../../../src/dns/geography/geography.ts';
import { createEngine } from '../../../../../src/engine/engine.ts';
import { openMemoryLog } from '../../../../../src/engine/log/memory-log.ts';
import { virtualClock } from '../../../../../src/platform/clock.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';
import { a, applying, oneDomain, order } from '../../../../support/given.ts';

it('continues the start without a database that takes long to load, and restarts with the last valid one', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-countries-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const database_path = join(folder, 'countries.mmdb');
  writeFileSync(database_path, mmdbFile({ '192.0.2.0/24': { country: { iso_code: 'DE' } } }));
  const clock = virtualClock(1_000);
  const engine = createEngine(machine.time, { clock, random: () => 0, log: openMemoryLog({ node: 'test' }) }, [], (error) =>
    assert.fail(String(error)),
  );
  engine.start();
  await engine.execute(order(applying(oneDomain([a], {}, { overwatch: { geolocation: { database_path } } }), { force: true })));
  const geography = createGeography(engine.state);
  let changes = 0;
  const onChange = () => {
    changes += 1;
  };
  const watcher = watchCountryDatabase(machine, { engine, geography, folder, clock, logger: pino({ level: 'silent' }), onChange });
  t.after(() => watcher.stop());

  const prepared = watcher.prepare();
  // Loading takes real time, of which none passes here.
  await clock.moveTo(1_000 + startDelayMaxMs);
  await prepared;
  assert.deepEqual([geography.databases, changes], [{}, 0]);
  await watcher.update();
  assert.deepEqual([geography.databases?.database_path?.type, changes], ['Test-Country', 1]);

  const restart = async () => {
    const restarted = createGeography(engine.state);
    const again = watchCountryDatabase(machine, {
      engine,
      geography: restarted,
      folder,
      clock,
      logger: pino({ level: 'silent' }),
      onChange,
    });
    await again.update();
    await again.stop();
    return [restarted.databases?.database_path?.type, ...restarted.problems];
  };
  writeFileSync(database_path, 'half of a file');
  assert.deepEqual(await restart(), ['Test-Country', 'the country database cannot be read, so the previous one is in use']);
  writeFileSync(join(folder, 'geolocation', 'places.mmdb'), 'half of a copy');
  assert.deepEqual(await restart(), [undefined, 'the country database is not loaded, so clients are assigned without it']);
});
