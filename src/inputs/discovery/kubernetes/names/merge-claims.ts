/**
 * Makes one name of the claims of one namespace. The first claim supplies port, check and annotations: one with an address, with a weight,
 * with the annotation for the address, with that for the check, with HTTPS, of the oldest object. The others add their addresses if the same
 * check applies to them. A canary Ingress takes part only if no other object has the host.
 *
 *     another claim       its load balancers          result
 *     has a weight        any                         they share the weight of the first, and its Services count
 *     has the weight 0    include one with a weight   that one keeps its weight, and its Services count
 *     has the weight 0    are all its own             they are spares, and its Services do not drain the others
 */
import { isDeepStrictEqual } from 'node:util';
import { canonicalAddress } from '../../../../base/values/addresses.ts';
import { type ClusterName, clusterLimits } from '../../../../events/kubernetes/clusters.ts';
import { isCanary } from '../objects.ts';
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
const { addressesMax, dnsNamesMax, sparesMax } = clusterLimits;

const hasOwnAddress = ({ settings }: HostClaim) => settings.values.address !== undefined;
const hasOwnCheck = ({ settings }: HostClaim) => settings.values.check !== undefined;
const hasWeight = ({ settings }: HostClaim) => settings.values.weight !== 0;
const rank = (claim: HostClaim) =>
  (claim.addresses.length > 0 ? 16 : 0) +
  (hasWeight(claim) ? 8 : 0) +
  (hasOwnAddress(claim) ? 4 : 0) +
  (hasOwnCheck(claim) ? 2 : 0) +
  (claim.hasHttps ? 1 : 0);

const sourceOf = (first: HostClaim, { object }: HostClaim) =>
  first.object === object ? `${first.gateway}` : `${first.object.kind} ${first.object.name}`;

/** The annotations that the first claim supplies. */
const sharedKeys = ['port', 'weight', 'check', 'health-path'] as const;

function ignoredAnnotations(claim: HostClaim, first: HostClaim, keys: readonly (keyof HostClaim['settings']['values'])[]): ObjectWarning[] {
  const { host, object, settings } = claim;
  const source = sourceOf(first, claim);
  return keys
    .filter((key) => settings.values[key] !== undefined && !isDeepStrictEqual(settings.values[key], first.settings.values[key]))
    .map((key): ObjectWarning => {
      const text = `The annotation opengslb/${key} does not apply to ${host}, which has the settings of ${source}`;
      return { object, reason: 'IgnoredAnnotation', subject: key, text, remedy: 'Give both the same value' };
    });
}

/** An object without an annotation would not expect its own load balancer to get the value of another one. */
function inheritedAnnotations(claim: HostClaim, first: HostClaim): ObjectWarning[] {
  const { host, object, addresses, settings } = claim;
  const own = addresses.find((target) => !first.addresses.includes(target));
  if (own === undefined) return [];
  return (['weight', 'health-path'] as const)
    .filter((key) => settings.values[key] === undefined && first.settings.values[key] !== undefined)
    .map((key): ObjectWarning => {
      const text = `The annotation opengslb/${key} of ${sourceOf(first, claim)} also applies to ${own} for ${host}`;
      return { object, reason: 'IgnoredAnnotation', subject: key, text, remedy: 'Give both the same value' };
    });
}

function ignoredParts(claim: HostClaim, first: HostClaim, targets: ReadonlySet<string>, isSpare: boolean): readonly ObjectWarning[] {
  const { host, object, addresses } = claim;
  const source = sourceOf(first, claim);
  const warnings = ignoredAnnotations(claim, first, isSpare ? sharedKeys.filter((key) => key !== 'weight') : sharedKeys);
  const missing = addresses.find((target) => !targets.has(target));
  if (missing === undefined) return [...warnings, ...inheritedAnnotations(claim, first)];
  const [cause, remedy] =
    hasOwnAddress(first) && !hasOwnAddress(claim)
      ? [`the annotation opengslb/address of ${source} applies`, 'Give both the annotation']
      : [`a name has one check, here ${first.check} on port ${first.port} as on ${source}`, 'Use the same protocol and port on both'];
  return [
    ...warnings,
    { object, reason: 'IgnoredAddress', subject: missing, text: `${host} is not answered with ${missing}: ${cause}`, remedy },
  ];
}

/** The main Ingress may lack the label, or be gone: ingress-nginx then responds with 404, which passes the default check. */
function canaryWarnings(claims: readonly HostClaim[], first: HostClaim): readonly ObjectWarning[] {
  const canaries = claims.filter(({ object }) => isCanary(object));
  if (!isCanary(first.object)) return canaries.flatMap((claim) => ignoredAnnotations(claim, first, ['address', ...sharedKeys]));
  const text = `Only a canary Ingress has ${first.host}, so no Service counts for its readiness`;
  const remedy = 'Label the main Ingress, or remove the label from the canary';
  return canaries.map(({ object }) => ({ object, reason: 'OnlyCanary', subject: '', text, remedy }));
}

function preferring(claims: readonly HostClaim[], isPreferred: (claim: HostClaim) => boolean): readonly HostClaim[] {
  return claims.some(isPreferred) ? claims.filter(isPreferred) : claims;
}

/** `claims`: at least one. Those that are not accepted count only if none is. */
export function mergeHostClaims(claims: readonly HostClaim[]): MergedClaims {
  const main = preferring(claims, ({ object }) => !isCanary(object));
  const accepted = preferring(main, ({ isAccepted }) => isAccepted);
  const ranked = accepted.toSorted((one, other) => rank(other) - rank(one) || oldestFirst(one, other));
  const first = ranked[0] as HostClaim;
  const { host, object, port, check, settings } = first;
  const alike = ranked.filter((claim) => claim.port === port && claim.check === check && hasOwnAddress(claim) === hasOwnAddress(first));
  const isWeighedLikeFirst = (claim: HostClaim) => hasWeight(claim) || !hasWeight(first);
  const all = new Set(alike.flatMap((claim) => claim.addresses).sort());
  const targets = new Set(
    alike
      .filter(isWeighedLikeFirst)
      .flatMap((claim) => claim.addresses)
      .sort(),
  );
  const spares = [...all].filter((target) => !targets.has(target));
  const isSpare = (claim: HostClaim) => !isWeighedLikeFirst(claim) && !claim.addresses.some((target) => targets.has(target));
  const addresses = [...targets].filter((target) => canonicalAddress(target) !== undefined);
  const dnsNames = [...targets].filter((target) => canonicalAddress(target) === undefined);
  const warnings = [
    ...ranked.slice(1).flatMap((claim) => ignoredParts(claim, first, all, isSpare(claim))),
    ...canaryWarnings(claims, first),
  ];
  if (addresses.length > addressesMax || dnsNames.length > dnsNamesMax || spares.length > sparesMax) {
    const text = `Only ${addressesMax} addresses and ${dnsNamesMax} host names of the load balancers of ${host} are used, and ${sparesMax} of weight 0`;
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
    healthPath: check === 'tcp' ? null : (settings.values['health-path'] ?? null),
    weight: settings.values.weight ?? defaultWeight,
    ...(spares.length > 0 && { spares: spares.slice(0, sparesMax) }),
  };
  return { name, counted: ranked.filter((claim) => !isSpare(claim)), warnings };
}
