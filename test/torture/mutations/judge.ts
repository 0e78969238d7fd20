/**
 * What a file promises, read without the code of the product: its names, each with the addresses that it may get. A name loses if it is
 * defined before and after a slip, and gets none of its earlier addresses.
 */
import { isIP } from 'node:net';
import { parse } from 'yaml';
import { type Example, textOf } from './examples.ts';

export interface Definition {
  readonly by: 'servers' | 'address' | 'cname';
  readonly addresses: readonly string[];
  /** Of a CNAME record. */
  readonly target?: string;
}

export type Definitions = ReadonlyMap<string, Definition>;

const plain = (name: unknown) => String(name).toLowerCase().replace(/\.$/, '');

export function definitionsOf(example: Example): Definitions {
  const { regions, domains, dns } = parse(textOf(example), { schema: 'failsafe' });
  const list = (value: unknown) => (Array.isArray(value) ? value : []);
  const servers = list(regions).flatMap((region) => list(region.servers));
  const found = new Map<string, Definition>();
  const add = (name: string, definition: Definition) =>
    found.set(name, { ...definition, addresses: [...(found.get(name)?.addresses ?? []), ...definition.addresses] });
  for (const { name, aliases, behind } of list(domains)) {
    const addresses = servers.filter(({ service }) => [name, behind].includes(service)).map(({ address }) => address);
    for (const each of [name, ...list(aliases)]) add(plain(each), { by: 'servers', addresses });
  }
  for (const zone of list(dns?.zones)) {
    for (const { name, address } of list(zone.nameservers))
      if (address !== undefined) add(plain(name), { by: 'address', addresses: [address] });
    for (const { name = '@', type, address, target } of list(zone.records)) {
      const owner = plain(name === '@' ? zone.name : `${name}.${zone.name}`);
      if (/^(?:A|AAAA)$/i.test(type)) add(owner, { by: 'address', addresses: [address] });
      if (/^CNAME$/i.test(type)) add(owner, { by: 'cname', addresses: found.get(plain(target))?.addresses ?? [], target: plain(target) });
    }
  }
  return found;
}

export interface Loss {
  readonly before: Definition;
  readonly after: Definition;
  /** The data of the records in the response, or its rcode. */
  readonly answer: readonly string[];
  /** The addresses of the servers in the file with the slip whose checks pass. */
  readonly passing: readonly string[];
}

/** The slips that no node can tell from an intended change. docs/reference/failures.md lists them. Any other loss is a fault. */
export const remainingKinds: Readonly<Record<string, (loss: Loss) => boolean>> = {
  'a wrong but valid static address': ({ before, after, answer }) =>
    before.by === 'address' && after.by === 'address' && answer.every((address) => after.addresses.includes(address)),
  'a CNAME record with a wrong but valid target': ({ before, after, answer }) =>
    after.target !== undefined && after.target !== before.target && answer.includes(after.target),
  'a wrong address of the only server, if its check passes': ({ before, after, answer, passing }) =>
    before.addresses.length === 1 &&
    answer.filter((word) => word !== after.target).length === 1 &&
    answer.some((address) => after.addresses.includes(address) && passing.includes(address)),
};

export const remainingKindOf = (loss: Loss): string | undefined => Object.keys(remainingKinds).find((kind) => remainingKinds[kind](loss));

/** An answer can be one server of many, of which a slip has made one wrong: with a weight of 90 in 100, the other comes within this many. */
const queriesMax = 200;

/** Returns the first response if none has one of the addresses. `ask` resolves to the words of a response. */
export async function missingAddress(
  name: string,
  addresses: readonly string[],
  ask: (name: string, type: 'A' | 'AAAA') => Promise<string>,
): Promise<readonly string[] | undefined> {
  const responses: (readonly string[])[] = [];
  for (const type of ['A', 'AAAA'] as const)
    for (let query = 0; query < queriesMax; query += 1) {
      const answer = (await ask(name.replace('*', 'any'), type)).split(' ');
      if (answer.some((word) => addresses.includes(word))) return undefined;
      responses.push(answer);
      // An error or an empty response is final for a client.
      if (!answer.some((word) => isIP(word))) break;
    }
  return responses[0];
}
