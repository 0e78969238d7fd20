/**
 * The API tokens that overwatches share, and their rules for tokens of identity providers. The client generates the secret of a token, so
 * no response contains it, and a request can be repeated.
 */

import { z } from 'zod';
import { durationPattern } from '../../base/values/duration.ts';
import { isoTime, serviceName } from '../../base/values/scalars.ts';
import { tokenActions, tokenRule } from '../../base/values/token-rule.ts';
import { commandOperation, dryRunQuery, executedSchema } from './command-fields.ts';
import { operation } from './operation.ts';

export const tokenRoles = ['viewer', 'operator', 'admin', 'probe'] as const;
const tokenName = z
  .string()
  .regex(/^[A-Za-z0-9][\w.@-]{0,99}$/, 'expected 1 to 100 letters, digits and . _ @ -, the first a letter or digit');
const keysError = z.string().optional().describe('Why this node cannot update the keys of the issuer.');

const hasValidLimits = ({ role, services, actions }: { role: string; services?: unknown; actions?: unknown }): boolean =>
  role === 'operator' || (services ?? actions) === undefined;
const invalidLimits = { path: ['role'], message: 'expected operator: no other role can be limited to names or actions' };

const grant = {
  role: z.enum(tokenRoles),
  kind: z.enum(['human', 'tool']).describe('The overrides of a person win over those of a tool.'),
  services: z.array(serviceName).min(1).max(1_000).optional().describe('What an operator may change. Omitted: all.'),
  actions: z
    .array(z.enum(tokenActions))
    .min(1)
    .max(100)
    .optional()
    .describe('The changes that an operator may make. Omitted: all; with `services`, all except `records` and `apply`.'),
};

/** The schema of a request makes names canonical, and no response can be encoded with such a transform. */
const listedServices = z.array(z.string()).optional();

const command = {
  access: 'admin',
  query: dryRunQuery,
  responses: { 200: executedSchema },
} as const;

export const listApiTokens = operation({
  method: 'GET',
  path: '/tokens',
  summary: 'List API tokens',
  access: 'admin',
  responses: {
    200: z.strictObject({
      tokens: z.array(
        z.strictObject({
          name: z.string(),
          ...grant,
          services: listedServices,
          actions: z.array(z.enum(tokenActions)).optional(),
          source: z.enum(['shared', 'file']).describe('`file`: of `api.tokens`, and valid on this node only.'),
          status: z.enum(['valid', 'expired', 'revoked']),
          created_by: z.string().optional(),
          expires_at: isoTime.optional(),
        }),
      ),
      rules: z
        .array(tokenRule.extend({ name: z.string(), services: listedServices, created_by: z.string().optional(), keys_error: keysError }))
        .describe('For the tokens of identity providers, in their order of precedence.'),
      blocked: z.array(z.strictObject({ name: z.string(), blocked_by: z.string().optional() })).describe('Subjects of providers.'),
    }),
  },
});

export const createApiToken = commandOperation({
  method: 'POST',
  path: '/tokens',
  summary: 'Create an API token for all overwatches',
  ...command,
  body: z
    .strictObject({
      name: tokenName,
      ...grant,
      secret: z
        .string()
        .regex(/^[\w-]{40,200}$/, 'expected 40 to 200 random letters, digits, _ and -')
        .describe('Random, such as the output of `openssl rand -hex 32`. Only its hash is stored.'),
      ttl: z.string().max(20).regex(durationPattern, 'expected a duration such as 12h').optional().describe('Omitted: it never expires.'),
    })
    .refine(hasValidLimits, invalidLimits),
});

export const leftBehindSchema = z
  .array(
    z.strictObject({
      kind: z.enum(['token', 'rule', 'peer', 'agent', 'cluster', 'webhook', 'override', 'drain', 'cordon', 'shift', 'freeze']),
      name: z.string().describe('If the stored join of an agent lacks its name: the address of that join.'),
      summary: z.string().describe('One line of text.'),
      created_at: isoTime,
      change: z.string().optional().describe('The change to undo. Omitted for tokens and nodes.'),
      command: z.string().describe('The command that ends it.'),
      node: z.string().optional().describe('The only overwatch that has this override.'),
    }),
  )
  .describe('What was made under the name and still applies, on this node or on a peer.');

const unconfirmed = z.array(z.string()).describe('The peers that may have items which the list lacks.');

const actors = z.array(z.string()).describe('The names in the log that the list covers. Empty: no change under the name is recorded.');

export const reviewActor = operation({
  method: 'GET',
  path: '/tokens/review',
  summary: 'List what was made under the name of a token',
  access: 'admin',
  query: z.strictObject({
    name: z.string().min(1).max(200).describe('As in the changes, or the label or `sub` of a subject. The token need not exist any more.'),
  }),
  responses: {
    200: z.strictObject({
      actors,
      left_behind: leftBehindSchema,
      unconfirmed,
    }),
  },
});

export const revokeApiToken = commandOperation({
  method: 'DELETE',
  path: '/tokens/:name',
  summary: 'Revoke a shared API token for good',
  ...command,
  responses: {
    200: executedSchema.extend({
      left_behind: leftBehindSchema,
      unconfirmed,
    }),
  },
  rejectsBody: true,
  params: z.strictObject({ name: z.string().min(1).max(100) }),
});

const ofRule = { path: '/token-rules/:name', ...command, params: z.strictObject({ name: tokenName }) } as const;

export const setTokenRule = commandOperation({
  method: 'PUT',
  summary: 'Set a rule for the tokens of an identity provider',
  ...ofRule,
  body: tokenRule.refine(hasValidLimits, invalidLimits),
  responses: { 200: executedSchema.extend({ keys_error: keysError }) },
});

export const removeTokenRule = commandOperation({
  method: 'DELETE',
  summary: 'Remove a rule for the tokens of an identity provider',
  ...ofRule,
  rejectsBody: true,
});

const ofSubject = {
  path: '/blocked-subjects/:subject',
  ...command,
  rejectsBody: true,
  params: z.strictObject({ subject: z.string().min(1).max(300).describe('The name in the log, or with `issuer` the claim `sub`.') }),
  query: command.query.extend({ issuer: z.string().min(1).max(500).optional().describe('The issuer of a rule.') }),
  responses: { 200: executedSchema.extend({ name: z.string().describe('The subject with its id.') }) },
} as const;

export const blockSubject = commandOperation({
  method: 'PUT',
  summary: 'Block a subject of an identity provider',
  ...ofSubject,
  responses: { 200: ofSubject.responses[200].extend({ actors, left_behind: leftBehindSchema, unconfirmed }) },
});

export const unblockSubject = commandOperation({ method: 'DELETE', summary: 'End the block of a subject', ...ofSubject });
