/**
 * The document that each Traefik received last. It sends requests to the servers in it until it asks again, so a drain has to wait for that.
 * Nothing shows whether a Traefik that no longer asks has stopped or is cut off.
 */
import type { CopyQuery, PublishedCopy } from '../../../projections/waits/published-copies.ts';
import type { TraefikDocument } from './document.ts';

/** Six polls at the default interval of Traefik. */
const silentMs = 30_000;
/** A further client replaces the one that has not asked for the longest time. */
const clientsMax = 32;

export interface HeldDocuments {
  received(client: string, document: TraefikDocument, at: number): void;
  /** Those that have one of the addresses where the current document has not. */
  copies(query: CopyQuery, current: TraefikDocument, now: number): readonly PublishedCopy[];
}

export function createHeldDocuments(): HeldDocuments {
  const held = new Map<string, { readonly document: TraefikDocument; readonly at: number }>();
  return {
    received(client, document, at) {
      held.delete(client);
      held.set(client, { document, at });
      const [oldest] = held.keys();
      if (held.size > clientsMax && oldest !== undefined) held.delete(oldest);
    },
    copies({ addresses }, current, now) {
      const behind = [...held].filter(([, { document }]) => document !== current);
      const wanted = behind.length === 0 ? new Map() : serversAt(current, addresses);
      return behind.flatMap(([client, { document, at }]): readonly PublishedCopy[] => {
        const outdated = [...serversAt(document, addresses)].flatMap(([server, name]) => (wanted.has(server) ? [] : [{ name }]));
        const state = now - at < silentMs ? 'read' : 'silent';
        return outdated.length === 0 ? [] : [{ publisher: `traefik at ${client}`, state, outdated, cachedSeconds: 0 }];
      });
    },
  };
}

/** Maps each server of a service with one of the addresses to the name of the service, without the router of a label. */
function serversAt(document: TraefikDocument, addresses: ReadonlySet<string>): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  for (const [key, { loadBalancer }] of Object.values(document).flatMap(({ services = {} }) => Object.entries(services))) {
    for (const server of loadBalancer.servers) {
      const endpoint = 'url' in server ? server.url : server.address;
      if (addresses.has(endpoint.replace(/^\w+:\/\/|[[\]]|:\d+$/g, '')))
        found.set(`${key} ${endpoint}`, key.slice(key.lastIndexOf('~') + 1));
    }
  }
  return found;
}
