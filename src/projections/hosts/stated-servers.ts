/**
 * The servers as unlimited tokens have stated them, from which hosts are derived. When a token with `services` changes a server, its change
 * also keeps the regions that the address had in that name. They are in the section `serial`, which is not listed as a change.
 */
import { sharedTokensIn } from '../intent/api-tokens.ts';
import { type Entry, entriesOf, isVoid } from '../intent/intent.ts';
import { serverName, targetOfName } from '../intent/intent-subjects.ts';
import { allServers, type Server } from '../servers/registry.ts';
import type { State } from '../state.ts';

export type StatedServer = Pick<Server, 'service' | 'address' | 'region'>;

const prefix = '.stated ';
export const keptName = ({ service, address }: Omit<StatedServer, 'region'>): string => `${prefix}${service} ${address}`;
export const keptTarget = (name: string): Omit<StatedServer, 'region'> => targetOfName(name.slice(prefix.length));

/** The value of each is a list of regions, which is empty for an address of the limited token; or null once the server itself counts again. */
export const keptEntries = ({ intent }: Pick<State, 'intent'>): readonly Entry[] =>
  [...(intent.get('serial') ?? [])].flatMap(([name, entries]) => (name.startsWith(prefix) ? entries : []));

/** Whether a command has added the server, so that a command can give it another address. */
export const isAddedByCommand = ({ source, dnsName }: Server): boolean => source === 'api' && dnsName === undefined;

export function statedServers({ configuration, intent, registry }: Pick<State, 'configuration' | 'intent' | 'registry'>): StatedServer[] {
  const kept = keptEntries({ intent }).filter(({ value }) => value !== null);
  const names = new Set(kept.map(({ name }) => name));
  const tokens = [...(configuration?.configuration.api.tokens ?? []), ...sharedTokensIn(intent, 0).map(({ grant }) => grant)];
  const byName = Map.groupBy(tokens, ({ name }) => name);
  // A stored entry may lack the regions. Only the name of the token then tells who has placed a server through it.
  const isOfTeam = (server: Server): boolean =>
    entriesOf(intent, { section: 'server', name: serverName(server) })
      .filter((entry, _index, all) => (entry.setting ?? 'region') === 'region' && !isVoid(all, entry))
      .some(({ change }) => byName.get(change.actor?.name ?? '')?.every(({ services }) => services !== undefined));
  const present = allServers(registry).filter((server) => isAddedByCommand(server) && !names.has(keptName(server)) && !isOfTeam(server));
  return [
    ...present,
    ...kept.flatMap(({ name, value }) => [value].flat().map((region) => ({ ...keptTarget(name), region: String(region) }))),
  ];
}
