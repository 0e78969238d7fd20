/**
 * Key and certificate of this node on disk: create, load and replace. The certificate is world-readable (0644), the key is
 * readable by this user only (0600, PKCS#8). Both are on disk before they are used. A mismatched pair, or a key that others can
 * read, stops the start: it is never replaced automatically, because other nodes have pinned it.
 *
 * Earlier pairs are kept (`KEY.earlier`, 0600), and each signs the present certificate. So a node that missed several renewals needs one
 * signature, as after a single one.
 */

import { createPrivateKey, createPublicKey, type KeyObject, X509Certificate } from 'node:crypto';
import { dirname } from 'node:path';
import { CodedError } from '../../base/program-error.ts';
import { shellCommand } from '../../base/shell-command.ts';
import { tryOr } from '../../base/try-or.ts';
import { checkedMode, modeRemedy } from '../../platform/file-modes.ts';
import type { Files } from '../../platform/host/files.ts';
import type { Host } from '../../platform/host/host.ts';
import { diskRemedyOf, makeSyncedFolder, renameSynced, replaceSynced, writeSynced } from '../../platform/synced-files.ts';
import type { Rotation } from './agent-messages.ts';
import { type Certificate, commonNameOf, isP256, makeCertificate, type OwnCertificate, type Role, readCertificate } from './certificate.ts';
import { identityLimits } from './limits.ts';
import { signRotation, verifyRotation } from './proofs.ts';

/** Programs match on the code. */
export type IdentityErrorCode =
  /** A file or its folder cannot be read or written. */
  | 'identity-unavailable'
  /** Other users can read or write the private key. */
  | 'identity-exposed'
  /** A file exists, but its content is invalid. */
  | 'identity-damaged';

export class IdentityError extends CodedError<IdentityErrorCode> {}

/** Converts an error of the file system. */
export function toIdentityError(path: string, error: unknown): IdentityError {
  if (error instanceof IdentityError) return error;
  const reason = error instanceof Error ? error.message : String(error);
  const remedy = diskRemedyOf(error) ?? `let this user read and write ${path}`;
  return new IdentityError('identity-unavailable', `${path} cannot be used: ${reason}`, remedy, error);
}

export interface IdentityPaths {
  readonly role: Role;
  readonly id: string;
  readonly certPath: string;
  readonly keyPath: string;
}

export interface OwnIdentity {
  readonly certificate: OwnCertificate;
  /** The previous certificate and its signature over the present one, for nodes that pinned it; null: this is the first. */
  readonly rotation: Rotation | null;
  /** The same for the certificates before the previous one, newest first. Omitted: none. */
  readonly earlier?: readonly Rotation[] | undefined;
}

type Rotations = Pick<OwnIdentity, 'rotation' | 'earlier'>;

/** Newest first. */
export function rotationsOf({ rotation, earlier = [] }: Rotations): readonly Rotation[] {
  return rotation === null ? earlier : [rotation, ...earlier];
}

/** What to offer a node that has rejected so many offers. A rejection does not name the pinned certificate, so each is tried in turn. */
export function rotationAfter(identity: Rotations, rejections: number): Rotation | null {
  const all = rotationsOf(identity);
  return all[rejections % all.length] ?? null;
}

const certificateMode = 0o644;
const keyMode = 0o600;
/** Longest PEM file that is read. */
const fileBytesMax = 65_536;

/**
 * Throws `IdentityError`.
 *
 *     key          certificate            pending certificate (`.next`)    result
 *     missing      missing                -                                creates both
 *     missing      exists                 -                                identity-damaged: the key is lost
 *     exists       matches                -                                loads it; deletes the pending one
 *     exists       missing or mismatched  matches the key                  completes the interrupted rotation, and loads it
 *     exists       missing                missing or mismatched            creates a certificate for the key
 *     exists       mismatched             missing or mismatched            identity-damaged
 */
export function openIdentity(host: Host, paths: IdentityPaths, now: number): OwnIdentity {
  const { certPath, keyPath } = paths;
  try {
    for (const path of [certPath, keyPath]) makeSyncedFolder(host.files, dirname(path));
    const { privateKey, action } = inspectIdentity(host, paths);
    if (privateKey === undefined) return createIdentity(host, paths, now);
    if (action === 'load') host.files.rmSync(pendingPath(paths), { force: true });
    else if (action === 'complete-rotation') renameSynced(host.files, pendingPath(paths), certPath);
    else saveCertificate(host.files, certPath, makeCertificate(host.randomness, { ...paths, now, privateKey }));
    return loadIdentity(host.files, paths, privateKey);
  } catch (error) {
    throw toIdentityError(keyPath, error);
  }
}

/** Throws the `IdentityError` that `openIdentity` would throw for existing files, and changes nothing. */
export function checkIdentity(host: Host, paths: IdentityPaths): void {
  try {
    const { privateKey, action } = inspectIdentity(host, paths);
    if (privateKey !== undefined && action === 'load') loadIdentity(host.files, paths, privateKey);
  } catch (error) {
    throw toIdentityError(paths.keyPath, error);
  }
}

