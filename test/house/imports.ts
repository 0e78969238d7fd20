/** Import rules: the nineteen folders depend on each other in one direction, files have no cycles, and each package has few importers. */
import { dirname, join } from 'node:path/posix';
import type { Import, Rule, Source } from './parsed-source.ts';

const core = ['base', 'events', 'projections', 'commands'];
const engine = [...core, 'platform', 'engine'];
const programs = [...engine, 'native', 'cluster', 'migrations', 'dns', 'inputs', 'history', 'outputs', 'api', 'nodes'];

/** What each folder of `src/` may import, from the bottom up. A folder that is not listed does not exist. */
const folders: Readonly<Record<string, readonly string[]>> = {
  base: [],
  events: ['base'],
  projections: ['base', 'events'],
  commands: core,
  native: ['base'],
  platform: ['base', 'events', 'native'],
  engine,
  cluster: engine,
  migrations: [...engine, 'cluster'],
  dns: [...engine, 'native', 'cluster'],
  inputs: [...engine, 'native', 'cluster', 'migrations', 'dns'],
  history: [...engine, 'cluster', 'migrations', 'dns', 'inputs'],
  outputs: [...engine, 'cluster', 'dns', 'inputs', 'history'],
  api: [...engine, 'cluster', 'migrations', 'dns', 'inputs', 'history'],
  nodes: [...engine, 'native', 'cluster', 'migrations', 'dns', 'inputs', 'history', 'outputs', 'api'],
  dashboard: ['base', 'events', 'projections', 'history', 'api/operations'],
  demo: programs,
  cli: programs,
  simulation: [...programs, 'demo', 'cli'],
  'cli/commands': [...programs, 'demo', 'cli', 'simulation'],
};

/** The commands and the files that load them are a layer of their own, above the rest of `cli`. */
const commandLayer = /^src\/cli\/(commands\/|(main|program|command-line|machine-command-line)\.ts$)/;

interface Room {
  /** Folders (with `/` at the end) and files that may import the package. */
  readonly rooms: readonly string[];
  /** In how many files at most; undefined: no limit. */
  readonly files?: number;
}

/** Where each third-party package may be imported. A package that is not here has no room yet, and needs one first. */
export const rooms: Readonly<Record<string, Room>> = {
  '@fastify/websocket': { rooms: ['src/api/', 'src/nodes/features/events/'] },
  '@msgpack/msgpack': {
    rooms: [
      'src/events/',
      'src/engine/log/',
      'src/projections/snapshot.ts',
      'src/cluster/identity/agent-messages.ts',
      'src/cluster/gossip/wire/msgpack.ts',
    ],
  },
  '@peculiar/asn1-schema': { rooms: ['src/cluster/identity/certificate.ts'] },
  '@peculiar/asn1-x509': { rooms: ['src/cluster/identity/certificate.ts'] },
  'classic-level': { rooms: ['src/engine/log/level-log.ts', 'src/engine/log/level-records.ts', 'src/engine/log/damaged-store.ts'] },
  commander: { rooms: ['src/cli/'] },
  croner: { rooms: ['src/projections/monitors/schedule.ts'] },
  'dns-packet': {
    rooms: [
      'src/dns/',
      'src/demo/',
      'src/simulation/judge/',
      'src/simulation/moving/',
      'src/simulation/publishing/served-zone.ts',
      'src/inputs/health/checks/dns-check.ts',
    ],
  },
  fastify: { rooms: ['src/api/', 'src/nodes/features/'] },
  'fastify-type-provider-zod': { rooms: ['src/api/'] },
  'ipaddr.js': { rooms: ['src/'] },
  jose: { rooms: ['src/api/http/token-signature.ts'] },
  'json-p3': { rooms: ['src/platform/compile-condition.ts', 'src/inputs/health/checks/conditions.ts'] },
  koffi: { rooms: ['src/native/'], files: 1 },
  'mmdb-lib': { rooms: ['src/dns/geography/'], files: 1 },
  'modern-tar': { rooms: ['src/engine/backup/'], files: 1 },
  nodemailer: { rooms: ['src/outputs/notifications/'], files: 1 },
  pg: { rooms: ['src/platform/'], files: 1 },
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
  '@exodus/bytes': { rooms: ['src/base/saved-text.ts'] },
  '@noble/hashes': { rooms: ['src/dashboard/browser/crypto.ts'] },
  'd3-geo': { rooms: ['src/dashboard/views/clients/world.ts'] },
  'fast-string-width': { rooms: ['src/cli/terminal/table.ts'] },
  'html-encoding-sniffer': { rooms: ['src/inputs/health/checks/http-charset.ts'] },
  minisearch: { rooms: ['src/platform/manual/search.ts'] },
  preact: { rooms: ['src/dashboard/'] },
  'topojson-client': { rooms: ['src/dashboard/views/clients/world.ts'] },
  uplot: { rooms: ['src/dashboard/parts/time-chart.tsx'] },
  'world-atlas': { rooms: ['src/dashboard/views/clients/world.ts'] },
};

