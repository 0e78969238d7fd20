/** The URLs that jobs call. The token of the monitor stands in for an API token. */
import { z } from 'zod';
import { operation } from '../operation.ts';

export const pushPath = z.strictObject({ id: z.string(), token: z.string().describe('`token` of the monitor.') });
/** A slash at the end is rejected: it is what `$URL/$code` gives if the variable is not set. */
const signalPath = pushPath.extend({
  signal: z.string().regex(/^(?:start|fail|1?\d?\d|2[0-4]\d|25[0-5])$/, 'expected start, fail, or an exit code from 0 to 255'),
});
/** `?status=down`, as other products take it, must not count as a success. */
const query = z.strictObject({}, 'expected none: end the path with /start, /fail or an exit code');

/** Both are served for GET too. */
export const reportSuccess = operation({
  method: 'POST',
  path: '/push/:id/:token',
  summary: 'Report the success of a job',
  access: 'open',
  params: pushPath,
  query,
  responses: { 200: z.strictObject({ stored: z.literal(true) }) },
});

export const reportSignal = operation({
  ...reportSuccess,
  path: '/push/:id/:token/:signal',
  summary: 'Report the start, failure or exit code of a job',
  params: signalPath,
});
