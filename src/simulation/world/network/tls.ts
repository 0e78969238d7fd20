/**
 * The certificates of simulated TLS. Nothing is encrypted or signed: each side presents its chain, and the other verifies it as Node would,
 * with the same error codes. Only the authorities in `ca` are trusted.
 */
import { X509Certificate } from 'node:crypto';
import type { ConnectionOptions, DetailedPeerCertificate, SecureContextOptions } from 'node:tls';
import { memoize } from '../../../base/memoize.ts';
import { authoritiesIn } from '../../../platform/host/trust-anchors.ts';

/** A certificate, then its issuers. Empty: none was presented. */
export type Chain = readonly X509Certificate[];

export interface Certificates {
  read(pem: SecureContextOptions['ca']): Chain;
  ofClient(options: ConnectionOptions): Chain;
  /** Why the chain is not trusted at this time; undefined: it is. */
  verify(chain: Chain, ca: SecureContextOptions['ca'], now: number): Error | undefined;
}

const problems = {
  CERT_HAS_EXPIRED: 'certificate has expired',
  CERT_NOT_YET_VALID: 'certificate is not yet valid',
  DEPTH_ZERO_SELF_SIGNED_CERT: 'self-signed certificate',
  SELF_SIGNED_CERT_IN_CHAIN: 'self-signed certificate in certificate chain',
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: 'unable to get local issuer certificate',
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: 'unable to verify the first certificate',
} as const;
type Problem = keyof typeof problems;

interface Path {
  readonly certificates: Chain;
  readonly problem: Problem | undefined;
}

/** Parsing and verifying cost more than the rest of a connection, so their results are kept. */
export function createCertificates(): Certificates {
  const chains = new Map<string, Chain>();
  const paths = new Map<Chain, Map<Chain, Path>>();

  function read(pem: SecureContextOptions['ca']): Chain {
    const text = [pem ?? []].flat().join('\n');
    return chains.getOrInsertComputed(text, () => authoritiesIn(text).map(({ certificate }) => certificate));
  }

  return {
    read,
    ofClient({ cert, secureContext }) {
      const der: Buffer | null | undefined = cert === undefined ? secureContext?.context.getCertificate() : undefined;
      return der ? chains.getOrInsertComputed(der.toString('latin1'), () => [new X509Certificate(der)]) : read(cert);
    },
    verify(chain, ca, now) {
      const trusted = read(ca);
      const known = paths.getOrInsertComputed(chain, () => new Map<Chain, Path>());
      const { certificates, problem } = known.getOrInsertComputed(trusted, () => pathOf(chain, trusted));
      // Node reports the last problem that OpenSSL finds, and dates are checked last.
      const code = certificates.map((certificate) => dateProblem(certificate, now)).find(Boolean) ?? problem;
      return code && Object.assign(new Error(problems[code]), { code });
    },
  };
}

function dateProblem({ validFrom, validTo }: X509Certificate, now: number): Problem | undefined {
  if (now < Date.parse(validFrom)) return 'CERT_NOT_YET_VALID';
  return now > Date.parse(validTo) ? 'CERT_HAS_EXPIRED' : undefined;
}

function pathOf(chain: Chain, trusted: Chain): Path {
  const certificates = chain.slice(0, 1);
  for (let last = chain[0]; last !== undefined;) {
    const current = last;
    if (current.subject === current.issuer && current.verify(current.publicKey)) {
      const problem = certificates.length === 1 ? 'DEPTH_ZERO_SELF_SIGNED_CERT' : 'SELF_SIGNED_CERT_IN_CHAIN';
      return { certificates, problem: trusted.some(({ raw }) => raw.equals(current.raw)) ? undefined : problem };
    }
    last = [...trusted, ...chain].find((one) => !certificates.includes(one) && current.checkIssued(one) && current.verify(one.publicKey));
    if (last !== undefined) certificates.push(last);
  }
  return { certificates, problem: certificates.length === 1 ? 'UNABLE_TO_VERIFY_LEAF_SIGNATURE' : 'UNABLE_TO_GET_ISSUER_CERT_LOCALLY' };
}

/** What `getPeerCertificate(true)` returns. */
export const legacyCertificate = memoize(([own, ...issuers]: Chain): Partial<DetailedPeerCertificate> => {
  if (own === undefined) return {};
  const legacy = own.toLegacyObject() as DetailedPeerCertificate;
  if (issuers.length > 0) legacy.issuerCertificate = legacyCertificate(issuers) as DetailedPeerCertificate;
  else if (own.checkIssued(own)) legacy.issuerCertificate = legacy;
  return legacy;
});
