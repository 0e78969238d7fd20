/** What the commands that take a host ask for (`docs/reference/hosts.md`). The judge knows the hosts that are named after an overwatch. */
import { isIPv6 } from 'node:net';
import { joinHostPort } from '../../base/values/host-port.ts';
import { type ReadingContext as Context, perhaps, type Reader } from './ledger.ts';
import { type CommandLine, type Edit, edit, type ListedServer } from './subjects.ts';

type Addresses = readonly string[];

/** One list for each possible value. Empty: no host has that name. */
const addressesOfHost = (reader: Reader, name: string): readonly Addresses[] =>
  reader.possible('host', '', name).filter((addresses) => addresses !== undefined);

/** A host may keep an earlier address for a while. A region with one address of each family joins the host with which it shares one. */
function neighboursOf(name: string, own: Addresses, { ledger, reader, truth }: Context): Addresses {
  const servers = ledger.subjects('server').flatMap(({ service, name: key }) => reader.possible('server', service, key));
  const regions = servers.flatMap((server) => (server !== undefined && own.includes(server.address) ? server.region : []));
  const near = servers.flatMap((server) => (server !== undefined && regions.includes(server.region) ? server.address : []));
  const earlier = ledger.valuesOf({ kind: 'host', service: '', name }).flatMap((addresses) => addresses ?? []);
  return [...earlier, ...near.filter((address) => (truth.overwatchAt(address) ?? name) === name)];
}

/** The edits of each address of the host. Undefined: no host has that name. */
export function overHost(name: string, context: Context, editsOf: (address: string) => readonly Edit[]): Edit[] | undefined {
  const lists = addressesOfHost(context.reader, name);
  if (lists.length === 0) return undefined;
  const addresses = new Set([...lists.flat(), ...neighboursOf(name, lists.flat(), context)]);
  return [...addresses].flatMap((address) =>
    lists.every((list) => list.includes(address)) ? editsOf(address) : perhaps(editsOf(address), context),
  );
}

export const changeHost = ({ name: command, words: [name = '', ...words], options }: CommandLine, context: Context): readonly Edit[] => {
  const wanted = [...words, options.address ?? []].flat().flatMap((word) => word.split(','));
  const isNewMachine = command === 'hosts replace';
  const lists = addressesOfHost(context.reader, name);
  const successorsOf = (address: string, own: Addresses): Addresses => {
    const next = wanted.find((each) => isIPv6(each) === isIPv6(address)) ?? (isNewMachine ? [] : address);
    return [next, ...wanted.filter((each) => !own.some((known) => isIPv6(known) === isIPv6(each)))].flat();
  };
  const after = lists.map((own) => [...new Set(own.flatMap((address) => successorsOf(address, own)))]);
  const moved = overHost(name, context, (address) => {
    const possible = [...new Map(lists.map((own) => [String(successorsOf(address, own)), successorsOf(address, own)])).values()];
    const edits = possible.flatMap((next) => [
      ...movedServers(address, next, context),
      ...movedRequests(address, next, isNewMachine, context),
    ]);
    return possible.length === 1 ? edits : perhaps(edits, context);
  });
  const records = movedRecords(lists, (address) => successorsOf(address, wanted), context);
  return moved === undefined ? [] : [edit('host', '', name, ...after), ...moved, ...records];
};

/** From its next start, an overwatch has these addresses, even if it has not received the `hosts set` that planned them. */
export function setAddress({ words: [old = '', next = ''] }: CommandLine, context: Context): readonly Edit[] {
  const name = context.truth.overwatchAt(old.split(',')[0] ?? '');
  return name === undefined ? [] : perhaps([edit('host', '', name, next.split(','))], context);
}

function movedServers(address: string, next: Addresses, context: Context): readonly Edit[] {
  return context.ledger.subjects('server').flatMap(({ service, name }) => {
    const values = context.reader.possible('server', service, name);
    const servers = values.filter((server): server is ListedServer => server?.address === address);
    const port = servers[0]?.port;
    if (port === undefined) return [];
    const at = (to: string) => edit('server', service, joinHostPort(to, port), ...servers.map((server) => ({ ...server, address: to })));
    const edits = [
      ...next.filter((to) => to !== address).map(at),
      ...(next.includes(address) ? [] : [edit('server', service, name, undefined)]),
    ];
    return values.includes(undefined) ? perhaps(edits, context) : edits;
  });
}

function movedRequests(address: string, next: Addresses, isNewMachine: boolean, context: Context): readonly Edit[] {
  const { ledger, reader } = context;
  return [...ledger.subjects('drain'), ...ledger.subjects('override')].flatMap((subject) => {
    const values = subject.name === address ? reader.possible(subject.kind, subject.service, address) : [];
    if (!values.some(Boolean)) return [];
    const isLasting = values.every(Boolean) && ledger.entriesOf(subject).every(({ expiresAt }) => expiresAt === undefined);
    const copies = (isNewMachine ? [] : next).filter((to) => to !== address).map((name) => ({ ...subject, name, values }));
    const ending = { ...subject, values: [...values, undefined] };
    const expiring = copies.map((copy) => ({ ...copy, values: [...values, undefined] }));
    return [...(isLasting ? copies : perhaps(expiring, context)), ...(next.includes(address) ? [] : [ending])];
  });
}

function movedRecords(lists: readonly Addresses[], successorsOf: (address: string) => Addresses, { ledger, reader }: Context): Edit[] {
  return ledger.subjects('record').flatMap(({ name }) => {
    const sets = reader.possible('record', '', name);
    const movedSet = (set: string | undefined, own: Addresses) =>
      set
        ?.split(' ')
        .flatMap((value) => (own.includes(value) ? successorsOf(value) : value))
        .sort()
        .join(' ') || undefined;
    const moved = sets.flatMap((set) => lists.map((own) => movedSet(set, own)));
    const [only] = lists;
    if (moved.every((set) => sets.includes(set)) && sets.length === 1) return [];
    return {
      ...edit('record', '', name, ...new Set(moved)),
      ...(only && lists.length === 1 && { revise: (set: string | undefined) => movedSet(set, only) }),
    };
  });
}
