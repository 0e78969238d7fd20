/** The report of an import for a terminal: the findings by their cause, the routine ones first, and then the next step. */

import { shellCommand } from '../../base/shell-command.ts';
import type { Finding } from '../../dns/zone-file/zone-source.ts';
import { runtimeChangesMax } from '../../events/configuration/runtime-changes.ts';
import { counted } from '../../projections/problems/words.ts';
import { plain } from '../terminal/table.ts';
import type { ImportedFile } from './import-files.ts';
import { isLoss } from './zone-conversion.ts';

const labels: Readonly<Record<Finding['action'], string>> = { changed: 'changed', check: 'check', 'left-out': 'left out' };

/** A signed zone has thousands of routine findings, which would bury the others. */
const routineLinesMax = 10;

type Located = Finding & { readonly file: string };

function groupLines(group: readonly Located[]): readonly string[] {
  const { action, message, remedy, isRoutine } = group[0] as Finding;
  const shown = isRoutine ? group.slice(0, routineLinesMax) : group;
  const more = group.length === shown.length ? '' : ` and ${group.length - shown.length} more, which --json lists`;
  const linesIn = (file: string) => [...new Set(shown.filter((each) => each.file === file).map(({ line }) => line))].join(', ');
  const places = isRoutine
    ? [`  ${[...new Set(shown.map(({ file }) => `${file}:${linesIn(file)}`))].join('; ')}${more}`]
    : shown.map(({ file, line, record }) => `  ${file}:${line}: ${record}`);
  return [`${labels[action]}: ${message}`, ...places, `  what to do: ${remedy}`];
}

function findingLines(zones: readonly ImportedFile[]): readonly string[] {
  const findings = zones.flatMap(({ file, findings }) => findings.map((finding) => ({ ...finding, file })));
  const groups = new Map<string, Located[]>();
  const rank = ({ action, isRoutine }: Finding) => (isRoutine ? -1 : Object.keys(labels).indexOf(action));
  for (const finding of findings.sort((a, b) => rank(a) - rank(b)))
    groups.getOrInsertComputed(`${finding.action} ${finding.message} ${finding.remedy}`, () => []).push(finding);
  return [...groups.values()].flatMap(groupLines);
}

function summaryOf({ name, records, setCount, findings }: ImportedFile): string {
  const counts = Object.entries(labels).flatMap(([action, label]) => {
    const count = findings.filter((finding) => finding.action === action && !finding.isRoutine).length;
    return count === 0 ? [] : [`${count} ${action === 'check' ? 'to check' : label}`];
  });
  return [`${name}: ${counted(records.length, 'record')} in ${counted(setCount, 'set')}`, ...counts].join(', ');
}

/** `output`: the file that was written, if any. */
export function nextSteps(zones: readonly ImportedFile[], output = 'FILE'): readonly string[] {
  const setCount = zones.reduce((sum, zone) => sum + zone.setCount, 0);
  const limit = `"opengslb apply" takes at most ${runtimeChangesMax} record sets, and these are ${setCount}`;
  const load =
    setCount > runtimeChangesMax
      ? `${limit}. Copy the zones into dns.zones of each overwatch's main configuration file, which may have 16 MiB, and reload it`
      : shellCommand`opengslb apply ${output} --add-zones ${zones.length > 1 ? ['--shared-nameservers', '--wait'] : ['--wait']}`;
  const comparisons = zones.map(({ name, nameservers, file, dependentFiles = [] }) => {
    // A pipe cannot be read a second time.
    const sources = [file, ...dependentFiles].flatMap((each) => ['--source', /^-$|^\/dev\/(?:fd|stdin)/.test(each) ? 'ZONE_FILE' : each]);
    return shellCommand`opengslb zones compare ${name} --with ${nameservers[0] ?? 'OLD_NAMESERVER'} ${sources}`;
  });
  return [load, ...zones.flatMap(({ commands }) => commands), ...comparisons, 'opengslb zones check'];
}

/** For `--json`. */
export function listedZone({ name, file, records, setCount, findings }: ImportedFile): object {
  const listed = findings.map((finding) => {
    const { isRoutine = false, isPlanned, ...fields } = finding;
    return { ...fields, routine: isRoutine, lost: isLoss(finding) };
  });
  return { name, file, records: records.length, record_sets: setCount, findings: listed };
}

/** Undefined: no record is lost. */
export function lossText(zones: readonly ImportedFile[]): string | undefined {
  const count = zones.flatMap(({ findings }) => findings.filter(isLoss)).length;
  return count === 0 ? undefined : `the import is incomplete: it lacks ${counted(count, 'record')} that it could not convert`;
}

export function importReport(zones: readonly ImportedFile[], output: string | undefined): string {
  const written = output === undefined ? [] : [`written: ${output}`];
  const lines = [
    ...findingLines(zones),
    ...zones.map(summaryOf),
    '',
    ...written,
    'next:',
    ...nextSteps(zones, output).map((step) => `  ${step}`),
  ];
  return `${lines.map(plain).join('\n')}\n`;
}
