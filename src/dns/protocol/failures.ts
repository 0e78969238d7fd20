/**
 * The causes of SERVFAIL and REFUSED, each with its extended error (RFC 8914). The texts are fixed, because any client reads them: they
 * name no server, cluster or address. REFUSED has none, since its code is the whole reason and any name can provoke it.
 */

export const extendedErrorOption = 15;

/** INFO-CODEs (RFC 8914 section 4). */
const [other, notReady, notAuthoritative, notSupported] = [0, 14, 20, 21];

export const failures = {
  /** The node has lost its data. */
  recovering: { rcode: 'SERVFAIL', code: notReady, text: 'recovering' },
  /** Its data are older than those of its last run, so it denies nothing. */
  restored: { rcode: 'SERVFAIL', code: notReady, text: 'recovering from a backup' },
  noKey: { rcode: 'SERVFAIL', code: notReady, text: 'no key' },
  /** It joins its peers, or waits for the first heartbeats after a start. */
  starting: { rcode: 'SERVFAIL', code: notReady, text: 'starting' },
  /** A cluster has not listed its names, or has no address for this one yet. */
  noReport: { rcode: 'SERVFAIL', code: notReady, text: 'waiting for a report' },
  noLocations: { rcode: 'SERVFAIL', code: notReady, text: 'no location database' },
  noHealthyServer: { rcode: 'SERVFAIL', code: other, text: 'no healthy server' },
  unresolvedAlias: { rcode: 'SERVFAIL', code: other, text: 'alias not resolved' },
  /** Answering threw an error. */
  internal: { rcode: 'SERVFAIL', code: other, text: 'internal error' },
  otherZone: { rcode: 'REFUSED', code: notAuthoritative, text: '' },
  /** Another class, or a zone transfer. */
  unsupported: { rcode: 'REFUSED', code: notSupported, text: '' },
} as const;
export type Failure = keyof typeof failures;

/** The contents of the option. With the longest question, subnet and cookie, 172 bytes of the smallest response remain for a text. */
export function extendedErrorOf(failure: Failure): Buffer {
  const { code, text } = failures[failure];
  return Buffer.concat([Buffer.of(code >> 8, code & 0xff), Buffer.from(text)]);
}
