/**
 * Which node held the lease of the datacenter when. The log names the terms of this node, and a store those of all nodes. They are kept as
 * JSON in `uptime/v1/holders`, because queries need them while the store is unreachable.
 */
import { dirname, join } from 'node:path';
import { hourMs } from '../../base/values/duration.ts';
import { isProvisional } from '../../cluster/leases/lease-store.ts';
import type { Files } from '../../platform/host/files.ts';
import type { Warn } from '../../platform/logger.ts';
import { keepDamaged, makeSyncedFolder, replaceSynced } from '../../platform/synced-files.ts';

export interface KnownTerm {
  readonly token: number;
  readonly beganAt: number;
  /** null: this node. */
  holder: string | null;
  /** How far the holder had exported when this node looked last, and its rows near that time. null: all rows of its tenure have arrived. */
  tail?: { readonly exportedAt: number; readonly rows: number } | null;
}

/** Consecutive terms of another node. It ends when the next holder begins; until then, `to` is infinite. */
export interface Tenure {
  readonly from: number;
  to: number;
  readonly holder: string;
  readonly first: KnownTerm;
}

type OwnTerm = Pick<KnownTerm, 'token' | 'beganAt'>;

export interface Holders {
  /** In order of time. */
  others(): Tenure[];
  /** Reads the store. */
  refresh(): Promise<void>;
  addOwn(term: OwnTerm): void;
  /** Adds a term of this node, unless it is provisional. Returns when another node took over since the previous one; undefined: none did. */
  gained(term: OwnTerm): Promise<number | undefined>;
  /** The earliest beginning of the terms that were added since the last call. */
  takeChange(): number;
  /** After a change of a `tail`. */
  store(): void;
}

/** `dataFolder`: the data directory. */
export function openHolders(files: Files, dataFolder: string, warn: Warn, readTerms: () => Promise<readonly KnownTerm[]>): Holders {
  const path = join(dataFolder, 'uptime', 'v1', 'holders');
  const terms = storedTerms(files, path, warn);
  let changedAt = Infinity;
  let isStored = true;
  /** Clocks differ on the beginning of a term, and tokens repeat in a new store. */
  const find = ({ token, beganAt }: OwnTerm) => terms.find((term) => term.token === token && Math.abs(term.beganAt - beganAt) < hourMs);

  function store(): void {
    makeSyncedFolder(files, dirname(path));
    replaceSynced(files, path, JSON.stringify(terms), 0o600);
    isStored = true;
  }

  function add(added: readonly KnownTerm[]): void {
    for (const term of added) {
      const known = find(term);
      if (known === undefined) terms.push(term);
      else if (term.holder === null && known.holder !== null) known.holder = null;
      else continue;
      [changedAt, isStored] = [Math.min(changedAt, term.beganAt), false];
    }
    terms.sort((a, b) => a.beganAt - b.beganAt);
    if (!isStored) store();
  }

  async function refresh(): Promise<void> {
    add(await readTerms());
  }

  const addOwn = ({ token, beganAt }: OwnTerm) => add(isProvisional({ token }) ? [] : [{ token, beganAt, holder: null }]);

  return {
    others() {
      const tenures: Tenure[] = [];
      for (const [index, term] of terms.entries()) {
        const { holder, beganAt: from } = term;
        if (holder === null) continue;
        if (holder !== terms[index - 1]?.holder) tenures.push({ from, to: Infinity, holder, first: term });
        tenures.at(-1)!.to = terms[index + 1]?.beganAt ?? Infinity;
      }
      return tenures;
    },
    refresh,
    addOwn,
    async gained(term) {
      // Another node may have come and gone while this one was stopped. The history of this node continues without the store.
      if (!isProvisional(term) && find(term) === undefined) await refresh().catch(() => {});
      addOwn(term);
      const before = terms.slice(0, isProvisional(term) ? terms.length : terms.indexOf(find(term)!));
      return before[before.findLastIndex(({ holder }) => holder === null) + 1]?.beganAt;
    },
    takeChange() {
      const at = changedAt;
      changedAt = Infinity;
      return at;
    },
    store,
  };
}

function storedTerms(files: Files, path: string, warn: Warn): KnownTerm[] {
  try {
    return files.existsSync(path) ? [...(JSON.parse(files.readFileSync(path, 'utf8')) as KnownTerm[])] : [];
  } catch (error) {
    warn({ reason: (error as Error).message, copy: keepDamaged(files, path) }, 'holders of uptime are damaged, reading the store again');
    return [];
  }
}
