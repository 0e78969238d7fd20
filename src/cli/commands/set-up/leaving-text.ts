/** Prints unused invitations, and what an actor has left behind. */
import type { reviewActor } from '../../../api/operations/api-tokens.ts';
import type { listInvitations } from '../../../api/operations/peers/invitations.ts';
import { shellCommand } from '../../../base/shell-command.ts';
import type { Answer } from '../../client/client.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { filledColumns, minuteOf, plain } from '../../terminal/table.ts';

type LeftBehind = Answer<typeof reviewActor>['left_behind'];

export function invitationTable(invitations: Answer<typeof listInvitations>['invitations']): string {
  const rows = invitations.map(({ node, role, services, cluster, replaces, created_by, expires_at }) => {
    const terms =
      (services && (services.join(', ') || 'access logs')) ?? cluster ?? (replaces === undefined ? '' : `in place of ${replaces}`);
    return [node, role, terms, created_by, minuteOf(expires_at)].map(plain);
  });
  return filledColumns(['inviter', 'admits', 'for', 'created by', 'expires'], rows);
}

export function leftBehindText(actor: string, items: LeftBehind): string {
  if (items.length === 0) return `${plain(actor)} has left no tokens, peers, agents, overrides, drains or webhooks behind`;
  const rows = items.map(({ summary, created_at, change = '', command, node }) =>
    [summary, minuteOf(created_at), change, node === undefined ? command : `${command}  ${shellCommand`# on ${node}`}`].map(plain),
  );
  return `${plain(actor)} has left these behind, and they still apply:\n${filledColumns(['what', 'since', 'change', 'ends with'], rows)}`;
}

export function requireCompleteList(unconfirmed: readonly string[]): void {
  if (unconfirmed.length === 0) return;
  const message = plain(`the list may lack changes of ${unconfirmed.join(', ')}`);
  throw new CommandFailure(message, exitCodes.unreachable, 'repeat the command when they are reachable');
}
