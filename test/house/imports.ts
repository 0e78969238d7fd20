/** Import rules: folders depend on each other in one direction, without cycles, and each third-party package is imported in few places. */
import { dirname, join } from 'node:path/posix';
import type { Import, Rule, Source } from './source.ts';

/** What each folder of `src/` may import, from the bottom up, besides `errors`. A folder that is not listed does not exist. */
const folders: Readonly<Record<string, readonly string[]>> = {
  errors: [],
  compatibility: [],
  events: [],
  projections: ['events'],
  commands: ['projections', 'events'],
  native: [],
  platform: ['native', 'events'],
  log: ['events', 'platform'],
  backup: ['log', 'events', 'platform'],
  engine: ['log', 'commands', 'projections', 'events', 'platform'],
  peers: ['engine', 'identity', 'log', 'commands', 'projections', 'events', 'platform'],
  gossip: ['projections', 'events', 'platform'],
  geography: ['projections', 'events', 'platform'],
  identity: ['events', 'platform'],
  labels: ['projections', 'events'],
  discovery: ['labels', 'events', 'platform'],
  deployment: ['discovery', 'events', 'platform'],
  health: ['discovery', 'commands', 'projections', 'events', 'native', 'platform'],
  latency: ['events', 'native', 'platform'],
  connections: ['projections', 'events', 'native', 'platform'],
  uptime: ['log', 'projections', 'events', 'platform'],
  traffic: ['projections', 'events', 'platform'],
  leases: ['events', 'platform'],
  exporters: ['leases', 'log', 'events', 'platform'],
  publishers: ['labels', 'dns', 'engine', 'leases', 'commands', 'projections', 'events', 'platform'],
  notifications: ['peers', 'health', 'projections', 'events', 'platform'],
  dns: ['peers', 'engine', 'geography', 'identity', 'log', 'commands', 'projections', 'events', 'native', 'platform'],
  'agent-sessions': ['labels', 'engine', 'gossip', 'identity', 'commands', 'projections', 'events', 'platform'],
  metrics: [
    'compatibility',
    'agent-sessions',
    'dns',
    'engine',
    'exporters',
    'gossip',
    'health',
    'leases',
    'log',
    'notifications',
    'publishers',
    'projections',
    'events',
    'platform',
  ],
  history: ['dns', 'engine', 'geography', 'log', 'commands', 'projections', 'events', 'platform'],
  'status-page': ['history', 'events', 'platform'],
  dashboard: ['traffic', 'compatibility', 'history', 'log', 'projections', 'events'],
  configuration: ['compatibility', 'dns', 'engine', 'geography', 'identity', 'commands', 'projections', 'events', 'platform'],
  api: [
    'peers',
    'compatibility',
    'agent-sessions',
    'configuration',
    'dns',
    'engine',
    'geography',
    'gossip',
    'health',
    'history',
    'identity',
    'leases',
    'log',
    'notifications',
    'publishers',
    'commands',
    'projections',
    'events',
    'platform',
  ],
  nodes: [
    'uptime',
    'traffic',
    'status-page',
    'labels',
    'peers',
    'backup',
    'compatibility',
    'agent-sessions',
    'api',
    'configuration',
    'discovery',
    'dns',
    'engine',
    'exporters',
    'geography',
    'gossip',
    'health',
    'history',
    'identity',
    'latency',
    'connections',
    'leases',
    'log',
    'notifications',
    'publishers',
    'metrics',
    'commands',
    'projections',
    'events',
    'native',
    'platform',
  ],
  demo: ['dns', 'engine', 'geography', 'identity', 'log', 'projections', 'events', 'native', 'platform'],
  simulation: [
    'nodes',
    'agent-sessions',
    'configuration',
    'engine',
    'gossip',
    'health',
    'history',
    'identity',
    'leases',
    'log',
    'publishers',
    'commands',
    'projections',
    'events',
    'platform',
  ],
  cli: [
    'traffic',
    'backup',
    'compatibility',
    'demo',
    'simulation',
    'nodes',
    'api',
    'configuration',
    'commands',
    'deployment',
    'discovery',
    'publishers',
    'engine',
    'exporters',
    'gossip',
    'health',
    'history',
    'log',
    'projections',
    'events',
    'platform',
  ],
};

interface Room {
  /** Folders (with `/` at the end) and files that may import the package. */
  readonly rooms: readonly string[];
  /** In how many files at most; undefined: no limit. */
  readonly files?: number;
}

/** Where each third-party package may be imported. A package that is not here has no room yet, and needs one first. */
export const rooms: Readonly<Record<string, Room>> = {
  '@fastify/websocket': { rooms: ['src/api/'] },
  '@msgpack/msgpack': {
    rooms: ['src/events/', 'src/engine/log/', 'src/projections/snapshot.ts', 'src/cluster/identity/agent-messages.ts'],
  },
  '@peculiar/asn1-schema': { rooms: ['src/cluster/identity/certificate.ts'] },
  '@peculiar/asn1-x509': { rooms: ['src/cluster/identity/certificate.ts'] },
  'classic-level': { rooms: ['src/engine/log/level-log.ts', 'src/engine/log/level-records.ts', 'src/engine/log/damaged-store.ts'] },
  'cli-table3': { rooms: ['src/cli/'] },
  commander: { rooms: ['src/cli/'] },
  croner: { rooms: ['src/projections/monitors/schedule.ts'] },
  'dns-packet': { rooms: ['src/dns/', 'src/cli/demo/', 'src/inputs/health/checks/dns-check.ts'] },
  fastify: { rooms: ['src/api/'] },
  'fastify-type-provider-zod': { rooms: ['src/api/'] },
  'ipaddr.js': { rooms: ['src/'] },
  'json-p3': { rooms: ['src/platform/compile-condition.ts', 'src/inputs/health/checks/conditions.ts'] },
  koffi: { rooms: ['src/native/'] },
  'mmdb-lib': { rooms: ['src/dns/geography/'], files: 1 },
  'modern-tar': { rooms: ['src/engine/backup/'], files: 1 },
  nodemailer: { rooms: ['src/outputs/notifications/'], files: 1 },
  pg: { rooms: ['src/platform/'], files: 1 },
  picocolors: { rooms: ['src/cli/'] },
  pino: { rooms: ['src/platform/'], files: 1 },
  'prom-client': { rooms: ['src/outputs/metrics/'], files: 1 },
  re2js: { rooms: ['src/platform/compile-condition.ts'] },
  'tough-cookie': { rooms: ['src/inputs/health/checks/http-cookies.ts'] },
  ws: { rooms: ['src/inputs/health/checks/websocket-check.ts'] },
  yaml: { rooms: ['src/inputs/configuration/'] },
  zod: { rooms: ['src/'] },
};

