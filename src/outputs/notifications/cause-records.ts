/** Keeps what the webhooks of an overwatch were sent (`sent-causes.ts`) on disk, and exchanges it with the peers. */
import { z } from 'zod';
import { type Peers, requestAll } from '../../cluster/peers/operation.ts';
import type { Clock } from '../../platform/clock.ts';
import { mergeSent, resumed, type SentCause, type SentCauses, type StatedEffect, sentLists, shifted, statedEffect } from './sent-causes.ts';

export const storedCauses = z.object({ v: z.literal(1), at: z.int(), webhooks: sentLists });
export type StoredCauses = z.output<typeof storedCauses>;

const shared = z.object({
  node: z.string().max(255),
  webhooks: sentLists,
  /** The causes of messages that their receivers have not confirmed yet. */
  delivering: z.array(z.object({ webhook: z.string().max(100), keys: z.array(z.string().max(600)) })),
  /** The names whose effect is not usual, as the node sees them. */
  seen: z.array(statedEffect).optional(),
});
export type Shared = z.output<typeof shared>;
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
  recipients: ReadonlyMap<string, { readonly sent: SentCauses; readonly delivering: readonly string[] }>,
  seen: () => StatedEffect[],
  options: CauseRecordsOptions,
): CauseRecords {
  const { node, channel, clock, stored } = options;
  let storedAt = 0;

  const lists = (at: number): Shared['webhooks'] =>
    Array.from(recipients, ([webhook, { sent }]) => ({ webhook, causes: Array.from(sent.values(), (each) => shifted(each, -at)) }));

  function store(): void {
    storedAt = clock.now();
    options.store({ v: 1, at: storedAt, webhooks: lists(storedAt) });
  }

  /** Returns whether a message was new. */
  function merge({ webhooks }: Pick<Shared, 'webhooks'>, at: number, prepare = (record: SentCause) => record): boolean {
    const results = webhooks.map(({ webhook, causes }) => {
      const sent = recipients.get(webhook)?.sent;
      const records = causes.map((each) => prepare(shifted(each, at)));
      return sent !== undefined && mergeSent(sent, records, clock.now());
    });
    return results.includes(true);
  }

  const delivering = () => Array.from(recipients, ([webhook, recipient]) => ({ webhook, keys: [...recipient.delivering] }));
  const own = (): Shared => ({ node, webhooks: lists(clock.now()), delivering: delivering(), seen: seen() });
  const receive = (message: Shared) => merge(message, clock.now()) && store();

  if (stored !== undefined) merge(stored, stored.at, (record) => resumed(record, clock.now()));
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
