/**
 * Decides which backends a container has, from its labels, ports and networks. Only containers with a label `opengslb.*` or `traefik.*` are
 * considered. What cannot be decided is a problem with a remedy, and never an assumption. `container-routes.ts` decides the names,
 * `container-endpoints.ts` the addresses.
 *
 *     port of the container
 *     that of the route, else opengslb.port, else its only exposed TCP port; any other case: problem
 *
 * A container with the name of a wildcard is a reverse proxy. At port 80 or 443 it stays a backend whatever its labels for Traefik are: all
 * services depend on it.
 */
import type { z } from 'zod';
import { closestMatch } from '../../../base/closest-match.ts';
import { port as portSchema, serviceName } from '../../../base/values/scalars.ts';
import { healthCheck, onlyOnAgents } from '../../../events/settings/health-check.ts';
import { containerIn, definitionsWithout, isRefused, middlewareOf } from '../../labels/label-middlewares.ts';
import { fitsLimits } from '../../labels/label-routers.ts';
import { booleanOf, type LabelProblem, labelProblem } from '../../labels/label-table.ts';
import { type Container, isOneOff, warpLabel, warpNetworkPrefix } from './container.ts';
import { type BackendPlace, type Endpoints, endpointsOf, isPublic } from './container-endpoints.ts';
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
  /** Set if the port is published at a public address, and neither a proxy nor the label `opengslb.exposed` explains that. */
  readonly isExposed?: true;
}

export type ContainerProblem = LabelProblem;

export interface ContainerResult {
  readonly backends: readonly ContainerBackend[];
  readonly problems: readonly ContainerProblem[];
}

/** Whether the labels ask for a backend. */
export function isEnabledByLabels({ labels }: Pick<Container, 'labels'>): boolean {
  return traefikLabelsOf(labels).length > 0 || Object.keys(labels).some((label) => label.startsWith('opengslb.'));
}

const prefix = 'opengslb.';
const knownLabels: readonly string[] = ['service', 'port', 'weight', 'health.path', 'exposed'];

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

/** Other programs start a container with this label without a gateway. */
function unroutedWarp({ labels, networks }: Container): readonly ContainerProblem[] {
  if (labels[warpLabel] !== 'true' || Object.keys(networks).some((name) => name.startsWith(warpNetworkPrefix))) return [];
  const reason = `it has the label ${warpLabel} and no WARP gateway, so it may use the address of this host`;
  return [{ reason, remedy: 'run it with "opengslb deploy" and a gateway (docs/warp.md), or remove the label' }];
}

const oneOff = {
  reason: 'it is a one-off container of "docker compose run", which gets no requests',
  remedy: 'start containers that serve with "docker compose up"',
};

const defaultWeight = 100;
const weightMax = 2 ** 31 - 1;

/** `derived`: its name if the labels have none. */
export function backendsOf(container: Container, place: BackendPlace, derived?: DerivedName): ContainerResult {
  if (isOneOff(container)) return { backends: [], problems: [oneOff] };
  const { labels } = container;
  const misspelled = unknownLabels(labels);
  if (misspelled.length > 0) return { backends: [], problems: misspelled };
  const { routes, problems: ofRoutes } = routesOf(container, derived);
  const problems = [...ofRoutes, ...unroutedWarp(container)];
  const located = (route: ContainerRoute) => locate(container, place, route);
  const definitions = definitionsWithout(traefikLabelsOf(labels).filter(middlewareOf), isRefused);
  const ofProxy = { isHttp: true, labels: fitsLimits(definitions) ? definitions : [] };
  const proxies = (labels['opengslb.service'] ?? '')
    .split(',')
    .flatMap((name) => nameOf(name.trim()) ?? [])
    .filter((service) => service.startsWith('*.'))
    .map((service) => located({ service, port: routes.find((route) => route.service === service)?.port, ...ofProxy }))
    .filter(({ at }) => 'endpoints' in at && at.endpoints.some(({ port }) => [80, 443].includes(port)));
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
  for (const { at } of found) {
    const problem = 'reason' in at ? at : at.omitted;
    if (problem !== undefined && !problems.some(({ reason }) => reason === problem.reason)) problems.push(problem);
  }
  const weight = labelValue(labels['opengslb.weight'], weightOf, defaultWeight);
  if (weight === undefined) problems.push(invalidLabel('opengslb.weight', `a whole number from 0 to ${weightMax}`));
  const healthPath = labelValue(labels['opengslb.health.path'], pathOf, null);
  if (healthPath === undefined) problems.push(invalidLabel('opengslb.health.path', 'a path such as /healthz'));
  const mayBeExposed = labelValue(labels['opengslb.exposed'], booleanOf, false);
  if (mayBeExposed === undefined) problems.push(invalidLabel('opengslb.exposed', 'true or false'));
  const isExposed = (service: string, port: number | undefined): boolean =>
    !mayBeExposed && !service.startsWith('*.') && port !== undefined && isPublic(container, place, port);
  if (weight === undefined || healthPath === undefined) return { backends: [], problems };
  // Without one of its routers, the requests of that one would match another, and bypass its middlewares.
  const isComplete = (service: string) => found.every((route) => route.service !== service || !('reason' in route.at));
  const hasHttp = found.some(({ isHttp }) => isHttp);
  const backends = found.flatMap(({ service, at, labels, isHttp, port: inContainer }) =>
    'reason' in at || !isComplete(service)
      ? []
      : at.endpoints.map(({ address, port }) => ({
          service,
          address,
          port,
          weight,
          healthPath: isHttp || !hasHttp ? healthPath : null,
          labels,
          ...(isExposed(service, inContainer) && { isExposed: true as const }),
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

interface LocatedRoute extends ContainerRoute {
  readonly at: Endpoints | ContainerProblem;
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
  const isProxy = route.service.startsWith('*.');
  let at = endpointsOf(container, place, { port, transport: 'tcp', isProxy });
  const labels = definitionsWithout(route.labels, (label) => asksElsewhere(label, container, port)).map((label) => {
    const [, name, value] = /^(traefik\.udp\.services\.[^=]+)=(.*)/i.exec(label) ?? [];
    if (name === undefined || 'reason' in at) return label;
    const udp = endpointsOf(container, place, { port: Number(value), transport: 'udp', isProxy });
    const [{ address }] = at.endpoints;
    if ('reason' in udp) at = udp;
    else if (udp.endpoints[0].address !== address)
      at = labelProblem(name, `is a port at ${udp.endpoints[0].address}`, `publish it at ${address}, like the TCP port`);
    else return `${name}=${udp.endpoints[0].port}`;
    return label;
  });
  return { ...route, port, at, labels };
}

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
