/** Answers as text for tables. */

import type { ShownAnswer, ShownFamily, TimelineEntry } from '../../projections/explain/timeline.ts';
import { counted, firstOf } from '../../projections/problems/words.ts';
import { textOfRegions, textsByRegion, unavailableText, unresolvedNameTexts } from '../client/answer-text.ts';
import type { ServiceSummary } from '../client/node-api.ts';
import { style } from './colours.ts';
import { plain } from './table.ts';

/** `127.0.0.21 127.0.0.22`, with weights where they differ, and the tier where it is not the healthy one. */
export function shownAnswerText(answer: ShownAnswer | null, behind?: string): string {
  if (answer === null) return 'not served';
  const textOf = behind === undefined ? familiesText : proxiedText;
  return textOfRegions(textsByRegion(answer as Readonly<Record<string, ShownFamily>>, textOf));
}

/** Proxies receive servers, and no response codes of DNS. */
function proxiedText(families: Readonly<Record<string, ShownFamily>>): string {
  const used = Object.values(families).filter(({ addresses }) => addresses.length > 0);
  return used.map(({ tier, addresses }) => familyText({ tier, addresses })).join(' | ') || 'none';
}

/** `127.0.0.21 -> 127.0.0.22`, with the TTLs if they differ. */
export function changedAnswerText(
  { from, to, ttl, behind }: Pick<TimelineEntry, 'from' | 'to' | 'ttl' | 'behind'>,
  label: (addresses: string) => string = String,
): string {
  const text = (answer: ShownAnswer | null, seconds?: number) =>
    `${label(shownAnswerText(answer, behind))}${seconds === undefined || behind !== undefined ? '' : `, TTL ${seconds} s`}`;
  return `${behind === undefined ? '' : 'servers of its proxies: '}${text(from, ttl?.from)} ${style.dim('->')} ${style.strong(text(to, ttl?.to))}`;
}

/**
 * `3 -> 2 servers: 127.0.0.22 left`. Both answers are written out if the addresses that left and joined do not tell the change, or if
 * neither answer has more than `listedMax` addresses.
 */
export function movedAddressesText(
  change: Parameters<typeof changedAnswerText>[0],
  listedMax = 0,
  label: (addresses: string) => string = String,
): string {
  const [from, to] = [healthyAddressesOf(change.from), healthyAddressesOf(change.to)];
  const isPlain = from !== undefined && to !== undefined && change.ttl === undefined && change.behind === undefined;
  if (!isPlain || Math.max(from.size, to.size) <= listedMax || from.symmetricDifference(to).size === 0)
    return changedAnswerText(change, label);
  const part = (verb: string, addresses: ReadonlySet<string>) => (addresses.size === 0 ? [] : `${label(firstOf([...addresses]))} ${verb}`);
  const parts = [part('left', from.difference(to)), part('joined', to.difference(from))].flat();
  return `${from.size} -> ${counted(to.size, 'server')}: ${style.strong(parts.join('; '))}`;
}

/** Undefined: some clients get a fallback, or no address of a family. */
function healthyAddressesOf(answer: ShownAnswer | null): ReadonlySet<string> | undefined {
  const families = Object.values((answer ?? {}) as Readonly<Record<string, ShownFamily>>);
  const lists = families.flatMap((family) => [family, ...(family.regions ?? [])]);
  const isHealthy = lists.every(({ tier = 'healthy', addresses }) => tier === 'healthy' && addresses.length > 0);
  return answer !== null && isHealthy ? new Set(lists.flatMap(({ addresses }) => addresses.map(({ address }) => address))) : undefined;
}

function familiesText(families: Readonly<Record<string, ShownFamily>>): string {
  // Most services have one address family; the family is shown only if both exist.
  const texts = Object.values(families).map(familyText);
  return [...new Set(texts)].join(' | ');
}

function familyText({ tier, nodata, nodata_share: empty, addresses: listed }: ShownFamily): string {
  if (listed.length === 0) return unavailableText(nodata || tier !== null);
  const addresses = empty === undefined ? listed : [...listed, { address: 'NODATA', share: empty }];
  const alike = addresses.every(({ share }) => share === addresses[0]?.share);
  const list = addresses.map(({ address, share }) => (alike ? address : `${address} ${Math.round(share * 100)}%`)).join(' ');
  return tier === 'healthy' ? list : `${list} (${tier ?? 'fallback'})`;
}

/** A line for each DNS name of a service that cannot be resolved, or only in part. */
export function dnsNameLines({ name: service, dns_names: names }: Pick<ServiceSummary, 'name' | 'dns_names'>): readonly string[] {
  return unresolvedNameTexts(names).map((text) => style.bad(plain(`${service}: ${text}`)));
}

/** A line for regions of a service without an active server, and one for regions whose clients receive no address. */
export function inactiveRegionsLines({
  name,
  inactive_regions: inactive,
  unavailable_regions: unavailable,
}: Pick<ServiceSummary, 'name' | 'inactive_regions' | 'unavailable_regions'>): readonly string[] {
  const lines = [
    ...(inactive.length === 0 ? [] : [`no active server in ${inactive.join(', ')}; clients there get the answer of other regions`]),
    ...(unavailable.length === 0 ? [] : [`no available server for clients in ${unavailable.join(', ')} (allowed_regions)`]),
  ];
  return lines.map((line) => style.bad(plain(`${name}: ${line}`)));
}
