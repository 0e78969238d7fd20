/** The secrets of shared webhooks: stores those of an applied file, and joins them with the intent for the notifier. */
import { createHash } from 'node:crypto';
import { isSame } from '../../base/plain-data.ts';
import type { SharedSecrets } from '../../cluster/peers/shared-secrets.ts';
import type { ApplyFile } from '../../commands/configuration/applied-file.ts';
import type { Randomness } from '../../platform/host/randomness.ts';
import { parseJson } from '../../platform/parse-json.ts';
import type { Intent } from '../../projections/intent/intent.ts';
import { openSettings, sharedWebhooksOf, type UrlAuthor, urlAuthor, webhookSecrets } from '../../projections/intent/shared-webhooks.ts';
import type { WebhookSettings } from './webhook.ts';

type Secrets = Pick<SharedSecrets, 'get'>;

const secretsIn = (secrets: Secrets, digest: string) => webhookSecrets.safeParse(parseJson(secrets.get(digest) ?? 'null')).data;

export function urlAuthorIn(secrets: Secrets, digest: string): UrlAuthor | undefined {
  return urlAuthor.safeParse(Object(parseJson(secrets.get(digest) ?? 'null')).url_author).data;
}

export interface PreparedWebhooks {
  readonly fields: Pick<ApplyFile, 'webhooks' | 'made'>;
  /** To be stored before the command is executed. */
  readonly newSecrets: readonly string[];
  /** Whether a webhook has other secrets on this node. */
  readonly replacesSecrets: boolean;
}

/** Unchanged secrets keep their digest. It is public, so new ones get a salt, without which a guess could be tested. */
export function prepareWebhooks(
  randomness: Randomness,
  written: readonly WebhookSettings[] | undefined,
  intent: Intent,
  secrets: Secrets,
  sender: UrlAuthor,
): PreparedWebhooks {
  if (written === undefined) return { fields: {}, newSecrets: [], replacesSecrets: false };
  const shared = sharedWebhooksOf(intent);
  const newSecrets: string[] = [];
  let replacesSecrets = false;
  const made = written.map((webhook) => {
    const digest = shared.get(webhook.name)?.secret;
    const [current, wanted] = [digest && secretsIn(secrets, digest), webhookSecrets.parse(webhook)];
    if (digest !== undefined && isSame(current, wanted)) return digest;
    replacesSecrets ||= current !== undefined;
    const author = digest && current && current.url === wanted.url ? urlAuthorIn(secrets, digest) : sender;
    const text = JSON.stringify({ salt: randomness.bytes(32).toString('base64url'), ...wanted, url_author: author });
    newSecrets.push(text);
    return createHash('sha256').update(text).digest('hex');
  });
  const webhooks = written.map((webhook) => ({ name: webhook.name, settings: openSettings.parse(webhook) }));
  return { fields: { webhooks, made }, newSecrets, replacesSecrets };
}

/** A webhook of the node's own file hides a shared one of its name. One without its secrets stays listed, and so keeps what it was sent. */
export function withSharedWebhooks(own: readonly WebhookSettings[], intent: Intent, secrets: Secrets): readonly WebhookSettings[] {
  const shared = [...sharedWebhooksOf(intent)].filter(([name]) => !own.some((each) => each.name === name));
  return [
    ...own,
    ...shared.map(([name, { settings, secret }]) => ({
      name,
      ...settings,
      ...(secretsIn(secrets, secret) ?? { url: '', lacksSecrets: true as const }),
    })),
  ];
}
