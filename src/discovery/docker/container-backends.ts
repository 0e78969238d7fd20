/**
 * Decides which backends a container has, from its labels, ports and networks. Only containers with a label `opengslb.*` or `traefik.*` are
 * considered. What cannot be decided is a problem with a remedy, and never an assumption. `container-routes.ts` decides the names.
 *
 *     port of the container
 *     that of the route, else opengslb.port, else its only exposed TCP port; any other case: problem
 *
 *     address                                                             backend
 *     agent.docker.network, and the container is in it                    its address there, port of the container
 *     agent.docker.network, and it is not                                 problem
 *     the container uses the network of another one                       as below, with the addresses and published ports of that one
 *     the container uses the network of the host                          address of the host, port of the container
 *     port published on all addresses, or on that of the host             address of the host, published port
 *     port published on another address, which is not loopback            that address, published port
 *     port not published, or on loopback only                             problem
 *
 * A container with the name of a wildcard is a reverse proxy. DNS answers with its address, so in place of the address of the host it has
 * each public address. At port 80 or 443 it stays a backend whatever its labels for Traefik are: all services depend on it.
 */
import type { z } from 'zod';
import { closestMatch } from '../../events/closest-match.ts';
import type { DockerSettings } from '../../events/settings/discovery.ts';
import { healthCheck, onlyOnAgents } from '../../events/settings/health-check.ts';
import { address as addressSchema, port as portSchema, serviceName } from '../../events/values/scalars.ts';
import { containerIn, definitionsWithout, isRefused, middlewareOf } from '../../labels/label-middlewares.ts';
import { fitsLimits } from '../../labels/label-routers.ts';
import { type LabelProblem, labelProblem } from '../../labels/label-table.ts';
import type { Container } from './container.ts';
import { type ContainerRoute, routesOf, traefikLabelsOf } from './container-routes.ts';
import { baseOf, type DerivedName } from './derived-names.ts';

/** End of the name of a container of `opengslb deploy` once its successor is healthy. */
export const replacedSuffix = '.previous';

export interface ContainerBackend {
  readonly service: string;
  readonly address: string;
  readonly port: number;
  readonly weight: number;
  /** Path that the agent requests as well; null: it only connects. */
  readonly healthPath: string | null;
  readonly labels: ContainerRoute['labels'];
}

export type ContainerProblem = LabelProblem;

export interface ContainerResult {
  readonly backends: readonly ContainerBackend[];
  readonly problems: readonly ContainerProblem[];
}

export interface BackendPlace extends Pick<DockerSettings, 'network'> {
  /** Address at which other hosts reach published ports; undefined: not configured. */
  readonly hostAddress: string | undefined;
  /** Addresses at which clients reach this host. */
  readonly publicAddresses: readonly string[];
}

/** Whether the labels ask for a backend. */
export function isSelected({ labels }: Pick<Container, 'labels'>): boolean {
  return traefikLabelsOf(labels).length > 0 || Object.keys(labels).some((label) => label.startsWith('opengslb.'));
}

const prefix = 'opengslb.';
const knownLabels: readonly string[] = ['service', 'port', 'weight', 'health.path'];

/** A misspelled label would leave its default, such as another name, without an error. */
function unknownLabels(labels: Container['labels']): readonly ContainerProblem[] {
  const own = Object.keys(labels).flatMap((label) => (label.startsWith(prefix) ? [label.slice(prefix.length)] : []));
  return own
    .filter((label) => !knownLabels.includes(label))
    .map((label) => {
      if (/^health\.(?:command|cmd|exec|script)$/.test(label))
        return { reason: onlyOnAgents, remedy: `remove the label ${prefix}${label}, and use HEALTHCHECK of the container` };
      const meant = closestMatch(label, knownLabels);
      const use = meant === undefined ? `one of ${knownLabels.map((known) => prefix + known).join(', ')}` : prefix + meant;
      return { reason: `the label ${prefix}${label.slice(0, 200)} is unknown`, remedy: `use ${use}, and create the container again` };
    });
}

const defaultWeight = 100;
const weightMax = 2 ** 31 - 1;

