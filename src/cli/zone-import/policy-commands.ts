/** The commands that rebuild the routing policies of Route 53 as load-balanced names. An export has no health checks, so they assume port 443. */

import { shellCommand } from '../../base/shell-command.ts';
import { isServiceName } from '../../base/values/dns-name.ts';
import { escapedName } from '../../dns/zone-file/presentation.ts';
import type { SourceRecord } from '../../dns/zone-file/zone-source.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import { dataTextOf, leadsToAddresses } from './zone-conversion.ts';

const serverOf = (record: SourceRecord): string => dataTextOf(record).replace(/\.$/, '');
const endpointOf = (record: SourceRecord): string => endpointText(serverOf(record), 443);

export function policyCommands(records: readonly SourceRecord[]): readonly string[] {
  const names = new Map<string, Map<string, SourceRecord>>();
  for (const record of records.filter(leadsToAddresses))
    names.getOrInsertComputed(escapedName(record.owner), () => new Map()).set(serverOf(record), record);
  return [...names].flatMap(([name, servers]) => (isServiceName(name) ? commandsOfName(name, [...servers.values()]) : []));
}

function commandsOfName(name: string, servers: readonly SourceRecord[]): readonly string[] {
  const { policy, ttlSeconds = 60 } = servers[0] as SourceRecord;
  const isFailover = policy?.kind === 'failover';
  const byRole = [servers.filter((each) => !each.policy?.isStandby), servers.filter((each) => each.policy?.isStandby)];
  const sites = isFailover ? byRole.filter((site) => site.length > 0) : servers.map((server) => [server]);
  // If all weights are 0, Route 53 treats them as equal.
  const hasWeights = servers.some((each) => each.policy?.weight);
  const weightOf = (server: SourceRecord) => ({ weight: hasWeights && server.policy?.weight });
  const settings = [
    `ttl=${ttlSeconds}`,
    ...(policy?.kind === 'weighted' ? ['routing_algorithm=weighted'] : []),
    ...(policy?.kind === 'multivalue' ? ['answers=8'] : []),
    ...(sites.length < servers.length ? ['failover_between=regions'] : []),
  ];
  if (servers.every(({ type }) => type === 'A' || type === 'AAAA')) {
    if (name.startsWith('*')) settings.push(`health_check.host=www${name.slice(1)}`);
    const addresses = sites.map((site) => site.map(serverOf).join());
    const weighted = servers.filter((each) => typeof weightOf(each).weight === 'number');
    return [
      shellCommand`opengslb add ${`https://${name}/`} ${addresses} ${settings} ${{ failover: isFailover }}`,
      ...weighted.map((each) => shellCommand`opengslb servers set ${name} ${endpointOf(each)} ${weightOf(each)}`),
    ];
  }
  // `add` takes only addresses, and those of a load balancer change.
  const regions = sites.map((_, at) => `${name.replace('*', 'any').replaceAll('.', '-').slice(0, 58)}-${at + 1}`);
  settings.push(`regions=${regions.join()}`, 'health_check.type=tcp', ...(isFailover ? ['routing_algorithm=failover'] : []));
  return [
    ...regions.map((region) => shellCommand`opengslb regions add ${region}`),
    shellCommand`opengslb names add ${name} ${settings}`,
    ...sites.flatMap((site, at) =>
      site.map((each) => shellCommand`opengslb servers add ${name} ${endpointOf(each)} ${{ region: regions[at], ...weightOf(each) }}`),
    ),
  ];
}
