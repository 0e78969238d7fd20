/**
 * Compares the derived names of containers across hosts (`inputs/discovery/docker/derived-names.ts`). The results depend on the current claims
 * only, not on their order, so all overwatches agree. Names from labels are not compared.
 *
 *     two containers with the same base have           result
 *     the same project and name                        one service
 *     different projects, or different names           contested: their agents add the project to the name, for good
 *     different projects, and still the same name      neither gets requests
 */
import type { LabelledBackend } from '../../events/agents/heartbeats.ts';
import { type Server, serversOf } from '../servers/registry.ts';
import type { State } from '../state.ts';
import { type ContainerLabels, labelledOn } from './container-labels.ts';

/** The contested names to which the agent has yet to add a project. */
export function contestedNamesOf(labels: ContainerLabels, agent: string): readonly string[] {
  const projects = new Map<string, string>();
  for (const { service, derived } of labels.get(agent)?.values() ?? [])
    if (derived?.name === service && derived.project !== null) projects.set(service, derived.project);
  if (projects.size === 0) return [];
  const contested = new Set<string>();
  for (const backends of labels.values()) {
    for (const { service, derived } of backends.values()) {
      if (derived === undefined) continue;
      if (derived.name !== service && projects.has(derived.name)) contested.add(derived.name);
      if (projects.has(service) && projects.get(service) !== derived.project) contested.add(service);
    }
  }
  return [...contested];
}

/** Why the server gets no requests; undefined: no other application has its name. */
export function nameConflictOf({ labels, registry }: Pick<State, 'labels' | 'registry'>, server: Server): string | undefined {
  const own = labelledOn(labels, server)?.derived;
  if (own === undefined) return undefined;
  for (const other of serversOf(registry, server.service)) {
    const derived = labelledOn(labels, other)?.derived;
    if (derived !== undefined && derived.project !== own.project)
      return `its name is derived both from ${sourceText(own, server)} and from ${sourceText(derived, other)}: name one of them by a label`;
  }
  return undefined;
}

/** Why the name of the backend has its project in it; undefined: it has not. */
export function renamingOf(backend: LabelledBackend | undefined): string | undefined {
  if (backend?.derived === undefined || backend.derived.name === backend.service) return undefined;
  return `${backend.service} has its project in the name, because several applications had ${backend.derived.name}`;
}

const sourceText = ({ project }: NonNullable<LabelledBackend['derived']>, { agent }: Server) =>
  `${project === null ? 'a container without a project' : `the Compose project ${project}`} on ${agent}`;
