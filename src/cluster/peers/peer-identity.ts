/**
 * Identifies a peer by its certificate: either the configuration pins its fingerprint, or the pinned certificate signed its
 * successor. There is no trust on first use, because peers exchange private keys.
 *
 *     certificate               signature by its predecessor           result
 *     missing or invalid        any                                    unknown
 *     pinned                    any                                    that peer
 *     other                     valid, by a pinned certificate         that peer, with a new certificate
 *     other                     anything else, or none                 unknown
 */
import type { TLSSocket } from 'node:tls';
import { memoize } from '../../base/memoize.ts';
import { certificatesOf, type Member } from '../../projections/intent/peers.ts';
import type { Rotation } from '../identity/agent-messages.ts';
import { fingerprintOfCertificate, readCertificate } from '../identity/certificate.ts';
import { type OwnIdentity, pemOf, rotationsOf } from '../identity/own-certificate.ts';
import { verifyRotation } from '../identity/proofs.ts';
import { channelLimits } from './operation.ts';

export interface RecognizedPeer<P> {
  readonly peer: P;
  readonly fingerprint: string;
}

/** `fingerprint`: null: no readable certificate. */
export type UnknownPeer = { readonly fingerprint: string | null };

/** Each request of a connection has the same bytes, and verifying them takes longer than the rest of a request. */
const certificateIn = memoize(readCertificate);

export function recognizePeer<P extends Member>(
  der: Uint8Array | undefined,
  rotationText: string | readonly string[] | undefined,
  peers: readonly P[],
): RecognizedPeer<P> | { readonly unrecognized: UnknownPeer } {
  const certificate = der && certificateIn(der);
  if (certificate === undefined) return { unrecognized: { fingerprint: null } };
  const { fingerprint } = certificate;
  const pinned = peers.find((peer) => certificatesOf(peer).includes(fingerprint));
  if (pinned !== undefined) return { peer: pinned, fingerprint };
  const rotation = typeof rotationText === 'string' ? readRotation(rotationText) : undefined;
  const previous = rotation && readCertificate(rotation.previousCertificate);
  const peer = previous && peers.find((one) => certificatesOf(one).includes(previous.fingerprint));
  if (rotation === undefined || previous === undefined || peer === undefined) return { unrecognized: { fingerprint } };
  if (!verifyRotation(previous.publicKey, previous.fingerprint, fingerprint, rotation.signature)) return { unrecognized: { fingerprint } };
  return { peer, fingerprint };
}

/** The fingerprint of a node, and those of its earlier certificates, newest first. */
export function ownFingerprints(identity: OwnIdentity): readonly string[] {
  return [
    identity.certificate.fingerprint,
    ...rotationsOf(identity).map(({ previousCertificate }) => fingerprintOfCertificate(previousCertificate)),
  ];
}

/** The signature of the certificate with this fingerprint, or else that of the previous one. */
export function rotationFrom(identity: OwnIdentity, pinned: unknown): Rotation | null {
  const earlier = typeof pinned === 'string' ? identity.earlier : undefined;
  return earlier?.find(({ previousCertificate }) => fingerprintOfCertificate(previousCertificate) === pinned) ?? identity.rotation;
}

/** Node returns the peer certificate of a connection only once. */
const certificates = new WeakMap<TLSSocket, Uint8Array>();

export function certificateOn(socket: TLSSocket): Uint8Array | undefined {
  const known = certificates.get(socket) ?? socket.getPeerX509Certificate()?.raw;
  if (known !== undefined) certificates.set(socket, known);
  return known;
}

export function rotationText({ previousCertificate, signature }: Rotation): string {
  return [previousCertificate, signature].map((bytes) => Buffer.from(bytes).toString('base64')).join('.');
}

/** The fingerprint of the certificate that a client claims to have renewed. Not verified. */
export function predecessorIn(text: string | readonly string[] | undefined): string | undefined {
  const rotation = typeof text === 'string' ? readRotation(text) : undefined;
  return rotation && readCertificate(rotation.previousCertificate)?.fingerprint;
}

function readRotation(text: string): Rotation | undefined {
  if (text.length > channelLimits.rotationTextMax) return undefined;
  const [certificate = '', signature = ''] = text.split('.');
  return {
    previousCertificate: new Uint8Array(Buffer.from(certificate, 'base64')),
    signature: new Uint8Array(Buffer.from(signature, 'base64')),
  };
}

/*
 * TLS options for a node's certificate: TLS 1.3 only, with client certificates. Pins decide who is trusted, not issuers or
 * dates.
 */

export interface TlsIdentity {
  readonly cert: string;
  readonly key: string;
  readonly minVersion: 'TLSv1.3';
  readonly maxVersion: 'TLSv1.3';
  /** The certificates are self-signed; peers are authenticated by their pinned fingerprints. */
  readonly rejectUnauthorized: false;
}

export function tlsIdentity({ certificate }: OwnIdentity): TlsIdentity {
  return {
    cert: pemOf(certificate),
    key: certificate.privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
    minVersion: 'TLSv1.3',
    maxVersion: 'TLSv1.3',
    rejectUnauthorized: false,
  };
}
