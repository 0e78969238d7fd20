/** `opengslb invite list` and `invite cancel`: the unused join tokens of all overwatches. Both exit with 3 if one is left out. */
import type { Command } from 'commander';
import { cancelInvitations, listInvitations } from '../../../api/operations/peers/invitations.ts';
import type { Confirmation } from '../../client/changes.ts';
import type { Answer } from '../../client/client.ts';
import { type NodeOutcome, requestEach } from '../../client/many-nodes.ts';
import type { Io } from '../../io.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { commandWith, type NodeFlags, printJson, withNodeFlags } from '../../terminal/node-flags.ts';
import { nodesOf, requestOne } from '../../terminal/node-selection.ts';
import { plain } from '../../terminal/table.ts';
import { invitationTable } from './leaving-text.ts';

export function listCommand(io: Io): Command {
  const command = commandWith('list', 'List all unused join tokens', 'opengslb invite list');
  return withNodeFlags(command).action(async (flags: NodeFlags) => {
    const answer = await requestOne(io, flags, (client) => client.call(listInvitations));
    const { invitations, unlisted } = answer;
    if (flags.json) printJson(io, answer);
    else io.stdout.write(`${invitations.length === 0 ? 'no unused invitations' : invitationTable(invitations)}\n`);
    if (unlisted.length === 0) return;
    const message = `the list lacks the invitations of ${unlisted.map(({ node, reason }) => `${node} (${reason})`).join(', ')}`;
    throw new CommandFailure(plain(message), exitCodes.unreachable, 'repeat the command when they are reachable');
  });
}

type Cancellation = Answer<typeof cancelInvitations>;

export function cancelCommand(io: Io): Command {
  const command = commandWith('cancel', 'Cancel all unused join tokens', 'opengslb invite cancel');
  return withNodeFlags(command).action(async (flags: NodeFlags) => {
    const outcomes: NodeOutcome<Cancellation>[] = [];
    // The nodes of a context need not be peers. They are asked in turn, so that peers do not count a token twice.
    for (const client of await nodesOf(io, flags)) outcomes.push(...(await requestEach([client], () => client.call(cancelInvitations))));
    const results = outcomes.flatMap((outcome) => (outcome.ok ? [{ endpoint: outcome.endpoint, ...outcome.value }] : []));
    if (flags.json) printJson(io, { results });
    else for (const { endpoint, cancelled } of results) io.stdout.write(`${endpoint}: ${cancelled} cancelled\n`);
    requireCancelled(results.flatMap(({ change }) => change?.overwatches ?? []));
    for (const outcome of outcomes) if (!outcome.ok) throw outcome.error;
  });
}

/** A node may be missing for one overwatch, and confirmed by another. */
function requireCancelled(overwatches: readonly Confirmation[]): void {
  const done = new Set(overwatches.flatMap(({ node, status }) => (status === 'missing' ? [] : [node])));
  const lacking = new Set(overwatches.flatMap(({ node }) => (done.has(node) ? [] : [node])));
  if (lacking.size === 0) return;
  throw new CommandFailure(
    plain(`the invitations of ${[...lacking].join(', ')} may still be valid`),
    exitCodes.unreachable,
    'repeat the command when they are reachable',
  );
}
