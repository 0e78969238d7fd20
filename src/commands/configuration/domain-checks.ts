/**
 * What the health check of a domain may not do at run time to the servers of the configuration file. Their own checks have the same limits,
 * so a domain is no way around them. A reload applies the rules again, because it may add servers or secrets.
 *
 *     a change at run time                                                    is invalid if the file has
 *     gives the check of the domain, or a part, another address               a server of the domain
 *     changes where or how requests are sent, by the domain or by a region    such a server, and secrets for its checks
 */

import { memoize } from '../../base/memoize.ts';
import type { NewEvent } from '../../events/event.ts';
import type { Domain } from '../../events/settings/domains.ts';
import type { ActiveConfiguration, LookupTables } from '../../projections/configuration/configuration.ts';
import { addedAddresses, inheritedCheck } from '../../projections/health/check-parts.ts';
import { domainCheckOf, outerCheckOf } from '../../projections/health/check-settings.ts';
import { serverName } from '../../projections/intent/intent-subjects.ts';
import { allServers } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';
import type { Command, Rejection } from '../command.ts';
import { missingQuestions } from '../settings/health-checks.ts';
import { exposingSetting, hasSecrets } from './changed-settings.ts';
import { changesZones, configurationWith } from './configuration-with.ts';

/** The services of which a server has secrets in its own check. */
const servicesWithSecrets = memoize(({ configuration }: LookupTables): ReadonlySet<string> => {
  const servers = configuration.regions.flatMap((region) => region.servers);
  return new Set(servers.flatMap(({ service, health_check: own }) => (own !== undefined && hasSecrets(own) ? service : [])));
});

export function* domainCheckProblems(active: ActiveConfiguration): Iterable<{ readonly error: string; readonly remedy: string }> {
  for (const domain of active.configuration.domains) {
    const hasCheck = (domain.health_check ?? domainCheckOf(active.file, domain.name)) !== undefined;
    const error = hasCheck && active.file.listed.has(domain.name) ? errorOf(active, domain) : undefined;
    if (error !== undefined) yield { error: `name ${domain.name}, ${error}`, remedy: 'change it in the configuration file and reload' };
  }
}

function errorOf(active: ActiveConfiguration, { name: service, regions, health_check: check }: Domain): string | undefined {
  const { file } = active;
  const ofFile = domainCheckOf(file, service);
  const [address] = check === ofFile ? [] : addedAddresses(check, ofFile);
  if (address !== undefined) return `health_check: it has servers in the configuration file, so only the file can check them at ${address}`;
  for (const region of regions) {
    if (check === ofFile && active.regions.get(region) === file.regions.get(region)) continue;
    const before = outerCheckOf(file, { service, region });
    const setting = exposingSetting(before, outerCheckOf(active, { service, region }));
    if (setting !== undefined && (hasSecrets(before) || servicesWithSecrets(file).has(service)))
      return `health_check.${setting}: its checks in region ${region} contain secrets, so only the configuration file can change it`;
  }
  return undefined;
}

/** A server with its own DNS check may inherit the name to query, and the rules for files do not see servers at run time. */
export function lostQuestion(events: readonly NewEvent[], state: State): Rejection | undefined {
  const { domains = [], regions = [] } = events.some(changesZones) ? (state.configuration?.configuration ?? {}) : {};
  const hasQuestion = [domains, regions].some((list) => list.some(({ health_check: check }) => check?.query_name !== undefined));
  const next = hasQuestion ? configurationWith(events, state) : undefined;
  if (next === undefined) return undefined;
  const replaced = new Set(
    events.flatMap(({ type, data }) =>
      type === 'server.registered' || type === 'server.updated' || type === 'server.deregistered' ? serverName(data) : [],
    ),
  );
  for (const server of allServers(state.registry)) {
    const { healthCheck: own } = server;
    if (own === undefined || replaced.has(serverName(server))) continue;
    const [[known] = [], [problem] = []] = [state.configuration ?? next, next].map((active) => [
      ...missingQuestions({ path: [], own, check: inheritedCheck(outerCheckOf(active, server), own) }),
    ]);
    if (problem === undefined || known !== undefined) continue;
    const remedy = 'keep health_check.query_name, or change the check of that server first';
    return { rejected: 'configuration-inconsistent', error: `server ${serverName(server)}: ${problem.message}`, remedy };
  }
  return undefined;
}

export function statesDomainCheck(command: Command): boolean {
  if (command.kind !== 'changeAtRunTime' || command.subject !== 'domain') return false;
  return 'settings' in command.change && command.change.settings.health_check !== undefined;
}
