/**
 * Names for containers whose labels have none. The base is the Compose service, else the service of `opengslb deploy`, else the container.
 *
 *     container                                                    name
 *     of a project, and one outside it has or had the same base    BASE-PROJECT, as in Traefik, with the reason
 *     any other                                                    BASE
 *     its name was changed, and is that of another application     problem
 *
 * Characters that a host name cannot have become hyphens. Overwatches compare the containers of different hosts: `projections/agents/contested-names.ts`.
 */

import { serviceName } from '../../../base/values/scalars.ts';
import type { LabelledBackend } from '../../../events/agents/heartbeats.ts';
import type { LabelProblem } from '../../labels/label-table.ts';
import type { Container } from './container.ts';

/** Name of a service of `opengslb deploy`, whose container has another name while it is replaced. */
export const deployedServiceLabel = 'opengslb-deployment-service';

export interface DerivedName {
  /** Undefined: it has none. */
  readonly name: string | undefined;
  /** Overwatches compare this. */
  readonly source?: LabelledBackend['derived'];
  /** Why it has not the name of its base. */
  readonly problem?: LabelProblem;
}

type Named = Pick<Container, 'name' | 'labels'>;

export const baseOf = ({ name, labels }: Named): string =>
  (labels['com.docker.compose.service'] ?? labels[deployedServiceLabel] ?? name).toLowerCase();
const projectOf = ({ labels }: Named) => labels['com.docker.compose.project'] || undefined;
const isSameApplication = (one: Named, other: Named) => baseOf(one) === baseOf(other) && projectOf(one) === projectOf(other);
const hostName = (text: string) =>
  text
    .toLowerCase()
    .replaceAll(/[^a-z0-9.-]/g, '-')
    .replaceAll(/(?<=^|\.)-+|(?<!-)-+(?=\.|$)/g, '');

/** Names that several applications had at once. When one of them stops, the other must not take the name. */
export interface ContestedNames {
  has(name: string): boolean;
  add(name: string): void;
}

export interface Naming {
  readonly domain: string;
  /** Whether the configuration has this name, which then stays as it is. */
  readonly isListed: (name: string) => boolean;
  readonly contested: ContestedNames;
}

/** `all`: the containers that need a name. */
export function derivedNames<C extends Named>(all: readonly C[], { domain, isListed, contested }: Naming): ReadonlyMap<C, DerivedName> {
  const named = all.map((container) => {
    const [base, project] = [baseOf(container), projectOf(container)];
    const written = `${base}.${domain}`;
    const plain = isListed(written) ? written : `${hostName(base)}.${domain}`;
    if (all.some((other) => baseOf(other) === base && projectOf(other) !== project)) contested.add(plain);
    const hasProject = project !== undefined && contested.has(plain);
    const name = hasProject ? `${hostName(`${base}-${project}`)}.${domain}` : plain;
    const { data = name } = serviceName.safeParse(plain);
    const source = { name: data, project: project === undefined ? null : project.replaceAll(/[^\w.-]/g, '-').slice(0, 255) };
    return { container, hasProject, written, name, source };
  });
  const remedy = 'give it a name with a rule of Traefik, or with the label opengslb.service';
  return new Map(
    named.map(({ container, hasProject, written, name, source }): [C, DerivedName] => {
      const owner =
        name === written ? undefined : named.find((other) => other.name === name && !isSameApplication(other.container, container));
      if (owner !== undefined)
        return [container, { name: undefined, problem: { reason: `its name ${name} is also that of ${owner.container.name}`, remedy } }];
      if (!hasProject) return [container, { name, source }];
      const reason = `it is ${name} instead of ${written}, because a container outside its Compose project has or had that name, on this or another host`;
      return [container, { name, source, problem: { reason, remedy } }];
    }),
  );
}
