/**
 * Log of what the demo's client observed, in order. Only this log decides whether a step succeeded; the status that the
 * overwatch reports is shown for comparison.
 */

/** `client`: caches answers for their TTL, as resolvers do. `witness`: queries repeatedly without a cache. */
export type DnsClientKind = 'client' | 'witness';

/** A DNS answer. */
export interface DnsAnswer {
  readonly kind: 'answer';
  readonly by: DnsClientKind;
  readonly queriedAt: number;
  readonly at: number;
  readonly addresses: readonly string[];
  readonly ttlSeconds: number;
  readonly over: 'udp' | 'tcp';
}

/** A query without a usable response. */
export interface DnsFailure {
  readonly kind: 'no-answer';
  readonly by: DnsClientKind;
  readonly queriedAt: number;
  readonly at: number;
  readonly error: string;
}

/** The result of one HTTP request. */
export interface HttpRequest {
  readonly kind: 'request';
  readonly startedAt: number;
  readonly at: number;
  /** The destination; null: the name could not be resolved. */
  readonly address: string | null;
  /** The server's own name, from its page; null: it failed. */
  readonly server: string | null;
  /** Null if it succeeded. */
  readonly error: string | null;
  /** Whether the destination was given instead of resolved. */
  readonly direct: boolean;
}

export type ClientEntry = DnsAnswer | DnsFailure | HttpRequest;

export interface ClientLog {
  /** Oldest first. */
  readonly entries: readonly ClientEntry[];
  add(entry: ClientEntry): void;
  /** Calls the listener after every entry. Returns a function that removes it. */
  follow(listener: (entry: ClientEntry) => void): () => void;
}

/** About an hour of entries. When it is exceeded, the oldest half is deleted. */
const entriesMax = 100_000;

export function createClientLog(): ClientLog {
  const entries: ClientEntry[] = [];
  const listeners = new Set<(entry: ClientEntry) => void>();
  return {
    entries,
    add(entry) {
      if (entries.length >= entriesMax) entries.splice(0, entriesMax / 2);
      entries.push(entry);
      for (const listener of listeners) listener(entry);
    },
    follow(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  };
}

export function isRequest(entry: ClientEntry): entry is HttpRequest {
  return entry.kind === 'request' && !entry.direct;
}

export function isAnswer(entry: ClientEntry): entry is DnsAnswer {
  return entry.kind === 'answer';
}
