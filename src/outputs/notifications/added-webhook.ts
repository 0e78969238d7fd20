/** Completes a webhook of which a person gives little more than the URL. No rejection contains the URL. */

import { isSame } from '../../base/plain-data.ts';
import { shellCommand } from '../../base/shell-command.ts';
import { inRequest } from '../../base/values/schema-message.ts';
import { isRejection, type Rejection } from '../../commands/command.ts';
import { appliedWebhookProblems } from '../../commands/configuration/applied-file-problems.ts';
import { webhook } from '../../events/settings/monitor-node.ts';
import { type WebhookSettings, withoutSecrets } from './webhook.ts';

/** Patterns of host and path, and of the query where any host can have that path. The first that matches decides. */
const receivers: readonly (readonly [RegExp, WebhookSettings['template'], RegExp?])[] = [
  [/^hooks\.slack(?:-gov)?\.com\//, 'slack'],
  [/^(?:\w+\.)?discord(?:app)?\.com\/api\/.*\/slack\/?$/, 'slack'],
  [/^(?:\w+\.)?discord(?:app)?\.com\/api\//, 'discord'],
  [/^[^/]+\.(?:logic\.azure|api\.powerplatform)\.com\//, 'teams'],
  [/^events\.(?:eu\.)?pagerduty\.com\//, 'pagerduty'],
  [/^ntfy\./, 'ntfy'],
  [/\/api\/v2\/alerts$/, 'alertmanager'],
  // Mattermost runs on any host, and its keys have 26 characters.
  [/\/hooks\/[a-z0-9]{26}$/, 'slack'],
  [/^api\.telegram\.org\//, 'telegram'],
  [/^chat\.googleapis\.com\//, 'google_chat'],
  [/^gotify\..*\/message$/, 'gotify'],
  [/^gotify\.|\/message\/?$/, 'gotify', /[?&]token=(?:A[\w.-]{14,22}(?:&|$)|gtfya\.)/],
  // A URL that reports a failure suits messages, and would alert each minute.
  [/\/(?:fail|log)$/, 'json'],
  [/^(?:hc-ping\.com|cronitor\.link|heartbeat\.uptimerobot\.com|nosnch\.in)\//, 'heartbeat'],
  [/^(?:\w+\.)?(?:betterstack|betteruptime)\.com\/api\/v1\/heartbeat\//, 'heartbeat'],
  // Healthchecks runs on any host. A check has a UUID, or the ping key of its project and a slug.
  [/\/ping\/(?:[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|[\w-]{22}\/[a-z\d_-]+)\/?$/, 'heartbeat'],
  // Uptime Kuma runs on any host.
  [/\/api\/push\/(?:[A-Za-z0-9]{10}|[A-Za-z0-9]{32})$/, 'heartbeat'],
  [/\/api\/push\/\w+$/, 'heartbeat', /[?&]status=up/],
];

function templateOf(url: string): WebhookSettings['template'] {
  if (!URL.canParse(url)) return 'json';
  const { protocol, hostname, pathname, search } = new URL(url);
  if (protocol.startsWith('smtp')) return 'email';
  return receivers.find(([place, , query]) => place.test(hostname + pathname) && (query?.test(search) ?? true))?.[1] ?? 'json';
}

function freeName(stem: string, present: readonly WebhookSettings[], count = 1): string {
  const name = count === 1 ? stem : `${stem}-${count}`;
  return present.some((each) => each.name === name) ? freeName(stem, present, count + 1) : name;
}

/** One mail server, and the one URL of PagerDuty, serve many receivers. */
const receiverOf = ({ url, to, routing_key }: Readonly<Record<string, unknown>>) => [url, to, routing_key];

/** They could lead the stored URL and login to another recipient. */
const needingUrl = ['headers', 'secret', 'routing_key', 'from', 'to'];

/** Without a URL, the name selects the webhook to change. */
function receiverNamedIn(written: Readonly<Record<string, unknown>>, present: readonly WebhookSettings[]): WebhookSettings | Rejection {
  const named = present.find(({ name }) => name === written.name);
  const remedy = '"opengslb webhooks list" shows the names and errors; a new webhook needs its URL';
  if (named === undefined) return { rejected: 'unknown-webhook', error: 'there is no webhook of this name', remedy };
  if (named.lacksSecrets) return { rejected: 'configuration-inconsistent', error: `webhook ${named.name}: ${withoutSecrets}`, remedy };
  const setting = needingUrl.find((each) => written[each] !== undefined);
  return setting === undefined ? named : { rejected: 'configuration-inconsistent', error: `${setting}: needs the URL`, remedy: 'add url' };
}

/** `present`: with their secrets. `suffix` follows a name that is chosen here. `before`: the webhook that the receiver has already. */
export function addedWebhook(
  // The schema of a webhook accepts this setting for stored events, and a request must not store it again.
  { essential_problems: _retired, ...written }: { readonly url?: string | undefined; readonly [setting: string]: unknown },
  present: readonly WebhookSettings[],
  suffix = '',
): { readonly after: WebhookSettings; readonly before: WebhookSettings | undefined } | Rejection {
  const named = written.url === undefined ? receiverNamedIn(written, present) : { url: written.url.trim() };
  if (isRejection(named)) return named;
  const receiver = { ...written, ...named };
  const given: typeof written = { ...written, url: receiver.url };
  const same = present.filter((each) => isSame(receiverOf(each), receiverOf(receiver)));
  const before = same.find(({ name }) => name === given.name) ?? same[0];
  const template = given.template ?? templateOf(receiver.url);
  const parsed = webhook.safeParse({ ...(before ?? { name: freeName(`${template}${suffix}`, present), template }), ...given }, inRequest);
  const [problem] = parsed.success ? appliedWebhookProblems([parsed.data]) : parsed.error.issues;
  if (!parsed.success || problem !== undefined) {
    const error = `${problem?.path[parsed.success ? 2 : 0]?.toString() ?? 'webhook'}: ${problem?.message}`;
    const remedy = problem !== undefined && 'remedy' in problem ? `${problem.remedy}. ` : '';
    return {
      rejected: 'configuration-inconsistent',
      error,
      remedy: `${remedy}"opengslb manual notifications" shows what each receiver needs`,
    };
  }
  if (before === undefined || before.name === parsed.data.name) return { after: parsed.data, before };
  const remedy = `omit the name, or first run "${shellCommand`opengslb webhooks remove ${before.name}`}"`;
  return { rejected: 'webhook-exists', error: `webhook ${before.name} has this receiver, which would get each message twice`, remedy };
}
