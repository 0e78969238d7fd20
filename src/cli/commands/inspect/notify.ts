/** `opengslb notify`: tests the webhooks of an overwatch or a monitor node. */
import type { Command } from 'commander';
import { listWebhooks, testWebhook } from '../../../api/operations/webhooks/webhooks.ts';
import { shellCommand } from '../../../base/shell-command.ts';
import type { NodeClient } from '../../client/client.ts';
import { activeMonitors } from '../../client/monitors.ts';
import { fetchVersion, type ShownWebhook } from '../../client/node-api.ts';
import type { Io } from '../../io.ts';
import { style } from '../../terminal/colours.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { commandWith, type NodeFlags, printJson, withNodeFlags } from '../../terminal/node-flags.ts';
import { nodesOf } from '../../terminal/node-selection.ts';
import { columns, plain } from '../../terminal/table.ts';

/** A node waits up to 70 s for a mail server. */
const testTimeoutMs = 75_000;

/** The first overwatch that responds, or the active monitor node. */
async function senderOf(
  nodes: readonly NodeClient[],
): Promise<{ readonly client: NodeClient; readonly webhooks: readonly Pick<ShownWebhook, 'name' | 'template'>[] }> {
  const first = await Promise.any(nodes.map(async (client) => ({ client, ...(await fetchVersion(client)) }))).catch(() => undefined);
  if (first?.mode === 'overwatch') return { client: first.client, webhooks: (await first.client.call(listWebhooks)).webhooks };
  const { client, shown } = await activeMonitors(nodes);
  return { client, webhooks: shown.webhooks };
}

export function sendTest(client: NodeClient, name: string, { timeout }: NodeFlags) {
  return client.call(testWebhook, { params: { name }, timeoutMs: timeout === undefined ? testTimeoutMs : undefined });
}

/** A monitor that ignores a heartbeat responds with success, but may never alert. */
export function ignoredFailure(name: string, reason: string): CommandFailure {
  const remedy = `compare the URL with that of the monitor; if it is wrong, run "${shellCommand`opengslb webhooks remove ${name}`}" and add it again`;
  return new CommandFailure(plain(`webhook ${name}: ${reason}, so it may never alert`), exitCodes.failed, plain(remedy));
}

/** A URL in place of a name would appear in messages and logs. */
export function webhookName(text: string): string {
  if (!/^(?:http|smtp)s?:\/\//i.test(text)) return text;
  throw new CommandFailure('expected the name of a webhook, not its URL', exitCodes.failed, '"opengslb webhooks list" shows the names');
}

/** It is also `webhooks test` and `monitors notify`. */
export function notifyCommand(io: Io, example = 'opengslb notify chat'): Command {
  const description = 'Send a test notification to webhooks';
  return withNodeFlags(commandWith('notify', description, example))
    .argument('[webhook]', 'name of the webhook; default: all')
    .action(async (webhook: string | undefined, flags: NodeFlags) => {
      const { client, webhooks } = await senderOf(await nodesOf(io, flags));
      const names =
        webhook === undefined
          ? webhooks.map(({ name }) => name)
          : [webhooks.some(({ name }) => name === webhook) ? webhook : webhookName(webhook)];
      if (names.length === 0)
        throw new CommandFailure(
          'there are no webhooks',
          exitCodes.failed,
          'run "opengslb webhooks add URL", or add webhooks: to the configuration of a monitor node',
        );
      const results = await Promise.all(names.map(async (name) => ({ webhook: name, ...(await sendTest(client, name, flags)) })));
      if (flags.json) printJson(io, { webhooks: results });
      else {
        const rows = results.map(({ webhook, accepted, error, ignored }) => [
          plain(webhook),
          accepted && (error ?? ignored) === undefined ? style.good('accepted') : style.bad(plain(error ?? ignored ?? '')),
        ]);
        io.stdout.write(`${columns(['webhook', 'result'], rows)}\n`);
      }
      const failed = results.filter(({ accepted, error }) => !accepted || error !== null).length;
      if (failed > 0)
        throw new CommandFailure(`${failed} of ${results.length} webhooks failed`, exitCodes.failed, 'check its URL and template');
      for (const { webhook, ignored } of results) if (ignored !== undefined) throw ignoredFailure(webhook, ignored);
    });
}
