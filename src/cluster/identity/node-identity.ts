/**
 * Opens the certificate of this node and renews it before it expires. The old key signs the new certificate, so that nodes that
 * pinned the old one accept it. Both renew at their start and while they run, also when a clock is corrected after a renewal with wrong
 * dates.
 */

import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { tryOr } from '../../base/try-or.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Files } from '../../platform/host/files.ts';
import type { Host } from '../../platform/host/host.ts';
import type { Logger } from '../../platform/logger.ts';
import { commonNameOf, isDueForRotation, type Role, readCertificate } from './certificate.ts';
import { certificateIn, type IdentityPaths, type OwnIdentity, openIdentity, rotateIdentity } from './own-certificate.ts';

export interface OverwatchIdentityOptions {
  /** `DATA_DIR/secrets`. */
  readonly secrets: string;
  /** Name of the node. */
  readonly node: string;
  readonly now: number;
  readonly logger: Pick<Logger, 'info'>;
}

/** Throws `IdentityError`. */
export function openOverwatchIdentity(host: Host, { secrets, node, now, logger }: OverwatchIdentityOptions): OwnIdentity {
  const paths = overwatchPaths(secrets, node);
  const identity = openIdentity(host, paths, now);
  if (!isDueForRotation(identity.certificate, now)) return identity;
  const renewed = rotateIdentity(host, paths, identity, now);
  logger.info({ fingerprint: renewed.certificate.fingerprint }, 'certificate renewed');
  return renewed;
}

/**
 * Fingerprint of an overwatch, which need not run; creates its certificate if there is none yet. An existing certificate
 * determines the name: the default name is the host name, which may have changed.
 */
export function fingerprintOfOverwatch(host: Host, secrets: string, node: string, now: number): string {
  const { certPath } = overwatchPaths(secrets, node);
  return openIdentity(host, overwatchPaths(secrets, nameIn(host.files, 'overwatch', certPath) ?? node), now).certificate.fingerprint;
}

export function overwatchPaths(secrets: string, node: string): IdentityPaths {
  return { role: 'overwatch', id: node, certPath: join(secrets, 'overwatch.crt'), keyPath: join(secrets, 'overwatch.key') };
}

/** The name in an existing certificate. */
function nameIn(files: Files, role: Role, certPath: string): string | undefined {
  const text = tryOr(() => files.readFileSync(certPath, 'utf8'), undefined);
  if (text === undefined) return undefined;
  const certificate = readCertificate(certificateIn(text) ?? new Uint8Array());
  const prefix = commonNameOf(role, '');
  return certificate?.commonName.startsWith(prefix) ? certificate.commonName.slice(prefix.length) : undefined;
}

export interface AgentFiles {
  readonly identity: { readonly agent_id?: string | undefined; readonly cert_path: string; readonly key_path: string };
  readonly state_dir: string;
}

/**
 * Name of an agent, and the files of its certificate. The name is the configured one, else that of its certificate, else the host
 * name. So a recreated container with another host name and the same volume is still the same agent.
 *
 * The original OpenGSLB stores the certificate of its agent under the same path by default. That one names the region, not the host,
 * so it cannot identify an agent here; it stays unchanged, and the original can start again.
 *
 *     `cert_path`                          state folder         used
 *     has a certificate of the original    any                  state folder
 *     missing                              has a certificate    state folder
 *     any other                            any                  `cert_path`, `key_path`
 */
export function agentPaths(host: Host, { identity, state_dir: stateDir }: AgentFiles): IdentityPaths {
  const own = { certPath: join(stateDir, 'agent.crt'), keyPath: join(stateDir, 'agent.key') };
  const configured = { certPath: identity.cert_path, keyPath: identity.key_path };
  const isOwn =
    isOfOriginal(host.files, configured.certPath) || (!host.files.existsSync(configured.certPath) && host.files.existsSync(own.certPath));
  const files = isOwn ? own : configured;
  return { role: 'agent', id: identity.agent_id ?? nameIn(host.files, 'agent', files.certPath) ?? host.name, ...files };
}

function isOfOriginal(files: Files, certPath: string): boolean {
  return tryOr(() => new X509Certificate(files.readFileSync(certPath)).toLegacyObject().subject.O === 'OpenGSLB Agent', false);
}

export interface RenewingIdentity {
  current(): OwnIdentity;
  stop(): void;
}

export interface AgentIdentityOptions {
  readonly paths: IdentityPaths;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called after each renewal, except one at the start. */
  readonly renewed: () => void;
}

const checkIntervalMs = 24 * 60 * 60 * 1000;

/** Throws `IdentityError`. */
export function openAgentIdentity(host: Host, { paths, clock, logger, renewed }: AgentIdentityOptions): RenewingIdentity {
  let identity = openIdentity(host, paths, clock.systemNow());
  let cancel = () => {};
  /** False after a failure, and after the stop. */
  let mayCheckEarly = true;

  const isDue = (): boolean => isDueForRotation(identity.certificate, clock.systemNow());
  const checkIn = (ms: number): void => {
    cancel();
    cancel = clock.schedule(clock.now() + ms, () => void (renewIfDue() && renewed()));
  };
  const renewIfDue = (): boolean => {
    checkIn(checkIntervalMs);
    mayCheckEarly = true;
    if (!isDue()) return false;
    try {
      identity = rotateIdentity(host, paths, identity, clock.systemNow());
      logger.info({ fingerprint: identity.certificate.fingerprint }, 'certificate renewed');
      return true;
    } catch (error) {
      // The current certificate is valid for weeks.
      logger.error({ err: error }, 'certificate renewal failed, retrying tomorrow');
      mayCheckEarly = false;
      return false;
    }
  };
  renewIfDue();
  return {
    current() {
      // The system clock has stepped.
      if (mayCheckEarly && isDue()) checkIn(0);
      return identity;
    },
    stop() {
      mayCheckEarly = false;
      cancel();
    },
  };
}
