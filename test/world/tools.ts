/** Required programs, and their Debian packages. */

import { whyNoNamespaces } from '../e2e/network-namespaces.ts';
import { missing } from '../support/programs.ts';

const packages: Readonly<Record<string, string>> = {
  ip: 'iproute2',
  nft: 'nftables',
  gcc: 'build-essential',
  'musl-gcc': 'musl-tools',
  nsd: 'nsd',
  'ldns-signzone': 'ldnsutils',
  unbound: 'unbound',
  named: 'bind9',
  kresd: 'knot-resolver',
};

/** Why scenarios cannot run on this machine; empty: they can. */
export function whyNoWorld(clocks: boolean): readonly string[] {
  const programs = Object.entries({ ...packages, ...(clocks && { faketime: 'faketime' }) });
  const gone = programs.flatMap(([program, debianPackage]) => missing(program, debianPackage) || []);
  if (gone.length > 0) return gone;
  const reason = whyNoNamespaces();
  return reason === undefined ? [] : [reason];
}
