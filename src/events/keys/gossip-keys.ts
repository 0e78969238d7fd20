/** Events about gossip encryption keys. They contain fingerprints, never keys. */
import { z } from 'zod';
import { defineEvent } from '../define-event.ts';

/** Fingerprint of a key: 16 hex digits. */
const keyFingerprint = z.string().regex(/^[0-9a-f]{16}$/, 'expected 16 hex digits');

export const gossipKeyRotated = defineEvent({
  type: 'gossip_key.rotated',
  code: 48,
  meaning: 'A gossip key was installed, made primary or removed. The event lists all keys, the primary key first.',
  data: z.strictObject({
    action: z.enum(['installed', 'used', 'removed']),
    fingerprint: keyFingerprint,
    keys: z.array(keyFingerprint).min(1).max(64),
  }),
});
