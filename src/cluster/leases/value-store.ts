/**
 * Small texts that all nodes of a lease share, in the store of the lease. Unlike the note of a holder, any node may change them. A change
 * names the text that it replaces (compare and swap), so that none is lost.
 */
import { ProgramError } from '../../base/program-error.ts';

/** If the store is unreachable, each function rejects as `LeaseStore.acquire` does. */
export interface ValueStore {
  get(key: string): Promise<string | undefined>;
  /** All values whose key begins with `prefix`, by the rest of the key. */
  list(prefix: string): Promise<ReadonlyMap<string, string>>;
  /** Resolves when the change is durable. False: the value is not `before`, and nothing changed. Undefined stands for no value. */
  swap(key: string, before: string | undefined, after: string | undefined): Promise<boolean>;
  close(): Promise<void>;
}

/** `change` is called again if another node was faster. Returns the new text. */
export async function updateValue(
  store: ValueStore,
  key: string,
  change: (text: string | undefined) => string | undefined,
): Promise<string | undefined> {
  for (;;) {
    const before = await store.get(key);
    const after = change(before);
    if (after === before || (await store.swap(key, before, after))) return after;
  }
}

/** The store failed or was too slow, so a request may or may not have taken effect. */
export class UnconfirmedRequestError extends ProgramError {
  constructor() {
    super('the store of the lease did not confirm the request', 'retry; see the log output of the node');
  }
}
