/** The primaries that a change moves, as fields of a response. */

import type { z } from 'zod';
import type { MovedPrimary } from '../commands/primaries/moved-primaries.ts';
import { movedPrimariesMax, type movedPrimaryFields } from './operations/command-fields.ts';

export function encodeMovedPrimaries(moved: readonly MovedPrimary[]): z.output<z.ZodObject<typeof movedPrimaryFields>> {
  if (moved.length === 0) return {};
  const listed = moved.slice(0, movedPrimariesMax).map(({ returnTo, ...each }) => ({ ...each, return_to: returnTo }));
  return { moved_primaries: listed, ...(moved.length > listed.length && { moved_primaries_omitted: moved.length - listed.length }) };
}
