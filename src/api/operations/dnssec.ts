/** DNSSEC keys, at the paths of the original: DS records for the parent, and the state of rotations. Only public data. */

import { z } from 'zod';
import { domainName, isoTime } from '../../base/values/scalars.ts';
import { keyFlags, keyStages } from '../../base/values/vocabulary.ts';
import { flag } from './fields.ts';
import { readOperation } from './operation.ts';

const keyTag = z.int().describe('Key tag in signatures and DS records.');
const algorithm = z.int().describe('13: ECDSA P-256 with SHA-256. 14: ECDSA P-384 with SHA-384.');
const stage = z.enum(keyStages);

export const keySchema = z.strictObject({
  zone: z.string(),
  key_tag: keyTag,
  algorithm,
  flags: z.literal(keyFlags),
  public_key: z.string().describe('Base64, as in the DNSKEY record.'),
  created_at: isoTime,
  age_seconds: z.number(),
  node_id: z.string().describe('Node that generated the key, or the peer that sent it.'),
  can_sign: z.boolean().describe('Whether this node has the private key.'),
  stage: stage.describe('Stage in the rotation; the `active` key signs.'),
  since: isoTime,
  until: isoTime.nullable().describe('Earliest end of the stage; null: not limited by time.'),
  successor_of: z.int().nullable(),
});

export const dsSchema = z.strictObject({
  zone: z.string(),
  key_tag: keyTag,
  algorithm,
  digest_type: z.literal(2),
  digest: z.string(),
  ds_record: z.string().describe('Record in the format for the parent zone.'),
  created_at: isoTime.describe('Time when the key was generated.'),
  stage: stage.describe('Stage of the key.'),
});

export const zoneSchema = z.strictObject({
  zone: z.string(),
  signed: z.boolean(),
  signing_key_tag: z.int().nullable().describe('Tag of the key that signs the records; null: none yet.'),
  successor: z.int().nullable().describe('Tag of the next key; null: no rotation, or the next key is already active.'),
  dnskey_ttl_seconds: z.int().describe('TTL of the DNSKEY record in the active configuration.'),
  next_step: z
    .enum(['key', 'rotate', 'announced', 'ask-parent', 'active', 'remove'])
    .nullable()
    .describe('Next step of the rotation; null: none.'),
  until: isoTime.nullable().describe('Earliest time of the next step; null: not limited by time.'),
  parent: z
    .strictObject({ result: z.enum(['published', 'waiting', 'failed']), message: z.string(), at: isoTime })
    .nullable()
    .describe('Latest DS query to the parent zone while the new key is announced.'),
  blocked_by: z
    .string()
    .nullable()
    .describe('Peer or other signer that delays the next step, because it may not have the key yet; null: none.'),
  key_error: z.string().nullable().describe('Why this node cannot use the keys of the zone, with the remedy; null: no error.'),
});

const enabled = z.boolean().describe('Whether DNS answers are signed.');
const message = z.string().optional().describe('Why answers are not signed, which zones have no key yet, or why a DS record is withheld.');
export const zone = domainName.describe('Signed zone.');
const ofOneZone = z.strictObject({ zone: zone.optional().describe('Default: all zones.') });

export const syncSchema = z.strictObject({
  running: z.boolean().describe('Whether peers are configured.'),
  poll_interval: z.string(),
  fingerprint: z
    .string()
    .nullable()
    .describe('Fingerprint of the certificate of this node, for the configuration of its peers; null: key sync is disabled.'),
  port: z.int().nullable().describe('Port for requests of peers; null: none.'),
  peers: z.array(
    z.strictObject({
      peer: z.string().describe('URL of the peer.'),
      fingerprint: z.string().nullable(),
      last_sync: isoTime.nullable().describe('Time of the last request.'),
      last_success: isoTime.nullable().describe('Time of the last complete sync.'),
      last_error: z.string().nullable().describe('Error of the latest attempt; null: it succeeded.'),
      rejected_keys: z.int().describe('Number of unrelated keys that were rejected since the start.'),
    }),
  ),
});

export const listDsRecords = readOperation({
  path: '/dnssec/ds',
  summary: 'List DS records for parent zones',
  query: ofOneZone.extend({ force: flag.describe('Also lists the records of zones whose nameservers may lack the key.') }),
  responses: { 200: z.strictObject({ enabled, message, ds_records: z.array(dsSchema), generated_at: isoTime }) },
});

export const listZoneKeys = readOperation({
  path: '/dnssec/keys',
  summary: 'List public zone keys',
  query: ofOneZone,
  responses: { 200: z.strictObject({ enabled, message, keys: z.array(keySchema), generated_at: isoTime }) },
});

export const getDnssecStatus = readOperation({
  path: '/dnssec/status',
  summary: 'Get DNSSEC status, keys and rotations',
  responses: {
    200: z.strictObject({
      enabled,
      message,
      at_provider: z.literal(true).optional().describe('Set if the zone stays at its provider, which alone can sign it.'),
      zones: z.array(zoneSchema),
      keys: z.array(keySchema),
      sync: syncSchema.optional(),
      generated_at: isoTime,
    }),
  },
});
