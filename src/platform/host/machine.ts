/** The host of production. Only entry points, threads and the borders that no simulation runs import it (`test/house/borders.ts`). */
import { hostname, tmpdir } from 'node:os';
import { guardFiles, machineFiles } from './files.ts';
import type { Host } from './host.ts';
import { machineNetwork } from './network.ts';
import { machineRandomness } from './randomness.ts';
import { removeAtExit } from './remove-at-exit.ts';
import { machineSystem } from './system.ts';
import { machineTime } from './time.ts';

export const machine: Host = {
  name: hostname(),
  env: process.env,
  system: machineSystem,
  time: machineTime,
  randomness: machineRandomness,
  files: machineFiles,
  guardFiles,
  temporaryFolder: tmpdir,
  removeAtExit,
  network: machineNetwork,
  hasThreads: true,
};