/** `derived`: its name if the labels have none. */
export function backendsOf(container: Container, place: BackendPlace, derived?: DerivedName): ContainerResult {
  const { labels } = container;
  const misspelled = unknownLabels(labels);
  if (misspelled.length > 0) return { backends: [], problems: misspelled };
  const { routes, problems: ofRoutes } = routesOf(container, derived);
  const problems = [...ofRoutes];
  const located = (route: ContainerRoute) => locate(container, place, route);
  const definitions = definitionsWithout(traefikLabelsOf(labels).filter(middlewareOf), isRefused);
  const ofProxy = { isHttp: true, labels: fitsLimits(definitions) ? definitions : [] };
  const proxies = (labels['opengslb.service'] ?? '')
    .split(',')
    .flatMap((name) => nameOf(name.trim()) ?? [])
    .filter((service) => service.startsWith('*.'))
    .map((service) => located({ service, port: routes.find((route) => route.service === service)?.port, ...ofProxy }))
    .filter(({ at }) => 'port' in at && [80, 443].includes(at.port));
  const others = routes.filter((route) => !proxies.some(({ service }) => service === route.service)).map(located);
  const stray = definitions.find((label) => [...proxies, ...others].every(({ port }) => asksElsewhere(label, container, port)));
  if (stray !== undefined && routes.length + proxies.length > 0) {
    const remedy =
      'define the middleware on the container that it names, with the port of one of its routers, or use a URL such as https://auth.example.com/';
    problems.push(
      labelProblem(stray.split('=', 1)[0] as string, 'leads to no backend of this container, and other hosts cannot resolve it', remedy),
    );
  }
  const found = [...proxies, ...(stray === undefined ? others : [])];
  for (const { at } of found) if ('reason' in at && !problems.some(({ reason }) => reason === at.reason)) problems.push(at);
  const weight = labelValue(labels['opengslb.weight'], weightOf, defaultWeight);
  if (weight === undefined) problems.push(invalidLabel('opengslb.weight', `a whole number from 0 to ${weightMax}`));
  const healthPath = labelValue(labels['opengslb.health.path'], pathOf, null);
  if (healthPath === undefined) problems.push(invalidLabel('opengslb.health.path', 'a path such as /healthz'));
  if (weight === undefined || healthPath === undefined) return { backends: [], problems };
  // Clients connect to a proxy: it has the public addresses of the host.
  const addressesOf = (service: string, address: string) =>
    service.startsWith('*.') && address === place.hostAddress && place.publicAddresses.length > 0 ? place.publicAddresses : [address];
  // Without one of its routers, the requests of that one would match another, and bypass its middlewares.
  const isComplete = (service: string) => found.every((route) => route.service !== service || !('reason' in route.at));
  const hasHttp = found.some(({ isHttp }) => isHttp);
  const backends = found.flatMap(({ service, at, labels, isHttp }) =>
    'reason' in at || !isComplete(service)
      ? []
      : addressesOf(service, at.address).map((address) => ({
          service,
          address,
          port: at.port,
          weight,
          healthPath: isHttp || !hasHttp ? healthPath : null,
          labels,
        })),
  );
  return { backends, problems };
}

const invalidLabel = (label: string, expected: string): ContainerProblem => {
  return { reason: `the label ${label} is invalid`, remedy: `set it to ${expected}, and create the container again` };
};

/** Undefined: the label is invalid. */
function labelValue<T, D>(text: string | undefined, parse: (text: string) => T | undefined, missing: D): T | D | undefined {
  return text === undefined ? missing : parse(text.trim());
}

const parsedBy =
  <Schema extends z.ZodType>(schema: Schema) =>
  (value: unknown): z.output<Schema> | undefined =>
    schema.safeParse(value).data;
const wholeNumber = (text: string) => (/^\d{1,10}$/.test(text) ? Number(text) : undefined);
const pathOf = parsedBy(healthCheck.shape.path.unwrap());
const nameOf = parsedBy(serviceName);
const portOf = (text: string) => parsedBy(portSchema)(wholeNumber(text));

function weightOf(text: string): number | undefined {
  const weight = wholeNumber(text);
  return weight !== undefined && weight <= weightMax ? weight : undefined;
}

type Endpoint = Pick<ContainerBackend, 'address' | 'port'>;

interface LocatedRoute extends ContainerRoute {
  readonly at: Endpoint | ContainerProblem;
}

/** Whether the label makes `forwardauth` ask a container, and not this one at this port. */
function asksElsewhere(label: string, container: Container, port: number | undefined): boolean {
  const asked = containerIn(/^[^=]+\.forwardauth\.address=(.*)/i.exec(label)?.[1]?.trim() ?? '');
  return (
    asked !== undefined && !(asked.port === port && [container.name.toLowerCase(), baseOf(container)].includes(asked.name.toLowerCase()))
  );
}

