/** JSON values by monitor, which the nodes of a datacenter share through the store of their lease. Every node polls them. */

import type { z } from 'zod';
import { describeError } from '../../base/program-error.ts';
import { tryOr } from '../../base/try-or.ts';
import { UnconfirmedRequestError, updateValue, type ValueStore } from '../../cluster/leases/value-store.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Logger } from '../../platform/logger.ts';
import { createSequence } from '../../platform/sequence.ts';

export const pollMs = 1_000;
/** A request that waited longer for its turn is rejected: it would add its own timeout to those before it. */
const waitMsMax = 10_000;

/** Values of one kind. One that does not match the schema counts as missing. */
export interface Table<T> {
  list(): Promise<ReadonlyMap<string, T>>;
  /** `change` may be called several times. Undefined stands for no value. */
  update(name: string, change: (value: T | undefined) => T | undefined): Promise<T | undefined>;
}

export interface SharedValues {
  table<T>(kind: string, schema: z.ZodType<T>): Table<T>;
  /** Runs the work of a request between polls, so that no poll applies what it read before. Rejects with an `UnconfirmedRequestError`. */
  request<T>(work: () => Promise<T>): Promise<T>;
  /** Runs `work` now and then every `pollMs`. Resolves after the first time, also if it failed. */
  poll(work: () => Promise<void>): Promise<void>;
  stop(): Promise<void>;
}

export function shareValues(store: ValueStore, datacenter: string, clock: Clock, logger: Logger): SharedValues {
  const inTurn = createSequence();
  let isStopped = false;
  let isFailing = false;
  let cancel = (): void => {};

  function failed(error: unknown): void {
    if (!isFailing)
      logger.warn({ reason: describeError(error).message, remedy: describeError(error).remedy }, 'cannot share pauses and push calls');
    isFailing = true;
  }

  async function poll(work: () => Promise<void>): Promise<void> {
    try {
      await inTurn(work);
      if (isFailing) logger.info('pauses and push calls shared again');
      isFailing = false;
    } catch (error) {
      failed(error);
    }
    if (!isStopped) cancel = clock.schedule(clock.now() + pollMs, () => void poll(work));
  }

  return {
    table<T>(kind: string, schema: z.ZodType<T>): Table<T> {
      const prefix = `monitors:${encodeURIComponent(datacenter)}/${kind}/`;
      function parse(text: string | undefined): T | undefined {
        return text === undefined ? undefined : tryOr(() => schema.parse(JSON.parse(text)), undefined);
      }
      return {
        async list() {
          const values = Array.from(await store.list(prefix), ([name, text]) => [name, parse(text)] as const);
          return new Map(values.flatMap(([name, value]) => (value === undefined ? [] : [[name, value]])));
        },
        update: async (name, change) => parse(await updateValue(store, prefix + name, (text) => JSON.stringify(change(parse(text))))),
      };
    },
    request(work) {
      const deadline = clock.now() + waitMsMax;
      return inTurn(async () => {
        try {
          if (!isStopped && clock.now() <= deadline) return await work();
        } catch (error) {
          failed(error);
        }
        throw new UnconfirmedRequestError();
      });
    },
    poll,
    async stop() {
      isStopped = true;
      cancel();
      await inTurn(() => store.close());
    },
  };
}
