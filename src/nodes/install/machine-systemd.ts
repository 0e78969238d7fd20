/** The systemd of the machine. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import type { Systemd } from './systemd-unit.ts';

export const machineSystemd: Systemd = {
  unitFolders: ['/etc/systemd/system', '/usr/local/lib/systemd/system', '/usr/lib/systemd/system', '/lib/systemd/system'],
  programFolders: ['/usr/local/sbin', '/usr/local/bin', '/usr/sbin', '/usr/bin'],
  hiddenFolders: ['/home', '/root', '/run/user', '/tmp', '/var/tmp'],
  command: [process.execPath, process.argv[1] ?? ''],
  packagedUnit: (unit) => readFileSync(new URL(`../../../config/systemd/${unit}`, import.meta.url), 'utf8'),
  systemctl: systemctlAt('systemctl'),
};

export function systemctlAt(program: string): Systemd['systemctl'] {
  return async (args) => {
    const { status, stderr, error } = spawnSync(program, args, { encoding: 'utf8' });
    return status === 0 ? undefined : (error?.message ?? stderr.trim());
  };
}
