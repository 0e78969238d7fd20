/** How other hosts reach the API of this overwatch. Its peers pass that on to the contexts that follow them. */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { joinHostPort, splitHostPort } from '../../base/values/host-port.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { MemberApi } from '../../projections/intent/peers.ts';

/** Undefined: the API has no self-signed certificate for the address of the nameserver, as `init` and `join` write one. */
export function ownApi({ enabled, address, tls }: Configuration['api'], nameserverAddress: string | undefined): MemberApi | undefined {
  if (!enabled || tls === undefined || nameserverAddress === undefined) return undefined;
  const certificate = certificateAt(tls.cert_path);
  if (certificate?.checkIP(nameserverAddress) === undefined || certificate.issuer !== certificate.subject) return undefined;
  return { url: `https://${joinHostPort(nameserverAddress, splitHostPort(address).port ?? 0)}`, certificate: certificate.toString() };
}

/** The API reports a file that it cannot use. */
function certificateAt(path: string): X509Certificate | undefined {
  try {
    return new X509Certificate(readFileSync(path));
  } catch {
    return undefined;
  }
}
