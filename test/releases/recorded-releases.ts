/** The releases that are recorded in the folders beside this file, and the comparison of their interfaces with the present one. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const releasesFolder = fileURLToPath(new URL('.', import.meta.url));

/** The content of `release.json`. */
export interface Recording {
  readonly commit: string;
  /** When its nodes stopped. */
  readonly stoppedAt: string;
  /** What they answered then. */
  readonly facts: Readonly<Record<string, unknown>>;
}

export interface Release extends Recording {
  readonly name: string;
  readonly folder: string;
  /** With this value of `OPENGSLB_COMPATIBILITY`, its outputs return. Undefined: they never changed. */
  readonly compatibility: string | undefined;
}

const compatibilities: Readonly<Record<string, string>> = { '5d6005b': '2026-12-17' };

export const releases: readonly Release[] = readdirSync(releasesFolder)
  .filter((name) => existsSync(join(releasesFolder, name, 'release.json')))
  .map((name) => {
    const folder = join(releasesFolder, name);
    const recording = JSON.parse(readFileSync(join(folder, 'release.json'), 'utf8')) as Recording;
    return { ...recording, name, folder, compatibility: compatibilities[name] };
  });

const addBeside = 'Keep it, and add the new one beside it.';
const translate = 'If one field cannot carry both values, add an entry to src/base/compatibility/old-outputs.ts.';

/** The parts of an interface, each in a file `PART.txt`, with what to do instead of removing a line. */
const remedies = {
  commands: 'Keep the command, flag or choice. To rename a flag, add its old name as an alias to src/base/compatibility/old-inputs.ts.',
  settings: 'Keep the setting or value. To rename a setting, add its old name as an alias to src/base/compatibility/old-inputs.ts.',
  exports: addBeside,
  routes: `${addBeside} To rename a parameter, add its old name as an alias to src/base/compatibility/old-inputs.ts. ${translate}`,
  metrics: `${addBeside} Dashboards and alerts use the name, the type and the labels.`,
  outputs: `${addBeside} ${translate}`,
  tables: 'Keep the table and its columns: existing databases are not altered. Add a table for new data.',
} as const;

export type Part = keyof typeof remedies;
export type Interface = Partial<Record<Part, readonly string[]>>;

export function recordedLines({ folder }: Release, part: Part): readonly string[] {
  const file = join(folder, `${part}.txt`);
  return existsSync(file) ? readFileSync(file, 'utf8').split('\n').filter(Boolean) : [];
}

const shownMax = 40;

/** Fails if `found` lacks a recorded line of one of its parts. Additions are allowed. */
export function assertKept(release: Release, found: Interface, isChecked: (line: string) => boolean = () => true): void {
  const complaints = (Object.keys(found) as Part[]).flatMap((part) => {
    const present = new Set(found[part]);
    const missing = recordedLines(release, part).filter((line) => isChecked(line) && !present.has(line));
    if (missing.length === 0) return [];
    const shown = [...missing.slice(0, shownMax), ...(missing.length > shownMax ? [`and ${missing.length - shownMax} more`] : [])];
    const heading = `Programs written against ${release.name} use these lines of test/releases/${release.name}/${part}.txt, which are gone:`;
    return [heading, ...shown.map((line) => `  ${line}`), `${remedies[part]} Never edit the recording.`];
  });
  if (complaints.length > 0) assert.fail(complaints.join('\n'));
}
