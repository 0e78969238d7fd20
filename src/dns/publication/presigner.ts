/**
 * Signs the new addresses of many changed answers in a thread, before they are published: a signature takes as long as the rest of a name.
 * While few signatures are missing, the presigner starts no thread and searches for none. A signature that the presigner omits, or fails
 * to make, is made when the name is compiled.
 */

import type { Host } from '../../platform/host/host.ts';
import { families } from '../../projections/answers/address-family.ts';
import type { ServiceAnswer } from '../../projections/answers/answers.ts';
import { variantsOf } from '../../projections/answers/client-answers.ts';
import { type AnswerSource, variantRecords } from '../authority/records-at.ts';
import { openSigningThread, type SigningThread } from '../dnssec/sign-many.ts';
import type { SignatureStore, SigningTask } from '../dnssec/signatures.ts';
import { loadBalancedName } from '../zones/zone.ts';

export interface Presigner {
  /** Queues the signatures that the answer lacks; returns whether there are any. `served`: has the answer that it will replace. */
  add(answer: ServiceAnswer, served: AnswerSource): boolean;
  /** Resolves when the queued signatures are stored, or the thread has failed. */
  sign(): Promise<void>;
  /** Ends the thread until it is needed again. */
  rest(): void;
}

/** The order of records does not affect their signature. */
const keyOf = (addresses: readonly string[]) => (addresses.length === 1 ? (addresses[0] as string) : addresses.toSorted().join());

/** So many signatures are made on demand: some at once, and then one for this many answers. */
const onDemand = { first: 32, everyAnswers: 16 } as const;

export function createPresigner(host: Host, store: SignatureStore, onError: (error: unknown) => void): Presigner {
  const tasks: SigningTask[] = [];
  let thread: SigningThread | undefined;
  let hasFailed = false;
  /** The count of the store up to which signatures are made on demand; undefined: at rest. */
  let onDemandUntil: number | undefined;
  return {
    add(answer, served) {
      onDemandUntil = (onDemandUntil ?? store.signedOnDemand + onDemand.first / host.time.slowdown) + 1 / onDemand.everyAnswers;
      if (store.signedOnDemand + 1 <= onDemandUntil) return false;
      const before = served.answerOf(answer.service);
      const location = loadBalancedName(served.zones, answer.service);
      if (hasFailed || before === undefined || location === undefined || served.dnssec?.signingOf(location.zone) === undefined)
        return false;
      const count = tasks.length;
      for (const family of families) {
        const [now, old] = [answer.families[family], before.ttlSeconds === answer.ttlSeconds ? before.families[family] : undefined];
        if (now === undefined) continue;
        const known = new Set(old && variantsOf(old).map(({ addresses }) => keyOf(addresses)));
        for (const { addresses } of variantsOf(now)) {
          const key = keyOf(addresses);
          if (addresses.length === 0 || known.has(key)) continue;
          known.add(key);
          tasks.push(...store.tasksFor(location.zone, variantRecords(location.name, family, addresses, answer.ttlSeconds)));
        }
      }
      return tasks.length > count;
    },
    async sign() {
      let used = thread;
      try {
        used = thread ??= openSigningThread(host);
        await used.sign(tasks.splice(0));
      } catch (error) {
        // A thread that was ended on purpose rejects as well.
        if (used !== thread || hasFailed) return;
        hasFailed = true;
        onError(error);
      }
    },
    rest() {
      void thread?.close();
      thread = undefined;
      hasFailed = false;
      onDemandUntil = undefined;
      tasks.length = 0;
    },
  };
}
