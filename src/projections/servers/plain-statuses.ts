/** The statuses of the servers of a service without their reasons, as a kept view (`kept-views.ts`) for those who count servers. */

import type { State } from '../state.ts';
import { sourcesOf } from './read-sources.ts';
import { type Server, serversOf } from './registry.ts';
import { bareStatusOf, type EffectiveStatus } from './status.ts';

export interface PlainStatus extends Pick<EffectiveStatus, 'status' | 'decidedBy'> {
  readonly server: Server;
  readonly isUnready: boolean;
}

export function plainStatusesOf(state: State, service: string): readonly PlainStatus[] {
  return Array.from(serversOf(state.registry, service), (server) => {
    const { status, decidedBy, unready } = bareStatusOf(sourcesOf(state, server));
    return { server, status, decidedBy, isUnready: unready === true };
  });
}
