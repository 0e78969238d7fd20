/** Events about the node itself: when it ran, and what it served. */
import { z } from 'zod';
import { address } from '../../base/values/addresses.ts';
import { serviceName, sha256, timestamp } from '../../base/values/scalars.ts';
import { defineEvent } from '../define-event.ts';

export const nodeStarted = defineEvent({
  type: 'node.started',
  code: 1,
  meaning: 'The node started.',
  data: z.strictObject({
    /** The program's version. */
    version: z.string(),
    /** Digest of the configuration that it started with. */
    configuration: sha256,
  }),
});

export const nodeStopped = defineEvent({
  type: 'node.stopped',
  code: 2,
  meaning: 'The node stopped in order. After a crash or power loss this event is missing.',
  data: z.strictObject({ reason: z.string() }),
});

/** In redacted exports: the digest of the original answers does not match pseudonyms, and could confirm a guessed name. */
export const redactedAnswers = '0'.repeat(64);

export const nodeAttested = defineEvent({
  type: 'node.attested',
  code: 3,
  meaning: 'Digest of all DNS answers at this time. Replay compares it with its own.',
  data: z.strictObject({ answers: sha256 }),
});

export const primariesRecorded = defineEvent({
  type: 'primaries.recorded',
  code: 9,
  meaning: 'The primaries that the node used for these failover names. They stay if a later version derives others from earlier events.',
  data: z.strictObject({
    primaries: z.array(
      z.strictObject({
        service: serviceName,
        /** For clients that may receive servers of these regions only; omitted: for the others. */
        allowed: z.array(z.string()).optional(),
        A: address.nullable(),
        AAAA: address.nullable(),
      }),
    ),
  }),
});

export const logGap = defineEvent({
  type: 'log.gap',
  code: 7,
  meaning: 'Events were dropped, because the log was not writable and the buffer was full. They had no effect on the state.',
  data: z.strictObject({
    /** Time of the first and the last dropped event. */
    since: timestamp,
    until: timestamp,
    /** Number of dropped events by type. */
    dropped: z.array(
      z.strictObject({
        type: z.string(),
        /** Dropped repetitions: they do not affect the state. */
        repetitions: z.int().nonnegative(),
        /** Other dropped events: their effect on the state is lost. */
        lost: z.int().nonnegative(),
      }),
    ),
  }),
});

export const clockStepped = defineEvent({
  type: 'clock.stepped',
  code: 5,
  meaning: 'The system clock stepped by more than a second. Event timestamps approach it by at most 10 ms a second.',
  data: z.strictObject({
    /** Expected and actual time of the wall clock. */
    fromMs: timestamp,
    toMs: timestamp,
  }),
});

export const nodeStalled = defineEvent({
  type: 'node.stalled',
  code: 6,
  meaning: 'The process stalled for this long: it or its host was paused or overloaded.',
  data: z.strictObject({ forMs: z.int().positive() }),
});
