/** Messages and limits of key sync. Peers list the keys of zones (public parts and rotation stage), and fetch private keys. */
import { z } from 'zod';
import { domainName, timestamp } from '../../../base/values/scalars.ts';
import { keyStages } from '../../../base/values/vocabulary.ts';
import { keyAlgorithms } from '../../../events/keys/keys.ts';

/* Limits and intervals of key sync (I9). */

export const keySyncLimits = {
  /** Zones per request. */
  zonesPerRequest: 500,
  /** Private keys per request. */
  privateKeysPerRequest: 100,
  /** Keys per zone: two during a rotation. */
  keysPerZone: 4,
  /** Longest request: names of zones have up to 253 bytes. */
  requestBytesMax: 192 * 1024,
  /** Longest response: `zonesPerRequest` zones with all their keys have about 900 bytes each. */
  answerBytesMax: 1024 * 1024,
  /** Longest name of a node. */
  nodeBytesMax: 255,
  /** Longest private key in base64: those on P-384 have some 250 bytes. */
  privateKeyTextMax: 1_024,
  /** First delay after a failure. It doubles each time, up to `retryMsMax` and `poll_interval`. */
  retryMs: 1_000,
  retryMsMax: 300_000,
  /** Random reduction of the polling interval, as a share, so that overwatches do not poll at the same time. */
  jitter: 0.2,
  /** Rejected keys of one peer that are recorded as events; the others are counted. */
  rejectedKeyEventsMax: 1_000,
  /** Timeout of the requests that a start, a new zone or the list of DS records waits for. */
  missingKeysMsMax: 2_000,
  /** Between requests that a peer fetch the keys, until it has. */
  announceRetryMs: 2_000,
  /** Timeout of a sync command, and of such a request. */
  syncNowMsMax: 8_000,
} as const;

const { zonesPerRequest, privateKeysPerRequest, keysPerZone, nodeBytesMax, privateKeyTextMax } = keySyncLimits;
const keyTag = z.int().min(0).max(65_535);
const seconds = z.int().nonnegative().max(4_000_000_000);

/** Bytes of a public key, by algorithm. */
const pointBytes: Readonly<Record<number, number>> = { 13: 64, 14: 96 };

const listedKey = z
  .object({
    key_tag: keyTag,
    algorithm: z.literal(keyAlgorithms),
    public_key: z.base64().max(256),
    successor_of: keyTag.nullable(),
    stage: z.enum(keyStages),
    created_at: timestamp,
    /** Time in this stage, and the remaining minimum time; null: time does not end it. */
    stage_seconds: seconds,
    left_seconds: seconds.nullable(),
    /** Time for which caches may contain answers from before this stage. */
    kept_seconds: seconds,
  })
  .refine((key) => isPoint(key.public_key, key.algorithm));
export type ListedKey = z.output<typeof listedKey>;

/** Accepts only the canonical encoding, so that a key has one text. */
function isPoint(text: string, algorithm: number): boolean {
  const bytes = Buffer.from(text, 'base64');
  return bytes.length === pointBytes[algorithm] && bytes.toString('base64') === text;
}

const listedZone = z.object({
  zone: domainName,
  /** Whether it is signed there. */
  signed: z.boolean(),
  /** Only for a zone without keys: whether the node has `bootstrap`. */
  bootstrap: z.boolean().optional(),
  keys: z.array(listedKey).max(keysPerZone),
});
export type ListedZone = z.output<typeof listedZone>;

const namedKey = z.object({ zone: domainName, key_tag: keyTag });
export type NamedKey = z.output<typeof namedKey>;

const messages = {
  zonesAsked: z.object({ zones: z.array(domainName).min(1).max(zonesPerRequest) }),
  listing: z.object({ node: z.string().min(1).max(nodeBytesMax), zones: z.array(listedZone).max(zonesPerRequest) }),
  keysAsked: z.object({ keys: z.array(namedKey).min(1).max(privateKeysPerRequest) }),
  privateKeys: z.object({
    keys: z.array(namedKey.extend({ private_key: z.base64().min(1).max(privateKeyTextMax) })).max(privateKeysPerRequest),
  }),
} as const;
export type Messages = { readonly [Name in keyof typeof messages]: z.output<(typeof messages)[Name]> };

const sizes = { requestBytesMax: keySyncLimits.requestBytesMax, responseBytesMax: keySyncLimits.answerBytesMax };
export const listKeys = { path: '/v1/keys', request: messages.zonesAsked, response: messages.listing, ...sizes };
/** The peer fetches the keys of the sender before it responds. */
export const announceKeys = { path: '/v1/keys/changed', request: z.object({}), response: z.object({}), ...sizes };
export const fetchPrivateKeys = { path: '/v1/private-keys', request: messages.keysAsked, response: messages.privateKeys, ...sizes };
