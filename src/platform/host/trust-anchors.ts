/**
 * Turns a file of certificate authorities into options of a TLS connection, for every setting that names such a file. An intermediate
 * authority is enough, as for curl and client-go. OpenSSL otherwise accepts only chains that end in a self-signed certificate.
 */
import { X509Certificate } from 'node:crypto';
import { memoizePairs } from '../../base/memoize.ts';

export interface TrustAnchors {
  /** Each certificate has its own text, because OpenSSL ignores all that follow a damaged one. */
  readonly ca: string[];
  readonly allowPartialTrustChain: boolean;
}

interface Authority {
  readonly pem: string;
  readonly certificate: X509Certificate;
  /** OpenSSL's `X509_CERT_AUX` in DER, which follows the certificate. Most have none. */
  readonly marks: Buffer;
}

/** The object identifier of `serverAuth`, in DER. */
const serverAuth = Buffer.from('06082b06010505070301', 'hex');
const rejectedPurposesTag = 0xa0;

/** Returns each as PEM, without indentation. */
export function certificatesIn(text: string): readonly string[] {
  const blocks = text.match(/-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----[^-]+-----END [A-Z\d ]+-----/g) ?? [];
  return blocks.map((block) => block.replaceAll(/[\r\n]\s*/g, '\n'));
}

/** Leaves out damaged certificates, which OpenSSL does not trust either. */
export function authoritiesIn(text: string): readonly Authority[] {
  return certificatesIn(text).flatMap((pem) => {
    try {
      const certificate = new X509Certificate(pem);
      return { pem, certificate, marks: Buffer.from(pem.split('-----')[2] ?? '', 'base64').subarray(certificate.raw.length) };
    } catch {
      return [];
    }
  });
}

/** Whether the certificate gains no trust as the authority of a server if it loses its marks. */
export const needsNoMarks = ({ marks }: Authority): boolean =>
  marks.length === 0 || (marks.includes(serverAuth) && !marks.includes(rejectedPurposesTag));

function withIssuers(text: string): readonly (Authority & { readonly issuers: readonly Authority[] })[] {
  const all = authoritiesIn(text.replaceAll(/^#.*/gm, ''));
  return all.map((each) => ({ ...each, issuers: all.filter((other) => isSignedBy(each.certificate, other.certificate)) }));
}

/** The agent of a cluster reads its file for each request. The bundle of a system is too large to keep. */
const kept = { filesMax: 64, charactersMax: 8_192 };
const keptWithIssuers = memoizePairs(withIssuers, kept.filesMax);

/** `now`: the system time. */
export function trustAnchors(text: string, now: number): TrustAnchors {
  const all = text.length > kept.charactersMax ? withIssuers(text) : keptWithIssuers(text, undefined);
  const isValid = ({ certificate: { validFrom, validTo } }: Authority) => Date.parse(validFrom) <= now && now <= Date.parse(validTo);
  const allowPartialTrustChain = all.some((each) => isValid(each) && !each.issuers.some(isValid));
  return { ca: all.length === 0 ? [text] : all.map(({ pem }) => pem), allowPartialTrustChain };
}

function isSignedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  try {
    return certificate.issuer === issuer.subject && certificate.verify(issuer.publicKey);
  } catch {
    // One key of an unknown algorithm must not spoil a bundle.
    return false;
  }
}
