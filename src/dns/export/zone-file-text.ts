/** Writes the record sets of a zone as a zone file (RFC 1035 section 5). Each line is a whole record, which the importers of providers read best. */
import type { ServedSet } from './served-sets.ts';

export function zoneFileText(zone: string, sets: readonly ServedSet[], exportedAt: string): string {
  const head = [
    `; The zone ${zone} as opengslb served it at ${exportedAt}, without keys and signatures.`,
    '; The SOA and the NS records of the apex name the overwatches. Replace them when the zone moves.',
    `$ORIGIN ${zone}.`,
  ];
  const lines = sets.flatMap((set, at) => {
    const { name, ttl, type, data, source, others = [] } = set;
    const isExplained = sets[at - 1]?.name === name && sets[at - 1]?.source === source;
    return [
      ...(isExplained ? [] : commentsOn(set)),
      ...data.map((text) => `${name}\t${ttl}\tIN\t${type}\t${text}`),
      ...others.map((record) => `; some clients receive instead: ${record}`),
    ];
  });
  return `${[...head, ...lines].join('\n')}\n`;
}

/** `zone-file/export-comments.ts` reads these words in saved files, so they must not change. */
function commentsOn({ name, type, data, source, target }: ServedSet): readonly string[] {
  if (source === 'nested-zone') return type === 'NS' ? [`; ${name} is another zone of these overwatches: export it separately.`] : [];
  if (source === 'static') return [];
  const subject = target === undefined ? `${name} is load-balanced` : `${name} is an ALIAS of ${target}.`;
  if (data.length === 0) return [`; ${subject}, and has no address at present. Add its records.`];
  const loss = target === undefined ? 'health checks no longer change them' : 'they no longer follow the target';
  return [`; ${subject}: these are its present ${type === 'CNAME' ? 'records' : 'addresses'}, and ${loss}.`];
}
