/** Which test files verify which claim of a document. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from '../house/source.ts';

export interface Evidence<File extends string = string> {
  /** Paths of test files, by a short name. */
  readonly files: Readonly<Record<File, string>>;
  readonly claims: Readonly<Record<string, readonly Claim<File>[]>>;
}

interface Claim<File extends string> {
  /** Of an RFC. */
  readonly section?: string;
  readonly claim: string;
  readonly tests: readonly File[];
}

/** An error for each citation without a file, and for each file without a citation. */
export function brokenCitations({ files, claims }: Evidence): readonly string[] {
  const cited = new Set(Object.values(claims).flatMap((group) => group.flatMap(({ tests }) => tests)));
  const unlisted = [...cited].filter((name) => files[name] === undefined).map((name) => `no file has the name ${name}`);
  const broken = Object.entries(files).flatMap(([name, path]) => {
    if (!cited.has(name)) return [`no claim cites ${path}`];
    return existsSync(join(repository, path)) ? [] : [`${path} does not exist`];
  });
  return [...unlisted, ...broken];
}
