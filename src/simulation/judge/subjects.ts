/** What people can change, as the judge records it. The absence of a subject is the value undefined. */
import { joinHostPort } from '../../base/values/host-port.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Domain } from '../../events/settings/domains.ts';
import type { Region } from '../../events/settings/regions.ts';
import type { Endpoint } from '../world/servers.ts';

export interface ListedServer extends Endpoint {
  readonly region: string;
  readonly weight: number;
  readonly health_check?: Region['health_check'] | undefined;
}

/** The comments give the `name` of each kind. The `service` is empty where a subject concerns all names. */
export interface Values {
  /** Empty. */
  domain: Domain;
  /** Its name. */
  region: Omit<Region, 'servers'>;
  /** `address:port` */
  server: ListedServer;
  /** Its overwatch; the value is its addresses. */
  host: readonly string[];
  /** The address. */
  override: string;
  /** An address, agent or region. */
  drain: true;
  /** Empty. */
  freeze: true;
  /** A host or a name; empty for everything. */
  mute: true;
  /** Empty; the value is a region or an address. */
  shift: string;
  primary: string;
  /** `name type`; the value is the data of its records. */
  record: string;
  /** A network of clients; the value is their region. */
  network: string;
  /** A country, or an autonomous system such as `AS64500`; the value is the region that lists it. */
  place: string;
  /** The agent. The `service` of a leave is its reason. */
  'agent-drain': true;
  'agent-leave': true;
}

export type Kind = keyof Values;

export interface Subject<K extends Kind = Kind> {
  readonly kind: K;
  readonly service: string;
  readonly name: string;
}

export const keyOf = ({ kind, service, name }: Subject): string => `${kind} ${service} ${name}`;

/** A change of one subject. */
export interface Edit<K extends Kind = Kind> extends Subject<K> {
  /** Several: the judge cannot know which. */
  readonly values: readonly (Values[K] | undefined)[];
  /** Of a change of some parts: what it makes of the value that a concurrent change has left. */
  revise?(value: Values[K] | undefined): Values[K] | undefined;
  /** True time. */
  readonly expiresAt?: number | undefined;
}

export const edit = <K extends Kind>(kind: K, service: string, name: string, ...values: (Values[K] | undefined)[]): Edit<K> => ({
  kind,
  service,
  name,
  values,
});

export interface CommandLine {
  readonly name: string;
  /** The words after the name, without options. */
  readonly words: readonly string[];
  readonly options: Readonly<Record<string, string | undefined>>;
}

export type AppliedFile = Pick<Configuration, 'regions' | 'domains'>;

export const placesOf = ({ countries, asns = [] }: Values['region']): readonly string[] => [...countries, ...asns.map((asn) => `AS${asn}`)];

/** The addresses of DNS names are not known, so such servers are left out. */
export function editsOfFile({ regions, domains }: AppliedFile): readonly Edit[] {
  return [
    ...domains.map((domain) => edit('domain', domain.name, '', domain)),
    ...regions.flatMap(({ servers, ...region }) => [
      edit('region', '', region.name, region),
      ...placesOf(region).map((place) => edit('place', '', place, region.name)),
      ...servers.flatMap(({ service, address, port, weight, health_check }) =>
        address === undefined
          ? []
          : edit('server', service, joinHostPort(address, port), { address, port, weight, health_check, region: region.name }),
      ),
    ]),
  ];
}

export function editsOfConfiguration(configuration: Configuration): readonly Edit[] {
  const { custom_mappings: mappings } = configuration.overwatch.geolocation;
  return [...editsOfFile(configuration), ...mappings.map(({ cidr, region }) => edit('network', '', cidr, region))];
}
