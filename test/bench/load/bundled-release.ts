/** Bundles the build of a release, as its users run it. Separate modules start more slowly and take more memory, which would flatter this checkout. */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { buildCommit, type Program } from '../../releases/programs.ts';

export async function bundledRelease(commit: string): Promise<Program> {
  const built = await buildCommit(commit);
  const root = `${built.root}-bundled`;
  if (existsSync(root)) return { root };
  const folder = mkdtempSync(`${root}-`);
  cpSync(built.root, folder, { recursive: true });
  execFileSync(process.execPath, [join(folder, 'scripts', 'bundle.mjs')], { stdio: ['ignore', 2, 2] });
  renameSync(folder, root);
  return { root };
}
