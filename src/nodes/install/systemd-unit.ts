/** Installs, enables and starts the unit of a node, as it is in `config/systemd`. */
import { spawnSync } from 'node:child_process';
import { chmodSync, copyFileSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { ProgramError } from '../../base/program-error.ts';

/** The test of sd_booted(3), and the right to install a unit. */
export const canUseSystemd = (): boolean => existsSync('/run/systemd/system') && process.getuid?.() === 0;

/** Returns the name of the unit, when the node is ready. A unit file that exists is kept. */
export function startUnit(mode: 'overwatch' | 'agent', folder = '/etc/systemd/system', systemctl = 'systemctl'): string {
  const unit = `opengslb-${mode}.service`;
  const path = join(folder, unit);
  if (!existsSync(path)) {
    copyFileSync(new URL(`../../../config/systemd/${unit}`, import.meta.url), path);
    chmodSync(path, 0o644);
  }
  for (const args of [['daemon-reload'], ['enable', '--now', unit]]) {
    const { status, stderr, error } = spawnSync(systemctl, args, { encoding: 'utf8' });
    if (status === 0) continue;
    const remedy = `the configuration is written. See "journalctl --unit ${unit}", then run "systemctl enable --now ${unit}"`;
    throw new ProgramError(`systemctl ${args.join(' ')} failed: ${error?.message ?? stderr.trim()}`, remedy);
  }
  return unit;
}
