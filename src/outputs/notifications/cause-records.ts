/** Keeps what the webhooks of an overwatch were sent (`sent-causes.ts`) on disk, and exchanges it with the peers. */
import { z } from 'zod';
import { type Peers, requestAll } from '../../cluster/peers/operation.ts';
import type { Clock } from '../../platform/clock.ts';
import { listTold, mergeTold, type StatedEffect, statedEffect, type ToldEffects, toldEffect } from './effects/told-effects.ts';
import { mergeSent, type SentCauses, sentLimits, sentLists, shifted } from './sent-causes.ts';

const toldLists = z.array(z.object({ webhook: z.string().max(100), effects: z.array(toldEffect) }));

/** A stored file may lack `told`. */
export const storedCauses = z.object({ v: z.literal(1), at: z.int(), webhooks: sentLists, told: toldLists.optional() });
export type StoredCauses = z.output<typeof storedCauses>;

const shared = z.object({
  node: z.string().max(255),
  webhooks: sentLists,
  /** The causes of messages that their receivers have not confirmed yet. */
  delivering: z.array(z.object({ webhook: z.string().max(100), keys: z.array(z.string().max(600)) })),
  told: toldLists,
  /** The names whose effect is not usual, as the node sees them. */
  seen: z.array(statedEffect).optional(),
});
export type Shared = z.output<typeof shared>;
type Lists = Pick<Shared, 'webhooks' | 'told'>;
const bytesMax = 16 * 1_024 * 1_024;
const exchange = { path: '/v1/notifications', request: shared, response: shared, requestBytesMax: bytesMax, responseBytesMax: bytesMax };

const requestMsMax = 2_000;
/** Sightings are stored this often, so that a recovery after a power cut still states how long the outage was. */
const storeEveryMs = 60_000;

export interface CauseRecordsOptions {
  /** The name of this overwatch, which decides its rank. */
  readonly node: string;
  readonly channel: Peers;
  readonly clock: Clock;
  readonly stored: StoredCauses | undefined;
  /** Must not throw. */
  readonly store: (stored: StoredCauses) => void;
}

export interface CauseRecords {
  store(): void;
  /** Only if the stored ones are old. */
  storeSightings(): void;
  /** Returns the responses. */
  share(): Promise<readonly Shared[]>;
}

/** Serves the peers from now on. `recipients`: by the name of their webhook. */
export function openCauseRecords(
  recipients: ReadonlyMap<string, { readonly sent: SentCauses; readonly told: ToldEffects; readonly delivering: readonly string[] }>,
  seen: () => StatedEffect[],
  options: CauseRecordsOptions,
): CauseRecords {
  const { node, channel, clock, stored } = options;
  let storedAt = 0;

  function lists(at: number): Lists {
    return {
      webhooks: Array.from(recipients, ([webhook, { sent }]) => ({
        webhook,
        causes: Array.from(sent.values(), (each) => shifted(each, -at)),
      })),
      told: Array.from(recipients, ([webhook, { told }]) => ({ webhook, effects: listTold(told, at) })),
    };
  }

  function store(): void {
    storedAt = clock.now();
    options.store({ v: 1, at: storedAt, ...lists(storedAt) });
  }

  /** Returns whether a message was new. */
  function merge({ webhooks, told = [] }: Pick<StoredCauses, keyof Lists>, at: number): boolean {
    const results = webhooks.map(({ webhook, causes }) => {
      const sent = recipients.get(webhook)?.sent;
      const records = causes.map((each) => shifted(each, at));
      return sent !== undefined && mergeSent(sent, records, clock.now());
    });
    for (const { webhook, effects } of told)
      results.push(mergeTold(recipients.get(webhook)?.told ?? new Map(), effects, at) && recipients.has(webhook));
    return results.includes(true);
  }

  const delivering = () => Array.from(recipients, ([webhook, recipient]) => ({ webhook, keys: [...recipient.delivering] }));
  const own = (): Shared => ({ node, ...lists(clock.now()), delivering: delivering(), seen: seen() });
  const receive = (message: Shared) => merge(message, clock.now()) && store();

  if (stored !== undefined) merge(clock.now() - stored.at < sentLimits.expiryMs ? stored : { webhooks: stored.webhooks }, stored.at);
  channel.serve(exchange, (message) => {
    receive(message);
    return own();
  });
  return {
    store,
    storeSightings() {
      if (clock.now() - storedAt >= storeEveryMs) store();
    },
    async share() {
      const responses = await requestAll(channel, exchange, own(), requestMsMax);
      for (const response of responses) receive(response);
      return responses;
    },
  };
}
