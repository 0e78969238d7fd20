/**
 * Decides under which names a container is served, and with which of its routers.
 *
 *     labels                                              names
 *     a label traefik.* that is not carried               none: problem
 *     traefik.*, but no traefik.enable, and no own name   none: problem
 *     opengslb.service                                    these; another name in a rule is a problem, and is not served
 *     an HTTP rule that is not bound to host names        none: problem
 *     more than names and ports, for a wildcard           none: problem
 *     rules                                               their host names, and the name with which a HostRegexp ends
 *     a router that takes entry points                    the first name of the other routers, else the derived name
 *     no router, or one without a rule                    the derived name
 *
 * With `traefik.enable=false` the other labels for Traefik do not apply, as in Traefik.
 */
import { serviceName } from '../../../base/values/scalars.ts';
import { middlewareOf, onlyDefine } from '../../labels/label-middlewares.ts';
import { hasNoOptions, type LabelRouter, labelRoutersOf, mayCertify } from '../../labels/label-routers.ts';
import { booleanOf, type LabelProblem, labelProblem } from '../../labels/label-table.ts';
import { conditionFor, hostsOf, isBound, parentsOf } from '../../labels/rule.ts';
import { type Container, isOneOff } from './container.ts';
import type { DerivedName } from './derived-names.ts';

type Labels = Container['labels'];

export interface ContainerRoute {
  readonly service: string;
  /** In the container; undefined: the labels for Traefik name none. */
  readonly port: number | undefined;
  /** Whether the port gets HTTP requests. */
  readonly isHttp: boolean;
  /** The labels of its routers and middlewares, as `name=value`. Without routers it gets all requests for the name, with no option. */
  readonly labels: readonly string[];
}

export interface ContainerRoutes {
  readonly routes: readonly ContainerRoute[];
  readonly problems: readonly LabelProblem[];
}

const enableOf = (labels: Labels) => Object.entries(labels).find(([label]) => label.toLowerCase() === 'traefik.enable')?.[1];

/** As `name=value`, in order. */
export function traefikLabelsOf(labels: Labels): readonly string[] {
  if (booleanOf(enableOf(labels) ?? '') === false) return [];
  return Object.entries(labels)
    .flatMap(([label, value]) => (/^traefik\./i.test(label) ? [`${label}=${value}`] : []))
    .sort();
}

const hasDefaultRule = ({ protocol, rule }: LabelRouter) => protocol === 'http' && rule === undefined;

export function needsDerivedName({ labels }: Pick<Container, 'labels'>): boolean {
  if (labels['opengslb.service'] !== undefined || isOneOff({ labels })) return false;
  const read = labelRoutersOf(traefikLabelsOf(labels));
  return 'routers' in read && (read.routers.some(hasDefaultRule) || read.routers.every(({ takesEntryPoints }) => takesEntryPoints));
}

const refuse = (...problems: readonly LabelProblem[]): ContainerRoutes => ({ routes: [], problems });
const ruleLabel = ({ protocol, name }: LabelRouter) => `traefik.${protocol}.routers.${name}.rule`;
const noName = { reason: 'it has no DNS name', remedy: 'set the label opengslb.service, or agent.docker.domain for all containers' };

