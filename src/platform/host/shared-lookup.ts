/**
 * Protects connections to host names from a resolver that hangs. A call of the C library cannot be cancelled, and Node runs only two at a
 * time, so repeated requests would queue without a limit and hold up all other names. Callers therefore share the running lookup of a
 * name. If it is slow or fails temporarily, they get the last addresses of the name, as from a resolver that serves stale data (RFC 8767).
 */
import type { LookupAddress, LookupAllOptions, LookupOptions } from 'node:dns';
import type { LookupFunction } from 'node:net';
import { getOrCreate } from '../../base/maps.ts';
import { errorCode } from '../error-code.ts';
import type { Time } from './time.ts';

/** Below the timeouts of requests to peers. */
const slowMs = 500;
const namesMax = 1_000;

type Lookup = (name: string, options?: LookupOptions) => Promise<readonly LookupAddress[]>;

export function createSharedLookup(time: Time, lookUp: (name: string, options: LookupAllOptions) => Promise<LookupAddress[]>): Lookup {
  const running = new Map<string, Promise<LookupAddress[]>>();
  const known = new Map<string, LookupAddress[]>();

  async function refresh(key: string, finding: Promise<LookupAddress[]>): Promise<LookupAddress[]> {
    try {
      const found = await finding;
      if (known.size >= namesMax) known.clear();
      known.set(key, found);
      return found;
    } catch (error) {
      if (errorCode(error) !== 'EAI_AGAIN') known.delete(key);
      const last = known.get(key);
      if (last === undefined) throw error;
      return last;
    } finally {
      running.delete(key);
    }
  }

  function start(key: string, finding: Promise<LookupAddress[]>): Promise<LookupAddress[]> {
    const last = known.get(key);
    return new Promise((resolve, reject) => {
      const timer = last && time.setTimeout(() => resolve(last), slowMs);
      refresh(key, finding)
        .finally(() => time.clear(timer))
        .then(resolve, reject);
    });
  }

  return (name, { family = 0, hints = 0 } = {}) => {
    const key = `${name} ${family} ${hints}`;
    return getOrCreate(running, key, () => start(key, lookUp(name, { family, hints, all: true })));
  };
}

/** The form that the option `lookup` of a socket takes. */
export function socketLookup(lookup: Lookup): LookupFunction {
  return (name, options, done) =>
    void lookup(name, options).then(
      (found) => done(null, options.all ? [...found] : (found[0]?.address ?? ''), found[0]?.family),
      (error) => done(error, ''),
    );
}
