/** Finds the servers that a change adds, or whose health check it alters. Intervals and thresholds decide no result, and alter no check. */

import { createHash } from 'node:crypto';
import { sorted } from '../../base/plain-data.ts';
import { affects, type NewEvent } from '../../events/event.ts';
import type { Candidate } from '../../projections/answers/candidate-tiers.ts';
import type { ActiveConfiguration } from '../../projections/configuration/configuration.ts';
import { checkSettingsOf, domainCheckOf, isValidationEnabled } from '../../projections/health/check-settings.ts';
import { healthOf } from '../../projections/health/health.ts';
import { withName } from '../../projections/health/name-checks.ts';
import { isOfCluster } from '../../projections/kubernetes/cluster-names.ts';
import { type Server, serverOf } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';

export interface NewCheck {
  /** As it is after the change. */
  readonly server: Server;
  /** The same for the servers of a region whose checks differ only in endpoint and host. */
  readonly group: string;
  /** The same for servers that one request checks, also of several services. */
  readonly request: string;
  /** By its present check; `new`: the change adds the server. */
  readonly before: 'healthy' | 'new' | 'other';
}

export function mayHaveNewChecks(events: readonly NewEvent[]): boolean {
  return events.some((event) => event.type === 'server.registered' || event.type === 'server.updated' || affects(event, 'configuration'));
}

/** Returns a function from the candidates of a service after the change to their new checks. */
export function newCheckFinder(state: State, after: State): (candidates: readonly Candidate[]) => readonly NewCheck[] {
  const [oldDigestsOf, digestsOf] = [checkDigests(state.configuration), checkDigests(after.configuration)];
  return (candidates) => {
    const checks: NewCheck[] = [];
    for (const { servers } of candidates) {
      for (const { server } of servers) {
        const { service, address, port, host } = server;
        const digests = digestsOf(server);
        const old = serverOf(state.registry, service, address, port);
        if (digests === undefined || (old !== undefined && old.host === host && oldDigestsOf(old)?.digest === digests.digest)) continue;
        const present = healthOf(state.health, service, address, port)?.status === 'healthy' ? 'healthy' : 'other';
        const request = [digests.digest, address, port, host ?? (digests.asksName ? service : undefined)].join(' ');
        checks.push({ server, group: digests.group, request, before: old === undefined ? 'new' : present });
      }
    }
    return checks;
  };
}

interface Digests {
  /** Of the settings of a check, without the host of the server, in which thousands of them may differ. */
  readonly digest: string;
  readonly group: string;
  /** Whether a server without a host asks for its name, so that names share no request. */
  readonly asksName: boolean;
}

/** Undefined: no checks run. Most servers of a region have the settings of the one before. */
function checkDigests(active: ActiveConfiguration | undefined): (server: Server) => Digests | undefined {
  if (active === undefined || !isValidationEnabled(active)) return () => undefined;
  const known = new Map<string, Digests>();
  const newest = new Map<string, Digests & { readonly inputs: readonly unknown[] }>();
  return (server) => {
    const { service, region, source, dnsName, healthCheck } = server;
    // The defaults of a cluster's servers differ, and only their host shows that they are such servers.
    const host = isOfCluster(server) ? 'cluster' : undefined;
    const inputs = [region, source, dnsName, healthCheck, domainCheckOf(active, service), host, active.derived.has(service)];
    const last = newest.get(region);
    if (last?.inputs.every((input, index) => input === inputs[index])) return last;
    const digests = known.getOrInsertComputed(JSON.stringify(inputs), () => {
      const { intervalMs: _interval, ...settings } = checkSettingsOf(active, { ...server, host });
      const text = JSON.stringify(sorted(settings));
      const digest = createHash('sha256').update(text).digest('base64').slice(0, 16);
      return { digest, group: `${digest} ${region}`, asksName: withName(settings, 'name') !== settings };
    });
    newest.set(region, { ...digests, inputs });
    return digests;
  };
}
