/** `opengslb peers`: lists the peers of an overwatch, removes one for good, or ends its wait for them. */
import type { Command } from 'commander';
import { acceptDifferences } from '../../../api/operations/peers/invitations.ts';
import { listPeers } from '../../../api/operations/peers/peers.ts';
import { beginAlone } from '../../../api/operations/peers/recovery.ts';
import { removePeer } from '../../../api/operations/peers/removal.ts';
import type { Io } from '../../io.ts';
import { style } from '../../terminal/colours.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { commandWith, type NodeFlags, printJson, withNodeFlags } from '../../terminal/node-flags.ts';
import { requestOne } from '../../terminal/node-selection.ts';
import { ago, filledColumns, plain } from '../../terminal/table.ts';

export function peersCommand(io: Io): Command {
  return commandWith('peers', 'List or remove overwatches', 'opengslb peers list')
    .addCommand(listCommand(io))
    .addCommand(acceptCommand(io))
    .addCommand(removeCommand(io))
    .addCommand(beginAloneCommand(io));
}

function listCommand(io: Io): Command {
  return withNodeFlags(commandWith('list', 'List the peers of an overwatch', 'opengslb peers list')).action(async (flags: NodeFlags) => {
    const list = await requestOne(io, flags, (client) => client.call(listPeers));
    if (flags.json) return printJson(io, list);
    const rows = list.peers.map(({ name, url, connection, error, synced_at: syncedAt, clock_offset_ms: offset }) => [
      plain(name),
      plain(url),
      (connection === 'connected' ? style.good : style.bad)(plain(connection)),
      syncedAt === null ? 'not since the start' : ago(Date.parse(list.generated_at) - Date.parse(syncedAt)),
      offset === null ? '' : `${offset > 0 ? '+' : ''}${offset} ms`,
      plain(error ?? ''),
    ]);
    const table = filledColumns([`peer of ${plain(list.node)}`, 'url', 'connection', 'last sync', 'clock offset', 'error'], rows);
    io.stdout.write(`${rows.length > 0 ? table : `${plain(list.node)} has no peers. Add one: opengslb invite overwatch`}\n`);
    if (list.identity_problem) io.stdout.write(`${style.bad(plain(list.identity_problem))}\n`);
  });
}

const beginnings: Readonly<Record<string, string>> = {
  recovering:
    'It answers with its configuration file alone, and denies all other names: apply them again.\nIf it has lost a zone key, it needs a new one, and so does the parent: compare "opengslb dnssec ds" with the DS there.',
  restored:
    'It answers with the data of its backup, and denies all other names: repeat the later changes.\nIt also accepts what was revoked since: review "opengslb tokens list" and "opengslb peers list".',
};

function beginAloneCommand(io: Io): Command {
  const command = commandWith('begin-alone', 'End a recovery without a peer', 'opengslb peers begin-alone');
  return withNodeFlags(command).action(async (flags: NodeFlags) => {
    const answer = await requestOne(io, flags, (client) => client.call(beginAlone));
    if (flags.json) return printJson(io, answer);
    const text =
      answer.was === null
        ? 'does not wait for a peer: nothing was changed.'
        : `no longer waits for a peer. ${beginnings[answer.was] ?? ''}`;
    io.stdout.write(`The overwatch ${text}\n`);
  });
}

function acceptCommand(io: Io): Command {
  const command = commandWith('accept-differences', 'Let a joining overwatch answer as it is', 'opengslb peers accept-differences');
  return withNodeFlags(command).action(async (flags: NodeFlags) => {
    const answer = await requestOne(io, flags, (client) => client.call(acceptDifferences));
    if (flags.json) return printJson(io, answer);
    const { node, differences } = answer;
    const head = differences.length === 0 ? `${node} waits for no answer.` : `${node} answers now, with these differences:`;
    io.stdout.write(`${[head, ...differences.map((text) => `  ${text}`)].map(plain).join('\n')}\n`);
  });
}

function removeCommand(io: Io): Command {
  const command = commandWith('remove', 'Remove an overwatch for good', 'opengslb peers remove ns3 --reason "site closed"')
    .argument('<peer>', 'name, URL or fingerprint')
    .option('--reason <text>', 'reason, listed with the change')
    .option('--stolen', 'also list the keys to replace');
  return withNodeFlags(command).action(async (wanted: string, flags: NodeFlags & { readonly reason?: string; readonly stolen?: true }) => {
    const request = { params: { peer: wanted }, query: { reason: flags.reason, stolen: flags.stolen } };
    const answer = await requestOne(io, flags, (client) => client.call(removePeer, request));
    const { name, next_steps: steps, change } = answer;
    const nodes = (isMissing: boolean) =>
      (change?.overwatches ?? []).flatMap(({ node, status }) => ((status === 'missing') === isMissing ? node : []));
    const lines = [
      `Removed ${name} on ${nodes(false).join(', ')}. It still has its keys:`,
      ...steps.map((step, index) => `${index + 1}. ${step}`),
    ];
    if (flags.json) printJson(io, answer);
    else io.stdout.write(`${lines.map(plain).join('\n')}\n`);
    if (nodes(true).length > 0) {
      const remedy = 'the removal follows when they are reachable; rotate the keys only after that';
      throw new CommandFailure(`${name} is still trusted by ${nodes(true).join(', ')}`, exitCodes.unreachable, remedy);
    }
  });
}
