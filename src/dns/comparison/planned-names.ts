/**
 * Decides which questions a comparison asks. ANY is incomplete (RFC 8482), so each name is asked for its own types and the common ones.
 *
 *     name                                       asked for
 *     a delegation                               NS, which gives the referral, and DS
 *     below a delegation                         nothing: the referral has its glue
 *     a nameserver with only addresses           A and AAAA
 *     any other of the zone, also an empty one   its own and the common types
 *     the wildcard below each of these           the same, for a random label; that also finds a wildcard that the zone lacks
 *     a further one of the list                  its listed and the common types
 */
import type { ServedSet } from '../export/served-sets.ts';
import { types } from '../protocol/codes.ts';
import { dnsLimits } from '../protocol/limits.ts';
import { isWildcard, type Name, parentOf, rootName, suffixesOf, wildcardBelow } from '../protocol/names.ts';
import { codeOfType } from '../zone-file/record-types.ts';
import { type ListedName, nameOfEscapedText } from './name-list.ts';

/** `changing`: load-balanced, or an alias. `empty`: it only has names below it. */
type NameRole = 'static' | 'changing' | 'empty' | 'nameserver' | 'delegation' | 'nested-zone';

export interface PlannedName {
  readonly name: Name;
  /** Differs from the name for a wildcard. */
  readonly asked: Name;
  readonly types: readonly number[];
  readonly role: NameRole;
  readonly isApex: boolean;
  /** For a CNAME that the old provider may have as an alias: the records at the end of its chain, or `any` if its addresses change. */
  readonly flattened?: ReadonlySet<string> | 'any' | undefined;
}

interface NamePlan {
  readonly names: readonly PlannedName[];
  /** Names with addresses below a delegation that are no nameservers of it. */
  readonly occluded: readonly Name[];
}

export interface ComparedZone {
  readonly apex: Name;
  readonly sets: readonly ServedSet[];
  /** The hosts of the NS records at the apex. */
  readonly nameservers: ReadonlySet<Name>;
}

const [naptr, sshfp] = [35, 44];
const addressTypes = [types.A, types.AAAA];
const hostTypes = [...addressTypes, types.MX, types.TXT, types.CAA, types.SRV, types.HTTPS, sshfp, naptr];
const serviceTypes = [...hostTypes, types.TLSA, types.SVCB, types.PTR];

/** Each signer has its own: RRSIG, NSEC, DNSKEY, NSEC3, NSEC3PARAM, CDS and CDNSKEY. Every question finds a CNAME, and OPT is no type. */
const unaskedTypes: ReadonlySet<number> = new Set([0, types.CNAME, types.OPT, 46, 47, 48, 50, 51, 59, 60]);
/** 128 to 255 are types of queries (RFC 6895 section 3.1). */
const isAsked = (type: number): boolean => !unaskedTypes.has(type) && (type < 128 || type > 255) && type < 65_536;

/** `label`: a random one, which no zone has. */
export function planNames(zone: ComparedZone, listed: readonly ListedName[], label: string): NamePlan {
  const { apex } = zone;
  const setsOf = Map.groupBy(zone.sets, (set) => nameOfEscapedText(set.name) as Name);
  const roles = rolesOf(zone, setsOf);
  const cutAbove = (name: Name): Name | undefined => suffixesOf(name).findLast((suffix) => suffix !== name && isCut(roles.get(suffix)));

  const wanted = new Map<Name, number[]>();
  const want = (name: Name): number[] => wanted.getOrInsertComputed(name, () => []);
  for (const [name, role] of roles) {
    want(name).push(...(setsOf.get(name) ?? []).map(({ type }) => codeOfType(type)));
    if (!isCut(role) && role !== 'nameserver' && !isWildcard(name) && name.length <= 253) want(wildcardBelow(name));
  }
  for (const { name, type } of listed) want(name).push(...(type === undefined || want(name).includes(type) ? [] : [type]));

  const names: PlannedName[] = [];
  const occluded: Name[] = [];
  for (const [name, own] of wanted) {
    const cut = cutAbove(name);
    if (cut === undefined) {
      const owner = matchingOwner(roles, name);
      const role = owner === name || roles.get(owner) === 'changing' ? (roles.get(owner) ?? 'static') : 'static';
      const flattened = flattenedAddresses(owner, setsOf, roles);
      names.push({ name, asked: askedFor(name, label), types: typesFor(name, role, own), role, isApex: name === apex, flattened });
    } else if (roles.get(cut) === 'delegation' && isOccluded(setsOf.get(name), setsOf.get(cut))) occluded.push(name);
  }
  return { names, occluded };
}

