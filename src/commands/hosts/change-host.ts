/**
 * Gives all that is on a host new addresses, as one change, so that one undo reverts it.
 *
 *     on an old address                      result
 *     a server that a command has added      moves, with its settings and its place in the order; it gets a sibling in an added family
 *     a server of a file, an agent or a name stays: `remaining-steps.ts` names it
 *     an A or AAAA record, or a hint         moves; an added family gets no record, because nothing has tried that service there
 *     a drain or an override                 moves with the same machine, and ends for a new one
 *     a log reader                           moves with the same machine
 *     the nameserver                         gets the new address too, unless that is the address of another overwatch
 */
import { isSame } from '../../base/plain-data.ts';
import { shellCommand } from '../../base/shell-command.ts';
import type { IntentEntry, Json } from '../../events/intent/intent.ts';
import type { StaticRecord } from '../../events/settings/zones.ts';
import { ownerOfSet, recordSetIn } from '../../projections/configuration/record-sets.ts';
import { recordsAt, serversAt } from '../../projections/hosts/host-contents.ts';
import { findHost, hostsOf } from '../../projections/hosts/hosts.ts';
import { isAddedByCommand } from '../../projections/hosts/stated-servers.ts';
import { entriesOf, wholeEntry } from '../../projections/intent/intent.ts';
import { serverName, targetOfName, toJson } from '../../projections/intent/intent-subjects.ts';
import { isSet } from '../../projections/overrides/override-origin.ts';
import { targetText } from '../../projections/servers/endpoint.ts';
import { type Server, serversOf } from '../../projections/servers/registry.ts';
import { movedReaderEntries } from '../agents/log-readers.ts';
import { isRejection, type Rejection } from '../command.ts';
import { recordEntries } from '../configuration/records.ts';
import { unknownService } from '../configuration/unknown-service.ts';
import { type Configured, currentValue, fieldsOf, type Valued, wholeSubject } from '../intent/intent-values.ts';
import { plannedEntry } from '../intent/member-entries.ts';
import { definedElsewhere } from '../names/add-name.ts';
import type { ChangeHost, RemoveHost } from './host-commands.ts';
import { movedKeptEntries } from './kept-regions.ts';
import {
  type AddressChange,
  oldAddresses,
  type Renumbering,
  renumbered,
  renumberingOf,
  successorOf,
  unknownHostName,
} from './renumbering.ts';

type Entries = readonly IntentEntry[];

/** A replaced server is answered until the first check of its successor, so its drain must outlast that check. */
const drainOverlapMs = 60_000;

export function changeHostEntries(command: ChangeHost, state: Configured): Entries | Rejection {
  const renumbering = renumberingOf(command, state);
  if (isRejection(renumbering)) return renumbering;
  const parts = [
    serverEntries(renumbering, state),
    ...recordsAt(state, new Set(oldAddresses(renumbering))).map((set) => movedRecordEntries(set, renumbering.changes, state)),
    requestEntries(renumbering, command.isNewMachine, state),
    nameserverEntries(renumbering, state),
    movedKeptEntries(renumbering, state),
    command.isNewMachine ? [] : movedReaderEntries(state, renumbering.host, (addresses) => renumbered(addresses, renumbering.changes)),
  ];
  return parts.find(isRejection) ?? parts.flatMap((part) => (isRejection(part) ? [] : part));
}

export function removeHostEntries({ service, host: word }: RemoveHost, state: Configured): Entries | Rejection {
  if (!state.configuration.domains.has(service)) return unknownService(state, service);
  const hosts = hostsOf(state);
  const host = findHost(hosts, word);
  if (host === undefined) return unknownHostName(word, hosts);
  const servers = [...serversOf(state.registry, service)].filter(({ address }) => host.addresses.includes(address));
  if (servers.length === 0) {
    const remedy = `list its servers with "${shellCommand`opengslb explain ${service}`}"`;
    return { rejected: 'unknown-server', error: `${service} has no server on ${host.name}`, remedy };
  }
  const fixed = servers.find((server) => !isAddedByCommand(server));
  return fixed === undefined ? servers.map((server) => wholeSubject(subjectOf(server), null, state)) : definedElsewhere(fixed);
}

/** Whether the entries give a host other addresses, also as the undo of such a change. */
export function movesHost(entries: Entries): boolean {
  const isMarked = (value: Json | undefined): boolean => fieldsOf(value ?? null).of_host === true;
  return entries.some(({ section, value, previous }) => section === 'server' && (isMarked(value) || isMarked(previous?.value)));
}

/** An agent would claim its server at the old address again. */
export const canMove = (server: Server): boolean => isAddedByCommand(server) && server.agent === undefined;

const subjectOf = (server: Server) => ({ section: 'server', name: serverName(server) });

