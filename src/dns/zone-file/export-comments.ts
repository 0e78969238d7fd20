/**
 * Reads what `zones export` states in comments, because other nameservers have no such records (`export/zone-file-text.ts`).
 *
 *     the comment says        the name has               result
 *     ALIAS, with addresses   addresses                  an ALIAS in their place, with their TTL
 *     ALIAS, without any      no address, CNAME, ALIAS   an ALIAS
 *     load-balanced           addresses or a CNAME       a finding
 *     anything                what an edit has left      nothing
 */
import { isRecordName, isRecordTarget } from '../../base/values/dns-name.ts';
import { type Name, wireNameOf } from '../protocol/names.ts';
import type { Finding, SourceRecord, ZoneSource } from './zone-source.ts';

/** The `comment` of such an ALIAS, whose TTL an overwatch has served. */
export const exportedAlias = '; exported ALIAS';

const comment = /^; (\S+)\. is (?:load-balanced|an ALIAS of (\S+)\.)(: these are its present|, and has no address)/;

const restored = {
  action: 'changed',
  message: 'a comment of the export says that the name is an ALIAS, so it becomes one again',
  remedy: 'nothing; to import fixed addresses, remove that comment',
} as const;

const fixed = {
  action: 'check',
  message: 'the name was load-balanced, and now has fixed records without health checks',
  remedy: 'add it with "opengslb add", or apply the output of "opengslb config export"',
} as const;

export function withExportComments(text: string, source: ZoneSource): ZoneSource {
  if (!/^; The zone \S+ as opengslb served it /m.test(text)) return source;
  const answers = new Map<Name, SourceRecord[]>();
  for (const record of source.records)
    if (/^(?:A|AAAA|CNAME|ALIAS)$/.test(record.type)) answers.getOrInsertComputed(record.owner, () => []).push(record);
  const [records, findings]: [Set<SourceRecord>, Finding[]] = [new Set(source.records), [...source.findings]];
  for (const [index, written] of text.split('\n').entries()) {
    const [, name = '', target, rest = ''] = comment.exec(written) ?? [];
    if (!isRecordName(name)) continue;
    const [line, owner] = [index + 1, wireNameOf(name)];
    const present = answers.get(owner) ?? [];
    if (rest.startsWith(':') !== present.length > 0) continue;
    if (target === undefined) findings.push(...present.slice(0, 1).map(({ type }) => ({ line, record: `${name} ${type}`, ...fixed })));
    else if (isRecordTarget(target) && present.every(({ type }) => type === 'A' || type === 'AAAA')) {
      for (const record of present) records.delete(record);
      const rdata = Buffer.from(wireNameOf(target), 'latin1');
      records.add({ line, owner, type: 'ALIAS', ttlSeconds: present[0]?.ttlSeconds, rdata, policy: undefined, comment: exportedAlias });
      findings.push({ line, record: `${name} ALIAS`, ...restored });
    }
  }
  return { ...source, records: [...records].sort((a, b) => a.line - b.line), findings };
}
