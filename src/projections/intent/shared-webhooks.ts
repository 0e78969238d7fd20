/**
 * Webhooks that `apply` has shared. An entry is `{settings, secret}`. `secret` names one shared secret that holds the URL together with all
 * credentials, so a new URL never receives former ones.
 */
import { z } from 'zod';
import type { IntentEntry } from '../../events/intent/intent.ts';
import { webhook } from '../../events/settings/monitor-node.ts';
import { secretDigest } from '../agents/shared-tokens.ts';
import { type Intent, wholeEntry } from './intent.ts';

const secretMask = { url: true, headers: true, secret: true, routing_key: true } as const;
/** They name the files or the network of one node. */
export const fileOnlyMask = { ca_path: true, client_cert_path: true, client_key_path: true, proxy: true, no_proxy: true } as const;

/** Both drop other settings. */
export const webhookSecrets = z.object(webhook.pick(secretMask).shape);
export const openSettings = z.object(webhook.omit({ name: true, ...secretMask, ...fileOnlyMask }).shape);

/** Stored with the secrets, so that it outlasts changes of other settings, and returns with an undo. Stored secrets may lack it. */
export const urlAuthor = z.object({ name: z.string(), at: z.number() });
export type UrlAuthor = z.output<typeof urlAuthor>;

const sharedWebhook = z.object({ settings: openSettings, secret: secretDigest });
export type SharedWebhook = z.output<typeof sharedWebhook>;

/** Undefined: it is removed or not valid. */
export const webhookOf = (entry: Pick<IntentEntry, 'value'> | undefined): SharedWebhook | undefined =>
  sharedWebhook.safeParse(entry?.value).data;

/** By name. */
export function sharedWebhooksOf(intent: Intent): ReadonlyMap<string, SharedWebhook> {
  const webhooks = new Map<string, SharedWebhook>();
  for (const [name, entries] of intent.get('webhook') ?? []) {
    const shared = webhookOf(wholeEntry(entries));
    if (shared !== undefined) webhooks.set(name, shared);
  }
  return webhooks;
}
