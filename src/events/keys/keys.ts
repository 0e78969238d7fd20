/**
 * Events about DNSSEC keys. They contain public data only: a private key is a file in `secrets/dnssec/`, which is
 * synced to disk before its event is appended. A wait is part of the event that starts it, because the TTLs from
 * which it is calculated may change before it ends.
 */
import { z } from 'zod';
import { domainName, timestamp } from '../../base/values/scalars.ts';
import type { keyStages } from '../../base/values/vocabulary.ts';
import { defineEvent } from '../define-event.ts';

/** Algorithm numbers of RFC 6605: ECDSA P-256 with SHA-256, and P-384 with SHA-384. */
export const keyAlgorithms = [13, 14] as const;
export type KeyAlgorithm = (typeof keyAlgorithms)[number];

/** A key of a zone. Key tags are unique within a zone. */
const named = { zone: domainName, keyTag: z.int().min(0).max(65_535) };

const publicKey = z.base64().max(256);
const predecessor = named.keyTag.nullable();
const waitSeconds = z.int().nonnegative().max(10_000_000);

/** The public data of a key. */
export const keyParts = {
  ...named,
  algorithm: z.literal(keyAlgorithms),
  /** The public key as in a DNSKEY record: 64 or 96 bytes. */
  publicKey,
  /** The key of the zone that it replaces; null: the zone had none. */
  successorOf: predecessor,
};

export type KeyStage = (typeof keyStages)[number];

export const keyGenerated = defineEvent({
  type: 'key.generated',
  code: 50,
  meaning: 'This node created a zone key: the first key, which signs at once, or a successor, which is published first.',
  data: z.strictObject({
    ...keyParts,
    /** For a successor: until the old DNSKEY records have expired in all resolver caches. For a first key: 0. */
    waitSeconds,
  }),
});

export const keyStageEntered = defineEvent({
  type: 'key.stage_entered',
  code: 51,
  meaning: 'The successor reached this stage of the rotation. From `active` on it signs the zone, and the previous key is retiring.',
  data: z.strictObject({
    ...named,
    stage: z.enum(['announced', 'trusted', 'active']),
    /** Minimum duration of the stage; 0 for `announced`, which only the parent or an operator ends. */
    waitSeconds,
    /** The reason why the stage ended. */
    evidence: z.string().max(2_000),
  }),
});

export const keyImported = defineEvent({
  type: 'key.imported',
  code: 52,
  meaning: 'A zone key was imported from a peer or from the secrets folder.',
  data: z.strictObject({
    ...keyParts,
    waitSeconds,
    /** Creation time of the key. */
    createdAt: timestamp,
    /** The overwatch that provided it, or `file` if it was found in `secrets/dnssec/`. */
    from: z.string().min(1).max(300),
  }),
});

export const keyRemoved = defineEvent({
  type: 'key.removed',
  code: 53,
  meaning: 'A zone key was removed: its rotation ended or was cancelled, it was replaced, or the zone was removed.',
  data: z.strictObject({ ...named, reason: z.string().min(1).max(1_000) }),
});

export const keyRefused = defineEvent({
  type: 'key.refused',
  code: 54,
  meaning: 'A zone key of a peer was rejected, because it is unrelated to the key of this node.',
  data: z.strictObject({
    ...named,
    /** The overwatch that has the key. */
    from: z.string().min(1).max(300),
    reason: z.string().min(1).max(1_000),
  }),
});
