/** The files of the secrets that all peers hold, each named by its digest. `shared-secrets.ts` exchanges them. */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import type { Host } from '../../platform/host/host.ts';
import type { Logger } from '../../platform/logger.ts';
import { readPrivateFile, SecretsError, withSecretsErrors } from '../../platform/secrets-folder.ts';
import { makeSyncedFolder, replaceSynced } from '../../platform/synced-files.ts';

export interface SecretFiles {
  /** Undefined: this node has not received it yet. A damaged file counts as missing, so a peer replaces it. */
  get(digest: string): string | undefined;
  /** Stores a secret on disk and returns its digest. Throws `SecretsError`. */
  add(secret: string): string;
  /** The same, but it logs the error, and then returns undefined. */
  tryAdd(secret: string): string | undefined;
  delete(digest: string): void;
  /** Calls the listener with each secret that is read or added, and without one after a deletion. */
  follow(listener: (digest: string, secret?: string) => void): void;
}

export const secretLengthMax = 8_192;

export const digestOfSecret = (secret: string): string => createHash('sha256').update(secret).digest('hex');

/** `folder`: `DATA_DIR/secrets`. */
export function openSecretFiles(host: Host, folder: string, logger: Pick<Logger, 'error'>): SecretFiles {
  const shared = join(folder, 'shared');
  const known = new Map<string, string>();
  const listeners: Parameters<SecretFiles['follow']>[0][] = [];
  let lastProblem: string | undefined;

  function logged<T>(work: () => T): T | undefined {
    try {
      return work();
    } catch (error) {
      if (!(error instanceof SecretsError)) throw error;
      if (lastProblem !== error.message) logger.error({ reason: error.message, remedy: error.remedy }, 'shared secret unavailable');
      lastProblem = error.message;
      return undefined;
    }
  }

  function keep(digest: string, secret: string): void {
    known.set(digest, secret);
    for (const listener of listeners) listener(digest, secret);
  }

  function add(secret: string): string {
    const digest = digestOfSecret(secret);
    withSecretsErrors(shared, () => {
      makeSyncedFolder(host.files, shared);
      replaceSynced(host.files, join(shared, digest), secret, 0o600);
    });
    keep(digest, secret);
    return digest;
  }

  return {
    get(digest) {
      if (known.has(digest)) return known.get(digest);
      const read = (path: string) => readPrivateFile(host, path, secretLengthMax);
      const stored = logged(() => withSecretsErrors(join(shared, digest), read))?.toString();
      if (stored !== undefined && digestOfSecret(stored) === digest) keep(digest, stored);
      return known.get(digest);
    },
    add,
    tryAdd: (secret) => logged(() => add(secret)),
    delete(digest) {
      known.delete(digest);
      logged(() => withSecretsErrors(join(shared, digest), (path) => host.files.rmSync(path, { force: true })));
      for (const listener of listeners) listener(digest);
    },
    follow: (listener) => void listeners.push(listener),
  };
}
