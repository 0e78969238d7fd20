/**
 * The public keys of the issuers that token rules name. A provider may be behind the DNS that has failed, so its keys are stored in a file,
 * never expire, and are replaced only by a successful fetch.
 */
import { createHash } from 'node:crypto';
import { z } from 'zod';
import { describeError } from '../../base/program-error.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Host } from '../../platform/host/host.ts';
import type { Logger } from '../../platform/logger.ts';
import { keepDamaged, replaceSynced } from '../../platform/synced-files.ts';
import { fetchKeys, type KeySet, type KeySource, keySet } from './fetch-keys.ts';

/** A key that the provider has withdrawn is accepted for this long. */
const refreshMs = 10 * 60_000;
const retryMs = 60_000;
/** Any client can send a token with an unknown key, and must not flood the provider that way. */
const requestedFetchMsMin = 10_000;

export interface IssuerKeys {
  /** Undefined: no fetch has ever succeeded. */
  keysOf(source: KeySource): KeySet | undefined;
  /** Why the last fetch failed, or why its keys are not stored; undefined: neither happened. */
  errorOf(source: KeySource): string | undefined;
  /** For a token with an unknown key: fetches the keys, unless such a token has just caused that. Never rejects. */
  refreshUnlessRecent(source: KeySource): Promise<void>;
  /** Never rejects. */
  refresh(source: KeySource): Promise<void>;
  /** At the start, and after a change of the rules. */
  update(): void;
  stop(): void;
}

export interface IssuerKeysOptions {
  readonly path: string;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Those of the current rules. */
  readonly sources: () => readonly KeySource[];
}

interface Issuer {
  keys?: KeySet;
  error?: string | undefined;
  fetching?: Promise<void> | undefined;
  requestedAt?: number;
  cancelTimer?: () => void;
}

/** Two clusters of Kubernetes may have the same issuer, and the keys of one must not count for the rules of the other. */
export const keySourceId = ({ issuer, keys_url, ca }: KeySource): string =>
  createHash('sha256')
    .update(JSON.stringify([issuer, keys_url, ca]))
    .digest('hex');

export function openIssuerKeys(host: Host, { path, clock, logger, sources }: IssuerKeysOptions): IssuerKeys {
  const issuers = readIssuers(host, path, logger);
  const stopping = new AbortController();
  let stored = textOf(issuers);

  function store(): void {
    const text = textOf(issuers);
    if (text !== stored) replaceSynced(host.files, path, text, 0o600);
    stored = text;
  }

  async function replaceKeys(source: KeySource, issuer: Issuer): Promise<void> {
    let error: string | undefined;
    try {
      issuer.keys = await fetchKeys(host, source, stopping.signal);
      if (!stopping.signal.aborted) store();
    } catch (thrown) {
      error = describeError(thrown).message;
    }
    issuer.fetching = undefined;
    if (stopping.signal.aborted || issuers.get(keySourceId(source)) !== issuer) return;
    if (error !== undefined && error !== issuer.error)
      logger.warn({ issuer: source.issuer, reason: error }, 'cannot update keys of issuer');
    issuer.error = error;
    issuer.cancelTimer?.();
    issuer.cancelTimer = clock.schedule(clock.now() + (error === undefined ? refreshMs : retryMs), () => void refresh(source));
  }

  const issuerOf = (source: KeySource): Issuer => issuers.getOrInsertComputed(keySourceId(source), (): Issuer => ({}));

  function refresh(source: KeySource): Promise<void> {
    const issuer = issuerOf(source);
    issuer.fetching ??= replaceKeys(source, issuer);
    return issuer.fetching;
  }

  return {
    keysOf: (source) => issuers.get(keySourceId(source))?.keys,
    errorOf: (source) => issuers.get(keySourceId(source))?.error,
    refresh,
    async refreshUnlessRecent(source) {
      const issuer = issuerOf(source);
      if (issuer.requestedAt !== undefined && clock.now() < issuer.requestedAt + requestedFetchMsMin) return issuer.fetching;
      issuer.requestedAt = clock.now();
      return refresh(source);
    },
    update() {
      const wanted = new Map(sources().map((source) => [keySourceId(source), source]));
      for (const [id, { cancelTimer }] of issuers) {
        if (wanted.has(id)) continue;
        cancelTimer?.();
        issuers.delete(id);
      }
      for (const source of wanted.values()) if (issuerOf(source).cancelTimer === undefined) void refresh(source);
    },
    stop() {
      stopping.abort();
      for (const { cancelTimer } of issuers.values()) cancelTimer?.();
    },
  };
}

const textOf = (issuers: ReadonlyMap<string, Issuer>): string =>
  JSON.stringify(Object.fromEntries(Array.from(issuers, ([id, { keys }]) => [id, keys])));

/** A damaged file must not prevent a start: the next fetch replaces it. */
function readIssuers({ files }: Host, path: string, logger: Logger): Map<string, Issuer> {
  if (!files.existsSync(path)) return new Map();
  try {
    const stored = z.record(z.string(), keySet).parse(JSON.parse(files.readFileSync(path, 'utf8')));
    return new Map(Object.entries(stored).map(([id, keys]) => [id, { keys }]));
  } catch (error) {
    logger.warn({ path, kept: keepDamaged(files, path), reason: describeError(error).message }, 'cannot read stored keys of issuers');
    return new Map();
  }
}
