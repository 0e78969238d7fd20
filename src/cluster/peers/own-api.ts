/** How other hosts reach the API of this overwatch. Its peers pass that on to the contexts that follow them. */
import { X509Certificate } from 'node:crypto';
import { memoizePairs } from '../../base/memoize.ts';
import { joinHostPort, splitHostPort } from '../../base/values/host-port.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import { followText } from '../../platform/host/background-files.ts';
import type { Files } from '../../platform/host/files.ts';
import type { MemberApi } from '../../projections/intent/peers.ts';

/** The function returns undefined unless the API has a self-signed certificate for the address, as `init` and `join` write one. */
export function followOwnApi(
  files: Files,
  { enabled, address, tls }: Configuration['api'],
): (nameserverAddress: string | undefined) => MemberApi | undefined {
  const text = enabled && tls !== undefined ? followText(files, tls.cert_path) : undefined;
  return (nameserverAddress) => {
    if (text === undefined || nameserverAddress === undefined) return undefined;
    const certificate = selfSignedFor(text(), nameserverAddress);
    return certificate === ''
      ? undefined
      : { url: `https://${joinHostPort(nameserverAddress, splitHostPort(address).port ?? 0)}`, certificate };
  };
}

/** The file is read every few seconds, and rarely changes. */
const certificatesMax = 64;

/** The first certificate of the text in PEM; empty if it is invalid, has an issuer, or lacks the address. */
const selfSignedFor = memoizePairs((text: string, address: string): string => {
  try {
    const certificate = new X509Certificate(text);
    return certificate.checkIP(address) !== undefined && certificate.issuer === certificate.subject ? certificate.toString() : '';
  } catch {
    return '';
  }
}, certificatesMax);