interface InspectedIdentity {
  /** Undefined: neither key nor certificate exists. */
  readonly privateKey?: KeyObject;
  readonly action: 'create' | 'load' | 'complete-rotation' | 'create-certificate';
}

/** The table of `openIdentity`, without its actions. */
function inspectIdentity(host: Host, paths: IdentityPaths): InspectedIdentity {
  const { certPath, keyPath } = paths;
  const privateKey = readKey(host, keyPath);
  const current = readPem(host.files, certPath);
  if (privateKey === undefined) return current === undefined ? { action: 'create' } : keyIsLost(paths);
  if (current !== undefined && isKeyPair(current, privateKey)) return { privateKey, action: 'load' };
  const pending = readPending(host.files, paths);
  if (pending !== undefined && isKeyPair(pending, privateKey)) return { privateKey, action: 'complete-rotation' };
  if (current === undefined) return { privateKey, action: 'create-certificate' };
  throw new IdentityError('identity-damaged', `${certPath} does not match the key in ${keyPath}`, remedyOf(paths));
}

/**
 * Replaces key and certificate; the old key signs the new certificate. Signature and new certificate are on disk before the key
 * is renamed: a crash before that leaves the old pair, and after a later one `openIdentity` completes the rotation. Throws
 * `IdentityError`.
 */
export function rotateIdentity(host: Host, paths: IdentityPaths, { certificate: previous }: OwnIdentity, now: number): OwnIdentity {
  const { certPath, keyPath, role, id } = paths;
  try {
    const certificate = makeCertificate(host.randomness, { role, id, now });
    const rotation = signedBy(previous, certificate);
    const earlier = readEarlier(host.files, paths, [previous]).slice(0, identityLimits.earlierCertificatesMax - 1);
    replaceSynced(
      host.files,
      earlierPath(paths),
      [previous, ...earlier].map((each) => pemOf(each) + keyPem(each.privateKey)).join(''),
      keyMode,
    );
    replaceSynced(
      host.files,
      rotationPath(paths),
      `${pemOf(previous)}${Buffer.from(rotation.signature).toString('base64')}\n`,
      certificateMode,
    );
    writeSynced(host.files, pendingPath(paths), pemOf(certificate), certificateMode);
    replaceSynced(host.files, keyPath, keyPem(certificate.privateKey), keyMode);
    renameSynced(host.files, pendingPath(paths), certPath);
    return { certificate, rotation, earlier: earlier.map((each) => signedBy(each, certificate)) };
  } catch (error) {
    throw toIdentityError(keyPath, error);
  }
}

const pendingPath = ({ certPath }: IdentityPaths) => `${certPath}.next`;
const rotationPath = ({ certPath }: IdentityPaths) => `${certPath}.previous`;
const earlierPath = ({ keyPath }: IdentityPaths) => `${keyPath}.earlier`;

/** All files that an identity may have. */
export function identityFiles(paths: IdentityPaths): readonly string[] {
  return [paths.certPath, paths.keyPath, pendingPath(paths), rotationPath(paths), earlierPath(paths)];
}

function signedBy({ der, fingerprint, privateKey }: OwnCertificate, successor: Certificate): Rotation {
  return { previousCertificate: der, signature: signRotation(privateKey, fingerprint, successor.fingerprint) };
}

/** Newest first. A damaged pair is left out: it only helps nodes that were away. So is one of another name. */
function readEarlier(files: Files, paths: IdentityPaths, except: readonly Pick<Certificate, 'der'>[]): readonly OwnCertificate[] {
  return (readText(files, earlierPath(paths)) ?? '').split(/(?=-----BEGIN CERTIFICATE-----)/).flatMap((pair) => {
    const certificate = readCertificate(certificateIn(pair) ?? new Uint8Array());
    const privateKey = keyIn(pair);
    if (certificate?.commonName !== commonNameOf(paths.role, paths.id) || privateKey === undefined) return [];
    return except.some(({ der }) => Buffer.compare(der, certificate.der) === 0) ? [] : [{ ...certificate, privateKey }];
  });
}

/** Writes the key first: a certificate without its key is useless, and a key without a certificate gets a new one. */
function createIdentity(host: Host, paths: IdentityPaths, now: number): OwnIdentity {
  const { role, id, certPath, keyPath } = paths;
  const certificate = makeCertificate(host.randomness, { role, id, now });
  // A new identity is not the successor of the one that was moved away.
  host.files.rmSync(earlierPath(paths), { force: true });
  replaceSynced(host.files, keyPath, keyPem(certificate.privateKey), keyMode);
  saveCertificate(host.files, certPath, certificate);
  return { certificate, rotation: null };
}

function saveCertificate(files: Files, path: string, certificate: Certificate): void {
  replaceSynced(files, path, pemOf(certificate), certificateMode);
}

