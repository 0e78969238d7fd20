/**
 * The certificate that a node issues for its own API. Clients keep a copy of `api.crt` for years, and Apple accepts a server certificate for
 * at most 825 days. So that file is an authority, and the node renews what it serves below it.
 *
 *     `api.tls.cert_path`             the clock       served
 *     is no authority of this node    any             the file
 *     is one                          is in doubt     an issued certificate that is valid at any time, then the file
 *     is one                          any other       an issued certificate, then the file
 *
 * The authority is never served alone, because GnuTLS rejects its name by its own constraints.
 */

import { createPrivateKey, X509Certificate } from 'node:crypto';
import { describeError } from '../../base/program-error.ts';
import { dayMs } from '../../base/values/duration.ts';
import { isOwnAuthority, isServerCertificateOf, issueServerCertificate, noExpiry } from '../../cluster/identity/certificate.ts';
import { type Clock, earliestRightTime } from '../../platform/clock.ts';
import type { Files } from '../../platform/host/files.ts';
import type { Host } from '../../platform/host/host.ts';
import type { Logger } from '../../platform/logger.ts';
import { replaceSynced } from '../../platform/synced-files.ts';

/** With its last second, which counts, less than 825 days. */
const lifeMs = 824 * dayMs;
/** The clock of a client may differ by so much. */
const skewMs = 180 * dayMs;

export interface Tls {
  readonly cert: Buffer;
  readonly key: Buffer;
}

export interface IssuerOptions {
  /** Where the issued certificate is kept, because browsers ask again for each new one. Undefined: nowhere. */
  readonly path: string | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Returns a function that gives what is served now: the same object until a renewal. */
export function servedCertificate(host: Host, files: Tls, { path, clock, logger }: IssuerOptions): () => Tls {
  const authority = new X509Certificate(files.cert);
  if (!isOwnAuthority(authority)) return () => files;
  const chainOf = (certificate: X509Certificate) => ({
    from: Date.parse(certificate.validFrom),
    to: Date.parse(certificate.validTo),
    tls: { key: files.key, cert: Buffer.from(`${certificate}${authority}`) },
  });
  const stored = path === undefined ? undefined : storedFor(host.files, authority, path);
  const issue = (from: number, to: number): X509Certificate =>
    issueServerCertificate(host.randomness, authority, createPrivateKey(files.key), from, to);
  let issued = stored && chainOf(stored);
  let timeless: Tls | undefined;
  return () => {
    const now = clock.systemNow();
    const possible = [clock.now(), ...(clock.trust?.possibleTimes(clock.now()) ?? [])];
    if (now < earliestRightTime || possible.some((time) => Math.abs(now - time) > skewMs))
      return (timeless ??= chainOf(issue(0, noExpiry)).tls);
    if (issued !== undefined && issued.from + skewMs / 2 <= now && now <= issued.to - skewMs) return issued.tls;
    try {
      const certificate = issue(now - skewMs, now - skewMs + lifeMs);
      issued = chainOf(certificate);
      if (path !== undefined) replaceSynced(host.files, path, certificate.toString(), 0o600);
    } catch (error) {
      logger.warn({ path, reason: describeError(error).message }, 'cannot store a new API certificate, the next start issues another');
    }
    return issued?.tls ?? files;
  };
}

/** Undefined: missing, damaged, of an earlier authority, or with other names than the authority. */
function storedFor(files: Files, authority: X509Certificate, path: string): X509Certificate | undefined {
  try {
    const stored = new X509Certificate(files.readFileSync(path));
    return isServerCertificateOf(stored, authority) ? stored : undefined;
  } catch {
    return undefined;
  }
}
