/**
 * Protects connections to host names from a resolver that hangs. A call of the C library cannot be cancelled, and Node runs only two at a
 * time, so repeated requests would queue without a limit and hold up all other names. Callers therefore share the running lookup of a
 * name. If it is slow or fails temporarily, they get the last addresses of the name, as from a resolver that serves stale data (RFC 8767).
 */
import type { LookupAddress } from 'node:dns';
import { errorCode } from '../error-code.ts';
import type { Time } from './time.ts';

/** Below the timeouts of requests to peers. */
const slowMs = 500;
const namesMax = 1_000;

type Lookup = (name: string) => Promise<readonly LookupAddress[]>;

export function createSharedLookup(time: Time, lookUp: (name: string) => Promise<LookupAddress[]>): Lookup {
  const running = new Map<string, Promise<LookupAddress[]>>();
  const known = new Map<string, LookupAddress[]>();

  async function refresh(name: string, finding: Promise<LookupAddress[]>): Promise<LookupAddress[]> {
    try {
      const found = await finding;
      if (known.size >= namesMax) known.clear();
      known.set(name, found);
      return found;
    } catch (error) {
      if (errorCode(error) !== 'EAI_AGAIN') known.delete(name);
      const last = known.get(name);
      if (last === undefined) throw error;
      return last;
    } finally {
      running.delete(name);
    }
  }

  function start(name: string, finding: Promise<LookupAddress[]>): Promise<LookupAddress[]> {
    const last = known.get(name);
    return new Promise((resolve, reject) => {
      const timer = last && time.setTimeout(() => resolve(last), slowMs);
      refresh(name, finding)
        .finally(() => time.clear(timer))
        .then(resolve, reject);
    });
  }

  return (name) => running.getOrInsertComputed(name, () => start(name, lookUp(name)));
}
