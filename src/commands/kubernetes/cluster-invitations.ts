/** The entries by which a Kubernetes cluster is invited, and by which its invitation ends. */
import type { IntentEntry } from '../../events/intent/intent.ts';
import { hasSharedToken } from '../../projections/agents/shared-tokens.ts';
import { trusted } from '../../projections/agents/trust.ts';
import { copyOfIntent, mergeInto, nextTime, versionOf } from '../../projections/intent/intent.ts';
import { toJson } from '../../projections/intent/intent-subjects.ts';
import { serversOfCluster } from '../../projections/kubernetes/cluster-names.ts';
import { clusterTermsOf, isClusterAgent } from '../../projections/kubernetes/cluster-terms.ts';
import { clusterTokenName } from '../../projections/kubernetes/cluster-token.ts';
import type { State } from '../../projections/state.ts';
import type { InviteCluster } from '../agents/agent-commands.ts';
import type { Rejection } from '../command.ts';
import type { Configured } from '../intent/intent-values.ts';
import { placementsOf } from './cluster-placements.ts';

const cannotInvite = (error: string, remedy: string): Rejection => ({ rejected: 'cannot-invite', error, remedy });

export function inviteCluster(command: InviteCluster, state: Configured): readonly IntentEntry[] | Rejection {
  const { cluster, terms } = command;
  const entry = { section: 'cluster', name: cluster, value: toJson(terms) };
  return (
    nameTaken(command, state) ?? missingDomain(command, state) ?? droppedNames(entry, state) ?? [entry, ...replacedToken(state, cluster)]
  );
}

/** For an agent that is revoked or forgotten; empty if it is not that of a cluster. */
export function endedInvitation(state: State, cluster: string): readonly IntentEntry[] {
  if (clusterTermsOf(state.intent, cluster) === undefined) return [];
  return [{ section: 'cluster', name: cluster, value: null }, ...replacedToken(state, cluster)];
}

/** An enrolled agent keeps working with the replaced token. A copy of it admits no agent under the next invitation. */
function replacedToken({ intent }: State, cluster: string): readonly IntentEntry[] {
  const name = clusterTokenName(cluster);
  return hasSharedToken(intent, name) ? [{ section: 'agent-token', name, value: null }] : [];
}

function nameTaken({ cluster, replaces }: InviteCluster, { intent, trust }: State): Rejection | undefined {
  const pin = trusted(trust, cluster);
  if (pin !== undefined && !isClusterAgent(pin))
    return cannotInvite(`${cluster} is the name of an agent`, 'give the cluster another with --name');
  const isInvited = clusterTermsOf(intent, cluster) !== undefined;
  if (isInvited && !replaces)
    return cannotInvite(
      `cluster ${cluster} is invited already`,
      'name another cluster with --name, or invite this one again with --replace',
    );
  return replaces && !isInvited
    ? cannotInvite(`there is no cluster ${cluster} to replace`, 'correct --name, or leave out --replace')
    : undefined;
}

function missingDomain({ terms: { names, region } }: InviteCluster, { configuration }: Configured): Rejection | undefined {
  for (const name of names) {
    const domain = configuration.domains.get(name);
    if (domain === undefined)
      return cannotInvite(`there is no name ${name}`, `add it first, with the region ${region} and without servers: opengslb apply FILE`);
    if (!domain.regions.includes(region))
      return cannotInvite(
        `${region} is not a region of ${name}`,
        `add it there, or use --region with one of: ${domain.regions.join(', ')}`,
      );
  }
  return undefined;
}

/** The terms are replaced as a whole, so a flag that is left out by mistake would take names out of DNS. */
function droppedNames(entry: IntentEntry, state: Configured): Rejection | undefined {
  const draft = { id: '', version: versionOf(nextTime(state), ''), node: '', at: state.at, entries: [entry] };
  const after = { ...state, intent: mergeInto(copyOfIntent(state.intent), [draft]) };
  for (const name of new Set(serversOfCluster(state, entry.name).map(({ service }) => service))) {
    const problemIn = (terms: Configured) => placementsOf(terms, name).find(({ cluster }) => cluster === entry.name)?.problem;
    const problem = problemIn(after);
    if (problem !== undefined && problemIn(state) === undefined)
      return cannotInvite(
        `${name} would no longer be served: ${problem.reason}`,
        'repeat all flags of the invitation, or remove its label first',
      );
  }
  return undefined;
}
