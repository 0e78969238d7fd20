/** All that happened in a period, in one list. */

import { z } from 'zod';
import { isoTime } from '../../../base/values/scalars.ts';
import { messageEntry, serverEntry } from '../../../history/shapes/story.ts';
import { answerEntry, otherEntries, timelineSchema } from '../../../history/shapes/timeline.ts';
import { readOperation } from '../operation.ts';
import { changeSchema } from '../peers/changes.ts';
import { getTimeline } from './periods.ts';

const storyEntry = z.discriminatedUnion('kind', [
  answerEntry.extend({ change: z.string().optional().describe('The id of the change that caused it.') }),
  ...otherEntries,
  serverEntry,
  messageEntry,
  changeSchema.extend({ kind: z.literal('change').describe('A change with its values, in place of its requests.'), position: z.int() }),
]);

export const getStory = readOperation({
  path: '/story',
  summary: 'Get failures of servers, changed answers, changes and sent messages in one list',
  readsPast: true,
  takesTurns: true,
  query: getTimeline.query,
  responses: {
    200: timelineSchema.extend({
      entries: z
        .array(storyEntry)
        .describe('In chronological order. `limit` applies separately to servers, changes, messages and the rest.'),
      omitted_others: z.int().describe('Number of omitted servers, changes and messages, which `omitted` does not count.'),
      generated_at: isoTime,
    }),
  },
});
