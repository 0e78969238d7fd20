/**
 * Messages and limits of key sync: JSON over mutually pinned TLS. Three requests exist: list the keys of zones (public parts
 * and rotation stage), fetch private keys, and fetch operators' commands. Invalid messages are rejected as a whole; parsing never throws.
 */
import { z } from 'zod';
import { keyAlgorithms, keyStages } from '../../../events/keys.ts';
import { operatorCommand } from '../../../events/operator-events.ts';
import { domainName, timestamp } from '../../../events/values/scalars.ts';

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
  /** Longest signature of a certificate over its successor, in base64. */
  rotationTextMax: 4_096,
  /** Request line and headers together. */
  headBytesMax: 8_192,
  /** Open connections; further ones are closed. */
  connectionsMax: 64,
  /** Timeout of the TLS handshake, and of a complete request. */
  requestMsMax: 10_000,
  /** Idle connections are closed after this time. */
  idleMsMax: 5_000,
  /** First delay after a failure. It doubles each time, up to `retryMsMax` and `poll_interval`. */
  retryMs: 1_000,
  retryMsMax: 300_000,
  /** Random reduction of the polling interval, as a share, so that overwatches do not poll at the same time. */
  jitter: 0.2,
  /** Rejected keys of one peer that are recorded as events; the others are counted. */
  rejectedKeyEventsMax: 1_000,
  /** Operators' commands in one response. */
  commandsPerResponse: 1_000,
  /** Interval between requests for commands, and how long a start waits for the first ones. */
  commandsEveryMs: 30_000,
  commandsAtStartMs: 2_000,
  /** Timeout of a sync command. */
  syncNowMsMax: 8_000,
} as const;

export const paths = { keys: '/v1/keys', privateKeys: '/v1/private-keys', commands: '/v1/commands' } as const;
/** Header with the predecessor's signature of a renewed certificate. */
export const rotationHeader = 'opengslb-rotation';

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
    kept_seconds: seconds.optional(),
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
  keys: z.array(listedKey).max(keysPerZone),
});
export type ListedZone = z.output<typeof listedZone>;

const namedKey = z.object({ zone: domainName, key_tag: keyTag });
export type NamedKey = z.output<typeof namedKey>;

export const messages = {
  zonesAsked: z.object({ zones: z.array(domainName).min(1).max(zonesPerRequest) }),
  listing: z.object({ node: z.string().min(1).max(nodeBytesMax), zones: z.array(listedZone).max(zonesPerRequest) }),
  /** Commands after this position of the peer's log. */
  commandsAsked: z.object({ after: z.int().nonnegative() }),
  commands: z.object({
    commands: z.array(operatorCommand).max(keySyncLimits.commandsPerResponse),
    /** For the next request; `complete`: there are no later commands yet. */
    position: z.int().nonnegative(),
    complete: z.boolean(),
  }),
  keysAsked: z.object({ keys: z.array(namedKey).min(1).max(privateKeysPerRequest) }),
  privateKeys: z.object({
    keys: z.array(namedKey.extend({ private_key: z.base64().min(1).max(privateKeyTextMax) })).max(privateKeysPerRequest),
  }),
} as const;
export type Messages = { readonly [Name in keyof typeof messages]: z.output<(typeof messages)[Name]> };

/** Undefined: not a valid message. */
export function readMessage<Name extends keyof Messages>(name: Name, bytes: Buffer): Messages[Name] | undefined {
  try {
    const read = messages[name].safeParse(JSON.parse(bytes.toString('utf8')));
    return read.success ? (read.data as Messages[Name]) : undefined;
  } catch {
    return undefined;
  }
}

export function writeMessage<Name extends keyof Messages>(_name: Name, message: Messages[Name]): Buffer {
  return Buffer.from(JSON.stringify(message));
}
