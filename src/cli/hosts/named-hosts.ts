/** Hosts in the output of commands, and in arguments that stand for an address. */
import { closestMatch } from '../../base/closest-match.ts';
import { type HostOf, hostLookup } from '../../projections/hosts/host-labels.ts';
import type { NodeClient } from '../client/client.ts';
import { fetchHosts, type ShownHost } from '../client/hosts.ts';
import { requestEach } from '../client/many-nodes.ts';
import type { Io } from '../io.ts';
import { CommandFailure, exitCodes } from '../terminal/failure.ts';
import type { NodeFlags } from '../terminal/node-flags.ts';
import { requestOne } from '../terminal/node-selection.ts';
import { plain } from '../terminal/table.ts';

export const noHosts: HostOf = () => undefined;

/** The names only decorate a text, so a node that cannot list its hosts fails no command. */
export async function fetchHostOf({ json }: NodeFlags, client: NodeClient): Promise<HostOf> {
  const [outcome] = json ? [] : await requestEach([client], fetchHosts);
  return outcome?.ok ? hostLookup(outcome.value) : noHosts;
}

/** False for an address, also for one with a slip. */
export const mayBeHost = (word: string): boolean => /^[^:[]*[a-z][^:]*$/i.test(word);

export function hostCalled(hosts: readonly ShownHost[], word: string): ShownHost | undefined {
  return hosts.find(({ name, agents }) => [name, ...agents].some((each) => each.toLowerCase() === word.toLowerCase()));
}

/** A word that is neither an address nor a host is wrong usage. */
export async function requireHosts(io: Io, flags: NodeFlags, words: readonly string[]): Promise<void> {
  const hosts = words.length === 0 ? [] : await requestOne(io, flags, fetchHosts);
  const unknown = words.find((word) => hostCalled(hosts, word) === undefined);
  if (unknown === undefined) return;
  const nearest = closestMatch(
    unknown,
    hosts.map(({ name }) => name),
  );
  const message = `there is no host ${unknown}${nearest === undefined ? '' : `; the nearest is ${nearest}`}`;
  throw new CommandFailure(plain(message), exitCodes.usage, 'list the hosts with "opengslb hosts list", or give an IP address');
}
