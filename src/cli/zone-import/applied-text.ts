/** Writes imported zones as a file for `apply`, with one record on each line. The YAML library would need seconds for a large zone. */
import type { StaticRecord } from '../../events/settings/zones.ts';
import type { ImportedZone } from './convert-zone.ts';

/** These are texts for every reader of YAML. Others, such as `010` and `no`, get quotes. */
const isPlain = (text: string): boolean => /^[a-z_][\w.-]*$/i.test(text) && !/^(?:null|true|false|yes|no|on|off|y|n)$/i.test(text);

/** `apply` expands `${NAME}` also in quotes, and rejects invisible characters unless they are escaped. */
function quoted(text: string): string {
  const escaped = (unit: string) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return JSON.stringify(text.replaceAll('${', () => '$${')).replace(/(?! )[\p{C}\p{Z}]/gu, (character) =>
    character.split('').map(escaped).join(''),
  );
}

function flowText(value: unknown): string {
  if (typeof value === 'string') return isPlain(value) ? value : quoted(value);
  if (Array.isArray(value)) return `[${value.map(flowText).join(', ')}]`;
  if (typeof value !== 'object' || value === null) return String(value);
  const entries = Object.entries(value).map(([key, inner]) => `${key}: ${flowText(inner)}`);
  return entries.length === 0 ? '{}' : `{ ${entries.join(', ')} }`;
}

const recordLine = (record: StaticRecord): string => `        - ${flowText(record)}\n`;

export function appliedText(zones: readonly Pick<ImportedZone, 'name' | 'records'>[]): string {
  const texts = zones.map(
    ({ name, records }) =>
      `    - name: ${flowText(name)}\n      records:${records.length === 0 ? ' []' : ''}\n${records.map(recordLine).join('')}`,
  );
  return `# Written by "opengslb zones import", for "opengslb apply".\ndns:\n  zones:\n${texts.join('')}`;
}
