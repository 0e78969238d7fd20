/**
 * The last document on disk. It is served while a node starts, because a Traefik that starts at the same time, such as after a power failure,
 * answers every request with 404 until it receives a document. One with containers has the key `containers`, and only says which
 * services to wait for: their addresses may belong to others by now.
 */
import type { Files } from '../../../platform/host/files.ts';
import type { Logger } from '../../../platform/logger.ts';
import { keepDamaged, replaceInBackground } from '../../../platform/synced-files.ts';
import type { TraefikDocument } from './document.ts';
import { type PublishedDocument, publishedDocument } from './published-document.ts';

export interface StoredDocument extends PublishedDocument {
  readonly hasContainers: boolean;
}

/** Undefined: there is none, or it cannot be read. */
export async function readStoredDocument(files: Files, path: string, logger: Pick<Logger, 'warn'>): Promise<StoredDocument | undefined> {
  try {
    const document: unknown = JSON.parse(await files.promises.readFile(path, 'utf8'));
    if (typeof document !== 'object' || document === null || Array.isArray(document)) throw new Error('not a document');
    const { containers, ...sections } = document as TraefikDocument & { readonly containers?: true };
    return { ...publishedDocument(sections, []), hasContainers: containers === true };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT')
      logger.warn({ path, copy: keepDamaged(files, path), err: error }, 'stored Traefik document ignored');
    return undefined;
  }
}

/** Replaces the file. After a crash it has either the old or the new content. */
export async function storeDocument(files: Files, path: string, { text, document, hasContainers }: StoredDocument): Promise<void> {
  await replaceInBackground(files, path, Buffer.from(hasContainers ? JSON.stringify({ ...document, containers: true }) : text));
}
