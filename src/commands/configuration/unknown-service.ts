/** The rejection of a request for a service that the configuration does not contain. */

import { suspendedChanges } from '../../projections/configuration/runtime-changes.ts';
import { wildcardsAbove } from '../../projections/configuration/wildcards.ts';
import { unlistedText } from '../../projections/kubernetes/cluster-names.ts';
import { isOnlyTemplate, unlistedClustersOf } from '../../projections/kubernetes/cluster-terms.ts';
import type { State } from '../../projections/state.ts';
import type { Rejection } from '../command.ts';

const ofClusters = 'no cluster serves it: label its object with opengslb/enabled=true, and read the events of "kubectl describe"';

/**
 *     the name is               rejection
 *     an alias of a domain      service-alias, with the domain
 *     suspended with its change unknown-service, with the reason
 *     below a wildcard domain   unknown-service, with the wildcard and the clusters that are missing
 *     any other                 unknown-service
 */
export function unknownService(
  state: Pick<State, 'configuration' | 'runtimeChanges' | 'intent' | 'registry' | 'clusterStatuses'>,
  service: string,
): Rejection {
  const { configuration: active, runtimeChanges } = state;
  const domain = active?.aliases.get(service);
  if (domain !== undefined) {
    return { rejected: 'service-alias', error: `${service} is an alias of ${domain}`, remedy: `use ${domain}` };
  }
  const suspended = suspendedChanges(runtimeChanges).domains.find(({ name }) => name === service)?.suspended;
  const wildcard = wildcardsAbove(service).find((name) => active?.domains.has(name));
  const reason = suspended === undefined ? '' : `, because its change at run time is suspended: ${suspended}`;
  const missing = wildcard === undefined ? [] : unlistedClustersOf(state, wildcard);
  const cause = missing.length === 0 ? '' : `; ${unlistedText(missing)}`;
  const other = reason === '' && wildcard !== undefined ? `, but the wildcard ${wildcard}${cause}` : reason;
  return {
    rejected: 'unknown-service',
    error: `there is no name ${service}${other}`,
    remedy: wildcard !== undefined && isOnlyTemplate(state, wildcard) ? ofClusters : 'GET /api/v1/services lists the names',
  };
}
