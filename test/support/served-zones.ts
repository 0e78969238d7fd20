/** What an overwatch knows of a zone at its provider. By default it is the writer, and has just read the zone. */
import type { ServedName, ServedZone } from '../../src/projections/provider/served-zone.ts';

export function servedName(addresses: readonly string[], wanted = addresses, more: Partial<ServedName> = {}): ServedName {
  const isHarmful = more.dead !== undefined;
  return {
    addresses,
    wanted,
    ttlSeconds: 60,
    wantedTtlSeconds: 60,
    isProxied: false,
    held: [],
    isOwned: true,
    untakenSince: undefined,
    lags: [],
    followedAt: 0,
    former: [],
    dead: [],
    isHarmful,
    differsSince: undefined,
    changedAt: 0,
    ...more,
  };
}

export function servedZone(more: Partial<ServedZone> = {}): ServedZone {
  return {
    at: 0,
    publisher: 'cloudflare example.com',
    provider: 'Cloudflare',
    role: 'writer',
    writer: 'web1',
    awaited: [],
    union: undefined,
    readAt: more.at ?? 0,
    failure: undefined,
    nameservers: [],
    names: new Map(),
    recordsOf: (name) => more.names?.get(name),
    hasHarm: false,
    revision: 0,
    worksForPeer: () => false,
    staticNamesAt: () => [],
    ...more,
  };
}
