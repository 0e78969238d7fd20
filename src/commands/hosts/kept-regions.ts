/**
 * Keeps the hosts as they are when a token with `services` changes servers: `projections/hosts/stated-servers.ts`.
 *
 *     the change                                       the kept regions of an address in a name
 *     is of a token with `services`                    are those that were stated before
 *     is an undo                                       are those before the change that it undoes
 *     gives the host another address                   move to that address
 *     is another that adds, moves or removes it there  end
 */
import type { Steps } from '../../base/steps.ts';
import type { IntentEntry, Json } from '../../events/intent/intent.ts';
import { keptEntries, keptName, keptTarget, type StatedServer, statedServers } from '../../projections/hosts/stated-servers.ts';
import { entriesOf } from '../../projections/intent/intent.ts';
import { targetOfName } from '../../projections/intent/intent-subjects.ts';
import { stateAfterInSteps } from '../../projections/preview.ts';
import { serversOf } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';
import type { CommandEnvelope } from '../command.ts';
import type { IntentDecision } from '../intent/intent-values.ts';
import { type Renumbering, renumbered } from './renumbering.ts';

export function* keptRegionEntries(decision: IntentDecision, { command, limit }: CommandEnvelope, state: State): Steps<IntentEntry[]> {
  const placed = decision.entries.filter(({ section, setting = 'region' }) => section === 'server' && setting === 'region');
  const touched = new Map(placed.map(({ name }) => [keptName(targetOfName(name)), targetOfName(name)]));
  if (limit !== undefined) {
    const stated = Map.groupBy(touched.size === 0 ? [] : statedServers(state), (server) => keptName(server));
    return [...touched.keys()].map((name) => keptEntry(name, regionsOf(stated.get(name) ?? []), state));
  }
  if (command.kind === 'undoChange')
    return keptEntries(state)
      .filter(({ change }) => change.id === command.id)
      .map(({ name, previous }) => keptEntry(name, previous?.value ?? null, state));
  if (command.kind === 'changeHost') return [];
  const open = [...touched].filter(([name]) => keptValue(name, state) !== null);
  const { after } = yield* stateAfterInSteps(state, open.length === 0 ? [] : decision.events);
  const regionsIn = ({ registry }: State, { service, address }: Omit<StatedServer, 'region'>): string =>
    String(regionsOf([...serversOf(registry, service)].filter((server) => server.address === address)));
  return open.filter(([, server]) => regionsIn(state, server) !== regionsIn(after, server)).map(([name]) => keptEntry(name, null, state));
}

/** They may be the only entries of the change, if a limited token has removed all servers at the address. */
export function movedKeptEntries({ host, changes }: Renumbering, state: State): readonly IntentEntry[] {
  const values = new Map<string, Json>();
  for (const { name, value } of keptEntries(state)) {
    const { service, address } = keptTarget(name);
    if (value === null || !host.addresses.includes(address) || changes.length === 0) continue;
    values.set(name, null);
    for (const next of renumbered([address], changes)) values.set(keptName({ service, address: next }), value);
  }
  return Array.from(values, ([name, value]) => keptEntry(name, value, state));
}

const keptValue = (name: string, { intent }: State): Json => entriesOf(intent, { section: 'serial', name })[0]?.value ?? null;

function keptEntry(name: string, value: Json, state: State): IntentEntry {
  return { section: 'serial', name, value, previous: { value: keptValue(name, state) } };
}

const regionsOf = (servers: readonly StatedServer[]): string[] => [...new Set(servers.map(({ region }) => region))].sort();