function serverEntries({ host, changes, successor }: Renumbering, state: Configured): Entries | Rejection {
  const entries = new Map<string, IntentEntry>();
  const set = (server: Server, value: IntentEntry['value']) =>
    entries.set(serverName(server), wholeSubject(subjectOf(server), value, state));
  const taken = serversAt(state, new Set(successor?.addresses));
  const served = new Set(taken.map(({ service }) => service));
  for (const server of serversAt(state, new Set(host.addresses)).filter(canMove)) {
    const addresses = renumbered([server.address], changes);
    if (served.has(server.service)) return servesAlready(server.service, host.name, successor?.name ?? '');
    if (!addresses.includes(server.address)) set(server, null);
    for (const address of addresses)
      if (address !== server.address)
        set({ ...server, address }, toJson({ ...fieldsOf(currentValue(state, subjectOf(server))), of_host: true }));
  }
  return [...entries.values()];
}

/** The name would lose a server, which is rarely meant. */
function servesAlready(service: string, host: string, other: string): Rejection {
  const remedy = `correct the address. If ${service} needs only one of the two, first run "${shellCommand`opengslb remove ${service} ${host}`}"`;
  return { rejected: 'server-exists', error: `${other} is a server of ${service} already, beside ${host}`, remedy };
}

function movedRecordEntries(set: string, changes: readonly AddressChange[], state: Configured): Entries | Rejection {
  const present = recordSetIn(state.configuration.configuration.dns.zones, set)?.records ?? [];
  const records = present.flatMap((record) => movedRecord(record, changes) ?? []);
  const { type } = present[0] as StaticRecord;
  return recordEntries(
    { kind: 'setRecords', owner: ownerOfSet(set), type, records: records.length === 0 ? null : records, force: false },
    state,
  );
}

/** Undefined: its address is removed. */
function movedRecord(record: StaticRecord, changes: readonly AddressChange[]): StaticRecord | undefined {
  if ('address' in record) {
    const address = successorOf(record.address, changes);
    return address === null ? undefined : { ...record, address };
  }
  if (!('params' in record)) return record;
  const params = { ...record.params };
  for (const key of ['ipv4hint', 'ipv6hint'] as const) {
    const hints = new Set(params[key]?.flatMap((address) => successorOf(address, changes) ?? []));
    if (hints.size === 0) delete params[key];
    else params[key] = [...hints];
  }
  return { ...record, params };
}

/** Without these entries, clients would return to a machine under maintenance at its new address. */
function requestEntries({ host, changes }: Renumbering, isNewMachine: boolean, state: Configured): Entries | Rejection {
  const entries = new Map<string, IntentEntry>();
  const valued = (section: string, name: string): Valued => {
    const entry = wholeEntry(entriesOf(state.intent, { section, name }));
    return isSet(entry, state.at) ? { value: entry.value, ...(entry.until !== undefined && { until: entry.until }) } : { value: null };
  };
  const set = (section: string, name: string, value: Valued) =>
    entries.set(`${section} ${name}`, { section, name, ...value, previous: valued(section, name) });
  for (const section of ['address-drain', 'override', 'local-override']) {
    for (const name of state.intent.get(section)?.keys() ?? []) {
      const [{ service, address, port, authority }, request] = [targetOfName(name), valued(section, name)];
      const addresses = renumbered([address], changes);
      if (request.value === null || !host.addresses.includes(address) || isSame(addresses, [address])) continue;
      if (section === 'local-override') return onlyHere(service, targetText(address, port));
      const until = Math.min(request.until ?? Number.POSITIVE_INFINITY, state.at + drainOverlapMs);
      if (!addresses.includes(address)) set(section, name, { ...request, until });
      for (const next of isNewMachine ? [] : addresses.filter((each) => each !== address))
        set(section, `${service} ${targetText(next, port)} ${authority}`, request);
    }
  }
  return [...entries.values()];
}

function onlyHere(service: string, target: string): Rejection {
  const remedy = `first run "${shellCommand`opengslb overrides clear ${service} ${target} --only-this-node`}"`;
  return { rejected: 'configuration-inconsistent', error: `${target} of ${service} has an override of this overwatch alone`, remedy };
}

/** The addresses that the overwatch of the host must get. Undefined: it keeps its own. */
export function nameserverAddresses({ host: { overwatch }, changes, successor }: Renumbering): readonly string[] | undefined {
  if (overwatch === undefined || successor?.overwatch !== undefined) return undefined;
  const addresses = renumbered(overwatch.wanted, changes);
  return addresses.length === 0 ? undefined : addresses;
}

function nameserverEntries(renumbering: Renumbering, state: Configured): Entries {
  const [addresses, { member, wanted } = {}] = [nameserverAddresses(renumbering), renumbering.host.overwatch];
  return addresses === undefined || member === undefined || isSame(addresses, wanted) ? [] : [plannedEntry(state, member, addresses)];
}
