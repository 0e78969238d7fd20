/**
 * The programs that the tests of releases run: this checkout, and commits that are built from the history of the repository. A build
 * is transpiled, bundled as its release was, and kept in `node_modules/.cache`. It uses the packages of this checkout if the lock files agree.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build, type Plugin } from 'esbuild';

export interface Program {
  /** The folder with its package.json. */
  readonly root: string;
}

export const checkout: Program = { root: fileURLToPath(new URL('../..', import.meta.url)) };

/** The newest dated release of CHANGELOG.md. It is the only one that tests run. */
export const newestRelease = 'c580f5e1b';

/** `name`: a path below `src`, without its extension. The build of this checkout has no single modules to import. */
export function moduleOf({ root }: Program, name: string): string {
  return root === checkout.root && name !== 'cli/main' ? join(root, 'src', `${name}.ts`) : join(root, 'dist', `${name}.js`);
}

/** The full hash of a commit. */
export function hashOf(commit: string): string {
  const { status, stdout } = spawnSync('git', ['rev-parse', '--verify', `${commit}^{commit}`], { cwd: checkout.root, encoding: 'utf8' });
  if (status === 0) return stdout.trim();
  throw new Error(
    `cannot build ${commit}: the history of this folder does not contain it. Use a git clone, and run "git fetch --unshallow".`,
  );
}

export async function buildCommit(commit: string): Promise<Program> {
  const hash = hashOf(commit);
  const cache = join(checkout.root, 'node_modules', '.cache', 'opengslb', 'releases');
  const root = join(cache, `${hash}-bundled`);
  if (existsSync(root)) return { root };

  mkdirSync(cache, { recursive: true });
  const folder = mkdtempSync(`${root}-`);
  const archive = execFileSync('git', ['archive', hash], { cwd: checkout.root, maxBuffer: 2 ** 30 });
  execFileSync('tar', ['-x', '-C', folder], { input: archive });
  // Otherwise Node finds the packages of this checkout, in a folder above.
  const installed = lockedPackages(checkout.root);
  if (lockedPackages(folder).some((locked) => !installed.includes(locked)))
    execFileSync('npm', ['ci', '--omit=dev', '--ignore-scripts', '--no-progress'], { cwd: folder, stdio: ['ignore', 2, 2] });
  const sources = readdirSync(join(folder, 'src'), { recursive: true, encoding: 'utf8' }).filter((path) => /(?<!\.d)\.ts$/.test(path));
  await build({
    entryPoints: sources.map((path) => join(folder, 'src', path)),
    outbase: join(folder, 'src'),
    outdir: join(folder, 'dist'),
    tsconfig: join(folder, 'tsconfig.json'),
    bundle: true,
    treeShaking: false,
    platform: 'node',
    format: 'esm',
    plugins: [importBuiltFiles],
    logLevel: 'error',
  });
  execFileSync(process.execPath, [join(folder, 'scripts', 'bundle.mjs')], { stdio: ['ignore', 2, 2] });
  renameSync(folder, root);
  return { root };
}

/** Keeps each import, with the extension of the built file. */
const importBuiltFiles: Plugin = {
  name: 'import-built-files',
  setup: ({ onResolve }) =>
    onResolve({ filter: /./ }, ({ kind, path }) =>
      kind === 'entry-point' ? null : { path: path.replace(/\.ts$/, '.js'), external: true },
    ),
};

/** Paths and versions of the packages that are needed at run time. */
function lockedPackages(root: string): readonly string[] {
  const { packages } = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')) as {
    packages: Record<string, { version: string; dev?: boolean }>;
  };
  return Object.entries(packages).flatMap(([path, { version, dev }]) => (path === '' || dev ? [] : [`${path} ${version}`]));
}
