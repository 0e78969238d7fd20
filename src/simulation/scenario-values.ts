/** The values in the steps of a scenario. Shares and times become numbers: a share from 0 to 1, and a time in milliseconds. */
import { z } from 'zod';
import { canonicalDuration, durationMs } from '../base/values/duration.ts';
import { duration } from '../base/values/scalars.ts';

/** An address, `address:port`, `all`, `any`: the seed selects one, the same in all steps, or `others`: all but that one. */
export const server = z.string().min(1);
export const node = z.string().min(1);

export const share = z
  .string({ error: 'expected a share such as 30%' })
  .overwrite((text) => text.replace(/\s%$/, '%'))
  .regex(/^(?:100|\d{1,2})%$/, 'expected a share such as 30%')
  .transform((text) => Number(text.slice(0, -1)) / 100);

export const time = duration().transform(durationMs);
export const positiveTime = duration(1).transform(durationMs);

export const signedTime = z
  .string({ error: 'expected a duration such as 2h or -5m' })
  .overwrite((text) => text.replace(/^\+?(-?)(.*)/, (_, sign, amount) => `${sign}${canonicalDuration(amount)}`))
  .refine((text) => duration(1).safeParse(text.replace(/^-/, '')).success, 'expected a duration such as 2h or -5m')
  .transform((text) => (text.startsWith('-') ? -durationMs(text.slice(1)) : durationMs(text)));
