/** Fields that the requests and responses of several subjects have. */

import { z } from 'zod';
import { durationMs } from '../../base/values/duration.ts';
import { duration } from '../../base/values/scalars.ts';
import { fixedMoment, restorePlus } from '../../history/moments/parse-moment.ts';
import { apiLimits } from '../http/limits.ts';

/** One line of text from a user, valid UTF-8 and without terminal control characters. */
export function textLine(charactersMax: number): z.ZodType<string, string> {
  return z
    .string('expected some text')
    .trim()
    .min(1, 'expected some text')
    .max(charactersMax, `expected at most ${charactersMax} characters`)
    .regex(/^[^\p{Cc}\p{Cs}\p{Zl}\p{Zp}]*$/u, 'expected one line of text, without control characters');
}

/** `?name=true`. */
export const flagOr = (byDefault: 'true' | 'false') =>
  z
    .enum(['true', 'false'], 'expected true or false')
    .default(byDefault)
    .transform((text) => text === 'true');
export const flag = flagOr('false');

/** For an operation that ignores its query. */
export const anyQuery = z.looseObject({});

/** A time, a duration before now, or a position. */
export const momentText = z
  .string()
  .overwrite(restorePlus)
  .superRefine((text, context) => {
    const moment = fixedMoment(text);
    if (moment !== undefined && 'problem' in moment) context.addIssue({ code: 'custom', message: moment.problem });
  });

/** A parameter with a whole number in a range. */
export function numberIn(min: number, max: number, expected = `expected a number from ${min} to ${max}`): z.ZodType<number, string> {
  return z
    .string(expected)
    .regex(/^\d{1,15}$/, expected)
    .transform(Number)
    .refine((number) => number >= min && number <= max, expected);
}

/** Number of events in a page. */
export const pageLimit = numberIn(1, apiLimits.eventsMax).default(apiLimits.eventsDefault);

/** A parameter with values that are separated by commas. */
export const commaList = z.string().transform((text) => text.split(','));

/** A duration of at least a second, in milliseconds. */
export function durationUpTo(msMax: number, expected: string): z.ZodType<number, string> {
  return duration(1000)
    .max(100)
    .refine((text) => durationMs(text) <= msMax, expected)
    .transform(durationMs);
}

export const regionName = textLine(100);

export const weight = z.int().min(0).max(1_000_000);

export const effectiveStatus = z.enum(['healthy', 'unhealthy', 'stale', 'draining', 'unknown']);

export const peerPath = z.strictObject({ peer: z.string().min(1).max(300).describe('Name, URL or fingerprint.') });

/** How many names a response lists. */
export const listedNamesMax = 100;

export const someNames = { count: z.int(), names: z.array(z.string()).describe(`The first ${listedNamesMax}.`) };
