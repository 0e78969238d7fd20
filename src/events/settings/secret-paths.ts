/** Where a configuration has secrets. They are never part of an event. */
import { dnsProviders, providerSecrets } from './publishers.ts';

/** Paths of secrets; `*` is every element or key. */
export const secretPaths = [
  ['overwatch', 'agent_tokens', '*'],
  ['overwatch', 'agent_tokens', '*', 'token'],
  ['overwatch', 'gossip', 'encryption_key'],
  ['overwatch', 'validation', 'vantage_points', '*', 'token'],
  ['agent', 'identity', 'service_token'],
  ['agent', 'identity', 'tokens', '*'],
  ['agent', 'gossip', 'encryption_key'],
  ['agent', 'backends', '*', 'health_check', 'headers', '*'],
  ['regions', '*', 'health_check', 'headers', '*'],
  ['regions', '*', 'servers', '*', 'health_check', 'headers', '*'],
  ['dns', 'cookies', 'secret'],
  ['dns', 'cookies', 'previous_secret'],
  ['api', 'tokens', '*', 'token'],
  ['monitor', 'monitors', '*', 'headers', '*'],
  ['monitor', 'monitors', '*', 'body'],
  ['etcd', 'password'],
  ...dnsProviders.flatMap((provider) => providerSecrets[provider].map((path) => ['publishers', provider, '*', ...path])),
  ['webhooks', '*', 'secret'],
] as const;

/** Paths of health check paths, which may contain a secret. */
export const checkPaths = [
  ['agent', 'backends', '*', 'health_check', 'path'],
  ['regions', '*', 'health_check', 'path'],
  ['regions', '*', 'servers', '*', 'health_check', 'path'],
] as const;

/** Paths of URLs, which may contain a secret. */
export const urlPaths = [
  ['monitor', 'monitors', '*', 'url'],
  ['postgres', 'url'],
  ['etcd', 'endpoints', '*'],
  ['webhooks', '*', 'url'],
] as const;

/** Keyed digest in place of a secret. It shows a change without the value. */
export const redactedSecret = /^hmac-sha256:[0-9a-f]{64}$/;
