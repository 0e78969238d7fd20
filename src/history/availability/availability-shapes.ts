/** Outages and the availability of services as JSON, for the API and the dashboard. */
import { z } from 'zod';
import { isoTime } from '../../base/values/scalars.ts';

const count = z.int().nonnegative();

const missing = z
  .array(z.strictObject({ from: isoTime, to: isoTime }))
  .optional()
  .describe(
    'Times before the log that the result leaves out, because their stored changes have expired, or their file is missing or cut. Copy it from a backup to `changes/v1`. Omitted: none.',
  );

export const outagesSchema = z.strictObject({
  outages: z
    .array(
      z.strictObject({
        from: isoTime.describe('Its beginning, or that of the period if it began earlier.'),
        to: isoTime.nullable().describe('null: it still lasts.'),
        severity: z.enum(['critical', 'warning']).describe('`critical`: some visitors got no working server.'),
        text: z.string().describe('Its cause, such as `region eu is down`.'),
        services: count.describe('The most names that it affected at once.'),
      }),
    )
    .describe('One for each cause, in the order of their beginnings.'),
  omitted: count.optional().describe('Number of outages that are not in the list: those of the fewest names. Omitted: none.'),
  missing,
});
export type Outages = z.output<typeof outagesSchema>;
export type Outage = Outages['outages'][number];

export const availabilitySchema = z.strictObject({
  from: isoTime,
  to: isoTime,
  missing,
  services: z.array(
    z.strictObject({
      service: z.string(),
      strip: z
        .string()
        .describe(
          'The worst state of each step. `d`: some visitors got no working server; `s`: some servers failed; `m`: all were taken out; `u`: fine; `-`: no data.',
        ),
      availability: z.number().nullable().describe('Share of the time in `u`, `s` and `d` that was not `d`; null: there was none.'),
      down_seconds: z.number().describe('Time in `d`.'),
      degraded_seconds: z.number().describe('Time in `s`.'),
    }),
  ),
});
export type Availability = z.output<typeof availabilitySchema>;

const price = {
  error_seconds: z.number().describe('For how long the average visitor had errors: 10 s for half of the visitors are 5 s.'),
  uncertain_seconds: z.number().describe('Further errors that visitors may have had, as in a partition or with slow responses.'),
};

const servedName = z.strictObject({
  service: z.string(),
  served_share: z.number().nullable().describe('Estimated share of `known_seconds` in which visitors were served; null: no data.'),
  ...price,
  known_seconds: z.number().describe('The part of the period in which the name existed, and an overwatch has a record of it.'),
  unknown_seconds: z.number().optional().describe('The time between its first and its last record of which no overwatch has one.'),
  incidents: z.array(z.strictObject({ from: isoTime, to: isoTime.nullable().describe('null: it still lasts.'), ...price })),
});
export type ServedName = z.output<typeof servedName>;

export const servedTimeSchema = z.strictObject({
  services: z.array(servedName),
  missing_overwatches: z.array(z.string()).describe('The peers that have not responded with their whole record.'),
});
export type ServedTime = z.output<typeof servedTimeSchema>;
