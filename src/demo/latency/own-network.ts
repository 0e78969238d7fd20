/**
 * A network of its own for a program and its children, without a route to others. The kernel ends all of them with the process that
 * started the program, and removes the network.
 */
import { spawnSync } from 'node:child_process';
import { accessSync, constants } from 'node:fs';

/** Root needs no user namespace; other users may be allowed to create one. */
const unshared = [
  '--net',
  '--mount',
  '--pid',
  '--fork',
  '--mount-proc',
  ...(process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']),
];

/** Command prefix that runs a program in its own network. */
export const ownNetwork: readonly string[] = ['setpriv', '--pdeathsig', 'KILL', 'unshare', ...unshared, '--kill-child'];

/**
 * The missing requirement of this machine for a network with real delays; undefined: none.
 *
 *     another system than Linux            Linux
 *     no TUN device, or no access to it    access to /dev/net/tun
 *     a trial fails                        the permission or the command in its error message
 */
export function missingForDelays(): string | undefined {
  if (process.platform !== 'linux') return 'Linux';
  const trial = 'ip link set lo up && exec nsenter --net=/proc/self/ns/net ip tuntap add trial mode tun';
  const [command = '', ...words] = [...ownNetwork, 'sh', '-c', trial];
  try {
    accessSync('/dev/net/tun', constants.R_OK | constants.W_OK);
  } catch {
    return 'access to /dev/net/tun, which root has on most machines';
  }
  const { status, stderr, error } = spawnSync(command, words, { encoding: 'utf8' });
  return status === 0 ? undefined : `the permission or a command to create networks (${error?.message ?? stderr.trim().split('\n')[0]})`;
}
