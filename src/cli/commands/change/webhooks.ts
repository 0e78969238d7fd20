/** `opengslb webhooks`: manages the webhooks that all overwatches share. No output contains a URL. */

import { type Command, Option } from 'commander';
import type { RequestOf } from '../../../api/operations/operation.ts';
import { receivedText } from '../../../api/operations/webhooks/received-text.ts';
import { addWebhook, removeWebhook } from '../../../api/operations/webhooks/webhook-changes.ts';
import { listWebhooks } from '../../../api/operations/webhooks/webhooks.ts';
import { shellCommand } from '../../../base/shell-command.ts';
import { webhookSeverities, webhookTemplates } from '../../../base/values/vocabulary.ts';
import { nodeCommand } from '../../client/client.ts';
import type { Io } from '../../io.ts';
import { applyToNodes, type ChangeFlags, sending, withDryRunFlags } from '../../terminal/change.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { commandWith, type NodeFlags, printJson, warn, withNodeFlags } from '../../terminal/node-flags.ts';
import { requestOne } from '../../terminal/node-selection.ts';
import { readSecret } from '../../terminal/read-secret.ts';
import { filledColumns, plain } from '../../terminal/table.ts';
import { ignoredFailure, notifyCommand, sendTest, webhookName } from '../inspect/notify.ts';

const example = 'opengslb webhooks add https://hooks.slack.com/services/T000/B000/XXXX';

interface AddFlags extends ChangeFlags, Pick<RequestOf<typeof addWebhook>['body'], 'name' | 'template' | 'problems'> {
  readonly minSeverity?: (typeof webhookSeverities)[number];
  readonly from?: string;
  readonly to?: readonly string[];
  readonly routingKey?: string;
  readonly link?: string;
}

function withSettingFlags(command: Command): Command {
  return withDryRunFlags(
    command
      .addOption(new Option('--template <template>', 'format of the messages (default: by the URL)').choices(webhookTemplates))
      .option('--problems', 'also the other warnings of "opengslb status", which do not affect clients')
      .option('--no-problems', 'not the other warnings (default)')
      .addOption(new Option('--min-severity <severity>', 'least severity that it receives (default: warning)').choices(webhookSeverities))
      .option('--link <url>', 'link in each message, with {at} for the moment (default: the dashboard)'),
  );
}

export function webhooksCommand(io: Io): Command {
  const adding = commandWith('add', 'Add a webhook, and send a test message', example)
    .argument('<url>', 'URL of the receiver; - reads it from standard input')
    .option('--name <name>', 'name of the webhook (default: its template)', webhookName)
    .option('--from <address>', 'sender of emails')
    .option('--to <addresses>', 'recipients of emails, with commas', (text) => text.split(','))
    .option('--routing-key <key>', 'integration key of PagerDuty; - reads it from standard input')
    .action((url: string, flags: AddFlags) => add(io, url, flags));
  const setting = commandWith('set', 'Change a webhook, without its URL', 'opengslb webhooks set slack --problems')
    .argument('<name>', 'name of the webhook', webhookName)
    .action((name: string, flags: AddFlags) => set(io, name, flags));
  const listing = commandWith('list', 'List webhooks with their errors', 'opengslb webhooks list');
  const removing = commandWith('remove', 'Remove a shared webhook', 'opengslb webhooks remove slack')
    .argument('<name>', 'name of the webhook', webhookName)
    .action((name: string, flags: ChangeFlags) => remove(io, name, flags));
  return commandWith('webhooks', 'Send failures to a chat, pager or email', example)
    .addCommand(withSettingFlags(adding))
    .addCommand(withSettingFlags(setting))
    .addCommand(withNodeFlags(listing).action((flags: NodeFlags) => list(io, flags)))
    .addCommand(withDryRunFlags(removing))
    .addCommand(notifyCommand(io, 'opengslb webhooks test slack').name('test'));
}

