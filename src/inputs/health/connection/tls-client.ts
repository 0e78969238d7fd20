/**
 * Starts the TLS handshake of a check, and reads the server's certificate only once. To compare its names, Node copies the whole chain
 * into plain objects, with three digests each: a fifth of the CPU time of a check. Here the same comparison receives only the names.
 */
import type { X509Certificate } from 'node:crypto';
import { type ConnectionOptions, checkServerIdentity, connect, type PeerCertificate, type TLSSocket } from 'node:tls';

export interface TlsClient {
  readonly socket: TLSSocket;
  /** After the handshake: the server's certificate, linked to the others that it sent. */
  certificate(): X509Certificate | undefined;
}

/** `socket.authorized` requires a trusted certificate for `name`. */
export function connectTlsClient(name: string, options: ConnectionOptions): TlsClient {
  let known: X509Certificate | undefined;
  const certificate = () => {
    known ??= socket.getPeerX509Certificate();
    return known;
  };
  const socket: TLSSocket = connect({ ...options, checkServerIdentity: () => identityError(name, certificate()) });
  // Node calls it only for the argument of `checkServerIdentity`.
  Object.assign(socket, { getPeerCertificate: () => ({}) });
  return { socket, certificate };
}

/** The subject counts only in a certificate without alternative DNS names, so a match among those is final. */
function identityError(name: string, certificate: X509Certificate | undefined): Error | undefined {
  const error = checkServerIdentity(name, { subjectaltname: certificate?.subjectAltName } as PeerCertificate);
  return error === undefined || certificate === undefined ? error : checkServerIdentity(name, certificate.toLegacyObject());
}
