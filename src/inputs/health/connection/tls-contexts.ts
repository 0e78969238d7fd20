/**
 * TLS settings of connections, by file and version. Each combination is prepared once, because parsing the certificate authorities
 * costs more than a whole check. Files are read again after a reload; if that fails, the previous content stays in use.
 */

import { readFileSync } from 'node:fs';
import { rootCertificates } from 'node:tls';
import { createMemo } from '../../../base/memoize.ts';
import { tryOr } from '../../../base/try-or.ts';
import type { Host } from '../../../platform/host/host.ts';
import { machine } from '../../../platform/host/machine.ts';
import type { TrustAnchors } from '../../../platform/host/trust-anchors.ts';
import { type ClientContext, readClientContext } from '../../../platform/tls-files.ts';
import type { CheckTarget } from '../check.ts';
import { type Authorities, parseAuthorities } from './certificate-path.ts';

export interface TlsContext extends ClientContext {
  /** Those that it trusts, parsed on first use. */
  readonly authorities: () => Authorities;
}

export interface TlsContexts {
  /** The same object until the files are read again. Throws a TlsFileError if a file cannot be read and never could be. */
  get(target: CheckTarget): TlsContext;
  /** Returns undefined instead, for callers that leave the error to the check. */
  find(target: CheckTarget): TlsContext | undefined;
  /** Reads the files again before their next use. */
  reload(): void;
}

/** Each message has its own `TlsContexts`, and a heartbeat is sent every minute. */
const plainContexts = createMemo<readonly string[], TlsContext>();

/**
 * `readDefaults` (PEM), `anchors`, or else `host.defaultAuthorities`: authorities instead of the built-in ones, for checks with neither
 * `caPath` nor `systemCa`.
 */
export function createTlsContexts(readDefaults?: () => readonly string[], host: Host = machine, anchors?: TrustAnchors): TlsContexts {
  let defaults = readDefaults?.();
  const contexts = new Map<string, { readonly context: TlsContext; readonly ca: readonly string[] | undefined }>();
  const outdated = new Set<string>();

  const create = (target: CheckTarget, ca: readonly string[] | undefined): TlsContext => {
    const { minTlsVersion: minVersion } = target;
    const isPlain = ca !== undefined && minVersion === undefined && target.clientCertPath === undefined;
    const shared = isPlain ? plainContexts.get(ca) : undefined;
    if (shared !== undefined) return shared;
    // OpenSSL allows the versions before 1.2 only at its lowest security level.
    const isOld = minVersion === 'TLSv1' || minVersion === 'TLSv1.1';
    const context = readClientContext(host, target, {
      ...anchors,
      ...(ca !== undefined && { ca: [...ca] }),
      ...(minVersion !== undefined && { minVersion }),
      ...(isOld && { ciphers: 'DEFAULT@SECLEVEL=0' }),
    });
    return isPlain ? plainContexts.keep(ca, withAuthorities(context)) : withAuthorities(context);
  };

  const get = (target: CheckTarget): TlsContext => {
    const key = tlsContextKey(target);
    const known = contexts.get(key);
    const isCurrent = known !== undefined && !outdated.delete(key);
    const namesNone = anchors === undefined && target.caPath === undefined && target.systemCa === undefined;
    const ca = namesNone ? (defaults ?? host.defaultAuthorities?.()) : undefined;
    if (isCurrent && known.ca === ca) return known.context;
    try {
      const context = create(target, ca);
      contexts.set(key, { context, ca });
      return context;
    } catch (error) {
      if (known === undefined) throw error;
      contexts.set(key, { ...known, ca });
      return known.context;
    }
  };

  return {
    get,
    find: (target) => tryOr(() => get(target), undefined),
    reload() {
      defaults = readDefaults?.();
      host.defaultAuthorities?.(0);
      for (const key of contexts.keys()) outdated.add(key);
    },
  };
}

/** A trial must accept an authority that was installed just before the command. */
export function createTrialContexts(host: Host): TlsContexts {
  return createTlsContexts(undefined, { ...host, defaultAuthorities: () => host.defaultAuthorities?.(1_000) });
}

/** Targets with the same key share a context. */
export function tlsContextKey({ minTlsVersion, caPath, systemCa, clientCertPath, clientKeyPath }: CheckTarget): string {
  return JSON.stringify([minTlsVersion, caPath, systemCa, clientCertPath, clientKeyPath]);
}

export function withAuthorities(context: ClientContext): TlsContext {
  const { ca } = context.options;
  return { ...context, authorities: ca === undefined ? builtInAuthorities : parsedOnce(() => [ca].flat().map(String)) };
}

function parsedOnce(texts: () => readonly string[]): () => Authorities {
  let authorities: Authorities | undefined;
  return () => (authorities ??= parseAuthorities(texts()));
}

const builtInAuthorities = parsedOnce(() =>
  tryOr(() => [...rootCertificates, readFileSync(process.env.NODE_EXTRA_CA_CERTS ?? '', 'utf8')], rootCertificates),
);
