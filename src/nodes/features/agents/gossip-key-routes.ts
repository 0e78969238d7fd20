/**
 * Changes gossip keys at run time. The keyring of this node changes first, then the log records the change by
 * fingerprint. Only the response that generates a key contains it, and that key is not stored.
 */
import { z } from 'zod';
import { identityOf } from '../../../api/http/authentication.ts';
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { adminAccess, noQuery, responses, routeSchema } from '../../../api/http/shapes.ts';
import { commandEnvelope, commandHeaders, executeCommand } from '../../../api/routes/execute-command.ts';
import type { GossipKeys } from '../../../gossip/host/gossip.ts';
import { generateGossipKey } from '../../../gossip/host/gossip-keys.ts';
import { timestamp } from '../../../history/answer-shapes.ts';
import type { AgentContext } from './routes.ts';

const generatedAnswer = z.strictObject({
  key: z.string().describe('32 bytes in base64.'),
  algorithm: z.literal('AES-256-GCM'),
  bits: z.literal(256),
});

const fingerprint = z.string().describe('Fingerprint of the key, 16 hex digits.');
const keysSchema = z.array(z.strictObject({ fingerprint, primary: z.boolean().describe('Whether it encrypts. All keys decrypt.') }));
const listAnswer = z.strictObject({ keys: keysSchema, generated_at: timestamp });
const changeBody = z.strictObject({
  action: z
    .enum(['install', 'use', 'remove'])
    .describe(
      '`install` adds a key for decryption, `use` makes it the encryption key, `remove` deletes it. Complete each step on all nodes before the next one.',
    ),
  key: z.string().max(100).describe('32 bytes in base64.'),
});
const changeAnswer = z.strictObject({ ...listAnswer.shape, fingerprint, changed: z.boolean().describe('Whether the keyring changed.') });

const done = { install: 'installed', use: 'used', remove: 'removed' } as const;

export function gossipKeyRoutes(api: Api, { engine, agents, generatedAt }: AgentContext): void {
  const generateSchema = routeSchema('Generate a gossip key without storing it', noQuery, generatedAnswer);
  api.post('/gossip/generate-key', { config: adminAccess, schema: generateSchema }, () => ({
    key: generateGossipKey(),
    algorithm: 'AES-256-GCM' as const,
    bits: 256 as const,
  }));

  const keysRoute = routeSchema('List fingerprints of the gossip keys', noQuery, listAnswer);
  api.get('/gossip/keys', { config: adminAccess, schema: keysRoute }, async () => ({
    keys: [...(await keysOf(agents).list())],
    generated_at: generatedAt(),
  }));

  const changeSchema = {
    summary: 'Install, use or remove a gossip key on this node',
    querystring: noQuery,
    headers: commandHeaders,
    body: changeBody,
    response: responses(changeAnswer),
  };
  api.post('/gossip/keys', { config: adminAccess, schema: changeSchema }, async (request) => {
    const { action, key } = request.body;
    const outcome = await keysOf(agents)[action](key);
    if ('error' in outcome)
      throw new ApiError('gossip-key-rejected', `gossip keys unchanged: ${outcome.error.message}`, outcome.error.remedy);
    const { keys, fingerprint, changed } = outcome;
    if (changed) {
      const names = keys.map((one) => one.fingerprint);
      const command = { kind: 'recordGossipKey', action: done[action], fingerprint, keys: names } as const;
      // The change is made already, so it is recorded also if the idempotency key was used for another command.
      const key = request.headers['idempotency-key'];
      const unusedKey = key !== undefined && engine.state.executedCommands.has(key) ? undefined : key;
      await executeCommand(engine, commandEnvelope(identityOf(request), unusedKey, command));
    }
    return { keys: [...keys], fingerprint, changed, generated_at: generatedAt() };
  });
}

function keysOf(agents: AgentContext['agents']): GossipKeys {
  if (agents !== undefined) return agents.gossip.keys;
  throw new ApiError('not-available', 'gossip is disabled on this node', 'configure overwatch.gossip.encryption_key and restart the node');
}
