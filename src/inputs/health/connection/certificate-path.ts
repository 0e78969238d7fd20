/**
 * The expiry of the path from a server's certificate to its authority. Node does not return the path that OpenSSL verified, so it is
 * built again by the same rule: the issuer is a trusted authority if there is one, else a certificate that the server sent. Others that
 * it sent, such as an old cross-certificate, do not count. This decides nothing about trust. With `--use-openssl-ca`, Node trusts
 * authorities that are unknown here, and the path then follows the certificates that the server sent.
 */
import type { X509Certificate } from 'node:crypto';
import { authoritiesIn } from '../../../platform/host/trust-anchors.ts';
import type { SeenCertificate } from '../check.ts';
import { printableReason } from '../failure-reasons.ts';

/** Trusted certificates by subject. */
export type Authorities = ReadonlyMap<string, readonly X509Certificate[]>;

/** `texts`: PEM, each with any number of certificates. */
export function parseAuthorities(texts: readonly string[]): Authorities {
  const bySubject = new Map<string, X509Certificate[]>();
  for (const { certificate } of texts.flatMap(authoritiesIn))
    bySubject.getOrInsertComputed(certificate.subject, (): X509Certificate[] => []).push(certificate);
  return bySubject;
}

/** `own`: the server's certificate, linked to the others that it sent. Undefined: there is none, or none with a readable date. */
export function firstToExpire(own: X509Certificate | undefined, authorities: Authorities): X509Certificate | undefined {
  const sent: X509Certificate[] = [];
  for (let certificate = own; certificate !== undefined; certificate = certificate.issuerCertificate) sent.push(certificate);
  const path = new Set<X509Certificate>();
  let current = own;
  // A root is its own issuer.
  while (current !== undefined && !path.has(current)) {
    path.add(current);
    current = issuerOf(current, authorities.get(current.issuer) ?? []) ?? issuerOf(current, sent);
  }
  const dated = [...path].map((certificate) => ({ certificate, until: expiryOf(certificate) })).filter(({ until }) => until >= 0);
  return dated.sort((a, b) => a.until - b.until)[0]?.certificate;
}

/** Short-lived certificates often have no subject. */
export function seenCertificate(certificate: X509Certificate): SeenCertificate {
  const name = /^CN=(.+)$/m.exec(certificate.subject ?? '')?.[1] ?? /^[^:]+:([^,]+)/.exec(certificate.subjectAltName ?? '')?.[1];
  return { name: printableReason(name ?? certificate.serialNumber), from: Date.parse(certificate.validFrom), until: expiryOf(certificate) };
}

export const expiryOf = ({ validTo }: X509Certificate): number => Date.parse(validTo);

/** Of several, the one that expires last. */
function issuerOf(certificate: X509Certificate, candidates: readonly X509Certificate[]): X509Certificate | undefined {
  return candidates.filter((each) => certificate.checkIssued(each)).sort((a, b) => expiryOf(b) - expiryOf(a))[0];
}
