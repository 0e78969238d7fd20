/** Gossip keys. Only the response that generates a key contains it. */
import { z } from 'zod';
import { isoTime } from '../../../base/values/scalars.ts';
import { changeFields, commandHeaders } from '../command-fields.ts';
import { flag } from '../fields.ts';
import { operation } from '../operation.ts';

const fingerprint = z.string().describe('Fingerprint of the key, 16 hex digits.');
const keysSchema = z.array(z.strictObject({ fingerprint, primary: z.boolean().describe('Whether it encrypts. All keys decrypt.') }));
const listAnswer = z.strictObject({ keys: keysSchema, generated_at: isoTime });

export const createGossipKey = operation({
  method: 'POST',
  path: '/gossip/generate-key',
  summary: 'Generate a gossip key without storing it',
  access: 'admin',
  responses: {
    200: z.strictObject({
      key: z.string().describe('32 bytes in base64.'),
      algorithm: z.literal('AES-256-GCM'),
      bits: z.literal(256),
    }),
  },
});

export const listGossipKeys = operation({
  method: 'GET',
  path: '/gossip/keys',
  summary: 'List fingerprints of the gossip keys',
  access: 'admin',
  responses: { 200: listAnswer },
});

export const changeGossipKeys = operation({
  method: 'POST',
  path: '/gossip/keys',
  summary: 'Install, use or remove a gossip key on all overwatches',
  access: 'admin',
  query: z.strictObject({ force: flag.describe('Also if agents would be locked out.') }),
  headers: commandHeaders,
  body: z.strictObject({
    action: z
      .enum(['install', 'use', 'remove'])
      .describe(
        '`install` adds a key for decryption, `use` makes it the encryption key, `remove` deletes it. Complete each step on all agents before the next one.',
      ),
    key: z.string().max(100).describe('32 bytes in base64.'),
  }),
  responses: {
    200: z.strictObject({
      ...listAnswer.shape,
      fingerprint,
      changed: z.boolean().describe('Whether the keyring changed.'),
      ...changeFields,
    }),
  },
});
