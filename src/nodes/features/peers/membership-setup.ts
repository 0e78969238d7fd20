/** Lets nodes join through this one, and keeps its own entry among the members current. */

import { join } from 'node:path';
import { isSame } from '../../../base/plain-data.ts';
import { type Joining, openJoining } from '../../../cluster/joining/joining.ts';
import { serveInvitationList } from '../../../cluster/peers/invitation-lists.ts';
import { type Invitations, openInvitations } from '../../../cluster/peers/invitations.ts';
import { followOwnApi } from '../../../cluster/peers/own-api.ts';
import { isRejection } from '../../../commands/command.ts';
import type { Configured } from '../../../commands/intent/intent-values.ts';
import { isSelf, ownEntries, type Self } from '../../../commands/intent/member-entries.ts';
import type { IntentEntry } from '../../../events/intent/intent.ts';
import { SecretsError } from '../../../platform/secrets-folder.ts';
import { changesIn } from '../../../projections/intent/intent.ts';
import { membersOf } from '../../../projections/intent/peers.ts';
import type { Node } from '../../node.ts';
import { type AdmissionParts, serveAdmission } from './admission-routes.ts';
import { invitationRoutes } from './invitation-routes.ts';
import { type MembershipParts, membershipRoutes } from './membership-routes.ts';

const checkEveryMs = 2_000;
/** While it joins. Many names take seconds to compare, and the next comparison waits several times as long. */
const joiningPause = { minMs: 500, factor: 4 };

const copied = {
  text: 'another overwatch uses the certificate of this node',
  remedy: 'stop the copy and restart this node; add an overwatch with "opengslb join", never by copying a data directory',
};

export interface Membership {
  /** With its remedy; null: none. */
  readonly identityProblem: () => string | null;
  readonly joining: Joining;
}

export function setupMembership(
  node: Node,
  peers: Omit<AdmissionParts & MembershipParts, 'invitations' | 'self' | 'joining'>,
  isComplete: () => boolean,
): Membership {
  const { engine, world, logger } = node;
  const { clock } = world;
  const state = engine.state as Configured;
  const { channel, exchange, origin } = peers;
  const ownApi = followOwnApi(node.host.files, node.configuration.api);
  const self = (): Self => ({
    name: origin.node,
    fingerprints: channel.fingerprints(),
    hasMerged: exchange.views().some(({ syncedAt }) => syncedAt !== null),
    isRemoved: exchange.isRemoved(),
    api: ownApi(state.configuration.configuration.overwatch.nameserver_address),
  });

  const joining = openJoining(node, channel, exchange, self, isComplete);
  node.readiness('dns', () => !joining.isWithholding());
  const parts = { ...peers, self, joining, invitations: openInvitations(node.host, join(node.folder, 'invitations.json'), clock, state) };
  serveAdmission(node, parts, isComplete);
  serveInvitationList(channel, parts.invitations);
  deleteWithdrawnInvitations(node, parts.invitations);
  node.routes((api, context) => invitationRoutes(api, context, parts));
  node.routes((api, context) => membershipRoutes(api, context, parts));

  let cancel = () => {};
  let isStopped = false;
  let repetitions = 0;
  const isCopied = () => repetitions > 1;
  let announced: readonly IntentEntry[] = [];
  let hasWarned = false;
  async function announce(): Promise<void> {
    const begun = clock.now();
    const own = self();
    const hasJoined = !joining.isJoining() && membersOf(state).some((member) => isSelf(member, own) && member.address !== undefined);
    const isWhole = hasJoined || (joining.isJoining() && (await joining.compare()));
    if (isStopped) return;
    const problem = joining.problem();
    if (problem?.isLate && !hasWarned) {
      logger.warn({ unanswered: problem.waitsFor.slice(0, 10), remedy: 'opengslb status' }, 'not listed as nameserver yet');
      hasWarned = true;
    }
    const entries = ownEntries(state, own, isWhole);
    // Another process has replaced what this one announced. Both would go on for ever, and move the address of the nameserver each time.
    if (entries.length > 0 && isSame(entries, announced)) repetitions += 1;
    if (isCopied()) return logger.error({ remedy: copied.remedy }, 'another overwatch uses this certificate');
    const pauseMs = joining.isJoining() ? Math.max(joiningPause.minMs, joiningPause.factor * (clock.now() - begun)) : checkEveryMs;
    cancel = clock.schedule(clock.now() + pauseMs, () => void announce());
    if (entries.length === 0) return;
    const command = { kind: 'setEntries', entries, force: true } as const;
    if (!isRejection(await engine.execute({ actor: { kind: 'system', name: 'overwatch' }, origin, command }))) announced = entries;
  }
  node.onStart(
    () => void announce(),
    () => {
      isStopped = true;
      cancel();
    },
  );
  return { identityProblem: () => (isCopied() ? `${copied.text}: ${copied.remedy}` : null), joining };
}

function deleteWithdrawnInvitations(node: Node, invitations: Invitations): void {
  let hasWarned = false;
  node.onChange(({ cause }) => {
    if (!('event' in cause) || (cause.event.type !== 'configuration.applied' && changesIn(cause.event).length === 0)) return;
    try {
      invitations.deleteWithdrawn();
    } catch (error) {
      if (!(error instanceof SecretsError)) throw error;
      if (!hasWarned) node.logger.warn({ reason: error.message, remedy: error.remedy }, 'cannot delete ended join tokens');
      hasWarned = true;
    }
  });
}
