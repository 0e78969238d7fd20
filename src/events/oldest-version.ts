/**
 * Finds the version in which an event is written: the oldest one that holds its data. So the command line of an earlier release can read
 * the log of an upgraded node until the node records something that this release lacks.
 */
import type { z } from 'zod';
import { parseInSteps } from '../base/parse-in-steps.ts';
import type { Steps } from '../base/steps.ts';
import { hasLaterSettings } from './earlier-form.ts';
import type { EventVersion } from './versions.ts';

type Data = Readonly<Record<string, unknown>>;

/**
 * The parts of a large checkpoint have the layout of its version, and their elements are not known here. All that later versions add
 * comes with a setting, which the checkpoint itself shows.
 */
const oldestWithParts = 12;

/** `lineage`: all versions of the type, oldest first. The data must be valid in the newest version. */
export function* oldestVersionFor(lineage: readonly EventVersion[], data: unknown): Steps<EventVersion> {
  let oldest = lineage.at(-1) as EventVersion;
  const hasParts = oldest.type === 'log.checkpoint' && (data as Data).parts !== undefined;
  for (const older of lineage.slice(0, -1).reverse()) {
    if ((hasParts && older.v < oldestWithParts) || !(yield* holds(older, oldest, data as Data))) break;
    oldest = older;
  }
  return oldest;
}

/** The data is valid in the `newer` version, so only the fields whose schemas differ are validated. A checkpoint has megabytes. */
function* holds(older: EventVersion, newer: EventVersion, data: Data): Steps<boolean> {
  const { shape } = older.data;
  if (Object.keys(data).some((field) => data[field] !== undefined && !(field in shape))) return false;
  for (const field of older.fields) {
    if (shape[field] === newer.data.shape[field]) continue;
    if ((yield* parseInSteps(shape[field] as z.ZodType, data[field])) === undefined) return false;
  }
  // A new setting gets no new version. An earlier release would open the log, and fail when it writes that setting to its own checkpoint.
  if (yield* hasLaterSettings(older.type, older.v, data)) return false;
  // If the upcast converts the data, the same values have another meaning in the older version.
  return older.upcast(data) === data;
}
