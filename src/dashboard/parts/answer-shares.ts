/** The addresses of an answer with their shares, and what differs between two answers. */
import type { Overview } from '../../history/overview.ts';
import type { PastTimeline } from '../../history/past-timeline.ts';
import type { ShownAddress } from '../../projections/explain/timeline.ts';

type Families = Overview['services'][number]['families'];
/** null: the service did not exist. */
type ShownAnswer = Extract<PastTimeline['entries'][number], { readonly kind: 'answer' }>['after'];
type Variants = NonNullable<Families['A']>['variants'];

/** Share of the responses that contain each address, the largest first; then that of NODATA, for each family that has some. */
export type Shares = ReadonlyMap<string, number>;

type FamilyAnswer = { readonly nodata?: true | undefined; readonly nodata_share?: number | undefined } & (
  | { readonly variants: Variants }
  | { readonly addresses: readonly ShownAddress[] }
);

/** The answer for clients without a region. Empty if they receive no address at all. */
export function sharesOf(answer: { readonly A?: FamilyAnswer | undefined; readonly AAAA?: FamilyAnswer | undefined } | null): Shares {
  const shares = new Map<string, number>();
  const nodata = new Map<string, number>();
  for (const type of ['A', 'AAAA'] as const) {
    const family = answer?.[type];
    if (family === undefined) continue;
    const all = 'variants' in family ? addressesOf(family.variants) : family.addresses;
    for (const { address, share } of all) shares.set(address, (shares.get(address) ?? 0) + share);
    const partialShare = 'variants' in family ? nodataShare(family.variants) : (family.nodata_share ?? 0);
    const share = family.nodata ? 1 : partialShare;
    if (share > 0) nodata.set(`${type}: NODATA`, share);
  }
  return new Map([...[...shares].sort(([, one], [, other]) => other - one), ...(shares.size === 0 ? [] : nodata)]);
}

const addressesOf = (variants: Variants) =>
  variants.flatMap(({ addresses, cname, share }) => (cname === undefined ? addresses : [cname]).map((address) => ({ address, share })));

const nodataShare = (variants: Variants): number =>
  variants.reduce((sum, { addresses, share }) => (addresses.length === 0 ? sum + share : sum), 0);

/** The answers for clients of each region, if they differ from the general one in a family. */
export function regionSharesOf({ A, AAAA }: Families): ReadonlyMap<string, Shares> {
  const regions = [A, AAAA].flatMap((family) => family?.regions ?? []);
  const answerFor = (region: string, family: Families['A']) => family?.regions?.find((each) => each.region === region) ?? family;
  return new Map(regions.map(({ region }) => [region, sharesOf({ A: answerFor(region, A), AAAA: answerFor(region, AAAA) })]));
}

/** Those that differ most from `other` first. Of equal differences the smaller share, which has changed by the larger factor. */
export function largestChangesFirst(shares: Shares, other: Shares): Shares {
  const change = (address: string, share: number) => Math.round(1_000 * Math.abs(share - (other.get(address) ?? 0)));
  const sorted = [...shares].sort((a, b) => change(...b) - change(...a) || (change(...a) === 0 ? 0 : a[1] - b[1]));
  return new Map(sorted);
}

export interface AnswerDifference {
  readonly added: readonly string[];
  readonly removed: readonly string[];
}

/** Addresses in the answers of any region. */
export function differenceOf(before: ShownAnswer, after: ShownAnswer): AnswerDifference {
  const [was, is] = [allAddresses(before), allAddresses(after)];
  return { added: [...is].filter((address) => !was.has(address)), removed: [...was].filter((address) => !is.has(address)) };
}

function allAddresses(answer: ShownAnswer): ReadonlySet<string> {
  const families = [answer?.A, answer?.AAAA].flatMap((family) => (family === undefined ? [] : [family, ...(family.regions ?? [])]));
  return new Set(families.flatMap(({ addresses }) => addresses.map(({ address }) => address)));
}
