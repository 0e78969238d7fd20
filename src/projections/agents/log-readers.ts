/**
 * A *log reader* is an agent that only reports the access logs of its host. It has no backends, and no server is assigned to it, so its
 * heartbeats change no status. Its join stores the addresses of the host, and the name of a token that was created for this agent alone.
 * The entries are among the serials, for the reason in `intent/mutes.ts`.
 */
import { z } from 'zod';
import { groupBy } from '../../base/maps.ts';
import { createMemo, memoize, stampOf } from '../../base/memoize.ts';
import type { IntentEntry } from '../../events/intent/intent.ts';
import { familyOf } from '../answers/address-family.ts';
import { serversAt } from '../hosts/host-contents.ts';
import { findHost, hostsOf, type NamedHost } from '../hosts/hosts.ts';
import { type Entry, entriesOf, type Intent, logReaderPrefix, type Subject, wholeEntry } from '../intent/intent.ts';
import type { Server } from '../servers/registry.ts';
import type { State } from '../state.ts';
import { claimedServers } from './claims.ts';
import { isLogReader } from './reader-tokens.ts';
import { trusted } from './trust.ts';

const readerTerms = z.object({ token: z.string(), addresses: z.array(z.string()) });
type ReaderTerms = z.output<typeof readerTerms>;

const subjectOf = (agent: string): Subject => ({ section: 'serial', name: `${logReaderPrefix}${agent}` });

/** null ends the admission. */
export const readerEntry = (agent: string, value: ReaderTerms | null): IntentEntry => ({ ...subjectOf(agent), value });

/** Entries are replaced, never changed. */
const termsIn = memoize((entry: Entry): ReaderTerms | undefined => readerTerms.safeParse(entry.value).data);

export function readerTermsOf(intent: Intent, agent: string): ReaderTerms | undefined {
  const entry = wholeEntry(entriesOf(intent, subjectOf(agent)));
  return entry && termsIn(entry);
}

/** The log readers that have joined, also those that have not enrolled here. */
export function admittedReaders(intent: Intent): readonly (ReaderTerms & { readonly agent: string })[] {
  return [...(intent.get('serial')?.keys() ?? [])].flatMap((name) => {
    const agent = name.slice(logReaderPrefix.length);
    const terms = name.startsWith(logReaderPrefix) ? readerTermsOf(intent, agent) : undefined;
    return terms === undefined ? [] : { ...terms, agent };
  });
}

/** Adds the other address family of the host. */
export function withOtherFamily(addresses: readonly string[], hosts: readonly NamedHost[]): readonly string[] {
  const ofHost = findHost(hosts, addresses[0] ?? '')?.addresses ?? [];
  return [...addresses, ...ofHost.filter((other) => addresses.every((own) => familyOf(own) !== familyOf(other)))];
}

interface Attached extends Pick<State, 'history' | 'configuration'> {
  readonly byAgent: ReadonlyMap<string, readonly Server[]>;
}

/** By the stamp of the registry. Each change of the intent replaces the history. */
const attached = createMemo<object, Attached>();

function serversByReader(state: State): Attached['byAgent'] {
  const { history, configuration, intent, registry, claims } = state;
  const stamp = stampOf(registry);
  const known = attached.get(stamp);
  if (known?.history === history && known.configuration === configuration) return known.byAgent;
  // An agent describes its host by itself, so its description must not extend the rights of a log reader.
  const hosts = hostsOf({ configuration, intent, registry, claims, trust: new Map() });
  const readers = admittedReaders(intent);
  const byAddress = groupBy(readers, ({ addresses }) => withOtherFamily(addresses, hosts));
  const servers = serversAt(state, new Set(byAddress.keys()));
  const byAgent = groupBy(servers, ({ address }) => byAddress.get(address)?.map(({ agent }) => agent) ?? []);
  return attached.keep(stamp, { history, configuration, byAgent }).byAgent;
}

const none: readonly Server[] = [];

/**
 * The servers about which the access logs of an agent may speak: all on the host of a log reader, or those that another agent has
 * claimed. It visits all servers only after a change of the servers, the intent or the configuration.
 */
export function serversOfLogReader(state: State, agent: string): readonly Server[] {
  const pin = trusted(state.trust, agent);
  if (pin === undefined) return none;
  if (!isLogReader(pin)) return claimedServers(state.claims, state.registry, agent);
  const isAdmitted = pin.services.includes(readerTermsOf(state.intent, agent)?.token ?? '');
  return (isAdmitted && serversByReader(state).get(agent)) || none;
}

/** Returns a trusted log reader on the host of the server. */
export function logReaderOf(state: State, { address }: Server): string | undefined {
  const isAtAddress = (agent: string) => addressesOf(serversOfLogReader(state, agent)).has(address);
  return [...serversByReader(state).keys()].find(isAtAddress);
}

const addressesOf = memoize((servers: readonly Server[]) => new Set(servers.map(({ address }) => address)));

/** The log readers that have joined, and that this overwatch does not know, each with the time of its join. */
export function unenrolledReaders({ intent, trust }: State): readonly { readonly agent: string; readonly since: number }[] {
  return admittedReaders(intent).flatMap(({ agent }) =>
    trust.has(agent) ? [] : { agent, since: wholeEntry(entriesOf(intent, subjectOf(agent)))?.change.at ?? 0 },
  );
}
