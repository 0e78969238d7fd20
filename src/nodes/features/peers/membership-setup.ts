/**
 * Lets nodes join through this one, and keeps its own entry among the members current. A new overwatch enters the NS records only when it
 * has the zone keys, and servers for each name that its peers answer: agents find it a few seconds after its start.
 */

import { join } from 'node:path';
import { z } from 'zod';
import type { Steps } from '../../../base/steps.ts';
import { openInvitations } from '../../../cluster/peers/invitations.ts';
import { type Operation, PeerError } from '../../../cluster/peers/operation.ts';
import { isRejection } from '../../../commands/command.ts';
import type { Configured } from '../../../commands/intent/intent-values.ts';
import { isSelf, ownEntries, type Self } from '../../../commands/intent/member-entries.ts';
import type { IntentEntry } from '../../../events/intent/intent.ts';
import { runInSlices } from '../../../platform/run-in-slices.ts';
import { answerOf } from '../../../projections/answers/answers.ts';
import { isSame } from '../../../projections/configuration/configuration.ts';
import { membersOf } from '../../../projections/intent/peers.ts';
import { isSigned, keysOf } from '../../../projections/keys/key-rotation.ts';
import type { Node } from '../../node.ts';
import { type AdmissionParts, serveAdmission } from './admission-routes.ts';
import { type MembershipParts, membershipRoutes } from './membership-routes.ts';

const checkEveryMs = 2_000;
const warnAfterMs = 60_000;
const servicesMax = 200;

const serviceList = z.object({ services: z.array(z.string()).max(servicesMax) });
/** Returns those of the services for which the peer has servers. */
const answered: Operation<z.output<typeof serviceList>, z.output<typeof serviceList>> = {
  path: '/v1/answered',
  request: serviceList,
  response: serviceList,
  requestBytesMax: 64 * 1024,
  responseBytesMax: 64 * 1024,
};

const copied = {
  text: 'another overwatch uses the certificate of this node',
  remedy: 'stop the copy and restart this node; add an overwatch with "opengslb join", never by copying a data directory',
};

/** Returns a function that reads the problem with the identity of this node, with its remedy. */
export function setupMembership(node: Node, peers: Omit<AdmissionParts & MembershipParts, 'invitations' | 'self'>): () => string | null {
  const { engine, world, logger } = node;
  const { clock } = world;
  const state = engine.state as Configured;
  const { channel, exchange, origin } = peers;
  const self = (): Self => ({
    name: origin.node,
    fingerprints: channel.fingerprints(),
    hasMerged: exchange.views().some(({ syncedAt }) => syncedAt !== null),
    isRemoved: exchange.isRemoved(),
  });

  const parts = { ...peers, self, invitations: openInvitations(join(node.folder, 'invitations.json'), clock) };
  serveAdmission(node, parts);
  node.routes((api, context) => membershipRoutes(api, context, parts));

  const hasServers = (service: string) => Object.values(answerOf(state, service)?.families ?? {}).some((each) => each?.tier !== undefined);
  channel.serve(answered, ({ services }) => ({ services: services.filter(hasServers) }));

  function* withoutServers(): Steps<string[]> {
    const services: string[] = [];
    for (const service of state.configuration.domains.keys()) {
      if (services.length < servicesMax && !hasServers(service)) services.push(service);
      yield;
    }
    return services;
  }

  /** What this node would fail to answer. */
  async function lacking(): Promise<readonly string[]> {
    const unsigned = [...state.configuration.zones].filter((zone) => isSigned(state, zone) && keysOf(state, zone).length === 0);
    const services = unsigned.length > 0 ? [] : await runInSlices(withoutServers());
    const responses = (services.length === 0 ? [] : channel.peers()).map((peer) =>
      peer.request(answered, { services }, checkEveryMs).catch((error) => {
        if (!(error instanceof PeerError)) throw error;
        // A peer that is only slow may well answer them.
        return { services: exchange.views().some((view) => view.peer === peer && view.connection === 'connected') ? services : [] };
      }),
    );
    return [...new Set([...unsigned, ...(await Promise.all(responses)).flatMap((response) => response.services)])];
  }

  let cancel = () => {};
  let isStopped = false;
  let repetitions = 0;
  const isCopied = () => repetitions > 1;
  let announced: readonly IntentEntry[] = [];
  let warnAt = clock.now() + warnAfterMs;
  async function announce(): Promise<void> {
    const own = self();
    const isListed = membersOf(state).some((member) => isSelf(member, own) && member.address !== undefined);
    const isWaiting = !isListed && own.hasMerged && state.configuration.configuration.overwatch.nameserver_address !== undefined;
    const names = isWaiting ? await lacking() : [];
    if (isStopped) return;
    if (names.length > 0 && clock.now() >= warnAt) {
      logger.warn({ unanswered: names.slice(0, 10), remedy: 'opengslb status --all' }, 'not listed as nameserver yet');
      warnAt = Number.POSITIVE_INFINITY;
    }
    const entries = ownEntries(state, own, isListed || (isWaiting && names.length === 0));
    // Another process has replaced what this one announced. Both would go on for ever, and move the address of the nameserver each time.
    if (entries.length > 0 && isSame(entries, announced)) repetitions += 1;
    if (isCopied()) return logger.error({ remedy: copied.remedy }, 'another overwatch uses this certificate');
    cancel = clock.schedule(clock.now() + checkEveryMs, () => void announce());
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
  return () => (isCopied() ? `${copied.text}: ${copied.remedy}` : null);
}
