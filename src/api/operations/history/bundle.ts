/** A part of the log as one file, for a post-mortem or another machine. */

import { z } from 'zod';
import { flag, momentText } from '../fields.ts';
import { readOperation } from '../operation.ts';

export const downloadBundle = readOperation({
  path: '/bundle',
  summary: 'Download events with the state before them as one file',
  takesTurns: true,
  query: z.strictObject({
    from: momentText.optional().describe('First moment. Default: the beginning of the log.'),
    to: momentText.optional().describe('Last moment. Default: now.'),
    redact: flag.describe('Replaces names, addresses, keys and text by pseudonyms.'),
  }),
  responses: { 200: z.undefined().describe('The bundle: lines of JSON, compressed with gzip. `opengslb replay` reads it.') },
});
