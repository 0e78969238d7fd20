/**
 * Finds the local user at the other end of a loopback connection, from the kernel's socket table (proc_net(5)). This
 * detects proxies that add no forwarding header: they run as a service account, as nginx does as `www-data`; people
 * and root do not.
 *
 *     the other end belongs to                        is a service account
 *     this node's own user, or root                   no
 *     a user below 1000, a dynamic one, or `nobody`   yes
 *     any other user                                  no
 *     no user: the connection is already closed       yes
 *     unknown: not Linux                              no
 */
import type { Socket } from 'node:net';
import { addressBits, unmappedAddress } from '../../base/network-bits.ts';
import type { Files } from '../../platform/host/files.ts';
import type { Host } from '../../platform/host/host.ts';

type Connection = Pick<Socket, 'remoteAddress' | 'remotePort' | 'localAddress' | 'localPort'>;

/** Service accounts of systemd and Debian: system users, dynamic users, and `nobody`. */
const serviceAccounts = [
  [1, 999],
  [61_184, 65_534],
] as const;

/** Returns a function that tells whether a connection comes from a service account. */
export function createServiceAccountLookup(host: Host): (connection: Connection) => Promise<boolean> {
  // Empty on other systems. With 50,000 sockets the kernel takes a quarter of a second.
  const readTables = oneAtATime(async () => (await Promise.all(['tcp', 'tcp6'].map((name) => readTable(host.files, name)))).join(''));
  return async ({ remoteAddress = '', remotePort = 0, localAddress = '', localPort = 0 }) => {
    const tables = await readTables();
    if (tables === '') return false;
    return isServiceUser(socketOwnerIn(tables, [remoteAddress, remotePort], [localAddress, localPort]), host.system.userId());
  };
}

/** All rows of the table above except the last. `own`: this node's user. */
export function isServiceUser(user: number | undefined, own: number | undefined): boolean {
  if (user === undefined) return true;
  return user !== own && serviceAccounts.some(([from, to]) => user >= from && user <= to);
}

/** Requests that arrive during a read share the next read, which starts after them. */
export function oneAtATime<T>(read: () => Promise<T>): () => Promise<T> {
  let running: Promise<unknown> = Promise.resolve();
  let next: Promise<T> | undefined;
  return () => {
    next ??= running.then(() => {
      next = undefined;
      const begun = read();
      running = begun;
      return begun;
    });
    return next;
  };
}

function readTable(files: Files, name: string): Promise<string> {
  return files.promises.readFile(`/proc/self/net/${name}`, 'latin1').catch(() => '');
}

type End = readonly [address: string, port: number];

/**
 * The user that owns the socket between these two ends; undefined if there is none. A socket without an inode no
 * longer has an owner.
 */
export function socketOwnerIn(tables: string, from: End, to: End): number | undefined {
  for (const isMapped of [false, true]) {
    const ends = `${endText(from, isMapped)} ${endText(to, isMapped)} `;
    const at = tables.indexOf(ends);
    const [, , , , user, , inode] = at < 0 ? [] : tables.slice(at + ends.length, tables.indexOf('\n', at)).split(/\s+/);
    if (user !== undefined && inode !== '0') return Number(user);
  }
  return undefined;
}

/** In the kernel's format: 32-bit words in the byte order of the machine, here little-endian. */
function endText([address, port]: End, isMapped: boolean): string {
  const { bits, value } = unmappedAddress(addressBits(address));
  const groups =
    value
      .toString(16)
      .padStart(bits / 4, '0')
      .match(/.{8}/g) ?? [];
  const printed = groups.map((group) => group.match(/../g)?.reverse().join('')).join('');
  const prefix = bits === 32 && isMapped ? '0000000000000000FFFF0000' : '';
  return `${prefix}${printed}:${port.toString(16).padStart(4, '0')}`.toUpperCase();
}
