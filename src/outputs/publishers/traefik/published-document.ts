/** A document as Traefik receives it, with what the status and the metrics show about it. */
import { createHash } from 'node:crypto';
import type { PublisherProblem } from '../publisher-status.ts';
import type { TraefikDocument } from './document.ts';

export interface PublishedDocument {
  readonly document: TraefikDocument;
  readonly text: string;
  /** Digest of the text. */
  readonly version: string;
  readonly routers: number;
  readonly services: number;
  readonly problems: readonly PublisherProblem[];
}

export function publishedDocument(document: TraefikDocument, problems: readonly PublisherProblem[]): PublishedDocument {
  const text = JSON.stringify(document);
  const count = (map: 'routers' | 'services') =>
    Object.values(document).reduce((sum, section) => sum + Object.keys(section[map] ?? {}).length, 0);
  return {
    document,
    text,
    problems,
    version: createHash('sha256').update(text).digest('hex').slice(0, 12),
    routers: count('routers'),
    services: count('services'),
  };
}
