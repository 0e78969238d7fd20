/**
 * The lease store of a simulation: as much of the JSON gateway of etcd as `cluster/leases/etcd-leases.ts` uses. Keys and values stay in
 * base64, and numbers are text, as in the gateway.
 */

interface Entry {
  readonly key: string;
  readonly value: string;
  readonly create_revision: string;
  readonly mod_revision: string;
  /** `0`: none. */
  readonly lease: string;
}

type Comparison =
  | { readonly key: string; readonly target: 'MOD'; readonly result: 'EQUAL'; readonly mod_revision: string }
  | { readonly key: string; readonly target: 'CREATE'; readonly result: 'GREATER'; readonly create_revision: string };

interface Range {
  readonly key: string;
  readonly range_end?: string;
}

type Operation =
  | { readonly request_range: Range }
  | { readonly request_put: Pick<Entry, 'key' | 'value' | 'lease'> }
  | { readonly request_delete_range: Range };

interface Transaction {
  readonly compare: readonly Comparison[];
  readonly success: readonly Operation[];
}

interface Lease {
  readonly ttlSeconds: number;
  readonly endsAt: number;
}

/** Returns the body of the response. Undefined: the path is unknown. */
export type Etcd = (path: string, body: unknown) => object | undefined;

export function createEtcd(now: () => number): Etcd {
  const entries = new Map<string, Entry>();
  const leases = new Map<string, Lease>();
  let revision = 1;
  let lastLease = 0;

  function revoke(id: string): object {
    leases.delete(id);
    for (const { key, lease } of entries.values()) if (lease === id) entries.delete(key);
    return {};
  }

  function renew(id: string, ttlSeconds: number): object {
    leases.set(id, { ttlSeconds, endsAt: now() + 1_000 * ttlSeconds });
    return { ID: id, TTL: String(ttlSeconds) };
  }

  function holds(comparison: Comparison): boolean {
    const entry = entries.get(comparison.key);
    if (comparison.target === 'MOD') return (entry?.mod_revision ?? '0') === comparison.mod_revision;
    return Number(entry?.create_revision ?? 0) > Number(comparison.create_revision);
  }

  function execute(operation: Operation): object {
    if ('request_range' in operation) return { response_range: { kvs: entriesIn(entries, operation.request_range) } };
    if ('request_put' in operation) {
      const { key } = operation.request_put;
      const created = entries.get(key)?.create_revision ?? String(revision);
      entries.set(key, { ...operation.request_put, create_revision: created, mod_revision: String(revision) });
    } else for (const { key } of entriesIn(entries, operation.request_delete_range)) entries.delete(key);
    return {};
  }

  function transact({ compare, success }: Transaction): object {
    const succeeded = compare.every(holds);
    const operations = succeeded ? success : [];
    if (operations.some((operation) => !('request_range' in operation))) revision += 1;
    return { header: { revision: String(revision) }, succeeded, responses: operations.map(execute) };
  }

  return (path, body) => {
    for (const [id, { endsAt }] of leases) if (endsAt <= now()) revoke(id);
    const { ID: id = '', TTL: ttl } = body as { readonly ID?: string; readonly TTL?: string };
    const lease = leases.get(id);
    switch (path) {
      case '/v3/kv/txn':
        return transact(body as Transaction);
      case '/v3/lease/grant':
        lastLease += 1;
        return renew(String(lastLease), Number(ttl));
      case '/v3/lease/keepalive':
        return { result: lease === undefined ? {} : renew(id, lease.ttlSeconds) };
      case '/v3/lease/timetolive':
        return { TTL: String(lease === undefined ? -1 : Math.floor((lease.endsAt - now()) / 1_000)) };
      case '/v3/lease/revoke':
        return revoke(id);
      default:
        return undefined;
    }
  };
}

const compareKeys = (a: string, b: string): number => Buffer.compare(Buffer.from(a, 'base64'), Buffer.from(b, 'base64'));

function entriesIn(entries: ReadonlyMap<string, Entry>, { key: first, range_end: end }: Range): readonly Entry[] {
  const isIncluded = ({ key }: Entry) => (end === undefined ? key === first : compareKeys(key, first) >= 0 && compareKeys(key, end) < 0);
  return [...entries.values()].filter(isIncluded).sort((a, b) => compareKeys(a.key, b.key));
}
