/** The active settings by subject, in the format of the original. The configuration file changes them. */

import { z } from 'zod';
import { type Operation, readOperation } from '../operation.ts';

const answer = z.strictObject({ config: z.record(z.string(), z.json()).describe('Without secrets.') });

export const getSettings = readOperation({
  path: '/config',
  summary: 'Get settings (route of the original)',
  responses: { 200: answer },
});

const ofSubject = (subject: string, summary: string): Omit<typeof getSettings, 'path' | 'summary'> & Operation => ({
  ...getSettings,
  path: `/config/${subject}`,
  summary: `${summary} (route of the original)`,
});

export const getSubjectSettings = {
  system: ofSubject('system', 'Get settings of this node'),
  dns: ofSubject('dns', 'Get settings of DNS'),
  'health-check': ofSubject('health-check', 'Get default settings of health checks'),
  logging: ofSubject('logging', 'Get settings of the log output'),
};
