/** The event that records a configuration, with keyed digests in place of its secrets. */
import { z } from 'zod';
import { sha256 } from '../../base/values/scalars.ts';
import { defineEvent } from '../define-event.ts';
import { firstConfigurationApplied } from '../first-release.ts';
import { configuration } from '../settings/configuration.ts';

export const configurationApplied = defineEvent({
  type: 'configuration.applied',
  code: 4,
  meaning: 'The configuration became active. The event contains all of it, with keyed digests in place of secrets.',
  data: z.strictObject({ digest: sha256, configuration }),
  earlier: firstConfigurationApplied,
});
