/**
 * Prepares a clone: installs the dependencies of package-lock.json and builds src/ to dist/, each only if necessary. Prints
 * one line for each step with the reason. Plain JavaScript, because it runs before dependencies are installed. Compares
 * digests, because checkouts and copies do not preserve timestamps.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, realpathSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { constants } from 'node:os';
import { basename, dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

export const root = dirname(dirname(fileURLToPath(import.meta.url)));

const lockFile = join(root, 'package-lock.json');
const modules = join(root, 'node_modules');
const installStamp = join(modules, '.opengslb-installed');
/** TypeScript 7. The package `typescript` is version 6, whose API knip and some tests use; both name their command `tsc`. */
const compiler = join(modules, '@typescript', 'native', 'bin', 'tsc');
const output = join(root, 'dist');
const bundlers = ['dashboard.mjs', 'bundle.mjs'].map((name) => join(root, 'scripts', name));
const buildStamp = join(output, '.opengslb-built');
const manualRenderer = join(root, 'scripts', 'manual.mjs');
const manualStamp = join(output, '.opengslb-rendered');
/** The renderer lists its sources here, because links lead it to files outside docs/. */
export const manualSourcesList = join(output, '.manual-sources');

/** Returns all files below a folder as absolute paths in a stable order; none if the folder does not exist. */
export function filesBelow(folder) {
  if (!existsSync(folder)) return [];
  const entries = readdirSync(folder, { withFileTypes: true }).sort((a, b) => (a.name < b.name ? -1 : 1));
  return entries.flatMap((entry) => {
    const path = join(folder, entry.name);
    return entry.isDirectory() ? filesBelow(path) : [path];
  });
}

function digestOf(paths) {
  const hash = createHash('sha256');
  for (const path of paths) {
    const content = readFileSync(path);
    hash.update(`${relative(root, path)} ${content.length}\n`).update(content);
  }
  return hash.digest('hex');
}

function contentOf(path) {
  return existsSync(path) ? readFileSync(path, 'utf8').trim() : undefined;
}

/** Whether `npm ci` was run manually after the lock file changed: npm writes this file last. */
function isInstalledManually() {
  const npmLockFile = join(modules, '.package-lock.json');
  return existsSync(npmLockFile) && statSync(npmLockFile).mtimeMs >= statSync(lockFile).mtimeMs;
}

function reasonToInstall() {
  if (!existsSync(modules)) return 'node_modules is missing';
  const stamp = contentOf(installStamp);
  if (stamp === digestOf([lockFile]) || isInstalledManually()) return undefined;
  return stamp === undefined ? 'node_modules is older than package-lock.json' : 'package-lock.json has changed';
}

const sourceFiles = () => [
  ...filesBelow(join(root, 'src')),
  ...['tsconfig.json', 'tsconfig.types.json', 'package-lock.json'].map((name) => join(root, name)),
  ...bundlers,
  ...filesBelow(join(root, 'scripts', 'licenses')),
];

function reasonToBuild(sources) {
  const stamp = contentOf(buildStamp);
  if (stamp === undefined) return 'dist is missing or unfinished';
  return stamp === sources ? undefined : 'sources have changed';
}

/** Runs a command. If it fails, prints the remedy and exits; the output of the command contains the reason. */
function run(command, args, remedy) {
  const { status, signal, error } = spawnSync(command, args, { cwd: root, stdio: ['inherit', 2, 2] });
  if (status === 0) return;
  if (signal) process.exit(128 + constants.signals[signal]);
  console.error(`opengslb: ${error ? `${error.message}. ` : ''}${remedy}`);
  process.exit(1);
}

/** Uses the npm that started this script, because `npm` may be missing in the path or named `npm.cmd`. */
function runNpm(args, remedy) {
  const npm = process.env.npm_execpath;
  if (npm !== undefined && basename(npm) === 'npm-cli.js') run(process.execPath, [npm, ...args], remedy);
  else run('npm', args, remedy);
}

export function install() {
  const reason = reasonToInstall();
  if (reason !== undefined) {
    console.error(`opengslb: installing dependencies (npm ci): ${reason}`);
    // Settings of the calling npm are inherited, such as --global; with NODE_ENV=production it would omit the compiler.
    const here = ['--prefix', root, '--global=false', '--location=project', '--dry-run=false', '--include=dev', '--include=optional'];
    runNpm(['ci', ...here, '--ignore-scripts'], 'npm ci failed, see the output above. Check the connection to the npm registry.');
  }
  const digest = digestOf([lockFile]);
  if (contentOf(installStamp) === digest) return;
  mkdirSync(modules, { recursive: true });
  writeFileSync(installStamp, `${digest}\n`);
}

function compile(sources) {
  const reason = reasonToBuild(sources);
  if (reason === undefined) return;
  console.error(`opengslb: building: ${reason}`);
  rmSync(output, { recursive: true, force: true });
  run(process.execPath, [compiler, '-p', 'tsconfig.types.json'], 'build failed. Correct the errors above.');
  for (const script of bundlers) run(process.execPath, [script], `${basename(script)} failed. Correct the errors above.`);
  // npx sets this mode only when it first uses this folder, not after a later build.
  chmodSync(join(output, 'cli', 'main.js'), 0o755);
  writeFileSync(buildStamp, `${sources}\n`);
}

function manualDigest() {
  const listed = (contentOf(manualSourcesList)?.split('\n') ?? []).map((name) => join(root, name)).filter((path) => existsSync(path));
  const renderer = [manualRenderer, ...filesBelow(join(root, 'scripts', 'manual'))];
  return digestOf(new Set([...filesBelow(join(root, 'docs')), ...listed, ...renderer, join(root, 'package.json')]));
}

/** The manual has a stamp of its own, so that a changed page costs no compilation. The renderer imports some of the `sources`. */
function renderManual(sources) {
  if (contentOf(manualStamp) === `${sources} ${manualDigest()}`) return;
  if (contentOf(manualStamp)?.startsWith(sources)) console.error('opengslb: rendering the manual: pages have changed');
  rmSync(manualStamp, { force: true });
  run(process.execPath, [manualRenderer], 'manual.mjs failed. Correct the errors above.');
  writeFileSync(manualStamp, `${sources} ${manualDigest()}\n`);
}

export function build() {
  const sources = digestOf(sourceFiles());
  compile(sources);
  renderManual(sources);
}

if (process.argv[1] !== undefined && realpathSync(process.argv[1]) === fileURLToPath(import.meta.url)) {
  if (process.platform === 'win32' && /^test(?!:lint)/.test(process.env.npm_lifecycle_event ?? '')) {
    console.error('opengslb: the tests do not run on Windows. Run them in WSL or a Linux container. `npm run demo` runs here.');
    process.exit(1);
  }
  install();
  if (process.argv.includes('--build')) build();
}
