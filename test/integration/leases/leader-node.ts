/**
 * The leases of an overwatch, as a process that a test can stop: `leader-node.ts SETTINGS FILE`. Without its other parts, it starts quickly.
 * While it has the permission to write records, it appends its token to the file, as to a zone that rejects nothing.
 */
import { appendFileSync } from 'node:fs';
import { pino } from 'pino';
import { holdOverwatchLeases } from '../../../src/cluster/leases/overwatch-leases.ts';
import { configuration } from '../../../src/events/settings/configuration.ts';
import { systemClock } from '../../../src/platform/clock.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import type { ActiveConfiguration } from '../../../src/projections/configuration/configuration.ts';
import { initialState } from '../../../src/projections/state.ts';

const [settings = '', file = ''] = process.argv.slice(2);
const parsed = configuration.parse(JSON.parse(settings));
const name = parsed.overwatch.identity.node_id!;
const state = { ...initialState(), configuration: { configuration: parsed } as ActiveConfiguration };
const leases = holdOverwatchLeases(machine, {
  redactionKey: Buffer.from(name),
  engine: { state, observe() {} },
  world: { clock: systemClock(machine.time), random: Math.random, log: { node: name } },
  configuration: parsed,
  folder: parsed.overwatch.data_dir,
  logger: pino({ level: 'error' }),
  onStop() {},
});
setInterval(() => {
  const permission = leases.permission();
  if (permission !== undefined && permission.remainingMs() > 0) appendFileSync(file, `${permission.token}\n`);
}, 5);
