/**
 * Several checks for one server. Each part inherits the settings that it lacks from the check or group that lists it.
 *
 *     settings              succeeds if
 *     all: [a, b, c]        a, b and c succeed
 *     any: [a, b, c]        one of them succeeds
 *     at_least: 2, of: ...  two of them succeed
 */
import type { BackendCheck } from '../../events/settings/health-check.ts';
import { partLists } from '../../events/settings/secret-paths.ts';

type PartList = (typeof partLists)[number];
type Lists = { readonly [List in PartList]?: readonly AnyCheck[] | undefined };

/** The settings of a server's check, of a backend's, or of a part. */
export interface AnyCheck extends Lists, Omit<BackendCheck, PartList | 'interval'> {
  readonly interval?: string | undefined;
  readonly name?: string | undefined;
  readonly port?: number | undefined;
}

/** The setting that lists the parts; undefined: it is a single check. */
export function partListOf(check: AnyCheck): PartList | undefined {
  return partLists.find((list) => check[list] !== undefined);
}

function withoutParts({ all: _all, any: _any, of: _of, at_least: _needed, name: _name, ...check }: AnyCheck): AnyCheck {
  return check;
}

/** The settings of a server or domain with those that it inherits. Its own parts replace the inherited ones. */
export function inheritedCheck(outer: AnyCheck, own: AnyCheck = {}): AnyCheck {
  return { ...(partListOf(own) === undefined ? outer : withoutParts(outer)), ...own };
}

/** A check or one of its parts. */
export interface PlacedCheck {
  /** Below `health_check`; for the validation, from the top of the configuration. */
  readonly path: readonly (string | number)[];
  /** The settings that are written there. */
  readonly own: AnyCheck;
  /** The same with the inherited ones. */
  readonly check: AnyCheck;
}

/** The direct parts. */
export function partsOf(group: AnyCheck): readonly PlacedCheck[] {
  const list = partListOf(group);
  if (list === undefined) return [];
  return (group[list] ?? []).map((own, index) => ({ path: [list, index], own, check: { ...withoutParts(group), ...own } }));
}

/** The parts at any depth, with the groups among them. */
export function allPartsOf(group: AnyCheck): readonly PlacedCheck[] {
  return partsOf(group).flatMap((part) => [
    part,
    ...allPartsOf(part.check).map((inner) => ({ ...inner, path: [...part.path, ...inner.path] })),
  ]);
}

/** The addresses that are written in parts, without that of the check itself. */
function partAddressesOf(check: AnyCheck = {}): readonly string[] {
  return allPartsOf(check).flatMap(({ own }) => own.address ?? []);
}

/** The addresses of parts that a change adds to a check. */
export function addedPartAddresses(after: AnyCheck | undefined, before: AnyCheck | undefined): readonly string[] {
  return partAddressesOf(after).filter((address) => !partAddressesOf(before).includes(address));
}

/** The same with the address of the check itself. */
export function addedAddresses(after: AnyCheck | undefined, before: AnyCheck | undefined): readonly string[] {
  const own = after?.address === undefined || after.address === before?.address ? [] : [after.address];
  return [...own, ...addedPartAddresses(after, before)];
}

/** The checks that run: the parts that are no groups, or the check itself. */
export function singleChecksOf(check: AnyCheck): readonly AnyCheck[] {
  return partListOf(check) === undefined ? [check] : partsOf(check).flatMap((part) => singleChecksOf(part.check));
}

/** The number of direct parts that must succeed. A region may have lost parts at run time since a server set `at_least`. */
export function neededParts({ all, of, at_least: atLeast }: AnyCheck): number {
  return all?.length ?? (of === undefined ? 1 : Math.min(atLeast ?? of.length, of.length));
}

/** The settings with a path that contains a secret, which is stored as a digest. A list of parts counts as one setting. */
export function secretPathsOf<C extends AnyCheck>(check: C | undefined): Partial<C> {
  const isSecret = (setting: 'path' | PartList) => JSON.stringify(check?.[setting])?.includes('hmac-sha256:');
  return Object.fromEntries((['path', ...partLists] as const).filter(isSecret).map((setting) => [setting, check?.[setting]])) as Partial<C>;
}

export function withoutSecretPaths<C extends AnyCheck>(check: C): C {
  const secret = secretPathsOf(check);
  return Object.fromEntries(Object.entries(check).filter(([setting]) => !(setting in secret))) as C;
}
