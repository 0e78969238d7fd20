/** The releases that are recorded in the folders beside this file. Each has its data, and the newest one also has its interface. */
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
}

/** The oldest release is first. */
export const releases: readonly Release[] = readdirSync(releasesFolder)
  .filter((name) => existsSync(join(releasesFolder, name, 'release.json')))
  .map((name) => {
    const folder = join(releasesFolder, name);
    const recording = JSON.parse(readFileSync(join(folder, 'release.json'), 'utf8')) as Recording;
    return { ...recording, name, folder };
  })
  .sort((one, other) => one.stoppedAt.localeCompare(other.stoppedAt));

/** The oldest release and the newest one. */
export const outermostReleases: readonly Release[] = releases.filter((_, index) => index === 0 || index === releases.length - 1);
export const innerReleases = releases.filter((release) => !outermostReleases.includes(release));

/** The parts of an interface, each in a file `PART.txt`. */
export const parts = ['commands', 'settings', 'exports', 'routes', 'metrics', 'outputs'] as const;
export type Part = (typeof parts)[number];
export type Interface = Partial<Record<Part, readonly string[]>>;

export function recordedLines({ folder }: Release, part: Part | 'tables'): readonly string[] {
  const file = join(folder, `${part}.txt`);
  return existsSync(file) ? readFileSync(file, 'utf8').split('\n').filter(Boolean) : [];
}
