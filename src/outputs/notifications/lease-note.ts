/**
 * The note that the holder of a lease leaves for its successors: the statuses that were sent to each webhook. It lists only
 * monitors that are not up, so it is small. As JSON, with short names because etcd limits its size to 1.5 MiB:
 *
 *     {"v":1,"webhooks":{"chat":{"shop":["down",1766500000000]}}}
 *
 * A third and fourth element are the status and time of a message that may have arrived. For webhooks with reminders, `sent_at` has the time
 * of the last message about each monitor. Release 075815ea ignores it.
 */
import { z } from 'zod';
import type { Notified, SentStatus } from './monitor-changes.ts';

/** Of one webhook, by id of the monitor. */
export type SentStatuses = Map<string, SentStatus>;

const status = z.enum(['up', 'degraded', 'down', 'removed']);
const sent = z.union([z.tuple([status, z.number()]), z.tuple([status, z.number(), status, z.number()])]);
export const note = z.object({ v: z.literal(1), webhooks: z.record(z.string(), z.record(z.string(), sent)) });
const noteWithTimes = note.extend({ sent_at: z.record(z.string(), z.record(z.string(), z.number())).optional() });

export function encodeNote(webhooks: ReadonlyMap<string, SentStatuses>): string {
  const encoded = Array.from(webhooks, ([name, statuses]) => [name, Object.fromEntries(Array.from(statuses, encodeSent))]);
  const times = [...webhooks].flatMap(([name, statuses]) => {
    const known = [...statuses].flatMap(([monitor, { sentAt }]) => (sentAt === undefined ? [] : [[monitor, sentAt]]));
    return known.length === 0 ? [] : [[name, Object.fromEntries(known)]];
  });
  const optional = times.length === 0 ? {} : { sent_at: Object.fromEntries(times) };
  return JSON.stringify({ v: 1, webhooks: Object.fromEntries(encoded), ...optional } satisfies z.input<typeof noteWithTimes>);
}

function encodeSent([monitor, { status, since, unconfirmed }]: readonly [string, SentStatus]): readonly [string, z.input<typeof sent>] {
  return [monitor, unconfirmed === undefined ? [status, since] : [status, since, unconfirmed.status, unconfirmed.since]];
}

/** Undefined: it is damaged, or of a later version. */
export function decodeNote(text: string): Map<string, SentStatuses> | undefined {
  let parsed: z.output<typeof noteWithTimes>;
  try {
    parsed = noteWithTimes.parse(JSON.parse(text));
  } catch {
    return undefined;
  }
  const timeOf = (name: string, monitor: string) => {
    const sentAt = parsed.sent_at?.[name]?.[monitor];
    return typeof sentAt === 'number' ? { sentAt } : {};
  };
  return new Map(
    Object.entries(parsed.webhooks).map(([name, statuses]) => [
      name,
      new Map(
        Object.entries(statuses).map(([monitor, [status, since, ...unconfirmed]]) => [
          monitor,
          { status, since, ...unconfirmedOf(unconfirmed), ...timeOf(name, monitor) },
        ]),
      ),
    ]),
  );
}

function unconfirmedOf([status, since]: readonly [] | readonly [Notified['status'], number]): Pick<SentStatus, 'unconfirmed'> {
  return status === undefined || since === undefined ? {} : { unconfirmed: { status, since } };
}
