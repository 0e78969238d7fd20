/**
 * Makes one name of the claims of one namespace. The first claim supplies port, check and annotations: one with an address, with the
 * annotation for it, with HTTPS, of the oldest object. The others add their addresses if the same check applies to them.
 */
import { canonicalAddress } from '../../../../base/values/addresses.ts';
import { type ClusterName, clusterLimits } from '../../../../events/agents/clusters.ts';
import type { ObjectWarning } from '../warning.ts';
import type { HostClaim } from './claims.ts';
import { oldestFirst } from './ownership.ts';

export interface MergedClaims {
  readonly name: Omit<ClusterName, 'isAssigned' | 'draining'>;
  /** The claims whose Services count, the first one first. */
  readonly counted: readonly HostClaim[];
  readonly warnings: readonly ObjectWarning[];
}

const defaultWeight = 100;
const { addressesMax, dnsNamesMax } = clusterLimits;

const hasOwnAddress = ({ settings }: HostClaim) => settings.values.address !== undefined;
const rank = (claim: HostClaim) =>
  (claim.addresses.length > 0 ? 4 : 0) + (hasOwnAddress(claim) ? 2 : 0) + (claim.check === 'https' ? 1 : 0);

function ignoredParts(claim: HostClaim, first: HostClaim, targets: ReadonlySet<string>): readonly ObjectWarning[] {
  const { host, object, settings, addresses } = claim;
  const source = first.object === object ? `Gateway ${first.gateway}` : `${first.object.kind} ${first.object.name}`;
  const warnings = (['port', 'weight', 'health-path'] as const)
    .filter((key) => settings.values[key] !== undefined && settings.values[key] !== first.settings.values[key])
    .map((key): ObjectWarning => {
      const text = `The annotation opengslb/${key} does not apply to ${host}, which has the settings of ${source}`;
      return { object, reason: 'IgnoredAnnotation', subject: key, text, remedy: 'Give both the same value' };
    });
  const missing = addresses.find((target) => !targets.has(target));
  if (missing === undefined) return warnings;
  const [cause, remedy] =
    hasOwnAddress(first) && !hasOwnAddress(claim)
      ? [`the annotation opengslb/address of ${source} applies`, 'Give both the annotation']
      : [`a name has one check, here ${first.check} on port ${first.port} as on ${source}`, 'Use the same protocol and port on both'];
  return [
    ...warnings,
    { object, reason: 'IgnoredAddress', subject: missing, text: `${host} is not answered with ${missing}: ${cause}`, remedy },
  ];
}

/** `claims`: at least one. Those that are not accepted count only if none is. */
export function mergeHostClaims(claims: readonly HostClaim[]): MergedClaims {
  const accepted = claims.filter(({ isAccepted }) => isAccepted);
  const counted = (accepted.length > 0 ? accepted : [...claims]).sort((one, other) => rank(other) - rank(one) || oldestFirst(one, other));
  const first = counted[0] as HostClaim;
  const { host, object, port, check, settings } = first;
  const alike = counted.filter((claim) => claim.port === port && claim.check === check && hasOwnAddress(claim) === hasOwnAddress(first));
  const targets = new Set(alike.flatMap((claim) => claim.addresses).sort());
  const addresses = [...targets].filter((target) => canonicalAddress(target) !== undefined);
  const dnsNames = [...targets].filter((target) => canonicalAddress(target) === undefined);
  const warnings = counted.slice(1).flatMap((claim) => ignoredParts(claim, first, targets));
  if (addresses.length > addressesMax || dnsNames.length > dnsNamesMax) {
    const text = `Only ${addressesMax} addresses and ${dnsNamesMax} host names of the load balancers of ${host} are used`;
    warnings.push({ object, reason: 'IgnoredAddress', subject: '', text, remedy: 'Select them with the annotation opengslb/address' });
  }
  const name = {
    name: host,
    kind: object.kind,
    namespace: object.namespace,
    object: object.name,
    addresses: addresses.slice(0, addressesMax),
    dnsNames: dnsNames.slice(0, dnsNamesMax),
    port,
    check,
    healthPath: settings.values['health-path'] ?? null,
    weight: settings.values.weight ?? defaultWeight,
  };
  return { name, counted, warnings };
}
