/** What a node reports about the effect of a change on its zones. It goes to standard error. */
import type { DryRun } from '../../client/node-api.ts';
import type { Io } from '../../io.ts';
import { warn } from '../node-flags.ts';

export type ZoneWarnings = Pick<DryRun, 'zone_warnings' | 'zone_warnings_omitted'>;

/** For `--json`. */
export function zoneWarningsIn({ zone_warnings, zone_warnings_omitted }: ZoneWarnings): ZoneWarnings {
  return { ...(zone_warnings && { zone_warnings }), ...(zone_warnings_omitted && { zone_warnings_omitted }) };
}

/** Each once: nodes differ only in their queries. */
export function warnOfZones(io: Io, responses: readonly ZoneWarnings[]): void {
  const lines = responses.flatMap(({ zone_warnings: listed = [], zone_warnings_omitted: omitted }) => [
    ...listed.map(({ message, remedy }) => `${message}; ${remedy}`),
    ...(omitted === undefined ? [] : [`${omitted} more warnings about the zones are not shown`]),
  ]);
  for (const text of new Set(lines)) warn(io, text);
}
