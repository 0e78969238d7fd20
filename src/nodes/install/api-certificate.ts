/**
 * Issues the certificate of `api.tls` for other names and addresses. The key stays, so only one file changes, and a running node never
 * finds a pair that does not match.
 *
 *     the file of `api.tls.cert_path`                     result
 *     does not exist                                      a new authority, and a key if there is none
 *     is an authority of opengslb with the wanted names   no change
 *     is another certificate that opengslb has written    a new authority
 *     is anything else                                    never replaced: it belongs to the operator
 */

import { type KeyObject, X509Certificate } from 'node:crypto';
import { ProgramError } from '../../base/program-error.ts';
import { NotTextError, pemText } from '../../base/saved-text.ts';
import { canonicalAddress } from '../../base/values/addresses.ts';
import { hostOf } from '../../base/values/host-port.ts';
import { alternativeNamesOf, commonNameOf, isOwnAuthority, makeAuthority, noExpiry } from '../../cluster/identity/certificate.ts';
import { keyIn, keyPem, pemOf } from '../../cluster/identity/own-certificate.ts';
import { writtenPath } from '../../inputs/configuration/written-path.ts';
import { errorCode } from '../../platform/error-code.ts';
import type { Host } from '../../platform/host/host.ts';
import type { FileChange } from './file-changes.ts';
import { localAddress } from './new-node.ts';
import type { WrittenSettings } from './written-settings.ts';

export interface ApiCertificate {
  readonly file: string;
  readonly origin: 'missing' | 'opengslb' | 'operator';
  /** The DNS names and IP addresses of a certificate that opengslb has written. */
  readonly names: readonly string[];
  readonly parsed?: X509Certificate;
}

function pathOf(host: Host, settings: WrittenSettings, name: 'cert_path' | 'key_path'): string {
  const [setting] = settings.named(`api.tls.${name}`);
  if (setting === undefined) throw new ProgramError(`${settings.file} has no api.tls.${name}`, 'add api.tls: see docs/remote-api.md');
  const { path, error } = writtenPath(host, setting.text, '.', host.env);
  if (error !== undefined) throw new ProgramError(`${setting.place}: ${error.message}`, error.remedy);
  return host.system.resolve(path);
}

function readIfPresent({ files }: Host, file: string): string | undefined {
  try {
    return pemText(files.readFileSync(file), file);
  } catch (error) {
    if (error instanceof NotTextError) throw error;
    if (errorCode(error) === 'ENOENT') return undefined;
    throw new ProgramError(`cannot read ${file} (${errorCode(error)})`, 'repeat the command as root, or correct api.tls', error);
  }
}

/** A stored setup may have a server certificate in place of an authority. The certificate that peers have pinned has the same subject, but no addresses. */
const isOfEarlierSetup = ({ subject, issuer, subjectAltName }: X509Certificate): boolean =>
  subject === issuer && subject.startsWith(`CN=${commonNameOf('overwatch', '')}`) && subjectAltName !== undefined;

function ownCertificateIn(text: string): X509Certificate | undefined {
  try {
    const certificate = new X509Certificate(text);
    // A file that also holds the key or further certificates was put together by the operator.
    const isAlone = text.match(/-----BEGIN /g)?.length === 1;
    return isAlone && (isOwnAuthority(certificate) || isOfEarlierSetup(certificate)) ? certificate : undefined;
  } catch {
    return undefined;
  }
}

export function readApiCertificate(host: Host, settings: WrittenSettings): ApiCertificate {
  const file = pathOf(host, settings, 'cert_path');
  const text = readIfPresent(host, file);
  const parsed = text === undefined ? undefined : ownCertificateIn(text);
  if (parsed === undefined) return { file, origin: text === undefined ? 'missing' : 'operator', names: [] };
  return { file, origin: 'opengslb', names: alternativeNamesOf(parsed), parsed };
}

/** The addresses that `init` puts into the certificate: the address for other hosts, and the address for this host. */
export function apiAddressesOf(settings: WrittenSettings): readonly string[] {
  const listen = canonicalAddress(hostOf(settings.named('api.address')[0]?.text ?? '')) ?? '0.0.0.0';
  return [...settings.named('overwatch.nameserver_address').flatMap(({ text }) => canonicalAddress(text) ?? []), localAddress({ listen })];
}

function keyOf(host: Host, file: string, { parsed, file: certificate }: ApiCertificate): { key: KeyObject; created: FileChange[] } {
  if (file === certificate) throw new ProgramError(`api.tls has ${file} as both certificate and key`, 'configure two files');
  const text = readIfPresent(host, file);
  if (text === undefined && parsed === undefined) {
    const key = host.randomness.privateKey('P-256');
    return { key, created: [{ file, content: keyPem(key), changes: ['new private key'] }] };
  }
  const key = keyIn(text ?? '');
  if (key !== undefined && parsed?.checkPrivateKey(key) !== false) return { key, created: [] };
  const remedy = 'restore the key from a backup, or move both files away and run "opengslb config certificate"';
  throw new ProgramError(`${file} is no P-256 private key for ${certificate}`, remedy);
}

/** The certificate has each name twice, and must stay below `identityLimits.certificateBytesMax`. */
const nameBytesMax = 640;
const bytesOf = (name: string): number => 4 + (name.includes(':') ? 24 : name.length);

/** A new key comes first, because a repeated command can issue the certificate for a key, but not the reverse. */
export function certificateChanges(
  host: Host,
  settings: WrittenSettings,
  present: ApiCertificate,
  wanted: readonly string[],
): FileChange[] {
  const { file, origin, parsed } = present;
  if (origin === 'operator') {
    const remedy = 'get the certificate from its issuer; or move the certificate and its key away, and repeat the command';
    throw new ProgramError(`${file} is not a certificate of opengslb, so it is not replaced`, remedy);
  }
  const names = [...new Set(wanted)];
  const neverExpires = parsed !== undefined && Date.parse(parsed.validTo) === noExpiry;
  if (neverExpires && String(names.toSorted()) === String(present.names.toSorted())) return [];
  if (names.reduce((sum, name) => sum + bytesOf(name), 0) > nameBytesMax)
    throw new ProgramError(`the names do not fit into ${file}`, 'use fewer names, or a certificate of your own authority');
  const { key, created } = keyOf(host, pathOf(host, settings, 'key_path'), present);
  const id = settings.named('overwatch.identity.node_id')[0]?.text ?? host.name;
  const content = pemOf(makeAuthority(host.randomness, id.slice(0, 64), names, key));
  return [...created, { file, content, changes: [`certificate for ${names.join(', ')}`] }];
}
