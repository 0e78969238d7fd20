/** What the operator of a new host for containers must know about its private network. */
import type { Files } from '../../platform/host/files.ts';

const withoutPrivateNetwork =
  'without --private-address, Traefik forwards requests to other hosts as plain HTTP over the public network, passwords included, and ' +
  'everyone can reach the ports of containers without a login, unless a firewall prevents it. See docs/constellation.md#without-a-private-network';

/** `folder`: the kernel's settings. */
export function privateNetworkNotes(files: Files, privateAddress: string | undefined, folder = '/proc/sys'): readonly string[] {
  if (privateAddress === undefined) return [withoutPrivateNetwork];
  const setting = `net.${privateAddress.includes(':') ? 'ipv6' : 'ipv4'}.ip_nonlocal_bind`;
  const path = `${folder}/${setting.replaceAll('.', '/')}`;
  if (!files.existsSync(path) || files.readFileSync(path, 'utf8').trim() !== '0') return [];
  return [
    `if a VPN provides ${privateAddress}, set the sysctl ${setting}=1: otherwise containers stay stopped when Docker starts before the VPN`,
  ];
}
