/** The labels for Traefik of the backends of each agent, with digests in place of their secrets, and where derived names come from. */

import type { Mutable } from '../../base/mutable.ts';
import type { LabelledBackend } from '../../events/agents/heartbeats.ts';
import type { DataOf } from '../../events/event.ts';
import type { Server } from '../servers/registry.ts';
import { backendKey } from './claims.ts';

/** agent -> `service endpoint` -> labels. */
export type ContainerLabels = ReadonlyMap<string, ReadonlyMap<string, LabelledBackend>>;

/** Returns the services of the backends. */
export function evolveLabels(labels: Mutable<ContainerLabels>, { agent, backends }: DataOf<'labels.changed'>): readonly string[] {
  const own = labels.getOrInsertComputed(agent, () => new Map());
  for (const backend of backends) {
    if (backend.labels.length > 0 || backend.derived !== undefined) own.set(backendKey(backend), backend);
    else own.delete(backendKey(backend));
  }
  if (own.size === 0) labels.delete(agent);
  return [...new Set(backends.map(({ service }) => service))];
}

/** Those of the agent that is assigned to the server; undefined: it has none. */
export function labelledOn(labels: ContainerLabels, server: Server): LabelledBackend | undefined {
  return server.agent === undefined ? undefined : labels.get(server.agent)?.get(backendKey(server));
}

/** Its labels for Traefik, to which `inputs/labels/label-routers.ts` gives their meaning; undefined: it has none. */
export function labelsOn(labels: ContainerLabels, server: Server): readonly string[] | undefined {
  const own = labelledOn(labels, server)?.labels;
  return own?.length === 0 ? undefined : own;
}