function loadIdentity(files: Files, paths: IdentityPaths, privateKey: KeyObject): OwnIdentity {
  const pem = readPem(files, paths.certPath);
  const certificate = pem === undefined ? undefined : readCertificate(pem);
  if (certificate === undefined)
    throw new IdentityError('identity-damaged', `${paths.certPath} contains no valid certificate`, remedyOf(paths));
  if (certificate.commonName !== commonNameOf(paths.role, paths.id)) {
    const { certPath, keyPath } = paths;
    // The state of a copied host contains its drains.
    const remedy = `restore the name of the node; or, if this host is a copy, move ${certPath}, ${keyPath} and its agent.state_dir or overwatch.data_dir away`;
    throw new IdentityError(
      'identity-damaged',
      `${paths.certPath} is the certificate of ${certificate.commonName}, not of ${paths.id}`,
      remedy,
    );
  }
  const rotation = readRotation(files, paths, certificate);
  const known = rotation === null ? [certificate] : [certificate, { der: rotation.previousCertificate }];
  const earlier = readEarlier(files, paths, known).map((each) => signedBy(each, certificate));
  return { certificate: { ...certificate, privateKey }, rotation, earlier };
}

/** The signature of the previous key; null: there is none, or it is for another certificate. */
function readRotation(files: Files, paths: IdentityPaths, { fingerprint }: Certificate): Rotation | null {
  const text = readText(files, rotationPath(paths)) ?? '';
  const previous = readCertificate(certificateIn(text) ?? new Uint8Array());
  const signature = new Uint8Array(Buffer.from(text.trimEnd().split('\n').at(-1) ?? '', 'base64'));
  if (previous === undefined || !verifyRotation(previous.publicKey, previous.fingerprint, fingerprint, signature)) return null;
  return { previousCertificate: previous.der, signature };
}

function readPending(files: Files, paths: IdentityPaths): Uint8Array | undefined {
  const text = readText(files, pendingPath(paths));
  // A certificate that a crash left incomplete was never used.
  return text === undefined ? undefined : certificateIn(text);
}

function isKeyPair(der: Uint8Array, privateKey: KeyObject): boolean {
  return tryOr(() => new X509Certificate(der).checkPrivateKey(privateKey), false);
}

/** DER of the certificate, empty if the file contains none; undefined: no such file. */
function readPem(files: Files, path: string): Uint8Array | undefined {
  const text = readText(files, path);
  return text === undefined ? undefined : (certificateIn(text) ?? new Uint8Array());
}

function readText(files: Files, path: string): string | undefined {
  try {
    return files.statSync(path).size > fileBytesMax ? '' : files.readFileSync(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

function readKey(host: Host, path: string): KeyObject | undefined {
  const text = readText(host.files, path);
  if (text === undefined) return undefined;
  const mode = checkedMode(host.env, host.files.statSync(path).mode);
  if ((mode & 0o077) !== 0)
    throw new IdentityError(
      'identity-exposed',
      `${path} is open to other users (mode ${mode.toString(8)})`,
      modeRemedy(shellCommand`chmod 600 ${path}`),
    );
  const key = keyIn(text);
  if (key !== undefined) return key;
  throw new IdentityError(
    'identity-damaged',
    `${path} contains no P-256 private key`,
    'restore it from a backup, or move it and the certificate away to get a new identity',
  );
}

export function keyIn(text: string): KeyObject | undefined {
  try {
    const key = createPrivateKey(text);
    return isP256(createPublicKey(key)) ? key : undefined;
  } catch {
    // The error may quote the content, which can be secret.
    return undefined;
  }
}

function keyIsLost({ certPath, keyPath }: IdentityPaths): never {
  throw new IdentityError(
    'identity-damaged',
    `the private key ${keyPath} of ${certPath} is missing`,
    `restore ${keyPath} from a backup, or move ${certPath} away to get a new identity`,
  );
}

function remedyOf({ certPath, keyPath }: IdentityPaths): string {
  return `restore both from a backup, or move ${certPath} and ${keyPath} away to get a new identity`;
}

export function keyPem(key: KeyObject): string {
  return key.export({ type: 'pkcs8', format: 'pem' }).toString();
}

export function pemOf({ der }: Certificate): string {
  const lines =
    Buffer.from(der)
      .toString('base64')
      .match(/.{1,64}/g) ?? [];
  return ['-----BEGIN CERTIFICATE-----', ...lines, '-----END CERTIFICATE-----', ''].join('\n');
}

/** DER of the certificate in a PEM text; undefined: there is none. */
export function certificateIn(text: string): Uint8Array | undefined {
  const body = /-----BEGIN CERTIFICATE-----([A-Za-z0-9+/=\s]+)-----END CERTIFICATE-----/.exec(text)?.[1];
  const der = body === undefined ? undefined : new Uint8Array(Buffer.from(body, 'base64'));
  return der === undefined || der.length === 0 || der.length > identityLimits.certificateBytesMax ? undefined : der;
}