function settingsOf({ template, problems, minSeverity, link }: AddFlags) {
  return { template, problems, min_severity: minSeverity, link };
}

async function bodyOf(io: Io, url: string, flags: AddFlags) {
  const { name, from, to, routingKey } = flags;
  if (url === '-' && routingKey === '-')
    throw new CommandFailure('only one value can come from standard input', exitCodes.usage, 'give the URL of PagerDuty as the argument');
  const key = routingKey === '-' ? await readSecret(io, 'integration key') : routingKey;
  return { url: url === '-' ? await readSecret(io, 'URL') : url, name, ...settingsOf(flags), from, to, routing_key: key };
}

async function add(io: Io, url: string, flags: AddFlags): Promise<void> {
  const body = await bodyOf(io, url, flags);
  const fields: { name?: string; template?: string; test?: Awaited<ReturnType<typeof sendTest>> } = {};
  await applyToNodes(io, flags, {
    summary: { fields },
    preview: async (client) => client.preview(addWebhook, { body }),
    previewText: ({ name, template, action }) =>
      plain(`webhook ${name} (template ${template}) would be ${action}; no test message was sent`),
    async apply(client, key) {
      const { name, template, action } = await client.call(addWebhook, { body, key });
      // Only the first node that has the webhook sends the test.
      if (fields.name === undefined) {
        Object.assign(fields, { name, template });
        fields.test = await sendTest(client, name, flags).catch(({ message }: Error) => ({ accepted: false, error: message }));
      }
      return `webhook ${name} ${action} (template ${template})`;
    },
  });
  const { name, template, test } = fields;
  if (name === undefined || test === undefined) return;
  if (template === 'json' && flags.template === undefined)
    warn(io, 'this receiver gets JSON for programs; for a chat, repeat the command with --template');
  if (!test.accepted || test.error !== null) {
    const remedy = `repair the receiver and run "${shellCommand`opengslb webhooks test ${name}`}"; if the URL is wrong, run "${shellCommand`opengslb webhooks remove ${name}`}"`;
    throw new CommandFailure(plain(`webhook ${name} is stored, but its test message failed: ${test.error}`), exitCodes.failed, remedy);
  }
  if (test.ignored !== undefined) throw ignoredFailure(name, test.ignored);
  if (flags.json) return;
  const hint = flags.problems === undefined ? 'With --problems, it gets every warning of "opengslb status".\n' : '';
  const ofHeartbeat = 'The monitor accepted a request, and gets one each minute. Let it alert after five minutes without one.\n';
  io.stdout.write(template === 'heartbeat' ? ofHeartbeat : `The receiver accepted a test message.\n${hint}`);
}

function set(io: Io, name: string, flags: AddFlags): Promise<void> {
  const body = { name, ...settingsOf(flags) };
  return applyToNodes(io, flags, {
    preview: async (client) => client.preview(addWebhook, { body }),
    previewText: ({ action }) => plain(`webhook ${name} would be ${action}`),
    apply: async (client, key) => `webhook ${name} ${(await client.call(addWebhook, { body, key })).action}`,
  });
}

async function list(io: Io, flags: NodeFlags): Promise<void> {
  const { webhooks } = await requestOne(io, flags, (client) => client.call(listWebhooks));
  if (flags.json) return printJson(io, { webhooks });
  const rows = webhooks.map((each) => [each.name, each.template, each.source, receivedText(each), each.error ?? ''].map(plain));
  const none = 'no webhooks; add one with "opengslb webhooks add URL"';
  io.stdout.write(`${rows.length === 0 ? none : filledColumns(['name', 'template', 'source', 'receives', 'last error'], rows)}\n`);
}

function remove(io: Io, name: string, flags: ChangeFlags): Promise<void> {
  const previewText = () => plain(`webhook ${name} would be removed`);
  return applyToNodes(io, flags, { ...sending('removed', nodeCommand(removeWebhook, { params: { name } })), previewText });
}