/** Where packages may be imported that the build bundles, so that the program does not depend on them. */
export const bundledRooms: Readonly<Record<string, Room>> = {
  preact: { rooms: ['src/dashboard/'] },
  uplot: { rooms: ['src/dashboard/parts/time-chart.tsx'] },
};

const isOurs = (specifier: string) => specifier.startsWith('.');
const isBuiltin = (specifier: string) => specifier.startsWith('node:');
const folderOf = (path: string) => path.split('/')[1] ?? '';
const target = (source: Source, { specifier }: Import) => join(dirname(source.path), specifier);

/** `fastify/types` and `@fastify/websocket/x` without what follows the package. */
function packageOf(specifier: string): string {
  return specifier
    .split('/')
    .slice(0, specifier.startsWith('@') ? 2 : 1)
    .join('/');
}

/** The dashboard takes the types of a feature's responses from their schemas. */
const isResponseShape = (path: string) => /^src\/nodes\/features\/[^/]+\/shapes\.ts$/.test(path);

export const importsPointDown: Rule = (sources) =>
  sources.flatMap((source) =>
    source.imports
      .filter(({ specifier }) => isOurs(specifier))
      .flatMap((entry) => {
        const [from, to] = [folderOf(source.path), folderOf(target(source, entry))];
        const allowed = folders[from];
        if (allowed === undefined) return [`${source.path}:1: src/${from} is not listed in test/house/imports.ts`];
        if (!target(source, entry).startsWith('src/'))
          return [`${source.path}:${entry.line}: imports ${entry.specifier}, which is outside src`];
        return from === to || to === 'errors' || allowed.includes(to) || (from === 'dashboard' && isResponseShape(target(source, entry)))
          ? []
          : [`${source.path}:${entry.line}: ${from} may not import ${to} (${entry.specifier})`];
      }),
  );

/** Every cycle in a graph, as the path that closes it. */
function cyclesIn(edges: ReadonlyMap<string, Iterable<string>>): readonly (readonly string[])[] {
  const cycles: string[][] = [];
  const done = new Set<string>();
  const visit = (node: string, trail: readonly string[]) => {
    const start = trail.indexOf(node);
    if (start !== -1) cycles.push([...trail.slice(start), node]);
    if (start !== -1 || done.has(node)) return;
    for (const next of edges.get(node) ?? []) visit(next, [...trail, node]);
    done.add(node);
  };
  for (const node of edges.keys()) visit(node, []);
  return cycles;
}

const targetsOf = (source: Source) => source.imports.filter(({ specifier }) => isOurs(specifier)).map((entry) => target(source, entry));

/** Import paths that lead from a file back to itself. Types count as well: two files that need each other are one. */
export const noCircles: Rule = (sources) =>
  cyclesIn(new Map(sources.map((source) => [source.path, targetsOf(source)]))).map(
    (cycle) => `${cycle[0]}:1: imports itself: ${cycle.join(' -> ')}`,
  );

/** The same for folders, each by itself: a folder and one inside it are two. */
export const noCirclesOfFolders: Rule = (sources) => {
  const edges = new Map<string, Set<string>>();
  for (const source of sources) {
    const from = dirname(source.path);
    const to = edges.get(from) ?? new Set();
    for (const folder of targetsOf(source).map(dirname)) if (folder !== from) to.add(folder);
    edges.set(from, to);
  }
  return cyclesIn(edges).map((cycle) => `${cycle[0]}/: imports itself: ${cycle.join(' -> ')}`);
};

export const packagesKeepToTheirRooms: Rule = (sources) => {
  const users = new Map<string, Set<string>>();
  const complaints = sources.flatMap((source) =>
    source.imports
      .filter(({ specifier }) => !isOurs(specifier) && !isBuiltin(specifier))
      .flatMap(({ specifier, line }) => {
        const name = packageOf(specifier);
        const room = rooms[name] ?? bundledRooms[name];
        if (room === undefined) return [`${source.path}:${line}: ${name} has no room; give it one in test/house/imports.ts`];
        users.set(name, (users.get(name) ?? new Set()).add(source.path));
        const inside = room.rooms.some((place) => (place.endsWith('/') ? source.path.startsWith(place) : source.path === place));
        return inside ? [] : [`${source.path}:${line}: ${name} may be imported only in ${room.rooms.join(', ')}`];
      }),
  );
  const crowds = [...users].flatMap(([name, paths]) => {
    const most = rooms[name]?.files ?? Infinity;
    return paths.size <= most
      ? []
      : [`${[...paths].sort()[0]}:1: ${name} may be imported in ${most} file only, not in ${[...paths].sort().join(', ')}`];
  });
  return [...complaints, ...crowds];
};
