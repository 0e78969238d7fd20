/**
 * The machines of the simulation: three sites with an overwatch and two servers each, with an agent on every server,
 * and outside the sites a DNS root server, the resolvers, and their clients.
 */
import type { Machine } from '../../src/demo/machines.ts';
import { ipv6Of, machine } from '../e2e/network-namespaces.ts';

export const zone = 'shop.world';
/** Answered with all six servers, which are registered by their agents. */
export const www = `www.${zone}`;
/** Answered with one server of the first healthy site, checked only by overwatches. */
export const db = `db.${zone}`;

export interface Site {
  readonly name: string;
  readonly overwatch: Machine;
  readonly servers: readonly [Machine, Machine];
}

function site(number: number): Site {
  return {
    name: `site-${number}`,
    overwatch: machine(`overwatch-${number}`, `10.20.${number}.53`),
    servers: [machine(`server-${number}a`, `10.20.${number}.11`), machine(`server-${number}b`, `10.20.${number}.12`)],
  };
}

export const sites = [site(1), site(2), site(3)] as const;
export const overwatches: readonly Machine[] = sites.map(({ overwatch }) => overwatch);
export const servers: readonly Machine[] = sites.flatMap((each) => each.servers);

export const rootServer = machine('root-server', '10.20.9.2');
/** Serves `world` in tests in which the root does not delegate the zone itself. */
export const parentServer = machine('parent-server', '10.20.9.3');
export const clientHost = machine('client-host', '10.20.9.100');
/** The scenario runs here, and queries the overwatches directly. */
export const observerAddress = '10.20.9.1';
export const resolverMachines = {
  unbound: machine('unbound', '10.20.9.11'),
  bind: machine('bind', '10.20.9.12'),
  knot: machine('knot', '10.20.9.13'),
} as const;
export type ResolverName = keyof typeof resolverMachines;

/** All machines outside the sites. */
export const outside: readonly Machine[] = [
  rootServer,
  clientHost,
  ...Object.values(resolverMachines),
  { name: 'observer', address: observerAddress, within: [] },
];

export const machinesOf = ({ overwatch, servers: own }: Site): readonly Machine[] => [overwatch, ...own];
export const addressesOf = (one: Machine): readonly string[] => [one.address, ipv6Of(one)];
