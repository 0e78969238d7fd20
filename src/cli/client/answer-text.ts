/** The DNS answers of a name as one line. Equal answers give equal text. */
import type { Families, ServiceSummary } from './node-api.ts';

/** `127.0.0.21 127.0.0.22`, with weights where they differ, and the tier where it is not the healthy one. */
export function answerLine(families: Families | null): string {
  return families === null ? 'not served' : textOfRegions(textsByRegion(families, familiesText));
}

/** An address family of an answer, with the values that differ for clients of some regions. */
interface RegionalFamily {
  readonly regions?: readonly { readonly region: string }[] | undefined;
}

/** The default answer, then the answers for clients of each region, by name of the region. */
export interface RegionTexts {
  readonly byDefault: string;
  readonly regions: readonly (readonly [region: string, text: string])[];
}

export function textsByRegion<F extends RegionalFamily>(
  families: Readonly<Record<string, F>>,
  textOf: (families: Readonly<Record<string, F>>) => string,
): RegionTexts {
  const regions = [...new Set(Object.values(families).flatMap(({ regions: of = [] }) => of.map(({ region }) => region)))].sort();
  const familiesFor = (region: string) =>
    Object.fromEntries(
      Object.entries(families).map(([name, family]) => {
        const own = family.regions?.find((each) => each.region === region);
        // A region has the tier of the default answer unless it names one, but never its NODATA.
        return [name, own === undefined ? family : { ...family, nodata: undefined, nodata_share: undefined, ...own }];
      }),
    );
  return { byDefault: textOf(families), regions: regions.map((region) => [region, textOf(familiesFor(region))]) };
}

/** `default 127.0.0.21; tokyo 127.0.0.11`; without regions only the answer. */
export function textOfRegions({ byDefault, regions }: RegionTexts): string {
  if (regions.length === 0) return byDefault;
  return [`default ${byDefault}`, ...regions.map(([region, text]) => `${region} ${text}`)].join('; ');
}

/** The default answer. */
export function familiesText(families: Families): string {
  const texts = Object.entries(families)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([, family]) => familyText(family));
  if (texts.length === 0) return 'no addresses';
  return [...new Set(texts)].join(' | ');
}

/** The response without an active tier. */
export function unavailableText(nodata: boolean | undefined): 'SERVFAIL' | 'NODATA' {
  return nodata ? 'NODATA' : 'SERVFAIL';
}

/** No client gets the responses of an overwatch whose zone is at a provider. */
export const selectionText = (answer: string): string => answer.replace(/SERVFAIL|NODATA/g, 'no address');

function familyText({ tier, nodata, variants }: NonNullable<Families['A']>): string {
  if (variants.length === 0) return unavailableText(nodata);
  const shares = new Map<string, number>();
  for (const { addresses, cname, share } of variants) {
    for (const address of variantTexts(addresses, cname)) shares.set(address, (shares.get(address) ?? 0) + share);
  }
  const percents = [...shares].map(([address, share]) => [address, Math.round(100 * share)] as const).sort(([a], [b]) => (a < b ? -1 : 1));
  const alike = percents.every(([, percent]) => Math.abs(percent - (percents[0]?.[1] ?? 0)) <= 1);
  const list = percents.map(([address, percent]) => (alike ? address : `${address} ${percent}%`)).join(' ');
  return tier === 'healthy' ? list : `${list} (${tier ?? 'fallback'})`;
}

/** What one response contains. */
export function variantTexts(addresses: readonly string[], cname: string | undefined): readonly string[] {
  if (cname !== undefined) return [`CNAME ${cname}`];
  return addresses.length === 0 ? ['NODATA'] : addresses;
}

/** A sentence for each DNS name that cannot be resolved, or only in part. */
export function unresolvedNameTexts(names: ServiceSummary['dns_names'] = []): readonly string[] {
  return names.flatMap(({ name, addresses, problem }) => {
    const inUse = addresses.length === 0 ? 'no address is known' : 'the last known addresses are in use';
    return problem === undefined ? [] : [`cannot resolve ${name}: ${problem}; ${inUse}`];
  });
}
