/**
 * Rejects records of a new type until every peer serves it. `force` changes nothing, because the peer would deny what the others answer.
 *
 *     the peer's last response since this node started   shared records of that release   result
 *     from that release or a later one                   any                              accepted, also if the peer is away now
 *     from an earlier release                            any                              rejected
 *     none                                               exist                            accepted
 *     none                                               do not exist                     rejected
 *
 * Records that exist have passed this rule, and no earlier release can join beside them. So an alias can be corrected during an outage.
 * A removal is always accepted. Servers with a DNS name follow the same rule.
 */
import { isOlderThan } from '../../base/compatibility/versions.ts';
import type { IntentEntry } from '../../events/intent/intent.ts';
import { type Requirement, requirementOfNamedServer, requirementOfSet } from '../../projections/configuration/record-releases.ts';
import { isNamedServer } from '../../projections/intent/intent-subjects.ts';
import type { PeerRelease, Rejection } from '../command.ts';
import { type Configured, fieldsOf } from './intent-values.ts';

export function unsupportedByPeers(
  entries: readonly IntentEntry[],
  peers: readonly PeerRelease[],
  state: Configured,
): Rejection | undefined {
  if (peers.length === 0) return undefined;
  const requirements = entries.flatMap((entry) => requirementOfEntry(entry) ?? []);
  for (const { section, set, release } of new Map(requirements.map((each) => [each.release, each])).values()) {
    const needs = `${section} ${set} requires release ${release} on every overwatch`;
    const older = peers.filter(({ version }) => version !== undefined && isOlderThan(version, release));
    if (older.length > 0) {
      const error = `${needs}: ${older.map(({ name, version }) => `${name} runs ${version}`).join(', ')}`;
      return { rejected: 'unsupported-by-peer', error, remedy: `upgrade ${namesOf(older)} first` };
    }
    const unknown = peers.filter(({ version }) => version === undefined);
    if (unknown.length === 0 || sharedRequirements(state).some((each) => each.release === release)) continue;
    return {
      rejected: 'unsupported-by-peer',
      error: `${needs}, and this one has had no response from ${namesOf(unknown)} since its start`,
      remedy: 'repeat the command when "opengslb peers list" shows all peers as connected, or remove a peer that is gone for good',
    };
  }
  return undefined;
}

function requirementOfEntry({ section, name, value }: IntentEntry): Requirement | undefined {
  if (!('settings' in fieldsOf(value))) return undefined;
  if (isNamedServer({ section, name })) return requirementOfNamedServer(name);
  return section === 'record' ? requirementOfSet(name) : undefined;
}

function sharedRequirements({ configuration, runtimeChanges: { servers = [] } }: Configured): readonly Requirement[] {
  const ofRecords = configuration.changedRecords.flatMap((set) => requirementOfSet(set) ?? []);
  return [...ofRecords, ...servers.map(({ name }) => requirementOfNamedServer(name))];
}

const namesOf = (peers: readonly PeerRelease[]): string => peers.map(({ name }) => name).join(', ');