/** With the labels as other hosts need them: UDP ports are the published ones, and a container in `forwardauth` is this backend. */
function locate(container: Container, place: BackendPlace, route: ContainerRoute): LocatedRoute {
  const port = containerPortOf(container, route);
  if (typeof port !== 'number') return { ...route, at: port };
  let at = endpointOf(container, place, port, 'tcp');
  const labels = definitionsWithout(route.labels, (label) => asksElsewhere(label, container, port)).map((label) => {
    const [, name, value] = /^(traefik\.udp\.services\.[^=]+)=(.*)/i.exec(label) ?? [];
    if (name === undefined || 'reason' in at) return label;
    const udp = endpointOf(container, place, Number(value), 'udp');
    if ('reason' in udp) at = udp;
    else if (udp.address !== at.address)
      at = labelProblem(name, `is a port at ${udp.address}`, `publish it at ${at.address}, like the TCP port`);
    else return `${name}=${udp.port}`;
    return label;
  });
  return { ...route, port, at, labels };
}

function endpointOf(
  container: Container,
  { network, hostAddress }: BackendPlace,
  port: number,
  transport: 'tcp' | 'udp',
): Endpoint | ContainerProblem {
  if (network !== undefined) {
    const address = parsedBy(addressSchema)((container.networkOwner ?? container).networks[network]);
    if (address !== undefined) return { address, port };
    return {
      reason: `it has no address in the Docker network ${network}`,
      remedy: `connect it with "docker network connect ${network} ${(container.networkOwner ?? container).name}"`,
    };
  }
  const { ports, udpPorts = [], isOnHostNetwork } = container.networkOwner ?? container;
  const published = (transport === 'udp' ? udpPorts : ports).find((known) => known.port === port)?.published ?? [];
  const isHere = ({ address }: { readonly address: string }) => isUnspecified(address) || address === hostAddress;
  // Docker may select another port for IPv6 than for IPv4.
  const isSameFamily = ({ address }: { readonly address: string }) => address.includes(':') === hostAddress?.includes(':');
  const here = published.filter(isHere);
  const onHost = isOnHostNetwork ? { port } : (here.find(isSameFamily) ?? here[0]);
  if (onHost !== undefined && hostAddress !== undefined) return { address: hostAddress, port: onHost.port };
  const elsewhere = published.find(({ address }) => !isUnspecified(address) && !isLoopback(address));
  const address = parsedBy(addressSchema)(elsewhere?.address);
  if (elsewhere !== undefined && address !== undefined) return { address, port: elsewhere.port };
  if (onHost !== undefined)
    return { reason: 'the address of this host is unknown', remedy: 'set agent.host.private_address, or agent.docker.network' };
  const ofOwner = container.networkOwner === undefined ? '' : ` of ${container.networkOwner.name}, whose network it uses`;
  const written = transport === 'udp' ? `${port}/udp` : port;
  const remedy = `publish it, for example with "ports: ['${written}']"${ofOwner} in Compose, or set agent.docker.network`;
  return { reason: `port ${written} is ${published.length === 0 ? 'not published' : 'published on loopback only'}`, remedy };
}

const isUnspecified = (address: string) => address === '0.0.0.0' || address === '::';
const isLoopback = (address: string) => address.startsWith('127.') || address === '::1';

function containerPortOf({ labels, ports }: Container, route: ContainerRoute): number | ContainerProblem {
  if (route.port !== undefined) return route.port;
  const purpose = route.labels.some((label) => /^traefik\.udp\./i.test(label)) ? 'a TCP port that shows the health' : 'the port';
  const remedy = `set the label opengslb.port to ${purpose} of the application in the container`;
  const own = labels['opengslb.port'];
  if (own !== undefined) return portOf(own.trim()) ?? invalidLabel('opengslb.port', 'a port from 1 to 65535');
  const [only, ...others] = ports;
  if (only !== undefined && others.length === 0) return only.port;
  const reason =
    only === undefined
      ? 'it exposes no TCP port'
      : `it exposes several ports: ${ports
          .map(({ port }) => port)
          .join(', ')
          .slice(0, 200)}`;
  return { reason, remedy };
}
