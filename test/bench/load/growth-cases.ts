/** What the benchmarks `growth` and `regions` run: the routes that read, the commands, and the pages of the dashboard. */
import { benchAddress } from './addresses.ts';

export const zone = 'growth.test';
export const nameAt = (index: number): string => `n${index}.${zone}`;
/** Of the first region. The second has the next one. */
export const webPort = 8081;
/** Each name has one server in each. */
export const regions = ['east', 'west'];
export const addressAt = (name: number, region: number): string => benchAddress((region << 16) + name + 1);

const [name, address] = [nameAt(0), addressAt(0, 0)];

/** For the routes of the OpenAPI document: by the part of the path before the parameter, or by the name of the parameter. */
export const pathValues: Readonly<Record<string, string>> = {
  service: name,
  server: `${address}:${webPort}`,
  zone,
  section: 'domain',
  'regions/name': 'east',
  'domains/name': name,
  'names/name': name,
  'servers/id': `${name}:${address}:${webPort}`,
};

/** Routes that need parameters, or that do other work with them. */
export const queries: Readonly<Record<string, readonly string[]>> = {
  '/availability': [`?services=${name}`],
  '/diff': ['?from=-5s'],
  '/drain-status': ['?region=east', `?addresses=${address}`],
  '/drift/sections': ['', '?answers=true'],
  '/geo/test': ['?ip=127.0.0.9'],
  '/hosts': ['', '?brief=true'],
  '/readiness': ['', '?compact=true'],
  '/services': ['', '?answers=true'],
  '/state': ['', '?limit=1000', '?at=-5s'],
  '/state/regions': ['', '?hosts=true'],
  '/traffic/history': ['', '?from=-35d&steps=180', '?from=-35d&steps=1000'],
  '/tokens/review': ['?name=growth'],
  // This node has no gossip.
  '/gossip/keys': [],
};

/** In this order, because each change is undone by a later command. `FOLDER` is that of the node. */
export const commands: readonly string[] = [
  'version',
  'status',
  `explain ${name}`,
  'traffic',
  'readiness',
  'state',
  'diff --from -5s',
  'zones list',
  'servers list',
  'servers list --json',
  'domains list',
  `domains show ${name}`,
  'domains decay',
  'regions list',
  'regions show east',
  'records list',
  'agents list',
  'peers list',
  'geo list',
  'publishers list',
  'dnssec status',
  'events tail',
  'events changes --since 5s',
  'config validate FOLDER/config.yaml',
  'config export',
  'config reload',
  'apply FOLDER/applied.yaml --dry-run',
  `overrides set ${name} ${address} down --reason growth`,
  'overrides list',
  `overrides clear ${name} ${address}`,
  `servers set ${name} ${address}:${webPort} --weight 50`,
  `servers add ${name} ${address}:${webPort + 1} --region west`,
  `servers remove ${name} ${address}:${webPort + 1}`,
  `domains set ${name} ttl=20`,
  'undo --reason growth',
  `domains add added.${zone} regions=east`,
  `domains remove added.${zone}`,
  `records set text.${zone} TXT growth`,
  `records remove text.${zone} TXT`,
  'geo set 127.8.0.0/16 east',
  'geo remove 127.8.0.0/16',
  `shift ${name} --to west --percent 10 --reason growth`,
  'shift list',
  `shift ${name} --end`,
  'freeze --for 10m --reason growth',
  'freeze list',
  'freeze --end',
  `drain ${address} --reason growth`,
  `undrain ${address}`,
  'drain east --reason growth --dry-run',
  'drain east --reason growth',
  'status --json',
  'undrain east',
  'regions set east health_check.timeout=4s --dry-run',
  'changes',
  'events export',
  'bundle --output FOLDER/incident.bundle',
];

export const pages: readonly string[] = [
  '',
  'records',
  'settings',
  'clients',
  'regions',
  'regions/east',
  `services/${name}`,
  'agents',
  'overwatches',
  'readiness',
  'changes',
  'timeline',
  'what-if',
  'publishers',
];

/** The rows that are repeated at the end, while all servers of the first region are down. */
export const repeatedWhenDown =
  /^(GET \/(state\?limit|state\/regions\?|problems|readiness|outages|metrics$)|status$|state$|page #\/(regions\/east)?$)/;
