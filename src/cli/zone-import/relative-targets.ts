/**
 * Finds targets that have lost their final dot, as in older exports of Azure and GoDaddy. A zone file then appends the zone, and mail
 * for `mx.example.net` goes to `mx.example.net.example.com`. The record stays as BIND reads it.
 *
 *     the target in the file              the zone has it, a cut or a wildcard above it   result
 *     has a final dot, or one label       any                                             nothing
 *     ends like a top-level domain        yes                                             nothing
 *     ends like a top-level domain        no, or only the wildcard of the apex            a finding
 */
import { type Name, nameOf, suffixesOf, wildcardBelow } from '../../dns/protocol/names.ts';
import { escapedName } from '../../dns/zone-file/presentation.ts';
import type { SourceRecord } from '../../dns/zone-file/zone-source.ts';
import type { StaticRecord } from '../../events/settings/zones.ts';
import { addFinding, type Reason, type ZoneConversion } from './zone-conversion.ts';

const reason: Reason = {
  action: 'check',
  message: 'the target has no final dot, so the zone is appended to it, and the zone has no such name',
  remedy: 'if the target is a name outside of the zone, add the final dot and import the file again',
};

export function noteRelativeTargets(
  converted: readonly { readonly source: SourceRecord; readonly record: StaticRecord }[],
  conversion: ZoneConversion,
): void {
  const { zone, records } = conversion.source;
  const owners = new Set(records.map(({ owner }) => owner));
  const cuts = new Set(records.filter(({ type }) => type === 'NS').map(({ owner }) => owner));
  const answersBelow = (name: Name): boolean => cuts.has(name) || conversion.zones.has(name) || owners.has(wildcardBelow(name));
  const twice = `.${escapedName(zone)}.${escapedName(zone)}`;
  for (const { source, record } of converted) {
    // The rules of the configuration report a target that has the zone twice.
    if (!('target' in record) || !/\.[a-z]{2,}$/i.test(source.relativeTarget ?? '') || `.${record.target}`.endsWith(twice)) continue;
    const target = nameOf(record.target);
    const suffixes = target === undefined ? [] : suffixesOf(target);
    if (target === undefined || owners.has(target) || !suffixes.includes(zone)) continue;
    if (!suffixes.some((suffix) => suffix.length > zone.length && answersBelow(suffix))) addFinding(conversion, source, reason);
  }
}
