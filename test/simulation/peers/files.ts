/** The few names of a scenario, so that changes often collide, and a series of configuration files with them. */
import { unchecked } from '../../support/given.ts';
import type { Draws } from '../../torture/chance.ts';

/** `a.b` names a setting inside another. Undefined values are left out. */
export type Settings = Readonly<Record<string, unknown>>;
/** By `SECTION NAME`, such as `domain a.example.com`. */
export type Subjects = ReadonlyMap<string, Settings>;

export const domains = ['a.example.com', 'b.example.com', 'c.example.com'] as const;
export const zone = 'example.com';
export const owners = ['s.example.com', 't.example.com'] as const;
export const regions = ['eu', 'us', 'ap'] as const;
export const addresses = ['192.0.2.1', '192.0.2.2', '192.0.2.3', '192.0.2.4'] as const;

export const sectionOf = (key: string): string => key.slice(0, key.indexOf(' '));
/** The service of a server or an override; the name of anything else. */
export const nameOf = (key: string): string => key.split(' ')[1] as string;
export const regionsOf = (domain: Settings | undefined): readonly string[] => (domain?.regions as string[] | undefined) ?? [];

export function randomDomain(draws: Draws, among: readonly string[]): Settings {
  const first = draws.pick(among);
  const others = among.filter((name) => name !== first && draws.happens(0.6));
  return { regions: [first, ...others], ttl: 1 + draws.whole(999), answers: 1 + draws.whole(16) };
}

export function randomRegion(draws: Draws): Settings {
  return { 'health_check.interval': `${10 + draws.whole(40)}s`, 'health_check.failure_threshold': 1 + draws.whole(9) };
}

export function randomServer(draws: Draws, among: readonly string[]): Settings {
  return { region: draws.pick(among), weight: 1 + draws.whole(999), host: `h${draws.whole(999)}.example.com` };
}

export const isOfFile = (key: string): boolean => /^(domain|region|server|record) /.test(key);

export const randomRecord = (draws: Draws): Settings => ({ text: `text ${draws.whole(999)}` });

/** In the form of the configuration file. */
export function nested(settings: Settings): Settings {
  const result: Record<string, unknown> = {};
  for (const [setting, value] of Object.entries(settings)) {
    const [outer = '', inner] = setting.split('.');
    result[outer] = inner === undefined ? value : { ...(result[outer] as Settings), [inner]: value };
  }
  return result;
}

export function firstFile(draws: Draws): Subjects {
  return new Map([
    ['region eu', randomRegion(draws)],
    ['region us', randomRegion(draws)],
    [`domain ${domains[0]}`, { ...randomDomain(draws, ['eu']), regions: ['eu', 'us'] }],
    [`server ${domains[0]} ${addresses[0]}:80`, randomServer(draws, ['eu'])],
    [`server ${domains[0]} ${addresses[1]}:80`, randomServer(draws, ['eu', 'us'])],
  ]);
}

/**
 * The file with one subject added, changed or removed. `running`: what a node has, of which an operator may move a subject to the file.
 * `earlier`: the previous file, to which an operator may return.
 */
export function nextFile(draws: Draws, file: Subjects, earlier: Subjects | undefined, running: Subjects): Subjects {
  if (earlier !== undefined && draws.happens(0.4)) return earlier;
  const movable = [...running.keys()].filter((key) => isOfFile(key) && !file.has(key));
  const service = draws.pick(domains);
  const anyKey = draws.pick([
    `domain ${service}`,
    `region ${draws.pick(regions)}`,
    `record ${draws.pick(owners)} TXT`,
    `server ${service} ${draws.pick(addresses)}:80`,
  ]);
  const key = movable.length > 0 && draws.happens(0.6) ? draws.pick(movable) : anyKey;
  const listed = regions.filter((name) => file.has(`region ${name}`));
  const random = {
    record: randomRecord(draws),
    domain: randomDomain(draws, listed),
    region: randomRegion(draws),
    server: randomServer(draws, listed),
  }[sectionOf(key)];
  const next = new Map(file).set(key, (movable.includes(key) ? running.get(key) : random) as Settings);
  if (file.has(key) && draws.happens(0.4) && key !== 'region eu' && key !== `domain ${domains[0]}`) next.delete(key);
  for (const [each, settings] of next) {
    if (sectionOf(each) === 'domain' && regionsOf(settings).some((name) => !next.has(`region ${name}`))) return file;
    if (sectionOf(each) === 'server' && !regionsOf(next.get(`domain ${nameOf(each)}`)).includes(settings.region as string))
      next.delete(each);
  }
  return next;
}

/** `peers`: those that the file lists. */
export function contentOf(file: Subjects, peers: readonly { url: string; fingerprint: string }[]) {
  const of = (section: string) => [...file].filter(([key]) => sectionOf(key) === section);
  const serversIn = (region: string) =>
    of('server').flatMap(([key, { region: its, ...server }]) =>
      its === region ? [{ service: nameOf(key), address: key.split(/[ :]/)[2], ...server }] : [],
    );
  return {
    overwatch: { ...unchecked.overwatch, peers: [...peers] },
    dns: {
      zones: [
        { name: zone, records: of('record').map(([key, { text }]) => ({ name: `${nameOf(key)}.`, type: 'TXT', text: String(text) })) },
      ],
    },
    regions: of('region').map(([key, settings]) => ({ name: nameOf(key), ...nested(settings), servers: serversIn(nameOf(key)) })),
    domains: of('domain').map(([key, settings]) => ({ name: nameOf(key), regions: [], ...settings })),
  };
}
