/**
 * The overwatches of an installation. A client that trusts one of them learns the endpoints and certificates of all from it, so no
 * authority exists whose key could be stolen, and the trust in an overwatch ends with its removal.
 */
import { X509Certificate } from 'node:crypto';
import { listEndpoints } from '../../api/operations/peers/peers.ts';
import type { Timer } from '../../platform/host/time.ts';
import type { Io } from '../io.ts';
import { type Answer, type ClientOptions, createClient } from './client.ts';
import { parseEndpoint } from './endpoint.ts';
import { clientLimits } from './limits.ts';
import { requestEach } from './many-nodes.ts';
import type { NodeError } from './node-error.ts';

export type OverwatchList = Answer<typeof listEndpoints>;

export interface Trust {
  readonly endpoints: readonly string[];
  /** In PEM. */
  readonly ca: string;
}

export interface Responses {
  /** In the order of their arrival. */
  readonly lists: readonly OverwatchList[];
  readonly errors: readonly NodeError[];
}

/** Asks all nodes, but does not wait long for one that is down. */
export async function requestLists(io: Io, endpoints: readonly string[], options: Omit<ClientOptions, 'endpoint'>): Promise<Responses> {
  const enough = new AbortController();
  const lists: OverwatchList[] = [];
  let timer: Timer | undefined;
  const clients = endpoints.map((endpoint) => createClient(io, { ...options, endpoint, signal: enough.signal }));
  const outcomes = await requestEach(clients, async (client) => {
    lists.push(await client.call(listEndpoints));
    timer ??= io.time.setTimeout(() => enough.abort(), clientLimits.furtherListsMs);
  });
  io.time.clear(timer);
  return { lists, errors: outcomes.flatMap((outcome) => (outcome.ok ? [] : [outcome.error])) };
}

/** Undefined: no node can vouch for its list. */
export function newestList(lists: readonly OverwatchList[]): OverwatchList | undefined {
  const current = lists.filter((list): list is OverwatchList & { version: string } => list.version !== null);
  return current.find((list) => current.every(({ version }) => version <= list.version));
}

/** Sorted, so that the lists of all nodes give the same. */
export function trustIn({ overwatches }: OverwatchList): Trust {
  const apis = overwatches.flatMap(({ api }) => api ?? []).sort((a, b) => (a.url < b.url ? -1 : 1));
  return { endpoints: [...new Set(apis.map(({ url }) => url))], ca: apis.map(({ certificate }) => certificate).join('') };
}

export const pinOf = (certificate: X509Certificate): string => certificate.fingerprint256.replaceAll(':', '').toLowerCase();

/** `URL#FINGERPRINT` of each overwatch: the arguments of `opengslb context add`. */
export function pinnedEndpoints({ overwatches }: OverwatchList): readonly string[] {
  return overwatches.flatMap(({ api }) => (api === null ? [] : [`${api.url}#${pinOf(new X509Certificate(api.certificate))}`]));
}

export interface PinnedEndpoint {
  readonly endpoint: string;
  readonly pin: string;
}

export function parsePinnedEndpoint(text: string): PinnedEndpoint | undefined {
  const [, url = '', pin = ''] = /^(https:\/\/[^#]+)#([0-9a-f]{64})$/.exec(text) ?? [];
  const endpoint = parseEndpoint(url);
  return endpoint === undefined ? undefined : { endpoint, pin };
}
