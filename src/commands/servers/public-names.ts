/**
 * Decides whether the public addresses of a shared DNS name become servers. The owner of the name chooses them later, so the permission
 * is part of the server's entry. Stored entries may lack it, and then permit none.
 *
 *     the command                                 the entry has the permission
 *     is an undo                                  if the restored entry had it, and the present one has it or the sender may give it
 *     adds the server, or is `add` and lists it   if the present entry has it, or the sender may give it
 *     is any other                                if the present entry has it
 *
 * If `add` finds only public addresses, the permission is for these alone. A dynamic DNS client that publishes a private address by mistake,
 * such as that of Docker's bridge, would otherwise send all clients there, because the check of that address reaches the own host.
 *
 * An admin may give it while all overwatches have `overwatch.public_servers`. Otherwise they would answer differently.
 */
import { isSame } from '../../base/plain-data.ts';
import type { IntentEntry, Json } from '../../events/intent/intent.ts';
import type { ActiveConfiguration, NamedServer } from '../../projections/configuration/configuration.ts';
import { entriesOf, type Subject, wholeEntry } from '../../projections/intent/intent.ts';
import { isNamedServer, serverName, targetOfName } from '../../projections/intent/intent-subjects.ts';
import type { State } from '../../projections/state.ts';
import type { CommandEnvelope } from '../command.ts';
import { type Configured, fieldsOf, isWanted } from '../intent/intent-values.ts';
import {
  addedServerProblem,
  isPublicAddress,
  needsPublicServers,
  type ServerNetworkProblem,
  serverNetworkProblem,
} from './server-networks.ts';

export type PublicPermission = boolean | 'only';

export function permitsPublic(value: Json | undefined): PublicPermission {
  const { public: permission } = fieldsOf(value ?? null);
  return permission === 'only' ? permission : permission === true;
}

const isPermitted = ({ intent }: Pick<State, 'intent'>, subject: Subject): PublicPermission =>
  permitsPublic(wholeEntry(entriesOf(intent, subject))?.value);

export function isPublicName(state: Pick<State, 'intent'>, { service, dns_name: address, port }: NamedServer): PublicPermission {
  return isPermitted(state, { section: 'server', name: serverName({ service, address, port }) });
}

/** The permission that an admin gives with the command. */
function grantOf(entry: IntentEntry, { command }: CommandEnvelope, present: PublicPermission): PublicPermission {
  if (command.kind === 'undoChange') return permitsPublic(entry.value);
  const found = command.kind === 'addName' ? (command.lookups?.get(targetOfName(entry.name).address)?.addresses ?? []) : [];
  if (found.length === 0) return present || true;
  return found.every(isPublicAddress) ? 'only' : true;
}

export const definesNamedServer = (entry: IntentEntry): boolean => 'settings' in fieldsOf(entry.value) && isNamedServer(entry);

/** Implements the table above. `add` writes an entry for each name that it lists, and those that change nothing are left out here. */
export function withPublicNames(entries: readonly IntentEntry[], envelope: CommandEnvelope, state: Configured): readonly IntentEntry[] {
  const { command, isOperator, peers = [] } = envelope;
  const mayPermit =
    !isOperator &&
    state.configuration.configuration.overwatch.public_servers === true &&
    peers.every(({ hasPublicServers }) => hasPublicServers);
  return entries.flatMap((entry) => {
    if (!definesNamedServer(entry)) return entry;
    const { public: _public, ...fields } = fieldsOf(entry.value);
    const [isAdd, exists] = [command.kind === 'addName', isWanted(state, entry)];
    const has = exists && isPermitted(state, entry);
    const isAsked = command.kind === 'undoChange' ? permitsPublic(entry.value) : has || isAdd || !exists;
    const permission = isAsked && (mayPermit ? grantOf(entry, envelope, has) : has);
    const value = { ...fields, ...(permission && { public: permission }) } as Json;
    return isAdd && isSame(value, entry.previous?.value) ? [] : { ...entry, value };
  });
}

/** Why an address of a shared DNS name may not become a server; undefined if it may. */
export function sharedAddressProblem(
  active: ActiveConfiguration,
  address: string,
  permission: PublicPermission,
): ServerNetworkProblem | undefined {
  if (permission === 'only' && !isPublicAddress(address)) {
    const remedy = 'correct the DNS name. If clients can reach that address, list the name in "opengslb add" again';
    return { rejected: 'server-network', error: `${address} is not public, as all addresses of the name were when it was added`, remedy };
  }
  if (permission) return addedServerProblem(active, address);
  const problem = serverNetworkProblem(active, address);
  if (problem === undefined || !needsPublicServers(active, address)) return problem;
  const needs = 'once every overwatch is connected and has overwatch.public_servers: true';
  return { ...problem, remedy: `let an admin list the DNS name in "opengslb add", ${needs}; or ${problem.remedy}` };
}
