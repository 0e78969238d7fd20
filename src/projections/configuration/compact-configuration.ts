/**
 * Reduces the memory of a configuration without changing its content. A configuration of 100,000 names contains about
 * three million strings, most of them equal: equal strings are stored once. The servers of a large region are rarely
 * read, because the registry holds the current ones. They are stored as compressed bytes and decoded on access.
 */
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { createMemo } from '../../base/memoize.ts';
import type { Steps } from '../../base/steps.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Domain } from '../../events/settings/domains.ts';
import type { Region } from '../../events/settings/regions.ts';

type StaticServers = Region['servers'];

/** Smaller lists are not worth compressing. */
const packedFrom = 256;

/** One region or domain per step. */
export function* compactConfiguration(configuration: Configuration): Steps<Configuration> {
  const texts = new Map<string, string>();
  const lists = new Map<string, string[]>();
  const share = <T extends string>(text: T): T => {
    const known = texts.get(text);
    if (known === undefined) texts.set(text, text);
    return (known ?? text) as T;
  };
  const shareList = (list: string[]): string[] => {
    const key = JSON.stringify(list);
    return lists.getOrInsertComputed(key, () => list.map(share));
  };
  const regions: Region[] = [];
  for (const region of configuration.regions) {
    regions.push(region.servers.length < packedFrom ? region : withPackedServers(region));
    yield;
  }
  const domains: Domain[] = [];
  for (const domain of configuration.domains) {
    domains.push(compactDomain(domain, share, shareList));
    yield;
  }
  return { ...configuration, regions, domains };
}

/** The compressed servers of each region. The encoding is deterministic, so equal bytes mean equal servers. */
const packedServers = createMemo<Region, Uint8Array>();

/** Whether two compacted regions have the same servers, compared without decoding them. */
export function hasSamePackedServers(share: Region, other: Region): boolean {
  const [bytes, others] = [packedServers.get(share), packedServers.get(other)];
  return bytes !== undefined && others !== undefined && Buffer.compare(bytes, others) === 0;
}

/** Compressed servers are not decoded. */
export function withoutServers(region: Region): Omit<Region, 'servers'> {
  const names = Object.keys(region).filter((name) => name !== 'servers');
  return Object.fromEntries(names.map((name) => [name, Reflect.get(region, name)])) as Omit<Region, 'servers'>;
}

/** The region with other settings, and its servers except those of some services. Compressed servers are decoded on access. */
export function withSettings(region: Region, settings: Omit<Region, 'servers'>, omitted: ReadonlySet<string> = new Set()): Region {
  const changed = {
    ...settings,
    get servers(): StaticServers {
      return omitted.size === 0 ? region.servers : region.servers.filter(({ service }) => !omitted.has(service));
    },
  };
  const bytes = packedServers.get(region);
  if (bytes !== undefined && omitted.size === 0) packedServers.keep(changed, bytes);
  return changed;
}

function compactDomain(domain: Domain, share: <T extends string>(text: T) => T, shareList: (list: string[]) => string[]): Domain {
  const { name, routing_algorithm, regions, answers, failback, failback_delay, slow_start, ...rest } = domain;
  return {
    // Names are unique, so they are not shared.
    name,
    routing_algorithm: share(routing_algorithm),
    regions: shareList(regions),
    answers: typeof answers === 'string' ? share(answers) : answers,
    failback: share(failback),
    failback_delay: share(failback_delay),
    slow_start: share(slow_start),
    ...rest,
  };
}

/** The getter behaves like an ordinary property when it is read, copied or serialized. */
function withPackedServers({ servers, ...region }: Region): Region {
  const bytes = deflateRawSync(JSON.stringify(servers), { level: 1 });
  const packed = {
    ...region,
    get servers(): StaticServers {
      return JSON.parse(inflateRawSync(bytes).toString()) as StaticServers;
    },
  };
  packedServers.keep(packed, bytes);
  return packed;
}