const isCut = (role: NameRole | undefined): boolean => role === 'delegation' || role === 'nested-zone';

function isOccluded([set]: readonly ServedSet[] = [], ofCut: readonly ServedSet[] = []): boolean {
  return set !== undefined && !ofCut.some(({ type, data }) => type === 'NS' && data.includes(set.name));
}

/** Of every name that exists. An empty name that only leads to a nameserver is left out, because the old zone need not have it. */
function rolesOf({ apex, nameservers }: ComparedZone, setsOf: ReadonlyMap<Name, readonly ServedSet[]>): ReadonlyMap<Name, NameRole> {
  const roles = new Map<Name, NameRole>();
  for (const [name, sets] of setsOf) {
    const role = roleOf(sets, name === apex, nameservers.has(name));
    roles.set(name, role);
    for (const above of role === 'nameserver' ? [] : suffixesOf(name))
      if (above.length > apex.length && !roles.has(above)) roles.set(above, 'empty');
  }
  return roles;
}

function roleOf(sets: readonly ServedSet[], isApex: boolean, isNameserver: boolean): NameRole {
  const delegation = isApex ? undefined : sets.find(({ type }) => type === 'NS');
  if (delegation !== undefined) return delegation.source === 'nested-zone' ? 'nested-zone' : 'delegation';
  if (sets.some(({ source }) => source === 'load-balanced' || source === 'alias')) return 'changing';
  return isNameserver && sets.every(({ type }) => type === 'A' || type === 'AAAA') ? 'nameserver' : 'static';
}

/** A name that does not exist has the records of the wildcard below its closest encloser (RFC 4592 section 3.3.1). */
function matchingOwner(roles: ReadonlyMap<Name, NameRole>, name: Name): Name {
  const encloser = suffixesOf(name).find((suffix) => roles.has(suffix));
  return encloser === undefined || encloser === name ? name : wildcardBelow(encloser);
}

/** An alias of Route 53 leads to a name in its own zone, or to a service of AWS. */
const awsHost =
  /\.(amazonaws\.com(\.cn)?|cloudfront\.(net|cn)|elasticbeanstalk\.com|awsglobalaccelerator\.com|awsapprunner\.com|on\.aws)\.$/;

function flattenedAddresses(
  start: Name,
  setsOf: ReadonlyMap<Name, readonly ServedSet[]>,
  roles: ReadonlyMap<Name, NameRole>,
): PlannedName['flattened'] {
  for (let owner = start, steps = 0; steps <= dnsLimits.aliasesMax; steps += 1) {
    const sets = setsOf.get(owner) ?? [];
    const target = sets.find(({ type }) => type === 'CNAME')?.data[0];
    if (steps > 0 && roles.get(owner) === 'changing') return 'any';
    if (target === undefined)
      return steps === 0 ? undefined : new Set(sets.flatMap(({ type, data }) => data.map((text) => `${type} ${text}`)));
    if (awsHost.test(target)) return 'any';
    owner = matchingOwner(roles, nameOfEscapedText(target) ?? rootName);
  }
  return undefined;
}

function askedFor(name: Name, label: string): Name {
  const random = `${String.fromCharCode(label.length)}${label}${parentOf(name)}` as Name;
  return isWildcard(name) && random.length <= 255 ? random : name;
}

function typesFor(name: Name, role: NameRole, own: readonly number[]): readonly number[] {
  if (role === 'nested-zone') return [types.NS];
  if (role === 'delegation') return [types.NS, types.DS];
  if (role === 'nameserver') return addressTypes;
  const common = name.includes('_') || name.endsWith('\x04arpa\0') ? serviceTypes : hostTypes;
  const further = own.filter((type) => isAsked(type) && !common.includes(type));
  return further.length === 0 ? common : [...common, ...new Set(further)];
}