const isOurs = (specifier: string) => specifier.startsWith('.');
const isBuiltin = (specifier: string) => specifier.startsWith('node:');
const folderOf = (path: string) => (commandLayer.test(path) ? 'cli/commands' : (path.split('/')[1] ?? ''));
const target = (source: Source, { specifier }: Import) => join(dirname(source.path), specifier);

/** `fastify/types` and `@fastify/websocket/x` without what follows the package. */
function packageOf(specifier: string): string {
  return specifier
    .split('/')
    .slice(0, specifier.startsWith('@') ? 2 : 1)
    .join('/');
}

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
        const isIn = (folder: string) => folder === to || (folder.includes('/') && target(source, entry).startsWith(`src/${folder}/`));
        return [from, ...allowed].some(isIn) ? [] : [`${source.path}:${entry.line}: ${from} may not import ${to} (${entry.specifier})`];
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

/** A judge that used the rules of the product would agree with their mistakes. */
export const theJudgeIsIndependent: Rule = (sources) =>
  sources
    .filter(({ path }) => path.startsWith('src/simulation/judge/'))
    .flatMap((source) =>
      source.imports
        .filter((entry) => /^src\/(projections|commands|engine|nodes)\//.test(target(source, entry)))
        .map(({ line, specifier }) => `${source.path}:${line}: the judge may not import ${specifier}`),
    );

/** A decision that read the state would mix the sources of evidence into its rules, and its inputs could not be enumerated. */
export const decisionsReadNoState: Rule = (sources) =>
  sources
    .filter(({ path }) => path.startsWith('src/projections/decision/'))
    .flatMap((source) =>
      source.imports
        .filter((entry) => target(source, entry) === 'src/projections/state.ts')
        .map(({ line }) => `${source.path}:${line}: a decision may not import the state; add the value to Condition or Contest`),
    );

const ruleFolders =
  /^src\/(cluster\/health|projections\/(agents|answers|decision|freezes|health|kubernetes|outliers|overrides|routing|servers|traffic-moves))\//;
const statusFiles = /^src\/projections\/servers\/(status|effective-status|plain-statuses)\.ts$/;
const rulesAmong = (sources: readonly Source[]) => sources.filter(({ path }) => ruleFolders.test(path) && !statusFiles.test(path));

/** The status mixes requests with observations, so a rule that read it would have to guess its sources. */
export const rulesReadNoStatus: Rule = (sources) =>
  rulesAmong(sources).flatMap((source) =>
    source.imports
      .filter((entry) => statusFiles.test(target(source, entry)))
      .map(({ line }) => `${source.path}:${line}: a rule may not read a status; use the condition, and move text to projections/explain`),
  );

/** A rule that asked for the kind of a server would not say which property of that kind it relies on. */
export const rulesReadTraits: Rule = (sources) =>
  rulesAmong(sources)
    .filter(({ path }) => path !== 'src/projections/servers/traits.ts' && !path.startsWith('src/projections/kubernetes/'))
    .flatMap(({ path, imports }) =>
      imports
        .filter(({ names }) => names?.includes('isOfCluster'))
        .map(({ line }) => `${path}:${line}: a rule may not call isOfCluster; use or add a property in servers/traits.ts`),
    );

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