export function routesOf({ labels }: Pick<Container, 'labels'>, derived: DerivedName | undefined): ContainerRoutes {
  const written = traefikLabelsOf(labels);
  const own = labels['opengslb.service']?.split(',').map((name) => name.trim());
  if (own === undefined && written.length > 0 && enableOf(labels) === undefined)
    return refuse(labelProblem('traefik.enable', 'is missing', 'set it to true, or to false if the labels for Traefik should not apply'));
  const read = labelRoutersOf(written);
  if ('problems' in read) return refuse(...read.problems);
  const ownPort = labels['opengslb.port']?.trim();
  const problems: LabelProblem[] = [];
  const byName = new Map<string, LabelRouter[]>();
  const valid = (names: readonly string[], source: string) =>
    names.flatMap((name) => {
      const { data } = serviceName.safeParse(name);
      const remedy = 'use a name such as app.example.com, in a rule or in the label opengslb.service';
      if (data === undefined) problems.push({ reason: `${name.slice(0, 253)} is not a DNS name (${source})`, remedy });
      return data ?? [];
    });
  const ownNames = own && valid(own, 'opengslb.service');
  for (const name of ownNames ?? []) byName.set(name, []);
  for (const router of read.routers.toSorted((one, other) => Number(one.takesEntryPoints) - Number(other.takesEntryPoints))) {
    const { rule, takesEntryPoints } = router;
    if (ownNames === undefined && rule !== undefined && !takesEntryPoints && !isBound(rule)) {
      const remedy = 'add Host(`NAME`) && to each alternative, end a HostRegexp with \\.NAME$, or list the names in opengslb.service';
      return refuse(labelProblem(ruleLabel(router), 'matches requests for any name', remedy));
    }
    const hosts = rule === undefined ? [] : valid([...new Set([...hostsOf(rule), ...parentsOf(rule)])], ruleLabel(router));
    const known = takesEntryPoints && byName.size > 0 ? [...byName.keys()].slice(0, 1) : ownNames;
    const isDerived = known === undefined && (rule === undefined || takesEntryPoints);
    if (isDerived && derived?.name === undefined) return refuse(derived?.problem ?? noName);
    const names = known ?? (isDerived ? valid([derived?.name ?? ''], 'name of the container') : hosts);
    for (const host of hosts.filter((name) => !names.includes(name)))
      problems.push(
        labelProblem(ruleLabel(router), `has ${host}, which is not served`, 'add it to opengslb.service, or remove that label'),
      );
    const foreign = router.certificates.flat().find((name) => !names.some((host) => mayCertify(host, name)));
    if (foreign !== undefined)
      return refuse(
        labelProblem(
          `traefik.${router.protocol}.routers.${router.name}.tls.domains`,
          `has ${foreign.slice(0, 253)}`,
          'use only names of the rule, their parents, and wildcards of these',
        ),
      );
    for (const name of names)
      if (rule === undefined || conditionFor(rule, name) !== false || parentsOf(rule).includes(name))
        byName.set(name, [...(byName.get(name) ?? []), router]);
  }
  if (derived?.problem !== undefined) problems.push(derived.problem);
  const routes = [...byName].flatMap(([service, named]): readonly ContainerRoute[] => {
    // The routers of an exact name precede a HostRegexp, whose middlewares they would bypass.
    const matches = ({ rule }: LabelRouter) => rule !== undefined && parentsOf(rule).length > 0 && conditionFor(rule, service) !== false;
    const routers = [...new Set([...named, ...read.routers.filter(matches)])];
    if (routers.length > 0) return routesFor(service, routers, written, ownPort !== undefined);
    // A name that no rule has: only rules that restrict nothing can apply to it.
    const isOpen = (router: LabelRouter) =>
      router.rule !== undefined && parentsOf(router.rule).length === 0 && hostsOf(router.rule).every((host) => isPlain(router, host));
    const ports = new Set(read.routers.map(({ port }) => port));
    if ((ports.size === 1 || ownPort !== undefined) && ports.size > 0 && read.routers.every(isOpen))
      return [{ service, port: ownPort === undefined ? [...ports][0] : undefined, isHttp: true, labels: [] }];
    problems.push(labelProblem('opengslb.service', `has ${service}, which no router matches`, 'add the name to a rule'));
    return [];
  });
  if (routes.length === 0 && problems.length === 0)
    return refuse(labelProblem('traefik.http.routers.*.rule', 'matches no request', 'correct it'));
  const wildcard = routes.find((route) => route.service.startsWith('*.') && !onlyDefine(route.labels))?.service;
  if (wildcard === undefined) return { routes, problems };
  return refuse({
    reason: `its labels traefik.* cannot apply to the wildcard ${wildcard}`,
    remedy: 'set them in publishers.traefik.services',
  });
}

const isPlain = (router: LabelRouter, name: string) =>
  hasNoOptions(router) && parentsOf(router.rule).length === 0 && (router.rule === undefined || conditionFor(router.rule, name) === true);

/**
 * One route for each TCP port, without the labels of the other routers. `opengslb.port` replaces the ports for HTTP. No check can tell
 * whether a UDP port works, so UDP routers join the first route, and share its health.
 */
function routesFor(
  service: string,
  routers: readonly LabelRouter[],
  written: readonly string[],
  hasOwnPort: boolean,
): readonly ContainerRoute[] {
  const portOf = (router: LabelRouter | undefined): number | undefined => {
    if (router?.protocol === 'udp') return portOf(routers.find(({ protocol }) => protocol !== 'udp'));
    return router?.protocol === 'http' && hasOwnPort ? undefined : router?.port;
  };
  return [...new Set(routers.map(portOf))].map((port) => {
    const own = routers.filter((router) => portOf(router) === port);
    const isOwn = (label: string) => {
      const [, protocol, kind] = label.toLowerCase().split('.');
      if (protocol === 'tcp' && kind === 'middlewares') return true;
      return own.some((router) => router.protocol === protocol && (kind !== 'routers' || router.name === label.split('.')[3]));
    };
    const labels = written.filter(own.every((router) => isPlain(router, service)) ? middlewareOf : isOwn);
    return { service, port, isHttp: own.some(({ protocol }) => protocol === 'http'), labels };
  });
}
